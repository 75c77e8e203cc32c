/** The edge of a server's process: its log, signals and exit codes. */
import { flushCompileCache } from "node:module";
import { causeText } from "../core/errors.ts";
import { createLogger, type LogLevel } from "../logger.ts";
import { explainFileError } from "./errors.ts";
import { type LogRotation, logFile } from "./log-file.ts";
import { nodeClock, nodeWorld } from "./node-world.ts";
import type { World } from "./world.ts";

export interface ServerLog extends LogRotation {
  /** Read with every line: it may change while the process runs. */
  readonly level: LogLevel;
  /** Empty for standard error. */
  readonly file: string;
  readonly format: "text" | "json";
}

export interface RunningServer {
  /** Rejects when the process cannot continue. */
  readonly ended: Promise<void>;
  close(): Promise<void>;
}

export interface ServerProcess<C> {
  /** What the command line asks for: to run, or a text and an exit code. */
  readonly launch: { readonly kind: "run"; readonly config: C } | ServerText;
  readonly log: (config: C) => ServerLog;
  readonly start: (world: World, config: C) => Promise<RunningServer>;
  /** When it cannot start. */
  readonly startFailedCode: number;
  /** The exit code after a fatal error; 1 by default. */
  readonly failedCode?: (error: unknown) => number;
  /** The shutdown timeout. After it, the process exits as if it had crashed: it may be waiting for peers that are also shutting down. */
  readonly stopMsMax: number;
}

export interface ServerText {
  readonly kind: "text";
  readonly to: "stdout" | "stderr";
  readonly text: string;
  readonly code: number;
}

/** Runs a server, then exits the process. A signal gives exit code 0, even during startup. */
export async function runServerProcess<C>(options: ServerProcess<C>): Promise<never> {
  const { launch } = options;
  if (launch.kind === "text") {
    process[launch.to].write(launch.text);
    process.exit(launch.code);
  }
  // neither a closed log pipe nor a full log disk is a reason to exit
  for (const stream of [process.stdout, process.stderr]) stream.on("error", () => {});
  let world: World;
  try {
    world = worldWithLog(options.log(launch.config));
  } catch (error) {
    process.stderr.write(`fail to start: ${causeText(explainFileError(error))}\n`);
    process.exit(options.startFailedCode);
  }
  const stopped = new Promise<"signal">((resolve) => {
    for (const name of ["SIGHUP", "SIGINT", "SIGTERM", "SIGQUIT"] as const)
      process.on(name, () => {
        // Logged so that a shutdown by a supervisor or a closed terminal does not look like the server's own decision.
        world.log.info("shutting down on a signal", { signal: name });
        resolve("signal");
      });
  });
  // Node saves compiled code only at a clean exit, so a restart after a crash would compile everything again.
  flushCompileCache();
  const failed = (what: string, cause: unknown) => {
    const error = explainFileError(cause);
    process.stderr.write(`${what}${causeText(error)}\n`);
    // A failed start is reported once, even if the log also goes to standard error.
    if (what !== "" && options.log(launch.config).file === "") return;
    world.log.fatal(what === "" ? "the process cannot continue" : "fail to start", { error });
  };
  let server: RunningServer;
  try {
    const starting = options.start(world, launch.config);
    // Startup may wait minutes for peers. Exiting releases whatever it has opened, and stops its child processes.
    if ((await Promise.race([starting, stopped])) === "signal") {
      world.log.info("stopped during startup");
      process.exit(0);
    }
    server = await starting;
  } catch (error) {
    failed("fail to start: ", error);
    process.exit(options.startFailedCode); // a partial startup may have left timers and sockets
  }
  const close = async () => {
    const limit = world.clock.timer(
      options.stopMsMax,
      () => {
        world.log.warn("shutdown timed out; exiting anyway", { limitMs: options.stopMsMax });
        process.exit();
      },
      { keepAlive: true },
    );
    await server.close();
    limit.cancel();
  };
  try {
    await Promise.race([stopped, server.ended]);
    await close();
    process.exit(0);
  } catch (error) {
    failed("", error);
    process.exitCode = options.failedCode?.(error) ?? 1;
    await close().catch((closeError: unknown) => world.log.warn("shutdown also failed", { error: closeError }));
    process.exit();
  }
}

function worldWithLog(log: ServerLog): World {
  return nodeWorld({
    log: createLogger({
      level: () => log.level,
      format: log.format,
      sink: log.file === "" ? { write: (line) => void process.stderr.write(line) } : logFile(log.file, log),
      nowMs: () => nodeClock.nowMs(),
      offsetMinutes: (nowMs) => -new Date(nowMs).getTimezoneOffset(),
    }),
  });
}
