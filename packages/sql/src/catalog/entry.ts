/** The catalog as it is stored: one entry for each database, table, view and unfinished DDL job. Ids come from one counter. */
import type { Value } from "@skein/expression";
import type { ColumnType, TableDefinition } from "@skein/mysql";
import type { Database } from "./schema.ts";
import type { IndexState, View } from "./table.ts";

export type Entry = DatabaseEntry | TableEntry | View | JobEntry;

/** `version` is the catalog version that last wrote the entry. */
export type Stored<T extends Entry = Entry> = T & { readonly version: number };

export interface DatabaseEntry extends Database {
  readonly kind: "database";
  readonly id: number;
}

/** The rest of a job is the business of the DDL layer. */
export interface JobEntry {
  readonly kind: "job";
  readonly id: number;
  readonly tableIds: readonly number[];
}

/**
 * What a DDL job asks of transactions that do not use the table yet.
 *
 * - `open`: nothing.
 * - `draining`: nothing, but the job briefly waits for them, because their snapshots are about to become too old for the table.
 * - `readOnly`: writes wait.
 * - `closed`: reads and writes wait.
 */
export type Gate = "open" | "draining" | "readOnly" | "closed";

export interface TableEntry {
  readonly kind: "table";
  readonly id: number;
  readonly definition: TableDefinition;
  readonly counterId?: number | undefined;
  /** In the order of `definition.columns`. */
  readonly columns: readonly StoredColumn[];
  readonly writeOnlyColumns: readonly (StoredColumn & { readonly type: ColumnType })[];
  /** The primary key and the secondary indexes in every state. */
  readonly indexes: readonly StoredIndex[];
  readonly lastColumnId: number;
  readonly lastIndexId: number;
  readonly gate: Gate;
  /** A snapshot from before this catalog version may lack rows or index entries that a job has filled in. */
  readonly readableFrom: number;
}

export interface StoredColumn {
  readonly id: number;
  readonly missingValue: Value;
}

export const primaryKeyId = 0;

export interface StoredIndex {
  readonly id: number;
  readonly name: string;
  readonly unique: boolean;
  readonly invisible: boolean;
  readonly state: IndexState;
  readonly parts: readonly { readonly columnId: number; readonly prefixLength: number | undefined }[];
}

export interface CatalogState {
  /** Increases with every change, though not by one. 0 if nothing is stored. */
  readonly version: number;
  readonly entries: ReadonlyMap<number, Stored>;
}

export interface CatalogChange {
  readonly put: readonly Entry[];
  readonly remove: readonly number[];
}

export const emptyCatalog: CatalogState = { version: 0, entries: new Map() };

export function tableEntry(state: CatalogState, id: number): Stored<TableEntry> | undefined {
  const entry = state.entries.get(id);
  return entry?.kind === "table" ? entry : undefined;
}
