/**
 * A table's structure: what `SHOW CREATE TABLE` says, as a value. Used by the DDL tracker, the binlog decoder, the copy
 * and the applier alike, for MariaDB and MySQL.
 */
import type { TypeName } from "./type-facts.ts";

export interface ColumnType {
  readonly name: TypeName;
  /** Display width, characters, bytes, bits or dimensions; decimal precision. */
  readonly length?: number;
  /** Digits after the point (decimal, float, double), or fractional seconds (time, datetime, timestamp). */
  readonly decimals?: number;
  readonly unsigned?: boolean;
  readonly zerofill?: boolean;
  /** Members of enum and set, in order. */
  readonly members?: readonly string[];
  /** Lower case; null for types without one and for binary strings. */
  readonly charset?: string | null;
  readonly collation?: string | null;
  /** Spatial reference id. */
  readonly srid?: number;
}

export interface ColumnDefinition {
  readonly name: string;
  readonly type: ColumnType;
  readonly nullable: boolean;
  /** SQL text as it would be printed (`'x'`, `1`, `NULL`, `current_timestamp(6)`, `(uuid())`); undefined when there is none. */
  readonly defaultSql?: string;
  readonly onUpdateSql?: string;
  readonly autoIncrement?: boolean;
  readonly generated?: { readonly expression: string; readonly stored: boolean };
  readonly invisible?: boolean;
  readonly comment?: string;
  /** Checks written on the column, MariaDB. */
  readonly check?: string;
  /** `COMPRESSED` (MariaDB), `COLUMN_FORMAT`, `STORAGE` and such, as printed. */
  readonly attributes?: readonly string[];
}

export interface IndexPart {
  /** Column name; null for an expression. */
  readonly column: string | null;
  readonly expression?: string;
  /** Characters (or bytes for binary types) of a prefix. */
  readonly prefixLength?: number;
  readonly descending?: boolean;
}

export interface IndexDefinition {
  /** `PRIMARY` for the primary key. */
  readonly name: string;
  readonly kind: "primary" | "unique" | "index" | "fulltext" | "spatial" | "vector";
  readonly parts: readonly IndexPart[];
  readonly using?: "btree" | "hash" | "rtree";
  readonly invisible?: boolean;
  /** Created implicitly for a foreign key, and dropped when another index covers it. SHOW CREATE TABLE does not reveal this. */
  readonly generated?: boolean;
  readonly comment?: string;
  /** Other options as printed (`KEY_BLOCK_SIZE=8`, `WITH PARSER ngram`, `M=6`). */
  readonly options?: readonly string[];
}

/** The primary key is unique too. */
export function isUnique({ kind }: Pick<IndexDefinition, "kind">): boolean {
  return kind === "primary" || kind === "unique";
}

export interface ForeignKeyDefinition {
  readonly name: string;
  readonly columns: readonly string[];
  readonly referencedSchema: string | null;
  readonly referencedTable: string;
  readonly referencedColumns: readonly string[];
  readonly onDelete?: string;
  readonly onUpdate?: string;
}

export interface CheckDefinition {
  readonly name: string;
  readonly expression: string;
  readonly enforced: boolean;
}

export interface TableDefinition {
  readonly schema: string;
  readonly name: string;
  readonly columns: readonly ColumnDefinition[];
  /** The primary key first, then in the order of the server's print. */
  readonly indexes: readonly IndexDefinition[];
  readonly foreignKeys: readonly ForeignKeyDefinition[];
  readonly checks: readonly CheckDefinition[];
  readonly charset: string;
  readonly collation: string;
  readonly engine?: string;
  readonly comment?: string;
  readonly rowFormat?: string;
  /** Other options as printed, in order. */
  readonly options?: readonly string[];
  /** The PARTITION BY clause as printed, without interpretation beyond what ALTER … PARTITION needs. */
  readonly partitioning?: string;
}

export interface SchemaDefinition {
  readonly name: string;
  readonly charset: string;
  readonly collation: string;
}

/** These engines accept a FOREIGN KEY clause, but keep only its index. */
export function ignoresForeignKeys({ engine = "" }: TableDefinition): boolean {
  return /^(?:myisam|aria|memory|heap|merge|mrg_myisam|blackhole)$/i.test(engine);
}

/** The invisible primary key that MySQL can generate. It knows one only by this shape, so a table may also have been created with it. */
export function generatedKeyOf({ columns: [first], indexes }: TableDefinition): ColumnDefinition | undefined {
  if (first?.name.toLowerCase() !== "my_row_id" || first.invisible !== true || !first.autoIncrement) return undefined;
  const isKey = indexes.some(({ kind, parts }) => kind === "primary" && parts.length === 1 && parts[0]?.column === first.name);
  return isKey && first.type.name === "bigint" && first.type.unsigned === true ? first : undefined;
}
