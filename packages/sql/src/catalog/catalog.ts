/** One server's copy of the schema. It follows the stored catalog and reports which version its transactions use. */
import { causeText, Semaphore, TaskGroup, unlessAborted, type World } from "@skein/base";
import type { Engine } from "../engine/engine.ts";
import type { Transaction } from "../engine/storage.ts";
import { transact } from "../engine/transact.ts";
import { Bell } from "./bell.ts";
import { buildSchema } from "./build-schema.ts";
import { markDatabaseFormat, readCatalog, writeCatalog } from "./catalog-store.ts";
import { type CatalogChange, type CatalogState, emptyCatalog } from "./entry.ts";
import { catalogErrors } from "./errors.ts";
import { Hold, type HoldHost } from "./hold.ts";
import { Lease, type ServerReport } from "./leases.ts";
import { repairCatalog } from "./repair-catalog.ts";
import type { Schema } from "./schema.ts";
import { TableLocks } from "./table-locks.ts";

export interface CatalogOptions {
  readonly world: World;
  readonly engine: Engine;
  /** Shown when a schema change waits for this server. */
  readonly address?: string | undefined;
  /** How long this server works without reaching the catalog, and how long DDL waits for it if it dies. Default 20 000. */
  readonly leaseMs?: number | undefined;
}

export interface Catalog extends AsyncDisposable {
  readonly schema: Schema;
  readonly state: CatalogState;
  readonly lease: Lease;
  readonly tableLocks: TableLocks;
  /** One for each transaction. It must be released. */
  hold(): Hold;
  /** Returns when the schema, the table locks or the lease may have changed. */
  changed(signal: AbortSignal): Promise<void>;
  /** Applies a change that is computed from the newest stored state, and loads the result. `decide` may run more than once. */
  change(decide: Decide): Promise<void>;
}

type Decide = (state: CatalogState, transaction: Transaction) => CatalogChange | undefined | Promise<CatalogChange | undefined>;

/** Notified when the stored catalog or the table locks have changed. */
export const catalogTopic = "schema";
/** Notified when a server's lease record says something new. */
export const reportTopic = "schema-reports";

const drainMs = 1000;
const repairMsMax = 5000;

export async function openCatalog(options: CatalogOptions): Promise<Catalog> {
  const catalog = new ServerCatalog(options);
  await catalog.start();
  return catalog;
}

class ServerCatalog implements Catalog, HoldHost {
  state = emptyCatalog;
  schema = buildSchema(0, []);
  lease: Lease;
  readonly tableLocks: TableLocks;
  readonly #world: World;
  readonly #engine: Engine;
  readonly #address: string;
  readonly #leaseMs: number;
  readonly #tasks = new TaskGroup();
  readonly #loading = new Semaphore(1);
  readonly #changing = new Semaphore(1);
  readonly #needsSync: Bell;
  readonly #synced: Bell;
  readonly #holds = new Set<Hold>();
  /** Holds to release once the cluster's clock has passed the time. */
  readonly #lingering = new Map<Hold, number>();
  /** The holds that the last report blamed. */
  #blockers = new Set<Hold>();
  #draining: readonly { readonly id: number; readonly version: number; readonly untilMs: number }[] = [];
  #lastReport = "";

