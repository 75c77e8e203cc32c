/** Checks of table structures, as functions of what the servers printed. */

import {
  type ColumnDefinition,
  type DdlDialect,
  ddlErrors,
  type IndexDefinition,
  isBytesType,
  isIntegerType,
  isTextType,
  isUnique,
  mapCollation,
  type TableDefinition,
  targetCreateTable,
} from "@skein/mysql";
import { addIndexes } from "../../copy/core/late-indexes.ts";
import { hasFullText } from "../../copy/core/row-rules.ts";
import { holdsAllValues, padsOtherwise } from "../../target/core/type-room.ts";
import type { CheckProblem } from "./report.ts";

const quoted = (table: { readonly schema: string; readonly name: string }) => `\`${table.schema}\`.\`${table.name}\``;

/** A primary key, or a unique key whose columns cannot be NULL. */
export function hasRowKey(table: TableDefinition): boolean {
  return table.indexes.some((index) => isRowKey(table, index));
}

function isRowKey(table: TableDefinition, index: IndexDefinition): boolean {
  if (index.kind === "primary") return true;
  if (index.kind !== "unique") return false;
  return index.parts.every(({ column, prefixLength }) => {
    const definition = table.columns.find(({ name }) => name === column);
    return definition !== undefined && !definition.nullable && prefixLength === undefined;
  });
}

/** Problems of a single table. `charsets` lists those that the target supports, and only those can it convert text from. */
export function tableProblems(
  table: TableDefinition,
  charsets: ReadonlySet<string>,
  mayIgnoreForeignKeys = false,
  severity: CheckProblem["severity"] = "warn",
): CheckProblem[] {
  const problems: CheckProblem[] = [];
  const isKnown = (charset: string) => charsets.has(charset) || (charset === "utf8mb3" && charsets.has("utf8"));
  for (const charset of new Set(table.columns.map(({ type }) => type.charset ?? ""))) {
    if (charset !== "" && !isKnown(charset)) {
      problems.push({
        severity,
        short_error: `table ${quoted(table)} has columns of charset ${charset}, which the target does not support; in the source, run ALTER TABLE ${quoted(table)} CONVERT TO CHARACTER SET utf8mb4, or leave it out of the task`,
      });
    }
  }
  if (!hasRowKey(table)) {
    problems.push({ severity: "warn", short_error: `table ${quoted(table)} primary/unique key does not exist` });
  }
  for (const key of mayIgnoreForeignKeys ? table.foreignKeys : []) {
    problems.push({
      severity: "warn",
      short_error: `table ${quoted(table)} Foreign Key ${key.name} is parsed but may be ignored by the target`,
    });
  }
  return problems;
}

/** For a table that the copy has to create in a target of another family or version. */
export function creationProblems(
  table: TableDefinition,
  target: { readonly dialect: DdlDialect; readonly version: number },
  severity: CheckProblem["severity"],
): CheckProblem[] {
  try {
    targetCreateTable(table, target);
    return [];
  } catch (error) {
    if (!ddlErrors.noEqual.is(error)) throw error;
    return [{ severity, short_error: error.message }];
  }
}

/** For a table that the copy has to create in Skein's SQL server, which answers as TiDB and takes less. */
export function sqlServerProblems(table: TableDefinition): CheckProblem[] {
  const features = {
    // Those for a table's history are left out with it.
    partitions: table.partitioning !== undefined && !/^SYSTEM_TIME\b/i.test(table.partitioning),
    [`the engine ${table.engine}`]: /^(?:csv|blackhole|mrg_myisam|federated)$/i.test(table.engine ?? ""),
    "the type vector": table.columns.some(({ type }) => type.name === "vector"),
    "a full-text index": hasFullText(table),
    "an index on an expression": table.indexes.some(({ parts }) => parts.some(({ column }) => column === null)),
  };
  return Object.entries(features)
    .filter(([, isUsed]) => isUsed)
    .map(([what]) => ({
      severity: "fail",
      short_error: ddlErrors.noEqual(["Skein", what]).with({ annotate: `table ${quoted(table)}` }).message,
    }));
}

