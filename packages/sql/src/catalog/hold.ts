/** The tables that one transaction uses. A schema change takes no second step on a table until the transaction has ended. */
import { engineErrors } from "../engine/errors.ts";
import { tableOf } from "./build-schema.ts";
import { type CatalogState, type Stored, type TableEntry, tableEntry } from "./entry.ts";
import { catalogErrors } from "./errors.ts";
import type { Lease } from "./leases.ts";
import type { Schema } from "./schema.ts";
import type { Table } from "./table.ts";

/** Whether each table is written or only read, by its qualified name in lower case. */
export type TableUses = ReadonlyMap<string, boolean>;

/** The server's side of its holds. */
export interface HoldHost {
  readonly state: CatalogState;
  readonly schema: Schema;
  readonly lease: Lease;
  /** `afterMs`: not before this time of the cluster's clock. */
  release(hold: Hold, afterMs?: number): void;
}

export class Hold {
  readonly #host: HoldHost;
  /** Each table as it was when the transaction first used it. */
  readonly #tables = new Map<number, Stored<TableEntry>>();
  readonly #uses = new Map<string, boolean>();
  #lease: Lease | undefined;
  #snapshotVersion: number | undefined;

  constructor(host: HoldHost) {
    this.#host = host;
  }

  /** For `Transaction.commit`. */
  readonly deadlineMs = (): number => (this.#lease ?? this.#host.lease).deadlineMs;

  /** What LOCK TABLES has to wait for. */
  get uses(): TableUses {
    return this.#uses;
  }

  addUses(uses: TableUses): void {
    for (const [name, isWrite] of uses) if (isWrite || !this.#uses.has(name)) this.#uses.set(name, isWrite);
  }

  /** Call before taking the snapshot ahead of the first statement. */
  pinSnapshot(version = this.#host.state.version): void {
    this.#snapshotVersion ??= version;
  }

  /** Call before a statement runs. If it returns false, wait for `Catalog.changed` and plan again. After an error, roll back. */
  use(tables: readonly Table[], isWrite: boolean): boolean {
    if (tables.length === 0) return true;
    const { state, schema, lease } = this.#host;
    if (this.#lease?.isLost) throw catalogErrors.leaseExpired();
    if (!lease.isValid) return false;
    const entries: Stored<TableEntry>[] = [];
    for (const table of isWrite ? withRelatives(tables, schema) : tables) {
      const entry = tableEntry(state, table.id);
      if (entry === undefined || tableOf(entry) !== table || !this.#passesGate(entry, isWrite)) return false;
      if ((this.#snapshotVersion ?? state.version) < entry.readableFrom) throw catalogErrors.definitionChanged(table.name);
      entries.push(entry);
    }
    for (const entry of entries) if (!this.#tables.has(entry.id)) this.#tables.set(entry.id, entry);
    this.#lease = lease;
    this.pinSnapshot();
    return true;
  }

  /** Call after a read: if the lease ran out meanwhile, it may have used an index that is no longer maintained. */
  check(): void {
    if (this.#lease?.isValid === false) throw catalogErrors.leaseExpired();
  }

  release(): void {
    this.#host.release(this);
  }

  /** For a commit with an unknown outcome, which may still take effect until its deadline. */
  releaseAfterDeadline(): void {
    this.#host.release(this, this.deadlineMs());
  }

  /** The tables that have changed since the transaction first used them. */
  outdatedTables(): Stored<TableEntry>[] {
    if (this.#lease?.isLost) return [];
    return [...this.#tables.values()].filter(({ id, version }) => this.#host.state.entries.get(id)?.version !== version);
  }

  hasSnapshotBefore(version: number): boolean {
    return this.#snapshotVersion !== undefined && this.#snapshotVersion < version;
  }

  #passesGate(entry: Stored<TableEntry>, isWrite: boolean): boolean {
    if (entry.gate !== "closed" && !(isWrite && entry.gate === "readOnly")) return true;
    // The gates of one job share a version. If that job is waiting for this transaction, the transaction must not wait for the job.
    const held = [...this.#tables.values()].filter(({ id }) => this.#host.state.entries.get(id)?.version === entry.version);
    if (held.length === 0) return false;
    if (isWrite && held.every(({ gate }) => gate === "readOnly" || gate === "closed")) throw engineErrors.deadlock();
    return true;
  }
}

/** Adds the tables that foreign keys may make a write read or change: all descendants, and the parents of each. */
function withRelatives(tables: readonly Table[], schema: Schema): Iterable<Table> {
  const written = new Set(tables);
  const parents: Table[] = [];
  for (const table of written) {
    for (const { child } of schema.referencesTo(table)) written.add(child);
    for (const { parentDatabase, parentTable } of table.foreignKeys) {
      const parent = schema.table(parentDatabase, parentTable);
      if (parent?.kind === "table") parents.push(parent);
    }
  }
  for (const parent of parents) written.add(parent);
  return written;
}