  constructor({ world, engine, address, leaseMs }: CatalogOptions) {
    this.#world = world;
    this.#engine = engine;
    this.#address = address ?? `server ${engine.cluster.serverId}`;
    this.#leaseMs = leaseMs ?? 20_000;
    this.#needsSync = new Bell(world.clock);
    this.#synced = new Bell(world.clock);
    this.lease = new Lease(0, engine, world.clock);
    this.tableLocks = new TableLocks(engine, () => this.#needsSync.ring());
  }

  async start(): Promise<void> {
    await markDatabaseFormat(this.#engine);
    await this.#join();
    this.#tasks.spawn((signal) => this.#follow(signal));
  }

  hold(): Hold {
    const hold = new Hold(this);
    this.#holds.add(hold);
    return hold;
  }

  release(hold: Hold, afterMs?: number): void {
    if (afterMs !== undefined) this.#lingering.set(hold, afterMs);
    if (this.#lingering.has(hold)) return;
    this.#holds.delete(hold);
    if (this.#blockers.delete(hold)) this.#needsSync.ring();
  }

  changed(signal: AbortSignal): Promise<void> {
    return this.#synced.wait(this.#synced.rings, 250, signal);
  }

  async change(decide: Decide): Promise<void> {
    using _ = await this.#changing.acquire(this.#tasks.signal);
    await transact(this.#engine.storage, async (transaction) => {
      const known = this.state;
      const state = await readCatalog(transaction.snapshot(), known);
      // Writing on top of a damaged catalog would hide the damage.
      if (state.version < known.version) throw catalogErrors.leaseExpired();
      const change = await decide(state, transaction);
      if (change !== undefined) await writeCatalog(this.#engine, transaction, change);
    });
    await this.#load();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#tasks[Symbol.asyncDispose]();
    // While a commit may still be under way, the lease has to run out instead.
    if (this.#holds.size > 0) return;
    try {
      await this.#within(1000, undefined, (signal) => unlessAborted(this.lease.resign(), signal));
    } catch (error) {
      this.#world.log.warn("cannot return the schema lease; DDL waits until it expires", { error: causeText(error) });
    }
  }

  /** The record is written before the schema is read, so every later change waits for this server. */
  async #join(): Promise<void> {
    await this.#repair();
    const lease = new Lease(Number(await this.#engine.cluster.allocateIds("schema-leases", 1)), this.#engine, this.#world.clock);
    await lease.renew({ server: this.#address, version: 0, busyTables: [], honoredLocks: [] }, this.#leaseMs, this.#tasks.signal);
    await Promise.all([this.#load({ isFresh: true }), this.#loadLocks(lease)]);
    this.lease = lease;
    this.#lastReport = "";
  }

  /** Backups lie in many regions. One that is unavailable must not stop a server whose catalog shows no damage. */
  async #repair(): Promise<void> {
    const repair = (signal: AbortSignal) => repairCatalog(this.#engine, this.#world.log, signal);
    const { version } = await this.#read(this.state);
    if (version === 0 || version < this.state.version) return repair(this.#tasks.signal);
    try {
      await this.#within(repairMsMax, this.#tasks.signal, repair);
    } catch (error) {
      this.#world.log.warn("cannot compare the catalog with its backups; using it as it is", { error: causeText(error) });
    }
  }

  async #within(ms: number, parent: AbortSignal | undefined, run: (signal: AbortSignal) => Promise<void>): Promise<void> {
    await using group = new TaskGroup(parent);
    const timer = this.#world.clock.timer(ms, () => group.abort(new Error(`no answer within ${ms} ms`)));
    await run(group.signal).finally(() => timer.cancel());
  }

  async #follow(signal: AbortSignal): Promise<void> {
    using _ = this.#engine.cluster.subscribe(catalogTopic, async () => this.#needsSync.ring());
    for (;;) {
      const { rings } = this.#needsSync;
      try {
        await unlessAborted(this.#sync(), signal);
      } catch (error) {
        signal.throwIfAborted();
        this.#world.log.warn("cannot renew the schema lease; retrying", { error: causeText(error) });
      }
      await this.#needsSync.wait(rings, Math.min(this.#leaseMs / 5, 1000), signal);
    }
  }

  async #sync(): Promise<void> {
    await Promise.all([this.#load(), this.#loadLocks(this.lease)]);
    if (this.lease.isLost) await this.#join();
    const report = this.#report();
    const nowMs = await this.lease.renew(report, this.#leaseMs, this.#tasks.signal);
    if (this.lease.isLost) return this.#needsSync.ring();
    this.#synced.ring();
    for (const [hold, afterMs] of this.#lingering) if (afterMs < nowMs && this.#lingering.delete(hold)) this.release(hold);
    if (JSON.stringify(report) === this.#lastReport) return;
    this.#lastReport = JSON.stringify(report);
    await this.#engine.cluster.notify(reportTopic);
  }

  #read(known: CatalogState): Promise<CatalogState> {
    return transact(this.#engine.storage, (transaction) => {
      transaction.startStatement({ signal: this.#tasks.signal });
      return readCatalog(transaction.snapshot(), known);
    });
  }

  async #load({ isFresh } = { isFresh: false }): Promise<void> {
    using _ = await this.#loading.acquire(this.#tasks.signal);
    const state = await this.#read(isFresh ? { ...this.state, version: 0 } : this.state);
    // Only an unsafe recovery moves the catalog back. Joining again repairs it.
    if (!isFresh && state.version < this.state.version) this.lease.isLost = true;
    else if (state !== this.state) this.#install(state);
  }

  async #loadLocks(lease: Lease): Promise<void> {
    if (await this.tableLocks.refresh(lease, this.#tasks.signal)) await this.#engine.cluster.notify(catalogTopic);
  }

  #install(state: CatalogState): void {
    this.schema = buildSchema(state.version, state.entries.values());
    this.state = state;
    const untilMs = this.#world.clock.monotonicMs() + drainMs;
    this.#draining = [...state.entries.values()]
      .filter((entry) => entry.kind === "table" && entry.gate === "draining")
      .map(({ id, version }) => this.#draining.find((old) => old.id === id && old.version === version) ?? { id, version, untilMs });
    this.#synced.ring();
  }

  #report(): ServerReport {
    const draining = this.#draining.filter(({ untilMs }) => this.#world.clock.monotonicMs() < untilMs);
    const busyTables = new Set<number>();
    const { honored, blockers } = this.tableLocks.report([...this.#holds]);
    this.#blockers = new Set(blockers);
    for (const hold of this.#holds) {
      for (const { id } of [...hold.outdatedTables(), ...draining.filter(({ version }) => hold.hasSnapshotBefore(version))]) {
        busyTables.add(id);
        this.#blockers.add(hold);
      }
    }
    return { server: this.#address, version: this.state.version, busyTables: [...busyTables], honoredLocks: honored };
  }
}
