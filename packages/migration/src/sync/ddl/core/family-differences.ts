/** Column changes for which MySQL and MariaDB give existing rows different values. */
import {
  type AlterTable,
  type ByteString,
  type ColumnDefinition,
  type ColumnSpec,
  findColumn,
  isBytesType,
  isIntegerType,
  isTextOrBytesType,
  type ServerFlavor,
  type TableDefinition,
  type TypeName,
  typeFacts,
} from "@skein/mysql";
import { dependsOnFamily } from "../../../check/core/dependencies.ts";
import { nameLiteral, textLiteral } from "../../../target/core/meta-tables.ts";

export interface ValueDifference {
  /** Matches the rows that would differ. */
  readonly condition: ByteString;
  readonly problem: string;
}

/** Stored as text in MySQL. */
const isPacked = (name: TypeName) => typeFacts[name].packed !== undefined;

export function familyDifference(
  change: AlterTable["changes"][number],
  table: TableDefinition | undefined,
  targetFlavor: ServerFlavor,
): ValueDifference | null {
  if (change.kind !== "addColumn" && change.kind !== "modifyColumn" && change.kind !== "changeColumn") return null;
  const { column } = change;
  const name = change.kind === "changeColumn" ? change.from : column.name;
  const old = findColumn(table?.columns ?? [], name);
  if (change.kind === "addColumn") return old === undefined ? newColumnDifference(column, targetFlavor) : null;
  if (old === undefined) return null;
  const [from, to] = [old.type.name, column.type.name];
  const isReformatted = to === "json" ? targetFlavor === "mariadb" : isPacked(to) || (isPacked(from) && isBytesType(to));
  const replacesNulls = old.nullable && column.nullable === false;
  if (from === to && isReformatted && replacesNulls)
    return { condition: `${nameLiteral(old.name)} IS NULL`, problem: `the source and the target replace NULL in ${old.name} differently` };
  if (from !== to && isReformatted) {
    return {
      condition: replacesNulls ? "TRUE" : `${nameLiteral(old.name)} IS NOT NULL`,
      problem: `the source reformats the values of ${old.name} when converting ${from} to ${to}, but the target would keep their text`,
    };
  }
  // MariaDB converts '12.5' to 12, MySQL to 13.
  const isString = isTextOrBytesType(from) || (from === "json" && targetFlavor === "mariadb");
  if (isString && isIntegerType(to)) {
    return {
      condition: `CONVERT(${nameLiteral(old.name)} USING utf8mb4) NOT REGEXP ${textLiteral("^-?[0-9]+$")}`,
      problem: `non-integer strings in ${old.name} would be converted differently than in the source`,
    };
  }
  if (typeFacts[old.type.name].hasClock && (old.type.decimals ?? 0) > 0 && column.type.name === "date") {
    const value = nameLiteral(old.name);
    // A TIMESTAMP's day ends at some quarter of an hour, depending on the session's time zone.
    const lastMinute = old.type.name === "timestamp" ? `MINUTE(${value}) % 15 = 14` : `EXTRACT(HOUR_MINUTE FROM ${value}) = 2359`;
    return {
      condition: `${lastMinute} AND EXTRACT(SECOND_MICROSECOND FROM ${value}) >= 59500000`,
      problem: `MySQL rounds the last half second of a day in ${old.name} up to the next date, and MariaDB does not`,
    };
  }
  if (typeFacts[from].hasClock && (old.type.decimals ?? 0) > 0 && (isIntegerType(to) || to === "bit")) {
    return {
      condition: `MICROSECOND(${nameLiteral(old.name)}) >= 500000`,
      problem: `MySQL rounds the fractional seconds in ${old.name}, and MariaDB truncates them`,
    };
  }
  if (/^(?:integer|decimal|float|bit)$/.test(typeFacts[from].family) && column.type.members?.some((member) => /^-?[\d.]+$/.test(member))) {
    return {
      condition: `${nameLiteral(old.name)} IS NOT NULL`,
      problem: `the source and the target disagree on whether a number in ${old.name} is a member's name or its position`,
    };
  }
  const condition = unportableValues(old, column, table?.charset ?? "utf8mb4");
  return condition === null
    ? null
    : { condition, problem: `the source and the target convert some values of ${old.name} from ${from} to ${to} differently` };
}

