/** SQL for changes whose row images lack columns, one row per statement. */
import { type ByteString, exactJsonSql, type JsonEdit, type PartialRow, quoteByteString, type Row } from "@skein/mysql";
import { hasKey, isKnown } from "./partial-rows.ts";
import { isMarked, type PlanColumn } from "./plan-column.ts";
import { type LargeValues, oneRowText, valueOf, whereText } from "./row-text.ts";
import type { TablePlan } from "./table-plan.ts";

/** The error of a scalar subquery with several rows, which is how the checks below fail a transaction. */
export const failedCheckErrno = 1242;

export function patchStatement(plan: TablePlan, before: Row, patch: PartialRow, large: LargeValues | null): ByteString {
  const assignments = plan.columns.flatMap((column, part) => {
    const { sqlName, sourceIndex, isTouched } = column;
    const edits = patch.jsonEdits?.get(sourceIndex);
    if (edits !== undefined) return `${sqlName}=${edits.reduce((sql, edit) => editSql(column, sql, edit), sqlName)}`;
    const isKept = patch[sourceIndex] === undefined || (plan.key?.includes(part) === true && patch[sourceIndex] === before[sourceIndex]);
    if (!isKept) return `${sqlName}=${storedText(column, patch, large)}`;
    // Assigning a column keeps ON UPDATE from changing it.
    return sourceIndex >= 0 && isTouched ? `${sqlName}=${sqlName}` : [];
  });
  return `UPDATE ${plan.target} SET ${assignments.join(",")} ${oneRowText(plan, before, large)}`;
}

export function insertStatement(plan: TablePlan, verb: string, row: Row, large: LargeValues | null): ByteString {
  const values = plan.columns.map((column, part) => {
    if (isKnown(column, row)) return storedText(column, row, large);
    return plan.isSequence ? `@skein_setting${part}` : column.defaultSql;
  });
  return `${verb} INTO ${plan.target} ${plan.columnList} VALUES (${values.join(",")})`;
}

/** Must precede a sequence's `insertStatement`. */
export function readSettings({ columns, target }: TablePlan): ByteString {
  const variables = columns.map((_, part) => `@skein_setting${part}`);
  return `SELECT ${columns.map(({ sqlName }) => sqlName).join(",")} INTO ${variables.join(",")} FROM ${target}`;
}

/** The source's key need not be unique in a target table that has another key, or none. */
export function singleRowChecks(plan: TablePlan, before: Row): ByteString[] {
  if (hasKey(plan, before)) return [];
  // Rows with the same values in all columns are interchangeable.
  if (plan.sourceColumns.every(({ generated }, index) => generated !== undefined || before[index] !== undefined)) return [];
  return [`SET @skein_match = (SELECT 1 FROM ${plan.target} WHERE ${whereText(plan, before)} LIMIT 2)`];
}

/** MariaDB's JSON functions return NULL for a document that they cannot read. */
export function documentChecks(plan: TablePlan, row: Row, { jsonEdits }: PartialRow): ByteString[] {
  return plan.columns
    .filter(({ sourceIndex, isExactJson }) => jsonEdits?.has(sourceIndex) === true && isExactJson !== true)
    .map(
      ({ sqlName }) =>
        `SET @skein_document = (SELECT 1 FROM ${plan.target} WHERE ${whereText(plan, row)} AND ${sqlName} IS NULL UNION ALL SELECT 1)`,
    );
}

function storedText(column: PlanColumn, row: Row, large: LargeValues | null): ByteString {
  const value = valueOf(column, row);
  return large?.stored(column, value) ?? column.literal(value);
}

const editFunctions = { replace: "JSON_REPLACE", addMember: "JSON_INSERT", addItem: "JSON_ARRAY_INSERT", remove: "JSON_REMOVE" } as const;

function editSql({ isExactJson }: PlanColumn, document: ByteString, { operation, path, value }: JsonEdit): ByteString {
  const parts = [document, `_utf8mb4${quoteByteString(path)}`];
  if (value !== null) {
    parts.push(
      isExactJson === true && isMarked(value) ? exactJsonSql(value) : `JSON_EXTRACT(_utf8mb4${quoteByteString(value)},_utf8mb4'$')`,
    );
  }
  return `${editFunctions[operation]}(${parts.join(",")})`;
}
