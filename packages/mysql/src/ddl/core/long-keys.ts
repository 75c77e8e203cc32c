/** MariaDB takes keys of any length: it keeps a hidden hash for a unique one, and a prefix for others. MySQL needs both spelled out. */
import { quoteIdentifier } from "../../core/quote.ts";
import type { ColumnDefinition, IndexDefinition, IndexPart, TableDefinition } from "../../core/table.ts";
import { isTextOrBytesType, typeFacts } from "../../core/type-facts.ts";
import type { IndexSpec } from "./ast.ts";
import { charsetBytesMax, isNoPad } from "./collations.ts";
import { findColumn, keyPartBytesMax } from "./table-builder.ts";

interface ColumnPart {
  readonly part: IndexPart;
  readonly column: ColumnDefinition;
  readonly bytes: number;
}

/** MariaDB shortens a plain key to this by itself. A longer unique key has no form in MySQL's MyISAM. */
const myisamKeyBytesMax = 1000;

/** The parts that MySQL does not take as they are. */
export function overlongParts(index: IndexSpec, table: TableDefinition): ColumnPart[] {
  if (index.kind !== "unique" && index.kind !== "index") return [];
  const all = columnParts(index.parts, table);
  const isTooLong = ({ column, bytes }: ColumnPart) => bytes > partBytesMax(column, index, table);
  const areLongTogether = index.kind === "unique" && bytesIn(all.filter((each) => !isTooLong(each))) > keyPartBytesMax;
  return all.filter((each) => isTooLong(each) || (areLongTogether && each.bytes > hashBytes));
}

/** The same object if MySQL takes the key as it is. */
export function withShortParts(index: IndexSpec, table: TableDefinition): IndexSpec {
  const overlong = overlongParts(index, table);
  const parts = index.parts.map((written) => {
    const { part, column } = overlong.find((each) => each.part.column === written.column) ?? {};
    if (part === undefined || column === undefined) return withinType(written, table);
    if (index.kind === "unique") return hashOf(column, part);
    return { ...part, prefixLength: Math.floor(partBytesMax(column, index, table) / charsetBytesMax(column.type.charset ?? "binary")) };
  });
  if (parts.every((part, at) => part === index.parts[at])) return index;
  const { using: _, ...rest } = index;
  // MySQL would not name a key of hashes after its first column, and that name may be taken.
  const columnsOf = (key: Pick<IndexSpec, "parts">) => key.parts.map(({ column }) => column?.toLowerCase()).join();
  const made = table.indexes.findLast((other) => other.kind === "unique" && columnsOf(other) === columnsOf(index));
  const name = index.name ?? (index.kind === "unique" ? (made?.name ?? index.parts[0]?.column) : null);
  return { ...rest, parts, ...(name == null ? {} : { name }) };
}

/** The parts of a key of MariaDB as it compares them: its hash takes as many characters as a prefix may have bytes. */
export function comparedParts({ kind, using, parts }: IndexDefinition, table: TableDefinition): readonly IndexPart[] {
  if (kind !== "unique" || /^(?:memory|heap)$/i.test(table.engine ?? "")) return parts;
  const sized = columnParts(parts, table);
  if (using !== "hash" && bytesIn(sized) <= keyPartBytesMax) return parts;
  return parts.map((part) => {
    const bytes = sized.find((each) => each.part.column === part.column)?.bytes;
    return bytes === undefined || part.prefixLength === undefined ? part : { ...part, prefixLength: bytes };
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

function columnParts(parts: readonly IndexPart[], table: TableDefinition): ColumnPart[] {
  return parts.flatMap((written) => {
    const [part, column] = [withinType(written, table), findColumn(table.columns, written.column ?? "")];
    return column === undefined ? [] : { part, column, bytes: keyBytes(column, part.prefixLength) };
  });
}

const bytesIn = (parts: readonly ColumnPart[]): number => parts.reduce((sum, { bytes }) => sum + bytes, 0);

/** MariaDB shortens a prefix that is longer than any value of a TINYTEXT or TINYBLOB, and MySQL refuses it. */
function withinType(part: IndexPart, { columns }: TableDefinition): IndexPart {
  const column = findColumn(columns, part.column ?? "");
  const lengthMax = column === undefined ? Infinity : valueBytesMax(column);
  return (part.prefixLength ?? 0) > lengthMax ? { ...part, prefixLength: lengthMax } : part;
}

function partBytesMax(column: ColumnDefinition, { kind }: IndexSpec, { engine = "" }: TableDefinition): number {
  return Math.min(valueBytesMax(column), kind === "index" && /myisam|merge/i.test(engine) ? myisamKeyBytesMax : keyPartBytesMax);
}

const valueBytesMax = ({ type }: ColumnDefinition): number => typeFacts[type.name].bytesMax ?? Infinity;

function hashOf({ name, type: { collation } }: ColumnDefinition, { prefixLength }: IndexPart): IndexPart {
  const value = prefixLength === undefined ? quoteIdentifier(name) : `left(${quoteIdentifier(name)},${prefixLength})`;
  const trimmed = typeof collation !== "string" || isNoPad(collation) ? value : `rtrim(${value})`;
  const compared = typeof collation !== "string" || hasCoarseSortKey(collation) ? trimmed : `weight_string(${trimmed})`;
  // SHA2 answers in the table's charset, and UNHEX cannot read a wide one such as utf16.
  return { column: null, expression: `unhex(convert(sha2(${compared},256) using ascii))` };
}
