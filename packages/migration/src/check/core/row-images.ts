/** What a task cannot do, or cannot promise, if its source logs partial row images. */
import {
  type ColumnDefinition,
  findColumn,
  isKeptAsBlob,
  isRowStart,
  isUnique,
  quoteIdentifier,
  quoteTable,
  type ServerFlavor,
  type TableDefinition,
} from "@skein/mysql";
import type { SubtaskConfig } from "../../config/subtask-config.ts";
import { isLoggedInPart } from "../../copy/core/row-image.ts";
import { defaultSqlFor, defaultValue } from "../../sync/core/column-defaults.ts";
import { type CheckProblem, missedChanges } from "./report.ts";
import { fitOf } from "./row-filters.ts";

export interface RowImageFacts {
  /** MINIMAL, NOBLOB, or anything else for complete images. */
  readonly rowImage: string;
  readonly subtask: SubtaskConfig;
  readonly flavor: ServerFlavor;
  /** False only for MariaDB with `binlog_annotate_row_events` off. */
  readonly showsReplaces: boolean;
  /** MariaDB's triggers and functions that contain a REPLACE statement. */
  readonly replacingPrograms: readonly string[];
  readonly tables: readonly TablePair[];
}

export interface TablePair {
  readonly source: TableDefinition;
  /** Null if the task creates it. */
  readonly target: TableDefinition | null;
  /** Columns that the route fills. */
  readonly extracted: readonly string[];
}

export function rowImageProblems(facts: RowImageFacts): CheckProblem[] {
  const { rowImage, subtask, showsReplaces, replacingPrograms, tables } = facts;
  const affected = tables.filter(({ source }) => isLoggedInPart(source, rowImage));
  if (affected.length === 0) return [];
  const failures = affected.flatMap((pair) => tableFailures(pair, facts));
  const warnings = affected.flatMap((pair) => tableWarnings(pair, rowImage));
  const risks = affected.flatMap(({ source }) => roundedDefaults(source, rowImage));
  if (!showsReplaces) failures.push("binlog_annotate_row_events is OFF, so a REPLACE cannot be told from an UPDATE");
  for (const name of replacingPrograms)
    risks.push(
      `a REPLACE in ${name} cannot be told from an UPDATE, so the target may keep columns that were reset to their defaults, or reset others`,
    );
  if (subtask.mode === "incremental" && subtask.syncer.safeMode)
    warnings.push("safe mode cannot replay changes to keys or JSON documents: one from before the task's start stops it with 36108");
  return [
    ...failures.map((text) => ({ severity: "fail" as const, short_error: `binlog_row_image is ${rowImage}: ${text}` })),
    ...warnings.map((text) => ({ severity: "warn" as const, short_error: `binlog_row_image is ${rowImage}: ${text}` })),
    ...risks.flatMap((text) => missedChanges(`binlog_row_image is ${rowImage}: ${text}`)),
  ];
}

function tableFailures({ source, target }: TablePair, { rowImage, subtask, flavor }: RowImageFacts): string[] {
  const logged = loggedColumns(source, rowImage);
  const failures = filtersLackingColumns({ ...source, columns: logged }, subtask).map(
    (rule) => `expression filter ${rule} needs a column of ${nameOf(source)} that updates and deletes do not log`,
  );
  if (rowImage === "NOBLOB" && (target ?? source).columns.some(isRowStart))
    failures.push(`${nameOf(source)} has a row start column, so its rows can only be written whole`);
  for (const column of source.columns) {
    const there = findColumn((target ?? source).columns, column.name);
    if (there === undefined || there.generated !== undefined || (rowImage === "NOBLOB" && !isKeptAsBlob(column.type.name))) continue;
    const isConstant = column.defaultSql?.startsWith("'") === true && defaultValue(column) === undefined;
    // MySQL logs a generated column whenever it may have changed.
    if ((column.generated !== undefined && flavor === "mariadb") || (isConstant && defaultSqlFor(column, there) === null))
      failures.push(`the target cannot work out ${nameOf(source)}.${quoteIdentifier(column.name)} when the binlog omits it`);
  }
  return failures;
}

function tableWarnings({ source, target, extracted }: TablePair, rowImage: string): string[] {
  const warnings: string[] = [];
  const logged = loggedColumns(source, rowImage);
  const known = new Set([...logged.map(({ name }) => name), ...extracted].map((name) => name.toLowerCase()));
  const hasKey = uniqueKeys(target ?? source).some((names) => names.every((name) => known.has(name.toLowerCase())));
  if (!hasKey && logged.length < source.columns.length)
    warnings.push(`the logged columns of ${nameOf(source)} are no key in the target: a change that matches several rows stops with 36107`);
  return warnings;
}

function roundedDefaults(source: TableDefinition, rowImage: string): string[] {
  return (rowImage === "MINIMAL" ? source.columns : [])
    .filter(({ type, defaultSql = "" }) => type.name === "float" && mayBeRounded(defaultSql))
    .map(
      ({ name, defaultSql }) => `rows that omit ${nameOf(source)}.${quoteIdentifier(name)} may get its default rounded to ${defaultSql}`,
    );
}

/** The columns of a before image. */
function loggedColumns(table: TableDefinition, rowImage: string): readonly ColumnDefinition[] {
  const key = uniqueKeys(table).find((names) => names.every((name) => findColumn(table.columns, name)?.nullable === false));
  if (key === undefined) return table.columns;
  return table.columns.filter((column) => key.includes(column.name) || (rowImage === "NOBLOB" && !isKeptAsBlob(column.type.name)));
}

/** The names of the rules that do not compile for a table with only these columns. */
function filtersLackingColumns(table: TableDefinition, { expressionFilters, caseSensitive }: SubtaskConfig): string[] {
  return expressionFilters
    .filter((rule) => typeof fitOf({ ...rule, insertValueExpr: "" }, [table], caseSensitive) !== "string")
    .map(({ name }) => name);
}

function uniqueKeys({ indexes }: TableDefinition): string[][] {
  return indexes.filter(isUnique).map(({ parts }) => parts.map(({ column }) => column ?? ""));
}

const nameOf = ({ schema, name }: TableDefinition) => quoteTable(schema, name);

/** Servers print a FLOAT default with six digits. */
function mayBeRounded(number: string): boolean {
  return number.replaceAll(/e.*|\D/g, "").replace(/^0+/, "").length >= 6;
}