/** That of an ENUM is its error value, which no default can name. */
function isZeroOf(type: TypeName | undefined, literal: string): boolean {
  return type === "set" || (type !== undefined && isTextOrBytesType(type))
    ? literal === "''"
    : type !== "enum" && /^b?'?0[-0:. ]*'?$/.test(literal);
}

/** Where a lenient ALTER forbids NULL, MySQL puts the type's zero in its place. MariaDB puts the old default, unless it copies the table. */
export function replacedNulls(change: AlterTable["changes"][number], table: TableDefinition | undefined): ValueDifference[] {
  return madeNotNull(change).flatMap((name) => {
    const { defaultSql = "NULL", type } = findColumn(table?.columns ?? [], name) ?? {};
    const isZero = defaultSql === "NULL" || isZeroOf(type?.name, defaultSql);
    if (isZero) return [];
    // The target knows best whether the column takes NULL. If it does not, IS NULL would match zero dates.
    return { condition: `${nameLiteral(name)} <=> NULL`, problem: `the source and the target replace NULL in ${name} differently` };
  });
}

function madeNotNull(change: AlterTable["changes"][number]): string[] {
  if (change.kind === "addIndex") return change.index.kind === "primary" ? change.index.parts.flatMap(({ column }) => column ?? []) : [];
  if (change.kind !== "modifyColumn" && change.kind !== "changeColumn") return [];
  const { name, nullable, keys } = change.column;
  return nullable === false || keys?.includes("primary") === true ? [change.kind === "changeColumn" ? change.from : name] : [];
}

/** For a source that truncates fractional seconds and a target that can only round them. */
export function roundedFractions(change: AlterTable["changes"][number], table: TableDefinition | undefined): ValueDifference | null {
  if ((change.kind !== "modifyColumn" && change.kind !== "changeColumn") || !typeFacts[change.column.type.name].hasClock) return null;
  const name = change.kind === "changeColumn" ? change.from : change.column.name;
  const old = findColumn(table?.columns ?? [], name);
  const digits = change.column.type.decimals ?? 0;
  if (old === undefined || (typeFacts[old.type.name].family === "temporal" && (old.type.decimals ?? 0) <= digits)) return null;
  const unit = 10 ** (6 - digits);
  return {
    condition: `MICROSECOND(${nameLiteral(old.name)}) % ${unit} * 2 >= ${unit}`,
    problem: `the source truncates the fractional seconds in ${old.name}, and the target would round them`,
  };
}

