/** Tables as statements see them. They are immutable: a schema change makes a new value, so a `WeakMap` can cache what is derived from one. */
import type { SqlType, Value } from "@skein/expression";
import type { Ast, CheckDefinition, ColumnDefinition, TableDefinition } from "@skein/mysql";

export interface Table {
  readonly kind: "table";
  readonly id: number;
  /** Names the AUTO_INCREMENT counter, if the table's id does not. */
  readonly counterId?: number | undefined;
  readonly database: string;
  readonly name: string;
  /** Public columns in their declared order, then those that are being added or dropped. A row is an array in this order. */
  readonly columns: readonly Column[];
  /** The key of the records. Without one, records are keyed by a hidden row id. */
  readonly primaryKey: Index | undefined;
  /** Secondary indexes in every state. */
  readonly indexes: readonly Index[];
  readonly foreignKeys: readonly ForeignKey[];
  readonly checks: readonly CheckDefinition[];
  /** The public parts, as SHOW CREATE TABLE prints them. */
  readonly definition: TableDefinition;
}

/** No statement can name a `writeOnly` column. INSERT stores its `missingValue`, and UPDATE keeps what is stored. */
export type ColumnState = "writeOnly" | "public";

export interface Column extends Omit<ColumnDefinition, "type"> {
  /** Names the column in stored records. Never reused within a table. */
  readonly id: number;
  /** In `table.columns`. */
  readonly offset: number;
  readonly type: SqlType;
  readonly state: ColumnState;
  /** The value of this column in records that were written before it was added. */
  readonly missingValue: Value;
}

/** Writers remove entries in every state and add entries unless it is `deleteOnly`. Only `public` indexes may be read. */
export type IndexState = "deleteOnly" | "writeOnly" | "public";

export interface Index {
  /** Never reused within a table. */
  readonly id: number;
  readonly name: string;
  readonly unique: boolean;
  readonly parts: readonly IndexPart[];
  readonly state: IndexState;
  /** Maintained, but not used by the planner. */
  readonly invisible: boolean;
}

/** Always stored ascending. */
export interface IndexPart {
  readonly column: Column;
  /** Characters, or bytes of a binary column. A PRIMARY KEY with a prefix is kept as a unique secondary index. */
  readonly prefixLength: number | undefined;
}

export type ReferentialAction = "restrict" | "cascade" | "setNull";

/** The child table has a key that starts with `columns`. The parent is missing if it was dropped with `foreign_key_checks` off. */
export interface ForeignKey {
  readonly name: string;
  readonly columns: readonly Column[];
  readonly parentDatabase: string;
  readonly parentTable: string;
  readonly parentColumns: readonly string[];
  readonly onDelete: ReferentialAction;
  readonly onUpdate: ReferentialAction;
}

export interface View {
  readonly kind: "view";
  readonly id: number;
  readonly database: string;
  readonly name: string;
  readonly columnNames: readonly string[];
  readonly querySql: string;
  /** The database of unqualified table names in the query. */
  readonly defaultDatabase: string | undefined;
  readonly definer: Ast.Account;
  readonly security: "definer" | "invoker";
}

/** Names of databases, tables, columns and indexes keep their case and compare without it. */
export const sameName = (left: string, right: string): boolean => left.toLowerCase() === right.toLowerCase();

export function findColumn(table: Table, name: string): Column | undefined {
  return table.columns.find((column) => column.state === "public" && sameName(column.name, name));
}

/** The primary key and the indexes that may be read. */
export function publicKeys(table: Table): Index[] {
  const secondary = table.indexes.filter((index) => index.state === "public");
  return table.primaryKey === undefined ? secondary : [table.primaryKey, ...secondary];
}

/** A key that finds rows by the whole values of these columns. */
export function keyStartingWith(table: Table, columnNames: readonly string[]): Index | undefined {
  const isWhole = (part: IndexPart | undefined, name: string) =>
    part !== undefined && part.prefixLength === undefined && sameName(part.column.name, name);
  return publicKeys(table).find((index) => columnNames.every((name, at) => isWhole(index.parts[at], name)));
}

export const counterIdOf = (table: Pick<Table, "id" | "counterId">): number => table.counterId ?? table.id;
