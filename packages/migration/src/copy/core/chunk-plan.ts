/**
 * A table as ranges of its key.
 *
 *   keys   ──────┬──────────┬──────────┬──────────────▶
 *   chunk    0   b0    1    b1    2    b2   3 (open)
 *
 * Each chunk is `(lower, upper]`; the first has no lower bound, the last no upper one, so rows that come later belong to one of
 * them too. A boundary is a key that exists, found by walking the index from the last boundary. Bounds are SQL literals, one per
 * key column, in ASCII; they go into the progress table as JSON.
 */
import {
  type ByteString,
  type ColumnDefinition,
  type IndexDefinition,
  isBytesType,
  isIntegerType,
  isNoPad,
  isSizedType,
  isUnique,
  quoteIdentifier,
  type ServerFlavor,
  type TableDefinition,
  type TypeName,
  typeFacts,
} from "@skein/mysql";
import { bytesOf } from "../../target/core/meta-tables.ts";
import { isShortYear } from "../../target/core/short-years.ts";
import { type Comparison, utcComparison } from "./utc-time.ts";

export type Bound = readonly string[] | null;

export interface Chunk {
  readonly number: number;
  readonly lower: Bound;
  readonly upper: Bound;
}

export interface ChunkKey {
  readonly index: string;
  /** The longest start of the key whose order and literals are the same everywhere; empty: the table is one chunk. */
  readonly columns: readonly ColumnDefinition[];
  /** One whole number and nothing else. */
  readonly isInteger: boolean;
}

const isDigits = (name: TypeName) => /^(?:integer|decimal)$/.test(typeFacts[name].family);
/** Their literals are text of ASCII, and compare in the type's own order. */
const isAsciiText = (name: TypeName) => {
  const { family, textForm } = typeFacts[name];
  return family === "temporal" || (family === "fixedBytes" && textForm !== undefined);
};

/** Types whose values compare the same as a literal as they are ordered in the index. */
function isOrdered({ type }: ColumnDefinition): boolean {
  return !isShortYear(type) && (isDigits(type.name) || isAsciiText(type.name) || isSizedType(type.name));
}

/** MariaDB sorts a CHAR with a NO PAD collation with its padding and compares it without, so ranges of it miss rows. */
const suitsRanges = (column: ColumnDefinition | undefined, flavor: ServerFlavor) =>
  column?.nullable === false && !(flavor === "mariadb" && column.type.name === "char" && isNoPad(column.type.collation ?? ""));

/** The primary key, else the first unique key without NULL; null when there is none: rows cannot be told apart. */
export function chunkKey(table: TableDefinition, flavor: ServerFlavor): ChunkKey | null {
  const column = (name: string | null) => table.columns.find((one) => one.name.toLowerCase() === name?.toLowerCase());
  const isUsable = (index: IndexDefinition) =>
    index.invisible !== true &&
    isUnique(index) &&
    index.parts.every((part) => part.column !== null && part.prefixLength === undefined && suitsRanges(column(part.column), flavor));
  const index = table.indexes.find((one) => one.kind === "primary" && isUsable(one)) ?? table.indexes.find(isUsable);
  if (index === undefined) return null;
  const columns: ColumnDefinition[] = [];
  for (const part of index.parts) {
    const found = column(part.column);
    if (found === undefined || !isOrdered(found)) break;
    columns.push(found);
  }
  const isInteger = index.parts.length === 1 && isIntegerType(columns[0]?.type.name ?? "json");
  return { index: index.name, columns, isInteger };
}

const nameOf = (name: string) => quoteIdentifier(bytesOf(name));

/** A key's value, as it came from a "bytes" connection, as a literal. */
export function boundLiteral({ type }: ColumnDefinition, value: ByteString): string {
  if (isDigits(type.name)) return value;
  if (isAsciiText(type.name)) return `_latin1'${value}'`;
  const hex = `x'${Buffer.from(value, "latin1").toString("hex")}'`;
  return isBytesType(type.name) && isSizedType(type.name) ? hex : `_${type.charset ?? "binary"} ${hex}`;
}

/** `(a > 1 OR (a = 1 AND b > 2))`: a form that both optimizers read as ranges of the index. */
function beyond(columns: readonly ColumnDefinition[], bound: readonly string[], operator: ">" | "<", isInAnyZone: boolean): string {
  const compare = ({ name, type }: ColumnDefinition, how: Comparison, literal = "") =>
    isInAnyZone && type.name === "timestamp" ? utcComparison(nameOf(name), how, literal) : `${nameOf(name)} ${how} ${literal}`;
  const terms = columns.map((column, index) => {
    const equal = columns.slice(0, index).map((one, at) => compare(one, "=", bound[at]));
    const last = index === columns.length - 1 && operator === "<" ? "<=" : operator;
    return `(${[...equal, compare(column, last, bound[index])].join(" AND ")})`;
  });
  return `(${terms.join(" OR ")})`;
}

