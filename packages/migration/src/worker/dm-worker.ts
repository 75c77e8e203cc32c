/**
 * The worker process: registers, keeps its lease, and handles the sources and relay logs assigned to it.
 *
 *   listen ─▶ register (again and again until a master answers) ─▶ ┌ lease + keepalive key ─▶ follow assignments   ┐ ─▶ …
 *                                                                  └────────── lease lost: kill, wait 1 s ◀────────┘
 *
 * W1 Units run only under a lease that is held, as far as this worker can know. When it is lost (expired, revoked, or the keepalive key
 *    was deleted by a leader that got no answer), units are killed: nothing is committed, nothing is flushed. What a frozen worker
 *    cannot know, the fence in the target catches.
 * W2 Sources that were taken away are stopped before new ones are started.
 */

import { isAbort, type Logger, newerFormat, TaskGroup, unlessAborted, type World } from "@skein/base";
import { checkRecordFormat, follow, type Metastore, openMetastore, openSession, textOf } from "@skein/metastore";
import { createRpcClient, createServer, isRpcError, outgoingTls, type RpcServer, type ServerTls } from "@skein/rpc";
import { createPasswordCipher, type PasswordCipher } from "../config/crypto.ts";
import { dbConfigOf, type SourceConfig } from "../config/source-config.ts";
import type { StartOptions, SubtaskConfig } from "../config/subtask-config.ts";
import { endpointOf } from "../endpoint.ts";
import { dmErrors } from "../errors.ts";
import { Relay } from "../relay/relay.ts";
import { type CliArgsValue, encode, keys } from "../wire/keys.ts";
import type { Answer } from "../wire/messages.ts";
import { masterWire, workerWire } from "../wire/wire.ts";
import { followAssignments } from "./assignments.ts";
import { Duties, type DutyParts } from "./duties.ts";
import { createWorkerMetrics } from "./metrics.ts";
import { workerService } from "./service.ts";
import { SourceWorker } from "./source-worker.ts";
import type { Units } from "./unit-context.ts";

export interface WorkerOptions {
  readonly name: string;
  /** Where it listens. */
  readonly host: string;
  readonly port: number;
  /** The `host:port` that other processes connect to. */
  readonly advertiseAddr: string;
  /** `host:port` of masters. */
  readonly join: readonly string[];
  readonly keepaliveTtlSeconds: number;
  /** Overrides the sources' `relay-dir`. */
  readonly relayDir?: string;
  readonly tls?: ServerTls;
  /** Common names of the clients that are served; empty: any. */
  readonly certAllowedCn?: readonly string[];
  readonly isTrustedNetwork?: boolean;
  /** Its configuration as TOML, for `config worker`. */
  readonly configToml: string;
  readonly versionText: string;
}

/** Parsers for the configurations in the metadata store. */
export interface WorkerReaders {
  readonly readSource: (toml: string) => SourceConfig;
  readonly readSubtask: (toml: string, source: SourceConfig, decrypt: (text: string) => string) => SubtaskConfig;
  readonly startOptions: (args: CliArgsValue | null) => StartOptions;
}

export interface Worker {
  readonly port: number;
  /** Rejects when the worker cannot continue: its name is taken by another address. */
  readonly ended: Promise<void>;
  /** Finishes transactions, flushes checkpoints, then removes the keepalive key so that another worker takes over immediately. */
  close(): Promise<void>;
}

const registerPauseMs = { min: 200, max: 3000 } as const;

export async function startWorker(world: World, options: WorkerOptions, parts: WorkerReaders & Units): Promise<Worker> {
  const process = new WorkerProcess(world, options, parts);
  await process.listen();
  process.start();
  return process;
}

class WorkerProcess implements Worker {
  readonly ended: Promise<void>;
  readonly #world: World;
  readonly #log: Logger;
  readonly #options: WorkerOptions;
  readonly #parts: WorkerReaders & Units;
  readonly #metrics;
  readonly #group = new TaskGroup();
  readonly #store: Promise<Metastore>;
  #server: RpcServer | null = null;
  /** With the cluster's key once a master gave it. */
  #cipher: PasswordCipher;
  readonly #duties: Duties;
  #settle: { readonly resolve: () => void; readonly reject: (error: unknown) => void };

