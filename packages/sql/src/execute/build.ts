import type { Value } from "@skein/expression";
import type { StatementContext } from "../context/context.ts";
import { nodesOf } from "../plan/logical.ts";
import type { Plan, QueryPlan } from "../plan/plan.ts";
import { buildAggregate } from "./aggregate.ts";
import type { Rows } from "./batches.ts";
import { buildJoin } from "./join.ts";
import { buildLock } from "./lock.ts";
import { LockingReads } from "./locking-reads.ts";
import { type Builder, ExpressionCompiler, type Layout, type Operator } from "./operator.ts";
import { buildRecursive } from "./recursive.ts";
import { buildFetch, buildScan } from "./scan.ts";
import {
  buildBranch,
  buildEffect,
  buildElements,
  buildFilter,
  buildFirstGroups,
  buildLimit,
  buildRepeat,
  buildSort,
  buildUnion,
  buildVirtual,
  withComputed,
} from "./simple-operators.ts";
import { buildApply, buildLateral, buildLet } from "./subqueries.ts";
import { buildWindow } from "./window.ts";
import type { Workspace } from "./workspace.ts";

export type CompiledQuery = (parameters: readonly Value[], context: StatementContext, workspace: Workspace) => Rows;

/** `observe` may wrap each operator. */
export function compileQuery(query: QueryPlan, observe = (operator: Operator, _plan: Plan) => operator): CompiledQuery {
  const expressions = new ExpressionCompiler(query.parameterCount);
  const builderFor = (lookupLayout: Layout): Builder => ({
    expressions,
    lookupLayout,
    build: (plan, layout = lookupLayout) => observe(buildOperator(plan, builderFor(layout)), plan),
  });
  const open = buildBranch(query, builderFor([]));
  const sources = nodesOf(query.input).flatMap((node) => (node.kind === "scan" && node.lock === undefined ? node.source : []));
  const readsSnapshot = sources.some((source) => source.lock === undefined);
  const readsLatest = sources.some((source) => source.lock !== undefined);
  return (parameters, context, workspace) => {
    const { transaction } = context;
    const { isReadCommitted = false, isSerializable = false } = transaction.options;
    return open({
      context,
      workspace,
      evaluation: context.evaluation.parameters === parameters ? context.evaluation : { ...context.evaluation, parameters },
      snapshot: readsSnapshot && !isSerializable ? transaction.snapshot() : undefined,
      latest: readsLatest ? transaction.latest() : undefined,
      lockingReads: (readsLatest && !isReadCommitted) || isSerializable ? new LockingReads(transaction) : undefined,
      savepoint: transaction.savepoint(),
    });
  };
}

function buildOperator(node: Plan, builder: Builder): Operator {
  switch (node.kind) {
    case "scan":
      return buildScan(node, builder);
    case "fetch":
      return buildFetch(node, builder);
    case "values":
      return { layout: node.columns, open: () => [node.rows.map((row) => [...row])] };
    case "virtual":
      return buildVirtual(node, [], builder);
    case "elements":
      return buildElements(node, builder);
    case "previousRound":
      return { layout: node.columns, open: (run) => run.previousRound?.() ?? [] };
    case "filter":
      return buildFilter(node, builder);
    case "compute":
      return withComputed(builder.build(node.input), node.values, builder);
    case "effect":
      return buildEffect(node, builder);
    case "sort":
      return buildSort(node, builder);
    case "limit":
      return buildLimit(node, builder);
    case "firstGroups":
      return buildFirstGroups(node, builder);
    case "aggregate":
      return buildAggregate(node, builder);
    case "window":
      return buildWindow(node, builder);
    case "hashJoin":
      return buildJoin(node, builder);
    case "union":
      return buildUnion(node, builder);
    case "repeat":
      return buildRepeat(node, builder);
    case "recursive":
      return buildRecursive(node, builder);
    case "apply":
      return node.join === undefined ? buildApply(node, builder) : buildLateral(node, builder);
    case "let":
      return buildLet(node, builder);
    case "lock":
      return buildLock(node, builder);
  }
}
