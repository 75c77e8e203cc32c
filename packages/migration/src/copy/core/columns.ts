/**
 * How each column of a source table is read and written so that the target holds the same value.
 *
 * Sessions on both sides are in "bytes" mode with time zone +00:00, so text arrives in its column's charset and goes into a column
 * of the same charset as it is. What needs more:
 *
 *   float            the server prints six digits; as a double it prints all that are needed to get the same float32 back
 *   double(M,D)      the server prints D digits of the fraction, and may hold more
 *   float, double    quoted: `-0` as a number literal would lose its sign
 *   json, uuid, …    refuse binary strings: an introducer says that it is text
 *   other charset    an introducer names the source column's, the target converts
 *   bit, geometry    hexadecimal; a BIT goes into any type but bytes as its number, as in replication
 *   empty geometry   no literal gives it; the column's own name in VALUES leaves it as a new row has it
 *   numbers          unquoted, where the target would read their digits as bits or as a name; quoted, to keep ZEROFILL in text
 *   year(2)          the server prints two digits of the year that it stores
 *   generated        left out, the target makes it; except for the start time of a system-versioned row
 */
import {
  type ByteString,
  type ColumnDefinition,
  findColumn,
  isBytesType,
  isRowEnd,
  isRowStart,
  jsonTypesSql,
  quoteIdentifier,
  type TableDefinition,
  typeFacts,
} from "@skein/mysql";
import { isWideText } from "../../target/core/converted-values.ts";
import { hasOwnForm } from "../../target/core/definition-differences.ts";
import { againstDriftSql, mayDrift } from "../../target/core/drifting-doubles.ts";
import { bytesOf } from "../../target/core/meta-tables.ts";
import { isShortYear, wholeYear } from "../../target/core/short-years.ts";
import { stringForm } from "../../target/core/string-forms.ts";
import { hasTwins } from "../../target/core/twin-members.ts";
import type { EncodedColumn } from "./encode-rows.ts";
import { utcValue } from "./utc-time.ts";

export interface CopyColumns {
  /** Select list. */
  readonly select: ByteString;
  /** Column list of the INSERT, the constant ones at the end. */
  readonly insert: ByteString;
  readonly encoded: readonly EncodedColumn[];
  /** The source's column for each field of the select list; null if a field is not the column's value. */
  readonly fields: readonly (ColumnDefinition | null)[];
  /** LOAD DATA keeps every value exact: no column needs an introducer or hexadecimal. */
  readonly isPlain: boolean;
  /** Every value can go as bytes without a charset: no column needs an introducer or a literal. */
  readonly isBytes: boolean;
}

export interface ColumnMismatch {
  readonly missing: readonly string[];
}

interface ServerAbilities {
  /** The target's server takes the source's times for a column that is ROW START. */
  readonly takesRowStart?: boolean;
  /** Both servers can keep the types inside JSON documents. */
  readonly isJsonExact?: boolean | undefined;
  /** Both are MariaDB, where a spatial NOT NULL column is empty until it gets a value. */
  readonly keepsEmptyGeometry?: boolean;
  /** The source's session may have another time zone than UTC. */
  readonly isInAnyZone?: boolean;
}

const nameOf = (name: string) => quoteIdentifier(bytesOf(name));

/** Whether the server makes the column's values by itself. */
function isMade(column: ColumnDefinition, takesRowStart: boolean): boolean {
  return column.generated !== undefined || isRowEnd(column) || (isRowStart(column) && !takesRowStart);
}

/** The columns that rows are copied in. A null `target` is assumed to match the source. */
export function copyColumns(
  source: TableDefinition,
  target: TableDefinition | null,
  constants: readonly string[],
  { takesRowStart = false, isJsonExact = false, keepsEmptyGeometry = false, isInAnyZone = false }: ServerAbilities = {},
): CopyColumns | ColumnMismatch {
  const targets = new Map((target ?? source).columns.map((column) => [column.name.toLowerCase(), column]));
  // A generated column that the target stores as a plain one is data like any other.
  const columns = source.columns.filter((column) =>
    column.generated === undefined ? !isMade(column, takesRowStart) : targets.has(column.name.toLowerCase()),
  );
  const missing = [...columns.map(({ name }) => name), ...constants].filter((name) => target !== null && !targets.has(name.toLowerCase()));
  if (missing.length > 0) return { missing };
  const written = columns.filter((column) => {
    const there = targets.get(column.name.toLowerCase());
    return there === undefined || !isMade(there, takesRowStart);
  });
  if (written.length === 0) return onlyRows(target ?? source, constants);
  const numbered = new Set(written.filter((column) => target !== null && needsNumbers(column, targets.get(column.name.toLowerCase()))));
  const encoded = written.map((column): EncodedColumn => {
    if (numbered.has(column)) return { kind: "plain", introducer: "" };
    const there = targets.get(column.name.toLowerCase()) ?? column;
    const usual = encodedColumn(column, there, isJsonExact);
    return keepsEmptyGeometry && mayBeEmpty(source, column, there) ? { ...usual, empty: nameOf(there.name) } : usual;
  });
  const isMemberNumber = (column: ColumnDefinition) => numbered.has(column) && column.type.name !== "bit";
  const hasLiterals =
    numbered.size > 0 ||
    encoded.some(({ empty }) => empty !== undefined) ||
    written.some((column) => misreadsDigits(column, targets.get(column.name.toLowerCase())));
  return {
    select: written
      .map((column) =>
        numbered.has(column)
          ? `CAST(${nameOf(column.name)} AS UNSIGNED)`
          : selected(column, targets.get(column.name.toLowerCase()), isInAnyZone),
      )
      .map((sql, at) => (encoded[at]?.kind === "json" ? `${jsonTypesSql(sql)}, ${sql}` : sql))
      .join(", "),
    insert: [...written.map(({ name }) => name), ...constants].map(nameOf).join(","),
    encoded,
    fields: written.flatMap((column, at) => (encoded[at]?.kind === "json" ? [null, column] : [isMemberNumber(column) ? null : column])),
    isPlain: !hasLiterals && encoded.every(({ kind, introducer }) => kind !== "hex" && introducer === ""),
    isBytes:
      !hasLiterals &&
      encoded.every(({ introducer }) => introducer === "") &&
      !written.some((column) => misreadsParameter(targets.get(column.name.toLowerCase()) ?? column)),
  };
}

