/**
 * Changes whose row images lack columns (SPEC.md S25 to S27). A missing column reads as undefined.
 *
 *   insert   gets the source's defaults, and is then like any other
 *   delete   needs only its key
 *   update   becomes a *patch*: the key and the columns that changed
 *
 * Most of them can be repeated, and run in any lane. The others need the row exactly as it was, so they run once and in order.
 */
import type { CodedError } from "@skein/base";
import { type PartialRow, quoteTable, type Row, type RowsEvent, updatesDirectly } from "@skein/mysql";
import { dmErrors } from "../../../errors.ts";
import type { RowFilter } from "../../../expression/core/expression-filter.ts";
import type { PlanColumn } from "./plan-column.ts";
import type { TablePlan } from "./table-plan.ts";

/** Inserts have no `before`, and deletes no `after`. */
export interface PartialChange {
  readonly before: Row | null;
  readonly after: PartialRow | null;
  /** It is correct only if applied once, after the changes before it. */
  readonly needsOrder: boolean;
}

export interface PartialFacts {
  readonly omittedColumns: RowsEvent["omittedColumns"];
  /** The target may already contain the effects of these and later changes. */
  readonly mayBeApplied: boolean;
}

/** MariaDB may omit generated columns even from FULL images, which matters if the target stores them plainly or a filter reads them. */
export function lacksComputedColumn({ computedColumns }: TablePlan | RowFilter, { beforeColumns, afterColumns }: RowsEvent): boolean {
  if (computedColumns.length === 0) return false;
  return computedColumns.some((index) => lacks(beforeColumns, index) || lacks(afterColumns, index));
}

const lacks = (bits: Uint8Array | null, index: number) => bits !== null && ((bits[index >> 3] ?? 0) & (1 << (index & 7))) === 0;

/** An update that its statement does not explain, and that writes a whole unique key, as a REPLACE does and an UPDATE rarely. */
export function mayHideReplace({ keys, columns }: TablePlan, event: RowsEvent): boolean {
  const { statement, omittedColumns, afterColumns, table, hasNamesake = false } = event;
  if (typeof statement !== "string" || omittedColumns !== "unchanged") return false;
  const isWritten = (part: number) => {
    const { sourceIndex } = columns[part] as PlanColumn;
    return sourceIndex < 0 || !lacks(afterColumns, sourceIndex);
  };
  const writesKey = keys.some((parts) => parts?.every(isWritten) === true);
  return writesKey && (hasNamesake || !updatesDirectly(statement, table.table));
}

/** `rows` are in decoder order. Throws 36107 for an update that only seems to be a REPLACE. */
export function withDefaults(plan: TablePlan, { action, omittedColumns }: RowsEvent, rows: readonly Row[]): readonly Row[] {
  // A sequence's row omits its settings, which stay as they are.
  if (plan.isSequence || (action !== "insert" && omittedColumns !== "defaults")) return rows;
  const filled = (row: Row) => Array.from(row, (value, index) => (value === undefined ? plan.defaults[index] : value)) as Row;
  return rows.map((row, at) => {
    if (action === "insert") return filled(row);
    if (at % 2 === 0) return row;
    if (!mayBeReplacement(plan, rows[at - 1] as Row, row))
      throw lacking(plan, "a function or trigger has updated it after a REPLACE, and MariaDB logs both as that REPLACE");
    return filled(row);
  });
}

/** A REPLACE finds its row by a unique key, which it writes or whose default the row has. */
function mayBeReplacement({ key, keys, columns, defaults }: TablePlan, before: Row, after: Row): boolean {
  const indexOf = (part: number) => (columns[part] as PlanColumn).sourceIndex;
  if (key === null || keys.some((parts) => parts === null || parts.every((part) => isKnown(columns[part] as PlanColumn, after))))
    return true;
  return key.map(indexOf).every((index) => after[index] !== undefined || String(defaults[index]) === String(before[index]));
}

/** Throws 36107 when an expression reads a column that was not logged. */
export function guardedFilter(plan: TablePlan, filter: RowFilter): RowFilter {
  const guarded = (row: Row | null) =>
    row &&
    new Proxy(row, {
      get: (values, property) => {
        const column = typeof property === "string" && /^\d+$/.test(property) ? plan.sourceColumns[Number(property)] : undefined;
        const value: unknown = Reflect.get(values, property);
        if (column === undefined || value !== undefined) return value;
        const error = lacking(plan, `an expression filter needs column ${column.name}`);
        if (column.generated === undefined) throw error;
        throw error.with({
          workaround: "Please write the column's expression in the filter instead of its name, then stop and start the task.",
        });
      },
    });
  return { ...filter, keepRow: (kind, before, after) => filter.keepRow(kind, guarded(before), guarded(after)) };
}

