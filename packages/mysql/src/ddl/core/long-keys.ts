/** MariaDB takes keys of any length: it keeps a hidden hash for a unique one, and a prefix for others. MySQL needs both spelled out. */
import { quoteIdentifier } from "../../core/quote.ts";
import type { ColumnDefinition, IndexDefinition, IndexPart, TableDefinition } from "../../core/table.ts";
import { isTextOrBytesType, typeFacts } from "../../core/type-facts.ts";
import type { IndexSpec } from "./ast.ts";
import { charsetBytesMax, isNoPad } from "./collations.ts";
import { findColumn, keyPartBytesMax } from "./table-builder.ts";

/** The same object if MySQL takes the key as it is. */
export function withShortParts(index: IndexSpec, { columns, indexes }: TableDefinition): IndexSpec {
  if (index.kind !== "unique" && index.kind !== "index") return index;
  const keyed = index.parts.map(({ column }) => findColumn(columns, column ?? ""));
  const sizes = keyed.map((column, at) => (column === undefined ? 0 : keyBytes(column, index.parts[at]?.prefixLength)));
  const areLongTogether = sizes.filter((size) => size <= keyPartBytesMax).reduce((sum, size) => sum + size, 0) > keyPartBytesMax;
  const bytesMax = index.kind === "unique" && areLongTogether ? hashBytes : keyPartBytesMax;
  const parts = index.parts.map((part, at) => {
    const column = keyed[at];
    if (column === undefined || keyBytes(column, part.prefixLength) <= bytesMax) return part;
    return index.kind === "unique" ? hashOf(column, part) : { ...part, prefixLength: longestPrefix(column) };
  });
  if (parts.every((part, at) => part === index.parts[at])) return index;
  const { using: _, ...rest } = index;
  // MySQL would not name a key of hashes after its first column, and that name may be taken.
  const columnsOf = (key: Pick<IndexSpec, "parts">) => key.parts.map(({ column }) => column?.toLowerCase()).join();
  const made = indexes.findLast((other) => other.kind === "unique" && columnsOf(other) === columnsOf(index));
  const name = index.name ?? (index.kind === "unique" ? (made?.name ?? index.parts[0]?.column) : null);
  return { ...rest, parts, ...(name == null ? {} : { name }) };
}

/** The parts of a key of MariaDB as it compares them: its hash takes as many characters as a prefix may have bytes. */
export function comparedParts({ kind, using, parts }: IndexDefinition, { columns, engine }: TableDefinition): readonly IndexPart[] {
  if (kind !== "unique" || /^(?:memory|heap)$/i.test(engine ?? "")) return parts;
  const keyed = parts.map(({ column }) => findColumn(columns, column ?? ""));
  const bytes = keyed.reduce((sum, column, at) => sum + (column === undefined ? 0 : keyBytes(column, parts[at]?.prefixLength)), 0);
  if (using !== "hash" && bytes <= keyPartBytesMax) return parts;
  return parts.map((part, at) => {
    const column = keyed[at];
    return column === undefined || part.prefixLength === undefined ? part : { ...part, prefixLength: keyBytes(column, part.prefixLength) };
  });
}

/** Targets may hold keys without the conversion. */
const hashed =
  /^\(?unhex\((?:convert\()?sha2\((?:weight_string\()?(?:rtrim\()?(?:left\()?`((?:[^`]|``)+)`(?:,(\d+)\))?\)*,256\)(?: using ascii)?\)+$/;

/** The part that a hash of `withShortParts` stands for. Any other stays as it is. */
export function unhashedPart(part: IndexPart): IndexPart {
  const [, name, prefix] = hashed.exec(part.expression ?? "") ?? [];
  return name === undefined
    ? part
    : { column: name.replaceAll("``", "`"), ...(prefix === undefined ? {} : { prefixLength: Number(prefix) }) };
}

/** Its sort key in MySQL is the same for texts that MariaDB's hash tells apart, such as 中 and 天, so the bytes are hashed instead. */
export const hasCoarseSortKey = (collation: string): boolean => /^(?:big5_chinese|tis620_thai)_/.test(collation);

const hashBytes = 32;

/** A lower bound, so that no key that fits is hashed. No TEXT or BLOB fits whole. */
function keyBytes({ type: { name, length = Infinity, charset } }: ColumnDefinition, prefixLength = length): number {
  if (isTextOrBytesType(name)) return prefixLength * charsetBytesMax(charset ?? "binary");
  const { bits, keyBytesMin = 1 } = typeFacts[name];
  return bits === undefined ? keyBytesMin : bits / 8;
}

function longestPrefix({ type: { name, charset } }: ColumnDefinition): number {
  return Math.floor(Math.min(keyPartBytesMax, typeFacts[name].bytesMax ?? keyPartBytesMax) / charsetBytesMax(charset ?? "binary"));
}

function hashOf({ name, type: { collation } }: ColumnDefinition, { prefixLength }: IndexPart): IndexPart {
  const value = prefixLength === undefined ? quoteIdentifier(name) : `left(${quoteIdentifier(name)},${prefixLength})`;
  const trimmed = typeof collation !== "string" || isNoPad(collation) ? value : `rtrim(${value})`;
  const compared = typeof collation !== "string" || hasCoarseSortKey(collation) ? trimmed : `weight_string(${trimmed})`;
  // SHA2 answers in the table's charset, and UNHEX cannot read a wide one such as utf16.
  return { column: null, expression: `unhex(convert(sha2(${compared},256) using ascii))` };
}
