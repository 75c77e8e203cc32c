/**
 * The World: everything outside of the process comes in as one injected object.
 *
 * Production builds it from Node (`nodeWorld`), simulation from a seed (`@skein/sim`). No other code uses
 * `Date`, `Math.random`, timers, sockets, files or child processes; a test enforces that.
 */
import type { Duplex, Readable, Writable } from "node:stream";
import type { Random } from "../core/random.ts";
import type { Logger } from "../logger.ts";

export interface World {
  readonly clock: Clock;
  readonly random: Random;
  readonly disk: Disk;
  readonly network: Network;
  readonly processes: Processes;
  readonly log: Logger;
  /** Fault points: a no-op in production, a seeded draw in simulation. `await world.faults.at("relay:fsync")` */
  readonly faults: Faults;
}

export interface Clock {
  /** Wall time, milliseconds since 1970. May jump. */
  nowMs(): number;
  /** Never goes back; only differences mean something. Milliseconds, with fractions. */
  monotonicMs(): number;
  /** Rejects with the signal's reason when it aborts. */
  sleep(ms: number, signal?: AbortSignal): Promise<void>;
  /** Calls once after `ms`, unless cancelled. A pending timer keeps the process alive only when `keepAlive` is true. */
  timer(ms: number, run: () => void, options?: { readonly keepAlive?: boolean }): Timer;
  /** Calls once, after pending input has been handled, so that simultaneous requests can be batched. */
  afterTurn(run: () => void): void;
}

export interface Timer {
  cancel(): void;
}

export interface Disk {
  /**
   * Opens for reading and writing at offsets; `create` makes the file when it is missing (mode 0600 by default).
   * `direct` opens an existing file or device without the page cache; offsets and lengths must then be multiples of 4096.
   */
  open(
    path: string,
    options?: { readonly create?: boolean; readonly readOnly?: boolean; readonly direct?: boolean; readonly mode?: number },
  ): Promise<DiskFile>;
  /** The whole file; refuses one that is larger than `limitBytes`. */
  readFile(path: string, options?: { readonly limitBytes?: number }): Promise<Uint8Array>;
  /** Old content or new content, never a mixture, and durable when it returns: temporary file, sync, rename, sync of the folder. */
  writeFileAtomic(path: string, data: Uint8Array | string, options?: { readonly mode?: number }): Promise<void>;
  /** Names in a folder, sorted. */
  list(path: string): Promise<string[]>;
  /** Null if the path does not exist. */
  stat(path: string): Promise<FileFacts | null>;
  makeFolder(path: string, options?: { readonly mode?: number }): Promise<void>;
  rename(from: string, to: string): Promise<void>;
  /** Succeeds if the path does not exist. */
  remove(path: string, options?: { readonly recursive?: boolean }): Promise<void>;
  /** Makes the names in a folder durable. */
  syncFolder(path: string): Promise<void>;
  freeSpace(path: string): Promise<{ readonly totalBytes: number; readonly availableBytes: number }>;
}

export interface FileFacts {
  readonly kind: "file" | "folder" | "other";
  readonly sizeBytes: number;
  readonly modifiedMs: number;
  /** When the file system created it, which a copy does not keep. Missing or 0 where that is not recorded. */
  readonly createdMs?: number;
}

export interface DiskFile extends AsyncDisposable {
  /** Up to `length` bytes from `offset`; fewer only at the end of the file. */
  read(offset: number, length: number): Promise<Uint8Array>;
  /** Writes all of `data`, or throws. */
  write(offset: number, data: Uint8Array): Promise<void>;
  /** Durable when it returns. After a failure the file must be closed and read again: the kernel may have dropped the data. */
  sync(): Promise<void>;
  truncate(length: number): Promise<void>;
  size(): Promise<number>;
  close(): Promise<void>;
}

export interface TlsFiles {
  readonly ca?: string | Uint8Array;
  readonly cert?: string | Uint8Array;
  readonly key?: string | Uint8Array;
  /** Name to verify instead of the host. */
  readonly serverName?: string;
}

export interface Network {
  /** A connected stream with TCP_NODELAY; rejects with the system's error (`code` is kept). */
  connect(options: {
    readonly host: string;
    readonly port: number;
    readonly timeoutMs?: number;
    readonly signal?: AbortSignal;
    readonly tls?: TlsFiles;
    /** With `tls`: an open stream to that address, which is secured instead of a new one. */
    readonly over?: Duplex;
    /** With `tls`: the protocols to ask for, such as `h2`. */
    readonly alpn?: readonly string[];
    /** Without `tls`: a paused stream stops reading once it holds this much. Default 64 KiB. */
    readonly readAheadBytes?: number;
  }): Promise<Duplex>;
  listen(
    options: {
      readonly host: string;
      /** 0 takes a free one; see `Listener.port`. */
      readonly port: number;
      /** Clients may then use TLS or not, and must speak first. None is refused: see `Peer.commonNames`. */
      readonly tls?: TlsFiles & {
        readonly onHandshakeError?: (reason: string, peer: Peer) => void;
        /** Protocols that are offered to clients which ask for one, best first: `h2`, `http/1.1`. */
        readonly alpn?: readonly string[];
      };
      /** Connections over this count are closed at once. Default 10 000. */
      readonly connectionsMax?: number;
    },
    onConnection: (connection: Duplex, peer: Peer) => void,
  ): Promise<Listener>;
}

/** The other end of an accepted connection. */
export interface Peer {
  readonly address: string;
  readonly port: number;
  /** It is on this machine. */
  readonly isLocal: boolean;
  /** Those of its certificate. Null unless it has shown one that the listener's CA signed. */
  readonly commonNames: readonly string[] | null;
}

export interface Listener extends AsyncDisposable {
  readonly port: number;
  /** Stops accepting connections and closes the open ones. */
  close(): Promise<void>;
}

export interface Processes {
  spawn(command: string, args: readonly string[], options?: SpawnOptions): Child;
  /** Runs to completion, keeping up to `outputLimitBytes` of output (default 1 MiB). Does not throw on a non-zero exit. */
  run(
    command: string,
    args: readonly string[],
    options?: SpawnOptions & { readonly input?: string | Uint8Array; readonly outputLimitBytes?: number; readonly signal?: AbortSignal },
  ): Promise<{ readonly code: number | null; readonly signal: string | null; readonly stdout: string; readonly stderr: string }>;
}

export interface SpawnOptions {
  readonly cwd?: string;
  /** Added to the environment of this process. Never put secrets into argv; use this or standard input. */
  readonly env?: Readonly<Record<string, string>>;
  /** Write output to this file instead of keeping pipes. */
  readonly outputFile?: string;
  /** The child outlives this process. */
  readonly detached?: boolean;
  /** The child uses the standard input and output of this process, as an editor or a console must. */
  readonly inheritStdio?: boolean;
}

export interface Child {
  readonly pid: number;
  readonly stdin: Writable | null;
  readonly stdout: Readable | null;
  readonly stderr: Readable | null;
  readonly exited: Promise<{ readonly code: number | null; readonly signal: string | null }>;
  kill(signal: "SIGTERM" | "SIGKILL" | "SIGSTOP" | "SIGCONT" | "SIGINT" | "SIGHUP"): void;
}

export interface Faults {
  /** May throw an injected error, delay, or never return (a crash in simulation). */
  at(point: string): Promise<void>;
}
