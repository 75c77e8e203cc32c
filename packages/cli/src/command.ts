/** A command is data plus a function; only `run-skein.ts` touches the process. */
import type { World } from "@skein/base";

export interface Command {
  /** Its help page is `docs/commands/<name>.txt`. */
  readonly name: string;
  /** Checks the arguments and changes nothing: `./skein` calls it before installing servers and tools. */
  parse(context: CommandContext): Job | Promise<Job>;
}

/** Does the work and returns the exit code. */
export type Job = () => Promise<number>;

export interface CommandContext {
  readonly args: readonly string[];
  readonly io: Io;
  readonly world: World;
  /** Aborted by the first SIGINT or SIGTERM. */
  readonly signal: AbortSignal;
}

export interface Io {
  /** A line to standard output. */
  out(line: string): void;
  /** A line to standard error. */
  err(line: string): void;
  /** Raw text to standard output, for views that are redrawn. */
  write(text: string): void;
  readonly isTerminal: boolean;
  /** Width of the terminal at the moment; 100 when it is not known. */
  readonly columns: number;
  /** Height of the terminal at the moment; 24 when it is not known. */
  readonly rows: number;
}

/** Bad flags: the text is shown with a hint at `--help`, the exit code is 2. */
export class UsageError extends Error {
  override readonly name = "UsageError";
}