/** The condition of a chunk's rows; "" for the whole table. `isInAnyZone`: the session may have another time zone than UTC. */
export function chunkCondition(key: ChunkKey, { lower, upper }: Pick<Chunk, "lower" | "upper">, isInAnyZone = false): string {
  const parts: string[] = [];
  if (lower !== null) parts.push(beyond(key.columns, lower, ">", isInAnyZone));
  if (upper !== null) parts.push(beyond(key.columns, upper, "<", isInAnyZone));
  return parts.join(" AND ");
}

/** The query for the next boundary: one row with the key `rows` further, or none when fewer are left before `limit`. */
export function boundaryQuery(table: ByteString, key: ChunkKey, lower: Bound, limit: Bound, rows: number): ByteString {
  const names = key.columns.map(({ name }) => nameOf(name)).join(", ");
  const condition = chunkCondition(key, { lower, upper: limit });
  return `SELECT ${names} FROM ${table} FORCE INDEX (${nameOf(key.index)})${condition === "" ? "" : ` WHERE ${condition}`} ORDER BY ${names} LIMIT 1 OFFSET ${rows - 1}`;
}

/** The query for the greatest key, which costs the server nothing. */
export function greatestQuery(table: ByteString, key: ChunkKey): ByteString {
  return `SELECT MAX(${nameOf(key.columns[0]?.name ?? "")}) FROM ${table}`;
}

/** If keys are sparser than this many values per row, chunks cannot be sized by key arithmetic. */
const numbersPerRowMax = 1.25;

/**
 * Whether the values of an integer key lie so close together that the next chunk can be cut without an index scan. A table's first chunk
 * is taken to start at 1, as counters do; a wrong guess only makes the next chunk short.
 */
export function isDense({ lower, upper }: Pick<Chunk, "lower" | "upper">, rows: number): boolean {
  if (upper === null) return false;
  const span = Number(BigInt(upper[0] ?? "0") - BigInt(lower?.[0] ?? "0"));
  return span > 0 && span <= rows * numbersPerRowMax;
}

/** The boundary `rows` numbers further, so at most as many rows; null when the stretch, or the table as it is now, ends before that. */
export function boundaryByCount(
  lower: readonly string[],
  limit: Bound,
  greatest: ByteString | null,
  rows: number,
): readonly string[] | null {
  const next = BigInt(lower[0] ?? "0") + BigInt(rows);
  if (greatest === null || next >= BigInt(greatest)) return null;
  return limit !== null && next >= BigInt(limit[0] ?? "0") ? null : [next.toString()];
}

/** A stretch that is still to be cut into chunks, whose numbers are to be between these two. */
export interface Stretch {
  readonly lower: Bound;
  readonly upper: Bound;
  readonly after: number;
  /** Null if unbounded. */
  readonly before: number | null;
}

/** Numbers grow along the key. They are this far apart, so that a hole left by a crash can be filled by several chunks. */
const stride = 2 ** 32;
const fillingsMax = 256;

export const wholeTable: Stretch = { lower: null, upper: null, after: 0, before: null };

/** The number of a stretch's next chunk; `isLast` if it covers the rest. Null if the stretch cannot be split further. */
export function nextNumber(stretch: Stretch): { readonly number: number; readonly mayCut: boolean } {
  if (stretch.before === null) return { number: stretch.after + stride, mayCut: true };
  const step = Math.floor((stretch.before - stretch.after) / fillingsMax);
  if (step < 2) return { number: stretch.after + Math.floor((stretch.before - stretch.after) / 2), mayCut: false };
  return { number: stretch.after + step, mayCut: stretch.after + 2 * step < stretch.before };
}

/** The parts of a table that these non-overlapping chunks do not cover. */
export function remainingStretches(done: readonly Chunk[]): Stretch[] {
  const left: Stretch[] = [];
  let lower: Bound = null;
  let after = 0;
  for (const chunk of [...done].sort((a, b) => a.number - b.number)) {
    if (JSON.stringify(chunk.lower) !== JSON.stringify(lower)) left.push({ lower, upper: chunk.lower, after, before: chunk.number });
    if (chunk.upper === null) return left;
    lower = chunk.upper;
    after = chunk.number;
  }
  left.push({ lower, upper: null, after, before: null });
  return left;
}

/** A crash loses the open chunks, so each is a small part of its table. Each also costs round trips, so none is tiny. */
export function chunkRowsMax(tableRows: number): number {
  return Math.max(32_000, Math.min(200_000, Math.floor(tableRows / 32)));
}

/** Rows of a chunk, from the table's mean row. */
export function rowsPerChunk(meanRowBytes: number, limits: { readonly bytes: number; readonly rowsMax: number }): number {
  return Math.max(100, Math.min(limits.rowsMax, Math.floor(limits.bytes / Math.max(16, meanRowBytes))));
}
