/**
 * The copy overwrites duplicates, so rows vanish if the target takes two for one although no definition says so, or if the source has
 * duplicates in its own unique key. Rows of one snapshot have no other reason to meet.
 */
import type { CodedError } from "@skein/base";
import { findColumn, isIntegerType, quoteTable, type TableDefinition } from "@skein/mysql";
import { dmErrors } from "../errors.ts";
import { type CopyRun, type CopyTable, isMerged } from "./copy-run.ts";
import { countTargetRows } from "./structures.ts";

/** Null if the target has as many rows as were read, or if its count proves nothing. */
export async function overwrittenRows(run: CopyRun, table: CopyTable, signal: AbortSignal): Promise<CodedError | null> {
  const { kind, readIn, place, route, rows: read } = table;
  if (kind !== "table" || readIn === null || read < 2 || place === undefined || !mayCollide(place.definition)) return null;
  if (await isMerged(run, table, signal)) return null;
  const count = await countTargetRows(run.target, route, signal);
  const found = `those that a unique key took for duplicates: ${read} rows were read, and the target has ${count}`;
  return count < read ? dmErrors.copiedRowsDiffer([quoteTable(table.schema, table.table), read - count, found]) : null;
}

/** Counting takes a scan, and a primary key of integers is the same everywhere. */
function mayCollide({ indexes, columns }: TableDefinition): boolean {
  const isInteger = (name: string | null) => {
    const column = findColumn(columns, name ?? "");
    return column !== undefined && column.generated === undefined && isIntegerType(column.type.name);
  };
  return indexes.some(({ kind, parts }) => kind === "unique" || (kind === "primary" && !parts.every(({ column }) => isInteger(column))));
}
