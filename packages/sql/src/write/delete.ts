import type { Row } from "@skein/expression";
import type { Ast, TableName } from "@skein/mysql";
import { sameName } from "../catalog/table.ts";
import type { PlanningContext } from "../context/context.ts";
import { readRows } from "../execute/run-query.ts";
import { planErrors } from "../plan/errors.ts";
import { planTargetRows, type TargetTable } from "../plan/target-rows.ts";
import { BatchWriter } from "./batch-writer.ts";
import { writeErrors } from "./errors.ts";
import type { RowChange } from "./row-change.ts";
import { codecOf } from "./table-codec.ts";
import {
  type Candidate,
  candidatesOf,
  currentRow,
  lockRecords,
  plannedTarget,
  recordKeyIn,
  storedRowIn,
  tableToChange,
} from "./targets.ts";
import { type PreparedWrite, WriteRun } from "./write-run.ts";

export function prepareDelete(ast: Ast.Delete, planning: PlanningContext): PreparedWrite {
  const candidates = candidatesOf(ast, planning);
  const chosen = ast.targets.map((name) => {
    const candidate = candidateNamed(name, candidates);
    return { alias: candidate.alias, table: tableToChange(candidate, "DELETE", planning) };
  });
  const { plan, tables } = planTargetRows({ ...ast, values: [] }, planning);
  const targets = chosen.map(({ alias, table }) => plannedTarget(tables, alias, table));
  const deleteRows = targets.length > 1 || mayRevisitRows(ast, targets, planning) ? deleteOneByOne : deleteTogether;
  const mode = { ignore: ast.ignore };
  return {
    plan,
    changedTables: targets.map(({ table }) => table),
    async run(context) {
      const run = new WriteRun(context, mode);
      let affectedRows = 0;
      for await (const rows of readRows(plan, run.evaluation.parameters, run.context)) {
        affectedRows += await deleteRows(rows, targets, new BatchWriter(run));
      }
      return { kind: "ok", affectedRows };
    },
  };
}

function candidateNamed({ schema, name }: TableName, candidates: readonly Candidate[]): Candidate {
  const [found, other] = candidates.filter(
    (each) => sameName(each.alias, name) && (schema === undefined || sameName(each.name?.schema ?? "", schema)),
  );
  if (found === undefined) throw writeErrors.unknownTarget(name);
  if (other !== undefined) throw planErrors.duplicateAlias(name);
  return found;
}

/** A join can return a row twice, and a cascade can reach a row before its turn. Such rows must be read again. */
function mayRevisitRows({ from }: Ast.Delete, targets: readonly TargetTable[], { schema }: PlanningContext): boolean {
  return from.kind === "join" || targets.some(({ table }) => table.foreignKeys.length > 0 && schema.referencesTo(table).length > 0);
}

function deletions(rows: readonly Row[], targets: readonly TargetTable[]): RowChange[] {
  return targets.flatMap((target) => {
    const present = rows.filter((row) => recordKeyIn(row, target) !== undefined);
    return present.map((row) => ({ codec: codecOf(target.table), before: storedRowIn(row, target), after: undefined }));
  });
}

async function deleteTogether(rows: readonly Row[], targets: readonly TargetTable[], writer: BatchWriter): Promise<number> {
  return (await writer.applyAll(deletions(rows, targets))).length;
}

async function deleteOneByOne(rows: readonly Row[], targets: readonly TargetTable[], writer: BatchWriter): Promise<number> {
  await lockRecords(rows, targets, writer);
  await writer.lockFor(deletions(rows, targets));
  let count = 0;
  for (const target of targets) {
    for (const row of rows) {
      const before = await currentRow(row, target, writer);
      if (before !== undefined && (await writer.apply({ codec: codecOf(target.table), before, after: undefined }))) count++;
    }
  }
  return count;
}
