import type { Expression } from "@skein/expression";
import type { Ast } from "@skein/mysql";
import { type Column, sameName, type Table } from "../catalog/table.ts";
import type { PlanningContext } from "../context/context.ts";
import { readRows } from "../execute/run-query.ts";
import { planErrors } from "../plan/errors.ts";
import type { QueryPlan } from "../plan/plan.ts";
import { planTargetRows, type TargetTable } from "../plan/target-rows.ts";
import { writeErrors } from "./errors.ts";
import { isDefault, matchColumn, refuseGenerated, unknownColumn } from "./resolve-names.ts";
import { type ColumnValue, columnValue, defaultExpression, rulesOf } from "./table-rules.ts";
import { type Candidate, candidatesOf, plannedTarget, tableToChange, valuesIn } from "./targets.ts";
import { Updater, type UpdateTarget } from "./updater.ts";
import { type PreparedWrite, WriteRun } from "./write-run.ts";

interface LocatedColumn {
  readonly alias: string;
  readonly table: Table;
  readonly column: Column;
}

export function prepareUpdate(ast: Ast.Update, planning: PlanningContext): PreparedWrite {
  const { plan, targets } = bindUpdate(ast, planning);
  refuseKeyUpdatedTwice(targets);
  const only = ast.from.kind === "join" ? undefined : targets[0];
  const mode = { ignore: ast.ignore };
  return {
    plan,
    changedTables: targets.map(({ table }) => table),
    async run(context) {
      const run = new WriteRun(context, mode);
      const updater = new Updater(run);
      for await (const rows of readRows(plan, run.evaluation.parameters, run.context)) {
        await (only === undefined ? updater.updateJoined(rows, targets) : updater.update(rows, only));
      }
      const { matched, changed } = updater;
      const info = `Rows matched: ${matched}  Changed: ${changed}  Warnings: ${context.client.warningCount()}`;
      return { kind: "ok", affectedRows: context.client.countsFoundRows ? matched : changed, insertId: run.chosenInsertId ?? 0, info };
    },
  };
}

function bindUpdate(ast: Ast.Update, planning: PlanningContext): { plan: QueryPlan; targets: UpdateTarget[] } {
  const candidates = candidatesOf(ast, planning);
  const assignments = ast.assignments.map(({ column, value }) => ({ ...locate(column, candidates, planning), value }));
  const computed = assignments.filter(({ value }) => !isDefault(value));
  for (const { column, table } of computed) refuseGenerated(column, table);
  const resolve = (node: Ast.Expression) => {
    const found = node.kind === "default" && node.column !== undefined ? locate(node.column, candidates, planning) : undefined;
    return found && defaultExpression(found.table, found.column, planning);
  };
  const { plan, tables, values } = planTargetRows({ ...ast, values: computed.map(({ value }) => value), resolve }, planning);
  const bound = new Map(computed.map((assignment, at) => [assignment, columnValue(values[at] as Expression, assignment.column)]));
  const byTarget = Map.groupBy(assignments, ({ alias, table }) => plannedTarget(tables, alias, table));
  const targets = [...byTarget].map(([target, own]) => ({
    ...target,
    rules: rulesOf(target.table, planning),
    setters: own.map((each) => ({ column: each.column, value: bound.get(each) ?? defaultIn(target, each.column, planning) })),
    assigned: new Set(own.map(({ column }) => column)),
  }));
  return { plan, targets };
}

function defaultIn(target: TargetTable, column: Column, planning: PlanningContext): ColumnValue {
  const value = rulesOf(target.table, planning).defaultOf(column);
  return (row, run) => value(valuesIn(row, target), run);
}

function locate(reference: Ast.ColumnReference, candidates: readonly Candidate[], planning: PlanningContext): LocatedColumn {
  const named = candidates.filter(({ alias }) => sameName(reference.table ?? alias, alias));
  const hasColumn = ({ alias, name }: Candidate) => {
    const table = name && planning.schema.table(name.schema, name.name);
    return table?.kind === "table" && matchColumn(reference, table, alias) !== undefined;
  };
  // If no table has the column, the first one explains why: it may be missing, forbidden or a view.
  const [owner = named[0], other] = named.filter(hasColumn);
  if (owner === undefined) throw unknownColumn(reference);
  const table = tableToChange(owner, "UPDATE", planning);
  if (other !== undefined) throw planErrors.ambiguousColumn(reference.name, "field list");
  const column = matchColumn(reference, table, owner.alias);
  if (column === undefined) throw unknownColumn(reference);
  return { alias: owner.alias, table, column };
}

/** Under its other name the row would be looked for at its old key. */
function refuseKeyUpdatedTwice(targets: readonly UpdateTarget[]): void {
  for (const { table, assigned } of targets) {
    const movesRows = table.primaryKey?.parts.some(({ column }) => assigned.has(column) || column.generated || column.onUpdateSql);
    if (movesRows && targets.filter((other) => other.table === table).length > 1) throw writeErrors.keyUpdatedTwice(table.name);
  }
}
