import { formatSize } from "@skein/base";
import type { Value } from "@skein/expression";
import type { StatementContext } from "../context/context.ts";
import { type RowsResult, textResult } from "../context/result.ts";
import type { Plan, QueryPlan } from "../plan/plan.ts";
import { printPlan } from "../plan/print-plan.ts";
import { compileQuery } from "./build.ts";
import type { Operator } from "./operator.ts";
import { Workspace } from "./workspace.ts";

/** Time and disk include the operator's inputs. */
interface Measures {
  rows: number;
  loops: number;
  elapsedMs: number;
  spilledBytes: number;
}

/** ANALYZE runs the plan and discards its rows. */
export async function explain(
  plan: QueryPlan,
  { analyze }: { readonly analyze: boolean },
  parameters: readonly Value[],
  context: StatementContext,
): Promise<RowsResult> {
  const lines = printPlan(plan, parameters);
  if (!analyze)
    return textResult(
      ["operator", "details"],
      lines.map(({ operator, details }) => [operator, details]),
    );
  const measures = new Map<Plan, Measures>(lines.map(({ node }) => [node, { rows: 0, loops: 0, elapsedMs: 0, spilledBytes: 0 }]));
  const open = compileQuery(plan, (operator, node) => measured(operator, measures.get(node) as Measures));
  const workspace = new Workspace(context);
  for await (const _ of open(parameters, context, workspace)) await workspace.pause();
  const table = lines.map(({ node, operator, details }) => {
    const { rows, loops, elapsedMs, spilledBytes } = measures.get(node) as Measures;
    return [operator, `${rows}`, `${loops}`, `${elapsedMs.toFixed(2)}ms`, spilledBytes === 0 ? "" : formatSize(spilledBytes), details];
  });
  return textResult(["operator", "rows", "loops", "time", "disk", "details"], table);
}

function measured(operator: Operator, measures: Measures): Operator {
  return {
    layout: operator.layout,
    async *open(run) {
      const start = () => {
        const { clock } = run.context.world;
        const [startMs, spilledBefore] = [clock.monotonicMs(), run.workspace.spilledBytes];
        return () => {
          measures.elapsedMs += clock.monotonicMs() - startMs;
          measures.spilledBytes += run.workspace.spilledBytes - spilledBefore;
        };
      };
      measures.loops++;
      let stop = start();
      for await (const batch of operator.open(run)) {
        stop();
        measures.rows += batch.length;
        yield batch;
        stop = start();
      }
      stop();
    },
  };
}