  constructor(world: World, options: WorkerOptions, parts: WorkerReaders & Units) {
    this.#world = world;
    this.#options = options;
    this.#parts = parts;
    this.#cipher = createPasswordCipher(null, (length) => world.random.bytes(length));
    this.#log = world.log.with({ component: "worker", worker: options.name });
    this.#duties = new Duties(this.#log);
    this.#metrics = createWorkerMetrics(world, options.name, this.#duties);
    const tls = outgoingTls(options.tls);
    this.#store = openMetastore(world, {
      kind: "etcd",
      endpoints: options.join,
      // Watches on a frozen master stay silent, so it must be noticed and left for another.
      ping: options.join.length > 1 ? { pauseMs: 1000, timeoutMs: 3000 } : undefined,
      ...(tls && { tls }),
    });
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    this.ended = promise;
    this.#settle = { resolve, reject };
  }

  get port(): number {
    return this.#server?.port ?? 0;
  }

  async listen(): Promise<void> {
    const { options } = { options: this.#options };
    this.#server = await createServer(this.#world, {
      host: options.host,
      port: options.port,
      access: {
        tls: options.tls,
        allowedCommonNames: options.certAllowedCn,
        isTrustedNetwork: options.isTrustedNetwork,
        addresses: [options.advertiseAddr],
      },
      services: [
        {
          service: workerWire,
          unary: workerService({ world: this.#world, name: options.name, configToml: options.configToml, duties: this.#duties }),
        },
      ],
      http: (request, response) => {
        void this.#metrics.answerHttp(request.url ?? "/", options.versionText).then(
          ({ status, type, body }) => {
            response.writeHead(status, { "content-type": type });
            response.end(body);
          },
          () => response.destroy(),
        );
      },
    });
  }

  start(): void {
    this.#group.spawn((signal) => this.#live(signal));
    void this.#group.join().then(
      () => this.#settle.resolve(),
      (error: unknown) => (isAbort(error) ? this.#settle.resolve() : this.#settle.reject(error)),
    );
  }

  async close(): Promise<void> {
    if (this.#server !== null) this.#log.info("worker stops");
    // Leaving the lease's scope stops the source gracefully, then revokes the lease.
    this.#group.abort(new DOMException("the worker is closed", "AbortError"));
    await this.#group[Symbol.asyncDispose]();
    await (await this.#store).close();
    await this.#server?.close(1000);
    if (this.#server !== null) this.#log.info("worker stopped");
  }

  async #live(signal: AbortSignal): Promise<void> {
    await this.#register(signal);
    const store = await this.#store;
    while (!signal.aborted) {
      try {
        await unlessAborted(checkRecordFormat(store, `at ${this.#options.join.join(",")}`), signal);
        await this.#underLease(store, signal);
      } catch (error) {
        if (newerFormat.is(error) || (isAbort(error, signal) && signal.aborted)) throw error;
        this.#log.warn("cannot acquire or renew the lease; retrying", { error });
      }
      await this.#world.clock.sleep(1000, signal);
    }
  }

  /** Until a master takes the registration. Throws when this name belongs to another address. */
  async #register(signal: AbortSignal): Promise<void> {
    const { name, advertiseAddr, join } = this.#options;
    const tls = outgoingTls(this.#options.tls);
    let pauseMs: number = registerPauseMs.min;
    for (let round = 1; ; round++) {
      const problems: string[] = [];
      for (const endpoint of join) {
        using client = createRpcClient(this.#world, endpoint, tls === undefined ? {} : { tls });
        try {
          const answer = (await client.call(
            masterWire,
            "RegisterWorker",
            { name, address: advertiseAddr },
            { deadlineMs: 3000, signal },
          )) as unknown as Answer & { readonly secretKey?: string | Uint8Array };
          if (answer.result) {
            const key = answer.secretKey ?? "";
            const keyBytes = typeof key === "string" ? Buffer.from(key, "base64") : Buffer.from(key);
            if (keyBytes.length > 0) this.#cipher = createPasswordCipher(keyBytes, (length) => this.#world.random.bytes(length));
            this.#log.info("registered", { endpoint, addr: advertiseAddr });
            return;
          }
          // Waiting does not fix a name that is taken.
          if (answer.msg.includes("[code=46003:")) throw dmErrors.workerJoin([join, answer.msg]);
          problems.push(answer.msg);
        } catch (error) {
          if (!isRpcError(error)) throw error;
          problems.push(error.message);
        }
      }
      if (round === 1 || round % 10 === 0) this.#log.warn("waiting for a master to accept the registration", { endpoints: join, problems });
      await this.#world.clock.sleep(pauseMs, signal);
      pauseMs = Math.min(registerPauseMs.max, pauseMs * 1.5);
    }
  }

  async #underLease(store: Metastore, signal: AbortSignal): Promise<void> {
    const { name, keepaliveTtlSeconds } = this.#options;
    const session = await openSession(this.#world, store, { ttlSeconds: keepaliveTtlSeconds, log: this.#log, signal });
    const group = new TaskGroup(AbortSignal.any([signal, session.lost]));
    // W1: kill immediately, even during a graceful stop.
    const onEnd = () => {
      if (!signal.aborted) void this.#duties.kill(session.lost.reason ?? group.signal.reason);
    };
    group.signal.addEventListener("abort", onEnd, { once: true });
    try {
      const key = keys.keepalive(name);
      const value = encode.keepalive(name, isoTime(this.#world.clock.nowMs()));
      const revision = await unlessAborted(store.put(key, value, { lease: session.lease }), signal);
      this.#log.info("keepalive starts", { lease: session.lease.toString(16), ttlSeconds: session.ttlSeconds });
      group.spawn(async (each) => {
        await this.#watchOwnKey(store, key, revision, each);
      });
      const parts = this.#dutyParts(store, (error) => group.abort(error));
      const own = { world: this.#world, store, worker: name, lease: session.lease };
      group.spawn((each) => followAssignments(own, (assignments) => this.#duties.apply(assignments, parts, each), each));
      await group.join();
    } finally {
      group.abort(session.lost.reason ?? new DOMException("the lease is lost", "AbortError"));
      await group[Symbol.asyncDispose]();
      await this.#duties.end(signal.aborted ? "stop" : "kill", group.signal.reason);
      await session.close();
    }
  }

  /** Never returns. Throws once the key is deleted or has another owner. */
  async #watchOwnKey(store: Metastore, key: string, revision: number, signal: AbortSignal): Promise<void> {
    const lost = (): never => {
      throw dmErrors.boundUnknown(["its keepalive key was deleted: a leader considered this worker dead"]);
    };
    for await (const step of follow(this.#world, store, { key }, { signal })) {
      if (step.kind === "content") {
        if (step.items[0]?.modRevision !== revision) lost();
      } else if (step.events.some((event) => event.kind === "delete" || event.item.modRevision !== revision)) lost();
    }
  }

  #dutyParts(store: Metastore, onBroken: (error: unknown) => void): DutyParts {
    const world = this.#world;
    const { name: worker, relayDir = "" } = this.#options;
    const { openUnit, firstStep, readSource, startOptions } = this.#parts;
    const decrypt = (password: string) => this.#cipher.decrypt(password);
    const readSubtask = (toml: string, source: SourceConfig) => this.#parts.readSubtask(toml, source, decrypt);
    return {
      readSource,
      startSource: (source) =>
        new SourceWorker({
          world,
          store,
          source,
          worker,
          units: { openUnit, firstStep },
          relay: () => this.#duties.relays.get(source.sourceId) ?? null,
          readSubtask,
          startOptions,
          log: world.log,
          onBroken,
          onFailed: (task, unit, canResume) => this.#metrics.countFailure(task, source.sourceId, unit, canResume),
        }),
      openRelay: (source) =>
        Relay.open({
          world,
          source,
          endpoint: endpointOf(dbConfigOf(source.from, decrypt)),
          path: `${relayDir || source.relayDir || "relay-dir"}/${worker}`,
          tasks: async (signal) => {
            const { items } = await unlessAborted(store.range({ prefix: keys.subtasksOf(source.sourceId) }), signal);
            return items.map((item) => readSubtask(textOf(item), source));
          },
        }),
    };
  }
}

/** `2026-11-21T06:21:26.069Z` */
function isoTime(nowMs: number): string {
  return new Date(nowMs).toISOString();
}
