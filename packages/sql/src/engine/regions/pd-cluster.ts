/** The SQL servers coordinate through the etcd API on PD's client port. */
import { TaskGroup, unlessAborted, type World } from "@skein/base";
import type { PdClient } from "@skein/kvproto/client";
import { campaign, electionLeader, follow, type Metastore, openSession, type Session, textOf } from "@skein/metastore";
import type { Cluster, Ownership, ServerInfo } from "../cluster.ts";
import type { Storage } from "../storage.ts";
import { Subscriptions } from "../subscriptions.ts";
import { throwAsSqlError } from "./client-errors.ts";
import { Counters } from "./counters.ts";
import { repeat } from "./repeat.ts";
import { timeOf } from "./timestamps.ts";

interface Parts {
  readonly world: World;
  readonly pd: PdClient;
  readonly metastore: Metastore;
  readonly storage: Storage;
}

const serversPrefix = "/tidb/server/info/";
const topicsPrefix = "/tidb/topics/";
const ownersPrefix = "/tidb/owners/";
/** How long a server that died stays listed and keeps its roles. */
const ttlSeconds = 10;
const retryMs = 1000;

export class PdCluster implements Cluster, AsyncDisposable {
  readonly serverId: number;
  readonly #parts: Parts;
  readonly #counters: Counters;
  readonly #subscriptions: Subscriptions;
  readonly #sessions = new Set<Session>();
  readonly #tasks = new TaskGroup();

  constructor(parts: Parts, serverId: number) {
    this.serverId = serverId;
    this.#parts = parts;
    this.#counters = new Counters(parts.metastore, parts.storage);
    this.#subscriptions = new Subscriptions(parts.world);
    this.#tasks.spawn((signal) => repeat(parts.world, "watching PD", retryMs, signal, () => this.#followTopics(signal)));
  }

  async register(info: ServerInfo): Promise<void> {
    const { world, metastore } = this.#parts;
    const publish = () =>
      this.#underLease(async ({ lease, lost }) => {
        await metastore.put(serversPrefix + this.serverId, JSON.stringify(info), { lease });
        return lost;
      });
    let lost = await publish().catch(throwAsSqlError);
    this.#tasks.spawn((signal) =>
      repeat(world, "registering with PD", retryMs, signal, async () => {
        if (lost.aborted) lost = await publish();
      }),
    );
  }

  async servers(): Promise<readonly ServerInfo[]> {
    const { items } = await this.#parts.metastore.range({ prefix: serversPrefix }, { sortBy: "createRevision" }).catch(throwAsSqlError);
    return items.map((item) => JSON.parse(textOf(item)) as ServerInfo);
  }

  allocateIds(counter: string, count: number, above = 0n): Promise<bigint> {
    return this.#counters.allocate(counter, count, above).catch(throwAsSqlError);
  }

  dropCounter(counter: string): Promise<void> {
    return this.#counters.drop(counter).catch(throwAsSqlError);
  }

  async notify(topic: string): Promise<void> {
    await this.#parts.metastore.put(topicsPrefix + topic, "").catch(throwAsSqlError);
  }

  subscribe(topic: string, refresh: () => Promise<void>): Disposable {
    return this.#subscriptions.add(topic, refresh);
  }

  now(): Promise<number> {
    return this.#parts.pd.tso().then(timeOf, throwAsSqlError);
  }

  async campaign(role: string, callerSignal: AbortSignal): Promise<Ownership> {
    const { world, metastore } = this.#parts;
    const signal = AbortSignal.any([callerSignal, this.#tasks.signal]);
    const candidacy = { prefix: ownersPrefix + role, value: String(this.serverId), signal };
    for (;;) {
      try {
        return await this.#underLease(async (session) => {
          const { lost } = await unlessAborted(campaign(metastore, session, candidacy), signal);
          return { lost, [Symbol.asyncDispose]: () => session.close() };
        }, signal);
      } catch (error) {
        signal.throwIfAborted();
        world.log.warn("an election failed and will be retried", { role, error });
        await world.clock.sleep(retryMs, signal);
      }
    }
  }

  hasOwner(role: string): Promise<boolean> {
    return electionLeader(this.#parts.metastore, ownersPrefix + role).then((owner) => owner !== null, throwAsSqlError);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#tasks[Symbol.asyncDispose]();
    await Promise.all([...this.#sessions].map((session) => session.close()));
    await this.#subscriptions[Symbol.asyncDispose]();
  }

  /** The lease outlives `use` unless that fails. */
  async #underLease<T>(use: (session: Session) => Promise<T>, signal = this.#tasks.signal): Promise<T> {
    const session = await openSession(this.#parts.world, this.#parts.metastore, { ttlSeconds, signal });
    this.#sessions.add(session);
    session.lost.addEventListener("abort", () => this.#sessions.delete(session));
    try {
      return await use(session);
    } catch (error) {
      await session.close();
      throw error;
    }
  }

  async #followTopics(signal: AbortSignal): Promise<void> {
    for await (const step of follow(this.#parts.world, this.#parts.metastore, { prefix: topicsPrefix }, { signal })) {
      const items = step.kind === "content" ? step.items : step.events.flatMap((event) => (event.kind === "put" ? event.item : []));
      for (const { key } of items) this.#subscriptions.wake(key.slice(topicsPrefix.length));
    }
  }
}
