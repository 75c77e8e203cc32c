/**
 * The locks of LOCK TABLES. They share one record, so two that conflict are never stored together. Each server follows the record, keeps
 * new statements from the tables, and reports a lock as honored once no older transaction is in its way. A lock ends with its server's lease.
 */
import { Semaphore } from "@skein/base";
import { metaSpace } from "@skein/expression";
import type { Engine } from "../engine/engine.ts";
import { engineErrors } from "../engine/errors.ts";
import { transact } from "../engine/transact.ts";
import { catalogErrors } from "./errors.ts";
import type { Hold, TableUses } from "./hold.ts";
import { evictExpired, type Lease, readLeases } from "./leases.ts";
import { encodeRecord, readRecord } from "./records.ts";
import type { Table } from "./table.ts";

/** A lock belongs to a name, so that it survives its holder's TRUNCATE or ALTER. */
const lockName = ({ database, name }: Pick<Table, "database" | "name">): string => `${database}.${name}`.toLowerCase();

export function tableUses(used: Iterable<Table>, written: Iterable<Table>): TableUses {
  const uses = new Map<string, boolean>();
  for (const table of used) uses.set(lockName(table), false);
  for (const table of written) uses.set(lockName(table), true);
  return uses;
}

export interface TableLock {
  readonly id: string;
  readonly lease: number;
  readonly session: number;
  readonly tables: TableUses;
}

type StoredLock = Omit<TableLock, "tables"> & { readonly tables: readonly (readonly [string, boolean])[] };

interface OwnLock extends TableLock {
  readonly onLost: () => void;
}

const locksKey = `${metaSpace}catalog/table-locks`;

export class TableLocks {
  readonly #engine: Engine;
  readonly #onReleased: () => void;
  readonly #updating = new Semaphore(1);
  /** By session. */
  readonly #own = new Map<number, OwnLock>();
  #locks: readonly TableLock[] = [];
  #honored = new Set<string>();
  #issued = 0;

  /** `onReleased` must lead to a `refresh`. */
  constructor(engine: Engine, onReleased: () => void) {
    this.#engine = engine;
    this.#onReleased = onReleased;
  }

  isHeldBy(session: number): boolean {
    return this.#own.has(session);
  }

  /** The lock that a statement has to wait for, if any. Throws where waiting could never end. */
  obstacle(session: number, uses: TableUses, hold?: Hold): TableLock | undefined {
    if (this.#locks.length === 0) return undefined;
    const own = this.#own.get(session);
    for (const [name, isWrite] of uses) if (isWrite && own?.tables.get(name) === false) throw catalogErrors.lockedForReading(name);
    const awaitsHold = (lock: TableLock) => hold !== undefined && conflictOf(lock.tables, hold.uses) !== undefined;
    for (const lock of this.#locks) {
      const name = conflictOf(lock.tables, uses);
      if (name === undefined || lock.id === own?.id || awaitsHold(lock)) continue;
      if (own !== undefined) throw catalogErrors.notLocked(name);
      if (this.#locks.some(awaitsHold)) throw engineErrors.deadlock();
      return lock;
    }
    return undefined;
  }

  /** Returns the session's new lock, or the lock of another that is in the way. */
  async tryLock(session: number, tables: TableUses, lease: Lease, onLost: () => void, signal: AbortSignal): Promise<TableLock> {
    using _ = await this.#updating.acquire(signal);
    const lock = { id: `${lease.id}.${++this.#issued}`, lease: lease.id, session, tables };
    const rivalIn = (locks: readonly TableLock[]) => locks.find((other) => conflictOf(other.tables, tables) !== undefined);
    await this.#update(lease, signal, (locks) => (rivalIn(locks) === undefined ? [...locks, lock] : locks));
    if (!this.#locks.includes(lock)) return rivalIn(this.#locks) as TableLock;
    this.#own.set(session, { ...lock, onLost });
    return lock;
  }

  /** Takes effect here at once, and on the other servers after the next `refresh`. */
  release(session: number): void {
    const own = this.#own.get(session);
    if (own === undefined) return;
    this.#own.delete(session);
    this.#locks = this.#locks.filter(({ id }) => id !== own.id);
    this.#onReleased();
  }

  /** Loads the locks and removes those that have ended. Returns whether it removed any. */
  async refresh(lease: Lease, signal: AbortSignal): Promise<boolean> {
    using _ = await this.#updating.acquire(signal);
    const foreign = new Set(this.#locks.map((lock) => lock.lease).filter((id) => id !== lease.id));
    if (foreign.size > 0) await evictExpired(this.#engine, ({ id }) => foreign.has(id));
    const held = [...this.#own.values()];
    const hasChanged = await this.#update(lease, signal, (locks) => locks);
    for (const own of held) if (this.#own.get(own.session) === own && !this.#locks.some(({ id }) => id === own.id)) own.onLost();
    return hasChanged;
  }

  /** The locks that no transaction is in the way of, and the transactions that are in the way of the others. */
  report(holds: readonly Hold[]): { readonly honored: string[]; readonly blockers: Hold[] } {
    const blockersOf = ({ id, tables }: TableLock) =>
      this.#honored.has(id) ? [] : holds.filter((hold) => conflictOf(tables, hold.uses) !== undefined);
    this.#honored = new Set(this.#locks.filter((lock) => blockersOf(lock).length === 0).map(({ id }) => id));
    return { honored: [...this.#honored], blockers: this.#locks.flatMap(blockersOf) };
  }

  async #update(lease: Lease, signal: AbortSignal, change: (locks: readonly TableLock[]) => readonly TableLock[]): Promise<boolean> {
    const { locks, hasChanged } = await transact(this.#engine.storage, async (transaction) => {
      transaction.startStatement({ signal });
      const stored = (await readRecord<StoredLock[]>(transaction.snapshot(), locksKey)) ?? [];
      const leases = stored.length === 0 ? [] : await readLeases(transaction.snapshot());
      const isAlive = (lock: StoredLock) =>
        leases.some(({ id }) => id === lock.lease) && (lock.lease !== lease.id || this.#own.get(lock.session)?.id === lock.id);
      const locks = change(stored.filter(isAlive).map((lock) => ({ ...lock, tables: new Map(lock.tables) })));
      const hasChanged = locks.length !== stored.length || locks.some(({ id }, at) => id !== stored[at]?.id);
      if (hasChanged) transaction.put(locksKey, encodeRecord(locks.map((lock): StoredLock => ({ ...lock, tables: [...lock.tables] }))));
      return { locks, hasChanged };
    });
    this.#locks = locks;
    return hasChanged;
  }
}

function conflictOf(locked: TableUses, uses: TableUses): string | undefined {
  for (const [name, isWrite] of uses) if (locked.has(name) && (isWrite || locked.get(name))) return name;
  return undefined;
}