/** The server computes every column, so only the number of rows is copied. */
function onlyRows({ columns }: TableDefinition, constants: readonly string[]): CopyColumns {
  return {
    select: "'DEFAULT'",
    insert: [columns[0]?.name ?? "", ...constants].map(nameOf).join(","),
    encoded: [{ kind: "plain", introducer: "" }],
    fields: [null],
    isPlain: false,
    isBytes: false,
  };
}

function selected(column: ColumnDefinition, target: ColumnDefinition | undefined, isInAnyZone: boolean): ByteString {
  const { name, type } = column;
  if (mayDrift(column, target)) return againstDriftSql(nameOf(name));
  if (type.name === "timestamp" && isInAnyZone) return utcValue(nameOf(name));
  if (isShortYear(type)) return wholeYear(nameOf(name));
  const hidesDigits = type.name === "double" && type.decimals !== undefined && familyOf(target) === "float";
  return type.name === "float" || hidesDigits ? `${nameOf(name)} * 1e0` : nameOf(name);
}

const familyOf = (column: ColumnDefinition | undefined): string => (column === undefined ? "" : typeFacts[column.type.name].family);

/** A spatial index refuses the empty value. */
function mayBeEmpty({ indexes }: TableDefinition, column: ColumnDefinition, target: ColumnDefinition): boolean {
  const isIndexed = indexes.some(({ kind, parts }) => kind === "spatial" && parts[0]?.column === column.name);
  return !isIndexed && target.defaultSql === undefined && [column, target].every((one) => familyOf(one) === "geometry" && !one.nullable);
}

function misreadsDigits(column: ColumnDefinition, target: ColumnDefinition | undefined): boolean {
  return /^(?:integer|decimal)$/.test(familyOf(column)) && /^(?:bit|members|temporal)$/.test(familyOf(target));
}

/** MySQL takes a parameter for a BIT as a number if its bytes spell one that is out of range, such as `-1`. One byte cannot. */
const misreadsParameter = ({ type }: ColumnDefinition): boolean => type.name === "bit" && (type.length ?? 1) > 8;

/** An ENUM or SET with the member '' prints different values alike, and one with 'a' and 'A' may read them alike. */
function needsNumbers({ type }: ColumnDefinition, target: ColumnDefinition | undefined): boolean {
  if (type.name === "bit") return target !== undefined && target.type.name !== "bit" && !isBytesType(target.type.name);
  return (
    type.members !== undefined &&
    hasTwins(["", ...type.members]) &&
    type.name === target?.type.name &&
    type.members.every((member, at) => member === target.type.members?.[at])
  );
}

function encodedColumn({ type }: ColumnDefinition, target: ColumnDefinition, isJsonExact: boolean): EncodedColumn {
  const { family, textForm } = typeFacts[type.name];
  if (/^(?:integer|decimal|float|temporal)$/.test(family) && isWideText(target.type)) return { kind: "quoted", introducer: "_ascii" };
  switch (family) {
    case "integer":
    case "decimal":
      return { kind: stringForm(type, target.type) === null ? "plain" : "quoted", introducer: "" };
    case "float":
    case "temporal":
      return { kind: "quoted", introducer: "" };
    case "bit":
    case "geometry":
    case "vector":
      return { kind: "hex", introducer: "" };
    case "json":
      return { kind: isJsonExact && target.type.name === "json" ? "json" : "escaped", introducer: "_utf8mb4" };
    case "xml":
      return { kind: "escaped", introducer: "_utf8mb4" };
    case "bytes":
    case "fixedBytes":
      return { kind: "escaped", introducer: textForm === undefined ? "" : "_utf8mb4" };
    case "text":
    case "members": {
      const own = sameName(type.charset ?? "binary");
      const there = sameName(target.type.charset ?? (target.type.name === "json" ? "json" : "binary"));
      return { kind: "escaped", introducer: own === there || own === "binary" ? "" : `_${own}` };
    }
  }
}

const sameName = (charset: string) => (charset === "utf8" ? "utf8mb3" : charset);

/** The columns whose values a dump has as text, and which the target would refuse or misread as bytes. */
export function textOnlyColumns(source: TableDefinition, target: TableDefinition): Set<ByteString> {
  const isText = (column?: ColumnDefinition) =>
    column !== undefined && (hasOwnForm(column) || /^(?:utf8|ascii)/.test(column.type.charset ?? ""));
  const found = target.columns.filter((there) => hasOwnForm(there) && isText(findColumn(source.columns, there.name)));
  return new Set(found.map(({ name }) => bytesOf(name).toLowerCase()));
}
