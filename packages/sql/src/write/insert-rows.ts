import { column as columnAt, type Row, type SqlType } from "@skein/expression";
import type { Column, Table } from "../catalog/table.ts";
import type { PlanningContext, StatementContext } from "../context/context.ts";
import { Inserter } from "./inserter.ts";
import { columnValue, type DraftRow, rulesOf } from "./table-rules.ts";
import { WriteRun } from "./write-run.ts";

export interface GivenColumn {
  readonly column: Column;
  /** Of the values that are given for it. */
  readonly type: SqlType;
  /** The values come from a column of this very type, so even those that strict mode refuses are kept. */
  readonly isStored?: boolean;
}

/** Converts a row's values to their columns. Values beyond `given` are appended to the draft. */
export function rowConverter(given: readonly GivenColumn[]): (row: Row, draft: DraftRow, run: WriteRun) => void {
  const setters = given.map(({ column, type, isStored }, at) => ({
    column,
    value: isStored ? (row: Row) => row[at] ?? null : columnValue(columnAt(at, type), column),
  }));
  return (row, draft, run) => {
    for (const { column, value } of setters) draft[column.offset] = value(row, run);
    for (let at = setters.length; at < row.length; at++) draft.push(row[at]);
  };
}

/** For a schema change that copies a table: never loses data to a conversion, and checks no foreign keys. */
export function rowInserter(
  table: Table,
  given: readonly GivenColumn[],
  planning: PlanningContext,
): (rows: readonly Row[], context: StatementContext) => Promise<void> {
  const rules = rulesOf(table, planning);
  const convert = rowConverter(given);
  return async (rows, context) => {
    const run = new WriteRun({ ...context, settings: { ...context.settings, isStrict: true, foreignKeyChecks: false } }, { ignore: false });
    const inserter = new Inserter(rules, "reject", run);
    for (const row of rows) inserter.add((draft) => convert(row, draft, run));
    await inserter.flush();
  };
}
