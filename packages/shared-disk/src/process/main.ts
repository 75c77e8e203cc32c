/** The edge of every program's process: its World, log file, signals and exit code. */
import { lookup } from "node:dns/promises";
import { hostname, networkInterfaces } from "node:os";
import { dirname, join } from "node:path";
import { builtFrom, causeText, isAbort, type LogSink, logFile, nodeWorld, terminalOf } from "@skein/base";
import { hostMapper, mappedWorld, pathMapper } from "../config/mapped-world.ts";
import type { Program, Tool } from "../config/tool.ts";
import { errors, failureOf } from "../errors.ts";
import { languageOf } from "../text.ts";
import { createDmLogger } from "./dm-logger.ts";

export async function runProgram(name: string, program: Program): Promise<never> {
  // Programs end by returning, also when all they wait for is a background timer.
  setInterval(() => {}, 3_600_000);
  let tool: Tool | undefined;
  try {
    tool = processTool(name);
    process.exitCode = /^(-V|--version)$/.test(tool.argv.join(" ")) ? printVersion(tool) : await program(tool);
  } catch (error) {
    process.exitCode = 1;
    if (tool?.signal.aborted !== true || !isAbort(error, tool.signal)) {
      const { code, text } = failureOf(error);
      tool?.world.log.fatal("the program cannot continue", { error });
      process.stderr.write(`${name} failed:[code:${code}] error info :${text[languageOf(process.env)]}\n`);
    }
  }
  if (process.stdout.writableLength > 0) await new Promise((resolve) => process.stdout.write("", resolve));
  process.exit();
}

function printVersion({ say }: Tool): number {
  const { commit, time } = builtFrom();
  say(`Release Version: v8.1.4\nEdition: Skein\nGit Commit Hash: ${commit}\nUTC Build Time: ${time}`);
  return 0;
}

function processTool(program: string): Tool {
  const { env, pid } = process;
  const terminal = terminalOf(process);
  const language = languageOf(env);
  const scale = Number(env["DM_TIME_SCALE"] || 1);
  if (!(scale >= 1 && scale <= 100)) throw errors.badEnvironment("DM_TIME_SCALE", "10");
  let sink: LogSink | undefined;
  let folder: string | undefined;
  const loggerOf = (write: (line: string) => void) => createDmLogger({ program, pid, now: () => localTime(Date.now()), write });
  const log = loggerOf((line) => sink?.write(line));
  return {
    world: mappedWorld(nodeWorld({ log }), env),
    terminal,
    argv: process.argv.slice(2),
    language,
    signal: stopSignal(),
    secondMs: 1000 / scale,
    pid,
    hostName: hostname(),
    runningAddresses: () => Object.values(networkInterfaces()).flatMap((list = []) => list.map(({ address }) => address)),
    addressesOf: async (host) => (await lookup(hostMapper(env)(host), { all: true }).catch(() => [])).map(({ address }) => address),
    say: (line) => terminal.stdout(`${typeof line === "string" ? line : line[language]}\n`),
    localTime,
    openLog: (name, configFile) => {
      const home = env["DM_HOME"] || (configFile && dirname(configFile));
      if (!home) return;
      folder = pathMapper(env)(join(home, "log"));
      sink = monthlyLog(folder, `dm_${name}`);
    },
    sideLog: (stem) => {
      const side = folder === undefined ? undefined : monthlyLog(folder, stem);
      return loggerOf((line) => side?.write(line));
    },
  };
}

/** A second signal of the same kind ends the process at once. */
function stopSignal(): AbortSignal {
  const stop = new AbortController();
  for (const name of ["SIGINT", "SIGTERM"]) process.once(name, () => stop.abort(new DOMException(name, "AbortError")));
  return stop.signal;
}

function localTime(ms: number): string {
  const shifted = new Date(ms - new Date(ms).getTimezoneOffset() * 60_000);
  return shifted.toISOString().slice(0, 23).replace("T", " ");
}

function monthlyLog(folder: string, stem: string): LogSink {
  let current: { readonly month: string; readonly sink: LogSink } | undefined;
  return {
    write: (line) => {
      const month = line.slice(0, 7).replace("-", "");
      if (current?.month !== month) current = { month, sink: fileOrStderr(join(folder, `${stem}_${month}.log`)) };
      current.sink.write(line);
    },
  };
}

function fileOrStderr(path: string): LogSink {
  try {
    return logFile(path);
  } catch (error) {
    process.stderr.write(`cannot open ${path}, so the log goes to standard error: ${causeText(error)}\n`);
    return process.stderr;
  }
}