/** `extracted`: columns that a route adds; `existing` null when the target has no such table yet. */
export function targetProblems(
  source: TableDefinition,
  existing: TableDefinition | null,
  target: { readonly schema: string; readonly table: string },
  extracted: readonly string[],
): CheckProblem[] {
  const name = `\`${target.schema}\`.\`${target.table}\``;
  if (existing === null) {
    return extracted.length === 0
      ? []
      : [
          {
            severity: "fail",
            short_error: `table ${name} must exist with the extracted columns: ${extracted.join(", ")}`,
          },
        ];
  }
  const problems: CheckProblem[] = [];
  const warn = (text: string) => problems.push({ severity: "warn", short_error: text, self: quoted(source), other: name });
  // Without a route, both have one name.
  const there = `the target's ${name}`;
  const byName = new Map(existing.columns.map((column) => [column.name.toLowerCase(), column]));
  for (const column of source.columns) {
    const other = byName.get(column.name.toLowerCase());
    if (other === undefined) warn(`column \`${column.name}\` of ${quoted(source)} is not in ${there}`);
    else if (column.generated === undefined && other.generated !== undefined)
      warn(`column \`${column.name}\` of ${quoted(source)} is generated in ${there}, so its values are not migrated`);
    else if (mayConvert(column, other))
      warn(
        `column \`${column.name}\`: ${typeText(column)} of ${quoted(source)} is ${typeText(other)} in ${there}, which may change values`,
      );
    else if (column.type.name === "json" && other.type.charset === "utf8mb4") continue;
    else if (textOf(column.type.charset) !== textOf(other.type.charset)) {
      warn(
        `column \`${column.name}\`: charset ${column.type.charset ?? ""} of ${quoted(source)} is ${other.type.charset ?? ""} in ${there}`,
      );
    } else if (textOf(column.type.collation) !== textOf(other.type.collation) && !isNearest(column, other)) {
      warn(
        `column \`${column.name}\`: collation ${column.type.collation ?? ""} of ${quoted(source)} is ${other.type.collation ?? ""} in ${there}`,
      );
    }
  }
  const own = new Set([...source.columns.map((column) => column.name.toLowerCase()), ...extracted.map((column) => column.toLowerCase())]);
  for (const column of existing.columns) {
    if (own.has(column.name.toLowerCase()) || hasOwnValue(column)) continue;
    warn(`column \`${column.name}\` of ${there} has no default, and is not in ${quoted(source)}`);
  }
  const keys = keysOf(existing);
  for (const key of keysOf(source)) {
    if (extracted.length === 0 && !keys.includes(key)) warn(`key (${key}) of ${quoted(source)} is not a primary/unique key of ${there}`);
  }
  for (const wanted of extracted) {
    const column = byName.get(wanted.toLowerCase());
    if (source.columns.some((each) => each.name.toLowerCase() === wanted.toLowerCase())) {
      problems.push({
        severity: "fail",
        short_error: `${quoted(source)} has a column \`${wanted}\` of its own; give the extracted one another name`,
      });
    } else if (column === undefined) {
      problems.push({ severity: "fail", short_error: `table ${name} lacks the extracted column \`${wanted}\`` });
    } else if (!isTextType(column.type.name)) {
      problems.push({
        severity: "fail",
        short_error: `extracted column \`${wanted}\` of ${name} is ${column.type.name}, and not a string`,
      });
    }
  }
  return problems;
}

/** Whether the target's collation is what the copy gives a column in the other family. */
function isNearest({ type: own }: ColumnDefinition, { type: other }: ColumnDefinition): boolean {
  return (["mysql", "mariadb"] as const).some((dialect) => mapCollation(own.collation ?? "", dialect).name === other.collation);
}

/** For two tables that go to one that the target lacks. Either may be the one that it is created from. */
export function unevenShardProblems(first: TableDefinition, other: TableDefinition, name: string): CheckProblem[] {
  const byName = new Map(first.columns.map((column) => [column.name.toLowerCase(), column]));
  const uneven = other.columns.filter((column) => {
    const twin = byName.get(column.name.toLowerCase());
    if (twin === undefined) return false;
    return mayConvert(column, twin) || mayConvert(twin, column) || (column.generated === undefined) !== (twin.generated === undefined);
  });
  if (uneven.length === 0) return [];
  const columns = uneven.map((column) => `\`${column.name}\``).join(", ");
  return [
    {
      severity: "warn",
      short_error: `${quoted(first)} and ${quoted(other)} define ${columns} differently, which may change values in ${name}; create that table with columns that hold both`,
    },
  ];
}

