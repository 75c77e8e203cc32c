/** Runs a command of `skein` in this process: its output, its signals, its exit code. */
import { causeText, nodeWorld } from "@skein/base";
import { type Command, type Io, UsageError } from "./command.ts";
import { programs } from "./package/programs.ts";
import { asTyped, helpText, versionText } from "./release.ts";

const io: Io = {
  out: (line) => void process.stdout.write(`${line}\n`),
  err: (line) => void process.stderr.write(`${line}\n`),
  write: (text) => void process.stdout.write(text),
  isTerminal: process.stdout.isTTY,
  get columns() {
    const columns = process.stdout.columns ?? 0; // some terminals say 0
    return columns > 0 ? columns : 100;
  },
  get rows() {
    const rows = process.stdout.rows ?? 0;
    return rows > 0 ? rows : 24;
  },
};

const lingerMsMax = 2000;

/** The arguments are those of this process. */
export async function runSkein(commands: readonly Command[]): Promise<void> {
  const interrupted = new AbortController();
  for (const name of ["SIGINT", "SIGTERM", "SIGHUP"] as const)
    process.on(name, () => {
      if (interrupted.signal.aborted) process.exit(130); // second signal; children and temporary folders are cleaned up on exit
      io.err("skein: stopping …");
      interrupted.abort(new DOMException(`ended by ${name}`, "AbortError"));
    });

  // Stop when the reader of the output has gone, as in `… | head`.
  for (const stream of [process.stdout, process.stderr])
    stream.on("error", (error: NodeJS.ErrnoException) => {
      if (error.code !== "EPIPE") throw error;
      interrupted.abort(new DOMException("nobody reads the output any more", "AbortError"));
    });

  process.exitCode = await dispatch(commands, process.argv.slice(2), interrupted.signal);
  // Exiting discards what a slow reader, such as a pager, has not taken yet.
  for (const stream of [process.stdout, process.stderr]) await new Promise((resolve) => stream.write("", resolve));
  // The work is done and cleaned up. A connection attempt to a host that has vanished must not keep the process for minutes.
  nodeWorld().clock.timer(lingerMsMax, () => process.exit());
}

const isHelpFlag = (word: string) => word === "--help" || word === "-h";

async function dispatch(commands: readonly Command[], words: readonly string[], signal: AbortSignal): Promise<number> {
  const onlyChecks = words[0] === "--check";
  const [first = "help", ...args] = words.slice(onlyChecks ? 1 : 0);
  const name = first === "help" ? (args[0] ?? first) : first;
  if (name === "--version" || name === "-V") return show(versionText());
  if (name === "help" || isHelpFlag(name)) return show(helpText("skein"));
  const command = commands.find((each) => each.name === name);
  if (command === undefined) {
    io.err(`skein: ${whyNoCommand(name)}`);
    return 2;
  }
  if (first === "help" || args.some(isHelpFlag)) return show(helpText(name));
  try {
    const job = await command.parse({ args, io, world: nodeWorld(), signal });
    return onlyChecks ? 0 : await job();
  } catch (error) {
    if (signal.aborted) {
      io.err("skein: interrupted; all processes have stopped");
      return 130;
    }
    io.err(`skein: ${error instanceof UsageError ? `${error.message}\nTry: ${asTyped("skein")} ${name} --help` : causeText(error)}`);
    return error instanceof UsageError ? 2 : 1;
  }
}

function whyNoCommand(name: string): string {
  if (name !== "skein" && programs.includes(name)) return `${name} is a separate program; try: ${asTyped(name)} --help`;
  if (name === "setup") return "this installation needs no setup";
  return `unknown command: ${name}\n${helpText("skein").trimEnd()}`;
}

function show(text: string): number {
  io.write(text);
  return 0;
}
