import { hostErrors } from "../errors/host-errors.ts";
import type { Streams } from "./exchange.ts";

/** A machine, as one user sees it. Connects on first use, and again after a lost connection. */
export interface Host {
  /** `user@host:port` */
  readonly label: string;
  /** Runs a bash script, which never appears in a process list. A non-zero exit is a result; a lost connection or a timeout throws. */
  run(script: string, options?: RunOptions): Promise<RunResult>;
  /** Copies one file and creates its folder. The remote path gets the whole file or stays as it was. Mode 0644 by default. */
  upload(localPath: string, remotePath: string, options?: TransferOptions): Promise<void>;
  /** The reverse of `upload`. Mode 0600 by default. */
  download(remotePath: string, localPath: string, options?: TransferOptions): Promise<void>;
}

export interface RunOptions {
  readonly sudo?: boolean | undefined;
  /** For a script, its total time. For a transfer, the longest time without progress. */
  readonly timeoutMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
  /** The script is terminated when the caller aborts or dies. By default it may finish, within its time limit. */
  readonly endsWithCaller?: boolean;
  /** The script's standard input and output, which is then not part of the result. */
  readonly streams?: Pick<Streams, "input" | "output">;
}

export interface TransferOptions extends RunOptions {
  readonly mode?: number;
  /** For downloads only. */
  readonly compress?: boolean;
  readonly bytesPerSecondMax?: number | undefined;
}

export interface RunResult {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** Returns the script's standard output; a non-zero exit throws. */
export async function mustRun(host: Host, script: string, options?: RunOptions): Promise<string> {
  const { code, stdout, stderr } = await host.run(script, options);
  if (code !== 0) throw hostErrors.commandFailed([host.label, code], (stderr.trim() || stdout.trim()).slice(-2000));
  return stdout;
}
