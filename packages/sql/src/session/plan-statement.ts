import { notSupported, type SqlType, typeKey } from "@skein/expression";
import type { Ast } from "@skein/mysql";
import { recordTables } from "../catalog/schema.ts";
import { tableUses } from "../catalog/table-locks.ts";
import type { PlanningContext } from "../context/context.ts";
import { textResult } from "../context/result.ts";
import { explain } from "../execute/explain.ts";
import { runQuery } from "../execute/run-query.ts";
import { locksRanges } from "../plan/plan.ts";
import { type PreparedQuery, prepareQuery } from "../plan/prepare-query.ts";
import { prepareWrite, runWrite } from "../write/write.ts";
import type { Plan, Request, Runnable } from "./request.ts";
import type { SessionState } from "./session-state.ts";
import { isSessionTable } from "./session-tables.ts";
import { show } from "./show.ts";

const plannedKinds = ["query", "insert", "update", "delete", "loadData", "do", "explain", "show"] as const;

/** The statements that run inside a transaction. */
export type PlannedStatement = Extract<Ast.Statement, { kind: (typeof plannedKinds)[number] }>;

export const isPlanned = (statement: Ast.Statement): statement is PlannedStatement => plannedKinds.some((kind) => kind === statement.kind);

const plansPerStatementMax = 8;

/** A cached plan if one fits. The request must hold a `PlannedStatement`. */
export function planOf(state: SessionState, { statement }: Request, context: PlanningContext): Plan {
  const { schema, access, database, parameterTypes } = context;
  const { settingsKey } = state.variables;
  const cached = statement.plans.find(
    (plan) =>
      areAlike(plan.parameterTypes, parameterTypes) &&
      plan.access === access &&
      plan.database === database &&
      plan.settingsKey === settingsKey &&
      plan.schema === schema,
  );
  if (cached !== undefined) {
    state.service.statistics.planCacheHits++;
    return cached;
  }
  state.service.statistics.planCacheMisses++;
  state.service.statements.dropPlansBefore(schema.version);
  const { isShareable, ...planned } = planAfresh(state, statement.parsed.statement as PlannedStatement, context);
  const plan = { ...planned, schema, access, database, settingsKey, parameterTypes };
  if (isShareable) statement.plans = [plan, ...statement.plans.filter((other) => other.schema === schema)].slice(0, plansPerStatementMax);
  return plan;
}

function areAlike(planned: readonly SqlType[], given: readonly SqlType[]): boolean {
  return given.every((type, at) => type === planned[at] || typeKey(type) === typeKey(planned[at] as SqlType));
}

/** Notes the tables that the plan uses, and whether it refers to this session. */
function planAfresh(state: SessionState, statement: PlannedStatement, context: PlanningContext) {
  const { schema, tables } = recordTables(context.schema);
  let isShareable = statement.kind !== "show";
  const runnable = prepare(state, statement, {
    ...context,
    schema,
    variable: (variable) => {
      isShareable = false;
      return context.variable(variable);
    },
    virtualTable: (database, name) => {
      isShareable &&= !isSessionTable(database, name);
      return context.virtualTable(database, name);
    },
  });
  return { ...runnable, tables, uses: tableUses(tables, runnable.changedTables ?? []), isShareable };
}

function prepare(state: SessionState, statement: PlannedStatement, planning: PlanningContext): Runnable {
  switch (statement.kind) {
    case "query":
      return runnableQuery(prepareQuery(statement, planning));
    case "do":
      // sql_select_limit applies only to rows that go to the client.
      return runnableQuery({ ...prepareQuery(statement.query, planning), hasLimit: true });
    case "show":
      return { columns: [], effect: "read", run: (context) => show(state, statement, context) };
    case "explain":
      return runnableExplain(statement, planning);
    case "insert":
    case "update":
    case "delete":
    case "loadData": {
      const prepared = prepareWrite(statement, planning);
      const { plan, changedTables } = prepared;
      return {
        columns: [],
        effect: "write",
        changedTables,
        locksRanges: plan !== undefined && locksRanges(plan),
        run: (context) => runWrite(prepared, context),
      };
    }
  }
}

function runnableQuery(prepared: PreparedQuery): Runnable {
  const read = prepared.isSingleRead ? "singleRead" : "read";
  return {
    columns: prepared.columns,
    effect: prepared.isLocking ? "lock" : read,
    run: (context) => runQuery(prepared, context.evaluation.parameters, context),
  };
}

/** A write is explained by the part that finds its rows. */
function runnableExplain({ statement, analyze }: Ast.Explain, context: PlanningContext): Runnable {
  if (analyze && statement.kind !== "query") throw notSupported("EXPLAIN ANALYZE of a write");
  const planning = requiringShowView(context);
  const { plan, isLocking } =
    statement.kind === "query" ? prepareQuery(statement, planning) : { ...prepareWrite(statement, planning), isLocking: true };
  return {
    columns: [],
    effect: analyze && isLocking ? "lock" : "read",
    run: (context) =>
      plan === undefined
        ? textResult(["EXPLAIN"], [["Insert the listed rows"]])
        : explain(plan, { analyze }, context.evaluation.parameters, context),
  };
}

/** A plan reveals the definitions of its views. */
function requiringShowView(planning: PlanningContext): PlanningContext {
  const { schema, access } = planning;
  const table = (database: string, name: string) => {
    const found = schema.table(database, name);
    if (found?.kind === "view") {
      // The error for a view that the user cannot see must not differ from that for a missing one.
      access.require("SELECT", database, name);
      access.require("SHOW VIEW", database, name);
    }
    return found;
  };
  return { ...planning, schema: { ...schema, table } };
}