/** For a table that the copy finds in the target. One that an abandoned copy has made lacks the indexes that were to be built last. */
export function indexProblems(source: TableDefinition, existing: TableDefinition, dialect: DdlDialect): CheckProblem[] {
  const there = new Set(existing.indexes.map(partsOf));
  const indexes = source.indexes.filter((index) => index.kind !== "index" || !there.has(partsOf(index)));
  const alter = addIndexes(existing, { ...source, indexes }, existing, dialect).join("; ");
  if (alter === "") return [];
  return [
    {
      severity: "warn",
      short_error: `${quoted(existing)} lacks indexes of ${quoted(source)}, and the copy adds none to an existing table; run ${alter}`,
    },
  ];
}

const textOf = (value: string | null | undefined) => value ?? "";

function mayConvert(from: ColumnDefinition, to: ColumnDefinition): boolean {
  if (typeText(from) === typeText(to)) return false;
  return !holdsAllValues(from.type, to.type) || padsOtherwise(from.type, to.type);
}

function hasOwnValue(column: ColumnDefinition): boolean {
  return column.nullable || column.defaultSql !== undefined || column.autoIncrement === true || column.generated !== undefined;
}

function keysOf(table: TableDefinition): string[] {
  return table.indexes.filter(isUnique).map(partsOf);
}

function partsOf({ parts }: IndexDefinition): string {
  return parts.map(({ column, expression }) => (column ?? expression ?? "").toLowerCase()).join(", ");
}

/** Tables that a route merges must be alike; in optimistic mode, one may have columns that another lacks. */
export function shardProblems(tables: readonly TableDefinition[], mode: "pessimistic" | "optimistic"): CheckProblem[] {
  const [first, ...others] = tables;
  if (first === undefined) return [];
  const problems: CheckProblem[] = [];
  for (const other of others) {
    const difference = mode === "pessimistic" ? strictDifference(first, other) : looseDifference(first, other);
    if (difference !== null) problems.push({ severity: "fail", short_error: difference, self: quoted(first), other: quoted(other) });
  }
  return problems;
}

const typeText = (column: ColumnDefinition): string => {
  const { name, length, decimals, unsigned, members } = column.type;
  // An integer's display width affects only formatting, and MariaDB prints YEAR as YEAR(4).
  const size = isIntegerType(name) || (name === "year" && length === 4) ? undefined : length;
  return [name, size, decimals, unsigned === true ? "unsigned" : "", members?.join(",")]
    .filter((part) => part !== undefined && part !== "")
    .join(" ");
};

function strictDifference(a: TableDefinition, b: TableDefinition): string | null {
  if (a.columns.length !== b.columns.length) return `column length mismatch (self: ${a.columns.length} vs other: ${b.columns.length})`;
  for (const [index, column] of a.columns.entries()) {
    const other = b.columns[index] as ColumnDefinition;
    if (column.name.toLowerCase() !== other.name.toLowerCase())
      return `different column definition: \`${column.name}\` and \`${other.name}\``;
    if (typeText(column) !== typeText(other))
      return `different column definition: \`${column.name}\` is ${typeText(column)} and ${typeText(other)}`;
  }
  const [left, right] = [keysOf(a).sort().join("; "), keysOf(b).sort().join("; ")];
  return left === right ? null : `different keys: (${left}) and (${right})`;
}

/** Types can be merged if they are of the same kind and the wider one holds the values of both. */
function looseDifference(a: TableDefinition, b: TableDefinition): string | null {
  const byName = new Map(b.columns.map((column) => [column.name.toLowerCase(), column]));
  const kindOf = (column: ColumnDefinition) => {
    const { name } = column.type;
    if (isIntegerType(name)) return column.type.unsigned === true ? "whole unsigned" : "whole";
    if (isTextType(name)) return "text";
    if (isBytesType(name)) return "bytes";
    return name;
  };
  for (const column of a.columns) {
    const other = byName.get(column.name.toLowerCase());
    if (other !== undefined && kindOf(column) !== kindOf(other)) {
      return `columns \`${column.name}\` cannot be joined: ${typeText(column)} and ${typeText(other)}`;
    }
  }
  return null;
}

/** An auto-increment primary key gives the same numbers in every shard. */
export function autoIncrementProblems(tables: readonly TableDefinition[]): CheckProblem[] {
  if (tables.length < 2) return [];
  return tables.flatMap((table) => {
    const primary = table.indexes.find(({ kind }) => kind === "primary");
    const column = table.columns.find((candidate) => candidate.autoIncrement === true && primary?.parts[0]?.column === candidate.name);
    if (column === undefined) return [];
    return [
      { severity: "warn" as const, short_error: `table ${quoted(table)} of sharding has auto-increment primary key \`${column.name}\`` },
    ];
  });
}
