import type { World } from "@skein/base";
import type { Environment } from "../home/home.ts";

/** What `tiup` gets from its process. */
export interface Session {
  readonly world: World;
  readonly env: Environment;
  readonly stdin: NodeJS.ReadStream;
  readonly stdout: NodeJS.WriteStream;
  readonly stderr: NodeJS.WriteStream;
  readonly signal: AbortSignal;
  /** Until disposed, signals go to this child instead of aborting `signal`. */
  forwardSignals(pid: number): Disposable;
}

export const print = ({ stdout }: Session, line: string): void => void stdout.write(`${line}\n`);

/** To standard error, so that a component's output can be piped. */
export const note = ({ stderr }: Session, line: string): void => void stderr.write(`${line}\n`);
