/** What the SSH clients have in common. Everything else is built on it once, in `shell-host.ts`. */
import type { Readable, Writable } from "node:stream";
import type { Child } from "@skein/base";
import { assert } from "@skein/base";
import type { Credential } from "./credentials.ts";

export interface Login {
  readonly host: string;
  readonly port: number;
  readonly user: string;
  readonly credential: Credential;
}

export interface Connection {
  readonly closed: Promise<void>;
  /** Starts a command line in the user's login shell. */
  start(command: string): Promise<RemoteProcess>;
  close(): Promise<void>;
}

export interface RemoteProcess {
  readonly stdin: Writable;
  readonly stdout: Readable;
  readonly stderr: Readable;
  /** Null when the connection was lost first. */
  readonly exitCode: Promise<number | null>;
  abandon(): void;
}

export function labelOf({ user, host, port }: Login): string {
  return `${user}@${host.includes(":") ? `[${host}]` : host}:${port}`;
}

export function processOf(child: Child): RemoteProcess {
  const { stdin, stdout, stderr } = child;
  assert(stdin !== null && stdout !== null && stderr !== null, "the child has pipes");
  return {
    stdin,
    stdout,
    stderr,
    exitCode: child.exited.then(
      ({ code }) => code,
      () => null,
    ),
    abandon: () => child.kill("SIGTERM"),
  };
}
