/** Shared by every layer: the world, the disk, the store's identity, and the owner of its background work. */

import { assert, type World, yieldToEventLoop } from "@skein/base";
import type { Engine } from "../../engine/engine.ts";
import type { RaftLogStore } from "../../raftlog/raft-log-store.ts";
import { failureOf } from "../errors.ts";
import type { RaftStoreOptions } from "../options.ts";
import { RemovedStores } from "./removed-stores.ts";

/** Counters since the start. */
export class RaftStoreStats {
  turns = 0;
  applied = 0;
  proposals = 0;
  leaseReads = 0;
  readIndexReads = 0;
  snapshotsSent = 0;
  snapshotsInstalled = 0;
  splits = 0;
  merges = 0;
}

interface Events {
  readonly onStop: (reason: string) => void;
  readonly onFatal: (error: Error) => void;
}

export class Runtime {
  readonly world: World;
  readonly engine: Engine;
  readonly options: RaftStoreOptions;
  readonly removedStores: RemovedStores;
  readonly stats = new RaftStoreStats();
  /** Distinguishes this process from earlier ones of the store, whose questions may be answered late. */
  readonly life: number;
  storeId = 0;
  tick = 0;
  /** While false, puts of clients and snapshots are refused. Entries of other leaders are still taken. */
  hasRoom = true;
  #log: RaftLogStore | null = null;
  #isClosed = false;
  readonly #events: Events;
  readonly #abort = new AbortController();
  readonly #background = new Set<Promise<void>>();

  constructor(world: World, engine: Engine, options: RaftStoreOptions, events: Events) {
    this.world = world;
    this.engine = engine;
    this.removedStores = new RemovedStores(engine);
    this.options = options;
    this.#events = events;
    this.life = 1 + world.random.below(2 ** 31 - 1);
  }

  get log(): RaftLogStore {
    assert(this.#log !== null, "the store is open");
    return this.#log;
  }
  set log(log: RaftLogStore) {
    this.#log = log;
  }
  get signal(): AbortSignal {
    return this.#abort.signal;
  }
  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Its failure ends the store, unless the store is closing. */
  background(work: Promise<void>): void {
    const owned = work.catch((error: unknown) => this.fatal(error));
    this.#background.add(owned);
    void owned.finally(() => this.#background.delete(owned));
  }

  /** Runs a step unless the store has stopped. Its failure ends the store. */
  guard(step: () => void): void {
    if (this.#isClosed) return;
    try {
      step();
    } catch (error) {
      this.fatal(error);
    }
  }

  /** Repeats a step until the store stops. Missed steps are not made up for. */
  every(ms: number, step: () => void): void {
    const run = () =>
      this.guard(() => {
        timer = this.world.clock.timer(ms, run);
        step();
      });
    let timer = this.world.clock.timer(ms, run);
    this.signal.addEventListener("abort", () => timer.cancel(), { once: true });
  }

  turnEnd(): Promise<void> {
    return yieldToEventLoop(this.world.clock);
  }

  fatal(cause: unknown): void {
    if (this.#isClosed) return;
    const error = failureOf(cause);
    this.stop(error, "the store failed");
    this.world.log.error("the store cannot continue", { error: error.message });
    this.#events.onFatal(error);
  }

  /** Nothing starts after this, and nobody is left waiting. */
  stop(cause: unknown, reason: string): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#abort.abort(cause);
    this.#events.onStop(reason);
  }

  /** After `stop`: closes the log once background work and writes have ended. */
  async close(isWriting: () => boolean): Promise<void> {
    while (this.#background.size > 0) await Promise.all(this.#background);
    while (isWriting()) await new Promise<void>((done) => this.world.clock.timer(1, done, { keepAlive: true }));
    await this.#log?.[Symbol.asyncDispose]();
  }
}
