/** INSERT and REPLACE. */
import type { SqlType } from "@skein/expression";
import type { Ast } from "@skein/mysql";
import type { Column, Table } from "../catalog/table.ts";
import type { PlanningContext } from "../context/context.ts";
import type { Privilege } from "../context/privileges.ts";
import { readRows } from "../execute/run-query.ts";
import type { QueryPlan } from "../plan/plan.ts";
import { prepareQuery } from "../plan/prepare-query.ts";
import { writeErrors } from "./errors.ts";
import { rowConverter } from "./insert-rows.ts";
import { bindRows, fillRow } from "./insert-values.ts";
import { Inserter, type OnConflict } from "./inserter.ts";
import { columnOf, isDefault, refuseGenerated, refuseRepeats, unknownColumn, visibleColumns, writableTable } from "./resolve-names.ts";
import { rulesOf } from "./table-rules.ts";
import { bindUpsert, foreignReferences, type SourceColumn } from "./upsert.ts";
import { startRun, ValueBinder } from "./value-binder.ts";
import type { PreparedWrite, WriteRun } from "./write-run.ts";

interface RowSource {
  readonly plan: QueryPlan | undefined;
  readonly passedAlong: readonly SourceColumn[];
  readonly feed: (inserter: Inserter, run: WriteRun) => Promise<void>;
}

export function prepareInsert(ast: Ast.Insert, planning: PlanningContext): PreparedWrite {
  const table = writableTable(ast.table, privilegesFor(ast), planning);
  const rules = rulesOf(table, planning);
  const binder = new ValueBinder(table, planning);
  const columns = insertedColumns(ast, table);
  const source =
    ast.source.kind === "values"
      ? valuesSource(ast.source.rows, columns, binder)
      : querySource(ast.source, foreignReferences(ast, table), columns, binder);
  const upsert = ast.onDuplicate.length > 0 ? bindUpsert(ast, columns, source.passedAlong, binder) : undefined;
  const onConflict: OnConflict = upsert ?? (ast.replace ? "replace" : "reject");
  const mode = { ignore: ast.ignore, isSingleRow: ast.source.kind === "values" && ast.source.rows.length === 1 };
  const { subqueries } = binder;
  return {
    plan: source.plan,
    changedTables: [table],
    async run(context) {
      const run = await startRun(subqueries, mode, context);
      const inserter = new Inserter(rules, onConflict, run);
      await source.feed(inserter, run);
      return { kind: "ok", ...inserter.finish(), ...(!mode.isSingleRow && { info: summary(inserter, run) }) };
    },
  };
}

function privilegesFor({ replace, onDuplicate }: Ast.Insert): Privilege[] {
  if (replace) return ["INSERT", "DELETE"];
  return onDuplicate.length > 0 ? ["INSERT", "UPDATE"] : ["INSERT"];
}

function insertedColumns({ columns: listed, source }: Ast.Insert, table: Table): Column[] {
  if (listed === undefined) return source.kind === "values" && source.rows[0]?.length === 0 ? [] : visibleColumns(table);
  const columns = listed.map((reference) => columnOf(reference, table));
  refuseRepeats(columns);
  return columns;
}

function summary({ counts }: Inserter, { ignore, context: { client } }: WriteRun): string {
  const { given, inserted, deleted, updated, unchanged } = counts;
  const duplicates = ignore ? given - inserted - updated : deleted + updated + (client.countsFoundRows ? unchanged : 0);
  return `Records: ${given}  Duplicates: ${duplicates}  Warnings: ${client.warningCount()}`;
}

function valuesSource(written: readonly (readonly Ast.Expression[])[], columns: readonly Column[], binder: ValueBinder): RowSource {
  const rows = bindRows(written, columns, binder);
  const ignored = columns.filter(
    ({ generated }, at) => generated !== undefined && written.some((row) => !isDefault(row[at] as Ast.Expression)),
  );
  return {
    plan: undefined,
    passedAlong: [],
    feed(inserter, run) {
      for (const { name } of ignored) run.evaluation.warn(writeErrors.generatedValueIgnored(name, binder.table.name));
      for (const cells of rows) inserter.add((draft) => fillRow(draft, cells, columns, run));
      return inserter.flush();
    },
  };
}

function querySource(
  query: Ast.Query,
  wanted: readonly Ast.ColumnReference[],
  columns: readonly Column[],
  { table, planning }: ValueBinder,
): RowSource {
  const { plan, columns: selected } = prepareQuery(alsoSelecting(query, wanted), planning, { readsLatest: true });
  if (selected.length !== columns.length + wanted.length) throw writeErrors.valueCount(1);
  for (const column of columns) refuseGenerated(column, table);
  const typeAt = (at: number) => selected[at]?.type as SqlType;
  const convert = rowConverter(columns.map((column, at) => ({ column, type: typeAt(at) })));
  return {
    plan,
    passedAlong: wanted.map((reference, at) => ({ reference, type: typeAt(columns.length + at) })),
    async feed(inserter, run) {
      for await (const rows of readRows(plan, run.evaluation.parameters, run.context)) {
        for (const row of rows) inserter.add((draft) => convert(row, draft, run));
        await inserter.flush();
      }
    },
  };
}

/** Further columns would change the rows of a query that groups, so such a query offers none. */
function alsoSelecting(query: Ast.Query, references: readonly Ast.ColumnReference[]): Ast.Query {
  const { body } = query;
  if (references[0] === undefined) return query;
  if (body.kind !== "select" || body.distinct || body.groupBy.length > 0) throw unknownColumn(references[0]);
  const items = references.map((expression): Ast.SelectItem => ({ kind: "expression", expression, alias: "", label: "" }));
  return { ...query, body: { ...body, items: [...body.items, ...items] } };
}