/** Conversions in which each family has its own idea of what a value means, or of what replaces one that does not fit. */
function unportableValues({ name, type: from }: ColumnDefinition, { type: to }: ColumnSpec, tableCharset: string): ByteString | null {
  const value = nameLiteral(name);
  const [family, newFamily] = [typeFacts[from.name].family, typeFacts[to.name].family];
  const isFractional = family === "float" || family === "decimal";
  const isText = family === "text" || family === "bytes" || family === "members";
  const matches = (pattern: string) => `CONVERT(${value} USING utf8mb4) REGEXP ${textLiteral(pattern)}`;
  if (to.name === "year" && family === "temporal") return `${value} IS NOT NULL`;
  if (to.name === "year" && isText) return `NOT ${matches("^[0-9]*$")}`;
  if (to.name === "set" && from.name !== "set") return isText ? matches("^ *[-+]?[0-9]+$") : `${value} IS NOT NULL`;
  if (to.name === "enum" && (isFractional || from.zerofill === true)) return `${value} IS NOT NULL`;
  if (to.name === "time" && isText) return `NOT ${matches("^-?([0-9]{1,6}|[0-7]?[0-9]{1,2}(:[0-9]+)+)([.][0-9]+)?$")}`;
  if (to.name === "time" && (isFractional || family === "integer")) return `ABS(${value}) > 8385959 OR ${value} <> FLOOR(${value})`;
  if (/^(?:date|datetime|timestamp)$/.test(to.name)) {
    // Only the usual forms are read alike. The ranges of the types end at different times.
    const year = to.name === "timestamp" ? "(19[0-9]{2}|20[0-2][0-9]|203[0-7]|0000)" : "[0-9]{4}";
    const usual = `^(0?|${year}([0-9]{4}([0-9]{6})?|-[0-9]{1,2}-[0-9]{1,2}([ T][0-9:.]+Z?)?))$`;
    const roundsUp = `${to.name === "date" ? "" : "^9999-12-31."}23:59:59[.][5-9]`;
    if (isFractional || from.zerofill === true) return `${value} <> 0`;
    const isKept = from.name === to.name && (from.decimals ?? 0) <= (to.decimals ?? 0);
    if (isText || family === "integer" || (from.name.startsWith("date") && !isKept)) return `NOT ${matches(usual)} OR ${matches(roundsUp)}`;
  }
  // Some servers take the bytes of a BIT, and others its number's digits.
  const otherFamily = family === "bit" ? newFamily : newFamily === "bit" ? family : "";
  if (/^(?:text|bytes|fixedBytes|members)$/.test(otherFamily)) return `${value} IS NOT NULL`;
  if (from.name === "decimal" && newFamily === "bit") return `${value} < 0 OR ${value} <> FLOOR(${value})`;
  const bytesMax = typeFacts[to.name].bytesMax ?? Infinity;
  if (newFamily === "text" && family === "text" && bytesMax < (typeFacts[from.name].bytesMax ?? 0)) return `LENGTH(${value}) > ${bytesMax}`;
  if (isFractional && (newFamily === "bit" || to.name === "year")) return `${value} <> FLOOR(${value})`;
  if (family === "float" && newFamily === "integer") return `ABS(${value}) > 9e18`;
  // MySQL turns to an exponent sooner than MariaDB.
  if (from.name === "float" && from.decimals === undefined && /^(?:text|bytes|fixedBytes)$/.test(newFamily))
    return `${value} <> 0 AND ABS(${value}) NOT BETWEEN 1e-4 AND 1e10`;
  if (family === "json" && /^(?:decimal|float|bit)$/.test(newFamily)) return `NOT ${matches("^-?[0-9]")}`;
  // One family keeps the padding of the CHAR.
  if (from.name === "char" && to.name === "binary" && from.length === to.length && from.charset?.startsWith("utf") === false)
    return `LENGTH(${value}) < ${to.length ?? 1}`;
  if (newFamily === "text" && family === "bytes" && (to.charset ?? tableCharset) === "ascii")
    return `CONVERT(HEX(${value}) USING utf8mb4) REGEXP ${textLiteral("^(..)*[89A-F]")}`;
  if (newFamily === "text" && (family === "bytes" || from.name === "binary") && (to.charset ?? tableCharset).startsWith("utf8"))
    return `NOT CAST(CONVERT(${value} USING utf8mb4) AS BINARY) <=> CAST(${value} AS BINARY)`;
  return null;
}

/** JSON that MySQL prints as it was written: its own spacing, and no fractions or escapes. */
const printedJson = /^(?:[[\]{}]|[,:] |"[^"\\]*"|(?:0|-?[1-9]\d{0,14})(?!\d)|true|false|null)*$/;

function newColumnDifference(
  { name, type, nullable, defaultSql, generated }: ColumnSpec,
  targetFlavor: ServerFlavor,
): ValueDifference | null {
  const everyRow = (problem: string) => ({ condition: "TRUE", problem });
  const isImplicit = nullable === false && defaultSql === undefined && generated === undefined;
  if (isImplicit && isPacked(type.name)) return everyRow(`MariaDB fills the new column ${name} with zeros, and MySQL with an empty string`);
  if (dependsOnFamily(defaultSql)) return everyRow(`the source and the target may compute the default of ${name} differently`);
  if (type.name !== "json") return null;
  if (isImplicit) return everyRow(`MySQL fills the new column ${name} with JSON null, and MariaDB with an empty string`);
  const [, text] = /^\(\w*'(.*)'\)$/s.exec(defaultSql ?? "") ?? [];
  // MySQL also sorts the keys.
  const isReformatted = targetFlavor === "mariadb" && text !== undefined && (!printedJson.test(text) || /:.*:/s.test(text));
  return isReformatted ? everyRow(`MySQL reformats the JSON default of ${name}, and MariaDB does not`) : null;
}
