import { notSupported } from "@skein/expression";
import type { Ast } from "@skein/mysql";
import type { PlanningContext } from "../../context/context.ts";
import { planErrors } from "../errors.ts";
import { limited, sorted } from "../logical.ts";
import { expressionsOf } from "../nodes.ts";
import { Block } from "./block.ts";
import { withCommonTables } from "./common-tables.ts";
import { type Environment, type Relation, StatementState } from "./environment.ts";
import { emptyScope } from "./scope.ts";
import { bindSelect, type Tail } from "./select.ts";
import { bindOrder } from "./select-list.ts";
import { intersectOrExcept, union, unionParts } from "./set-operation.ts";

const depthMax = 63;
const noTail: Tail = { orderBy: [], limit: undefined, locking: undefined };

export function startBinding(planning: PlanningContext, readsLatest: boolean): Environment {
  return {
    planning,
    statement: new StatementState(),
    outer: emptyScope,
    commonTables: new Map(),
    views: [],
    depth: 0,
    readsLatest,
    bindQuery,
  };
}

export function bindQuery(query: Ast.Query, outer: Environment): Relation {
  const environment = withCommonTables(query.with, deeper(outer));
  if (query.body.kind === "select") return bindSelect(query.body, query, environment);
  if (query.locking !== undefined) throw notSupported("a locking clause for several queries; put it inside the parentheses of each");
  const block = new Block(environment);
  const { node, fields } = bindBody(query.body, environment);
  const order = bindOrder(query.orderBy, fields, block.site(fields, "order clause"));
  return block.finish(limited(sorted(block.steps.provide(node, expressionsOf(order)), order), block.limit(query.limit)), fields);
}

function bindBody(body: Ast.QueryBody, environment: Environment): Relation {
  if (body.kind === "query") return bindQuery(body, environment);
  if (body.kind === "select") return bindSelect(body, noTail, environment);
  const bindParts = (parts: readonly Ast.QueryBody[]) => parts.map((part) => bindBody(part, deeper(environment)));
  if (body.operator !== "union") return intersectOrExcept(body, bindParts([body.left, body.right]), environment.statement);
  const { bodies, distinctCount } = unionParts(body);
  return union(bindParts(bodies), distinctCount, environment.statement);
}

function deeper(environment: Environment): Environment {
  if (environment.depth >= depthMax) throw planErrors.tooComplex(`its queries are nested more than ${depthMax} deep`);
  return { ...environment, depth: environment.depth + 1 };
}