/** Throws 36107 if the log has too little for a correct result, and 36108 if the target may be too far ahead for one. */
export function partialChanges(
  plan: TablePlan,
  action: RowsEvent["action"],
  rows: readonly PartialRow[],
  { omittedColumns, mayBeApplied }: PartialFacts,
): PartialChange[] {
  if (action === "insert") return rows.map((row) => insertion(plan, row));
  const changes: PartialChange[] = [];
  for (let at = 0; at < rows.length; at += action === "update" ? 2 : 1) {
    const before = rows[at] as Row;
    const after = action === "update" ? (rows[at + 1] as PartialRow) : null;
    const removal = { before, after: null, needsOrder: !hasKey(plan, before) };
    if (!plan.columns.some(({ sourceIndex }) => before[sourceIndex] !== undefined)) throw lacking(plan, "no column identifies the row");
    if (after === null) changes.push(removal);
    else if (hasAll(plan, after))
      changes.push({ before, after, needsOrder: removal.needsOrder || (!mayBeApplied && losesOwnColumns(plan, before)) });
    else if (omittedColumns === "defaults") changes.push(removal, insertion(plan, after));
    else if (omittedColumns === "unknown")
      throw lacking(
        plan,
        "its statement is not logged (binlog_annotate_row_events is off, or it also wrote MyISAM or Aria) or writes two tables of this name, so a REPLACE looks like an UPDATE",
      );
    else changes.push(...patches(plan, before, after));
  }
  if (mayBeApplied && changes.some(({ before, needsOrder }) => needsOrder && before !== null)) {
    throw dmErrors.replayNotPossible([quoteTable(plan.sourceSchema, plan.sourceTable)]);
  }
  return changes;
}

/** Whether the row has a value for every column that the target is given. */
export function hasAll({ columns }: TablePlan, row: Row): boolean {
  return columns.every((column) => isKnown(column, row));
}

/** Whether the row has the values that identify it in the target. */
export function hasKey(plan: TablePlan, row: Row): boolean {
  return plan.key?.every((part) => isKnown(plan.columns[part] as PlanColumn, row)) ?? hasAll(plan, row);
}

export function isKnown({ sourceIndex }: PlanColumn, row: Row): boolean {
  return sourceIndex < 0 || row[sourceIndex] !== undefined;
}

/** The row after a patch. */
export function patched(row: Row, patch: Row): Row {
  return Array.from(patch, (value, index) => (value === undefined ? row[index] : value)) as Row;
}

function insertion(plan: TablePlan, row: Row): PartialChange {
  const missing = plan.columns.filter((column) => !isKnown(column, row));
  const unknown = plan.isSequence ? undefined : missing.find(({ defaultSql }) => defaultSql === null);
  if (unknown !== undefined) throw lacking(plan, `the target cannot work out column ${unknown.name}`);
  return { before: null, after: row, needsOrder: missing.length > 0 };
}

/** Out of order, a row whose unique values may have changed is deleted and inserted, which resets the columns that only the target has. */
function losesOwnColumns(plan: TablePlan, before: Row): boolean {
  const isLogged = (part: number) => isKnown(plan.columns[part] as PlanColumn, before);
  return !plan.isWhole && plan.uniques.some(({ columns }) => columns?.every(isLogged) === false);
}

/** None if nothing changed that the target holds. */
function patches(plan: TablePlan, before: Row, after: PartialRow): PartialChange[] {
  if (plan.keepsRowStart) throw lacking(plan, "a row with its own start time can only be written whole");
  const { jsonEdits } = after;
  const isChanged = (index: number) => jsonEdits?.has(index) === true || !Object.is(before[index], after[index]);
  const stale = plan.computedColumns.find((index) => after[index] === undefined && mayDependOn(plan, index, isChanged));
  if (stale !== undefined)
    throw lacking(plan, `the target cannot work out column ${plan.sourceColumns[stale]?.name}`).with({
      workaround:
        "MariaDB has not logged this generated column. Please make it generated in the target too, or drop it there, then `resume-task`.",
    });
  const changed = plan.columns.flatMap(({ sourceIndex }, part) => (isChanged(sourceIndex) ? [part] : []));
  if (changed.length === 0) return [];
  const movesKey = plan.key === null || plan.keys.some((parts) => parts === null || parts.some((part) => changed.includes(part)));
  const needsOrder = movesKey || jsonEdits !== undefined || !hasKey(plan, before);
  // Repeating an unchanged value could collide with a row that has taken it since.
  const keyIndexes = new Set(plan.key?.map((part) => (plan.columns[part] as PlanColumn).sourceIndex));
  const patch = Array.from(after, (value, index) => (isChanged(index) || keyIndexes.has(index) ? value : undefined)) as Row;
  if (needsOrder) return [{ before, after: jsonEdits === undefined ? patch : Object.assign(patch, { jsonEdits }), needsOrder }];
  return [{ before: Array.from(before, (value, index) => (keyIndexes.has(index) ? value : undefined)) as Row, after: patch, needsOrder }];
}

function mayDependOn(plan: TablePlan, index: number, isChanged: (index: number) => boolean): boolean {
  const expression = plan.sourceColumns[index]?.generated?.expression.toLowerCase() ?? "";
  return plan.sourceColumns.some(
    ({ name, generated }, input) =>
      input !== index && expression.includes(name.toLowerCase().replaceAll("`", "``")) && (generated !== undefined || isChanged(input)),
  );
}

function lacking({ sourceSchema, sourceTable }: TablePlan, problem: string): CodedError {
  return dmErrors.rowImageLacking([quoteTable(sourceSchema, sourceTable), problem]);
}
