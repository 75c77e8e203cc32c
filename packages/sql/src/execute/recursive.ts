import { assigner, type Expression, type Row, type Value } from "@skein/expression";
import { indexesOf } from "../plan/logical.ts";
import type { Branch, RecursiveNode } from "../plan/nodes.ts";
import type { Plan } from "../plan/plan.ts";
import { mapBatches } from "./batches.ts";
import { executeErrors } from "./errors.ts";
import { type Builder, hashKey, type Operator } from "./operator.ts";
import { RowBuffer } from "./row-buffer.ts";
import { buildBranch } from "./simple-operators.ts";
import { Reservation, rowBytes } from "./workspace.ts";

export function buildRecursive(node: RecursiveNode<Plan>, builder: Builder): Operator {
  const start = buildBranch(node.start, builder);
  const steps = node.steps.map((step) => buildStep(step, node, builder));
  const keyOf = hashKey(node.columns.map(({ type }) => type));
  return {
    layout: indexesOf(node.columns),
    async *open(run) {
      await using rounds = new RowBuffer(run.workspace);
      using memory = new Reservation(run.workspace);
      const seen = new Set<Value>();
      const isNew = (row: Row) => {
        const key = keyOf(row);
        if (seen.has(key)) return false;
        memory.require(rowBytes([key]), `the distinct rows of '${node.name}'`);
        seen.add(key);
        return true;
      };
      for (let round = 0; round === 0 || rounds.has(round - 1); round++) {
        if (round > run.context.settings.recursionDepthMax) throw executeErrors.recursionTooDeep(node.name, round);
        const inRound = { ...run, previousRound: () => rounds.read(round - 1) };
        for (const open of round === 0 ? [start] : steps) {
          for await (const batch of mapBatches(open(inRound), (rows) => (node.distinct ? rows.filter(isNew) : rows))) {
            await run.workspace.pause();
            await rounds.add(batch, round);
            // The next round reads these rows again, and whoever receives the query's result may change it.
            yield batch.map((row) => [...row]);
          }
        }
        rounds.drop(round - 1);
      }
    },
  };
}

/** The first part decided the types, so later values are stored into them as into the columns of a table. */
function buildStep(step: Branch<Plan>, node: RecursiveNode<Plan>, builder: Builder): Operator["open"] {
  const open = buildBranch(step, builder);
  const assigners = node.columns.map(({ type }, at) => assigner((step.values[at] as Expression).type, type, node.columnNames[at] ?? ""));
  return (run) => {
    const evaluation = { ...run.evaluation, strict: run.context.settings.isStrict };
    return mapBatches(open(run), (batch) => batch.map((row) => assigners.map((assign, at) => assign(row[at] ?? null, evaluation, 1))));
  };
}
