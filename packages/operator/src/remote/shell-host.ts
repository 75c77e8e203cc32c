/** A `Host` on top of any kind of connection: reconnection, time limits and errors. */
import { isCodedError, Semaphore, unlessAborted, type World } from "@skein/base";
import { hostErrors } from "../errors/host-errors.ts";
import { type Connection, type Login, labelOf } from "./connection.ts";
import { exchange, type Streams } from "./exchange.ts";
import type { Host, RunOptions, RunResult, TransferOptions } from "./host.ts";
import { frameScript, untilInputCloses } from "./script-frame.ts";
import { receiveFile, sendFile } from "./transfer.ts";

/** sshd allows ten sessions per connection by default, and frees one only some time after it has ended. */
const sessionsMax = 4;

export class ShellHost implements Host, AsyncDisposable {
  readonly label: string;
  readonly #world: World;
  readonly #login: Login;
  readonly #timeoutMs: number;
  readonly #connect: (signal: AbortSignal) => Promise<Connection>;
  readonly #sessions = new Semaphore(sessionsMax);
  readonly #closing = new AbortController();
  #connection: Promise<Connection> | undefined;

  constructor(world: World, login: Login, timeoutMs: number, connect: (signal: AbortSignal) => Promise<Connection>) {
    this.label = labelOf(login);
    this.#world = world;
    this.#login = login;
    this.#timeoutMs = timeoutMs;
    this.#connect = connect;
  }

  async run(script: string, options: RunOptions = {}): Promise<RunResult> {
    using _session = await this.#sessions.acquire(options.signal);
    using deadline = this.#deadline(options);
    // The host's limit is the later one, so that a timeout is reported as such and not as an exit code.
    const limitS = Math.ceil((options.timeoutMs ?? this.#timeoutMs) / 1000) + 1;
    const { sudo, endsWithCaller = false } = options;
    return await this.#execute(
      endsWithCaller ? untilInputCloses(script) : script,
      { sudo, limitS, keepsInputOpen: endsWithCaller, ...options.streams },
      deadline.signal,
    );
  }

  upload(localPath: string, remotePath: string, options: TransferOptions = {}): Promise<void> {
    return this.#transfer(sendFile, localPath, remotePath, options);
  }

  download(remotePath: string, localPath: string, options: TransferOptions = {}): Promise<void> {
    return this.#transfer(receiveFile, localPath, remotePath, options);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closing.abort();
    const connection = await this.#connection?.catch(() => undefined);
    await connection?.close();
  }

  async #transfer(copy: typeof sendFile, localPath: string, remotePath: string, options: TransferOptions): Promise<void> {
    const { clock } = this.#world;
    using _session = await this.#sessions.acquire(options.signal);
    using deadline = this.#deadline(options);
    const startMs = clock.monotonicMs();
    const progress = async (doneBytes: number) => {
      const aheadMs = (doneBytes / (options.bytesPerSecondMax ?? Number.POSITIVE_INFINITY)) * 1000 - (clock.monotonicMs() - startMs);
      deadline.restart(Math.max(0, aheadMs));
      if (aheadMs > 0) await clock.sleep(aheadMs, deadline.signal);
    };
    const run = async (script: string, streams: Streams) => {
      const { code, stderr } = await this.#execute(script, { sudo: options.sudo, ...streams }, deadline.signal);
      if (code !== 0) throw new Error(stderr.trim());
    };
    try {
      await copy(this.#world, { ...options, localPath, remotePath, run, progress });
    } catch (error) {
      if (isCodedError(error) || options.signal?.aborted) throw error;
      const remote = `${remotePath} on ${this.label}`;
      throw hostErrors.transferFailed(copy === sendFile ? [localPath, remote] : [remote, localPath], error);
    }
  }

  async #execute(script: string, how: Streams & { sudo: boolean | undefined; limitS?: number }, signal: AbortSignal): Promise<RunResult> {
    const { user, credential } = this.#login;
    const sudo = how.sudo === true && user !== "root";
    const frame = frameScript(script, {
      sudo,
      password: credential.kind === "password" ? credential.password : undefined,
      limitS: how.limitS,
    });
    const connection = await unlessAborted(this.#connected(), signal);
    const starting = connection.start(frame.command).catch((error: unknown) => {
      throw hostErrors.connectionLost([this.label], error);
    });
    const remote = await unlessAborted(starting, signal);
    const { started, code, stdout, stderr } = await unlessAborted(exchange(remote, frame.input, how), signal).catch((error: unknown) => {
      remote.abandon();
      throw error;
    });
    if (code === null) {
      await connection.close();
      await unlessAborted(connection.closed, signal);
      throw hostErrors.connectionLost([this.label]);
    }
    if (!started) throw (sudo ? hostErrors.sudoRefused : hostErrors.noShell)([this.label], stderr.trim());
    return { code, stdout, stderr };
  }

  #connected(): Promise<Connection> {
    if (this.#connection !== undefined) return this.#connection;
    const forget = () => {
      this.#connection = undefined;
    };
    this.#connection = this.#connect(this.#closing.signal);
    void this.#connection.then((connection) => connection.closed.then(forget).then(() => connection.close()), forget);
    return this.#connection;
  }

  #deadline({ timeoutMs = this.#timeoutMs, signal }: RunOptions) {
    const own = new AbortController();
    const start = (pauseMs = 0) =>
      this.#world.clock.timer(
        Math.min(pauseMs + timeoutMs, 2 ** 31 - 1),
        () => own.abort(hostErrors.timedOut([this.label, String(timeoutMs / 1000)])),
        {
          keepAlive: true,
        },
      );
    let timer = start();
    return {
      signal: AbortSignal.any([own.signal, this.#closing.signal, ...(signal === undefined ? [] : [signal])]),
      restart: (pauseMs: number) => {
        own.signal.throwIfAborted();
        timer.cancel();
        timer = start(pauseMs);
      },
      [Symbol.dispose]: () => {
        timer.cancel();
        own.abort();
      },
    };
  }
}
