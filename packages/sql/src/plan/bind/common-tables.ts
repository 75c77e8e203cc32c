/** WITH. A common table is expanded where it is used, so conditions and indexes work through it. */
import { bigintType, notSupported, type SqlType } from "@skein/expression";
import type { Ast } from "@skein/mysql";
import { planErrors } from "../errors.ts";
import { indexesOf, isPure, type Logical, limited, nodesOf } from "../logical.ts";
import type { Branch } from "../nodes.ts";
import { Block } from "./block.ts";
import { type Environment, type Relation, valuesOf } from "./environment.ts";
import { repeatedName } from "./scope.ts";
import { union, unionParts } from "./set-operation.ts";
import { renamed } from "./table.ts";

const commonTablesMax = 1000;

export function withCommonTables(ast: Ast.With | undefined, environment: Environment): Environment {
  if (ast === undefined) return environment;
  if (ast.tables.length > commonTablesMax) throw planErrors.tooComplex(`WITH lists more than ${commonTablesMax} tables`);
  const repeated = repeatedName(ast.tables.map(({ name }) => name));
  if (repeated !== undefined) throw planErrors.duplicateAlias(repeated);
  return ast.tables.reduce((visible, table) => define(visible, table.name, expander(table, ast.recursive, visible)), environment);
}

function define(environment: Environment, name: string, expand: (user: Environment) => Relation): Environment {
  return { ...environment, commonTables: new Map(environment.commonTables).set(name.toLowerCase(), expand) };
}

function expander(table: Ast.CommonTable, mayRecurse: boolean, visible: Environment): (user: Environment) => Relation {
  let useCount = 0;
  return ({ depth }) => {
    const environment = { ...visible, depth };
    const recursive = mayRecurse ? bindRecursive(table, environment) : undefined;
    const relation = recursive ?? renamed(environment.bindQuery(table.query, environment), table.columns, table.name);
    if (++useCount > 1 && !isPure(relation.node))
      throw notSupported(`using common table '${table.name}' twice, because it has random values or side effects`);
    return relation;
  };
}

/** Whether a table of this name occurs anywhere in a piece of syntax. */
function mentions(syntax: Ast.QueryBody, name: string): boolean {
  const nodes: object[] = [syntax];
  for (const node of nodes) {
    const { kind, table } = node as Partial<Ast.NamedTable>;
    if (kind === "table" && table?.schema === undefined && table?.name.toLowerCase() === name.toLowerCase()) return true;
    for (const child of Object.values(node)) if (typeof child === "object" && child !== null) nodes.push(child);
  }
  return false;
}

/** Undefined if the table does not refer to itself. */
function bindRecursive({ name, columns, query }: Ast.CommonTable, outer: Environment): Relation | undefined {
  const { bodies, distinctCount } = unionParts(query.body);
  const startCount = bodies.findIndex((body) => mentions(body, name));
  if (startCount < 0) return undefined;
  if (bodies.length === 1) throw planErrors.recursionNeedsUnion(name);
  if (startCount === 0 || !bodies.slice(startCount).every((body) => mentions(body, name))) throw planErrors.recursionNeedsStart(name);
  if (query.orderBy.length > 0 || query.locking) throw notSupported("ORDER BY or FOR UPDATE in a recursive common table");
  if (distinctCount > startCount && distinctCount < bodies.length) throw notSupported("UNION ALL after a recursive UNION DISTINCT");

  const environment = withCommonTables(query.with, outer);
  const starts = bodies.slice(0, startCount).map((body) => bindPart(body, environment));
  const start = renamed(union(starts, Math.min(distinctCount, startCount), environment.statement), columns, name);
  const fields = copyFields(start, environment);
  const node: Logical = {
    kind: "recursive",
    name,
    columns: fields.map((field) => field.expression),
    columnNames: fields.map((field) => field.name),
    start: { input: start.node, values: valuesOf(start) },
    steps: bodies.slice(startCount).map((body) => bindStep(body, name, start, environment)),
    distinct: distinctCount > startCount,
  };
  return { node: limited(node, new Block(environment).limit(query.limit)), fields };
}

const bindPart = (body: Ast.QueryBody, environment: Environment): Relation =>
  environment.bindQuery({ kind: "query", body, with: undefined, orderBy: [], limit: undefined, locking: undefined }, environment);

/** The nonrecursive part decides the types, but a counter that starts at 1 must not be taken for a number of one digit. */
function copyFields({ fields }: Relation, { statement }: Environment): Relation["fields"] {
  const widen = (type: SqlType) => (type.name === "bigint" && !type.unsigned ? bigintType : type);
  return fields.map(({ name, expression }) => ({ name, expression: statement.newColumn(widen(expression.type), name) }));
}

function bindStep(body: Ast.QueryBody, name: string, start: Relation, environment: Environment): Branch<Logical> {
  let previous: Logical | undefined;
  const expand = (user: Environment): Relation => {
    if (previous !== undefined || user.depth > environment.depth + 1) throw planErrors.recursiveReference(name);
    const fields = copyFields(start, environment);
    previous = { kind: "previousRound", name, columns: indexesOf(fields.map((field) => field.expression)) };
    return { node: previous, fields };
  };
  const step = bindPart(body, define(environment, name, expand));
  if (step.fields.length !== start.fields.length) throw planErrors.differentWidths();
  const recurses = (node: Logical) => nodesOf(node).some((each) => each === previous);
  for (const node of nodesOf(step.node)) {
    if (["aggregate", "window", "limit"].includes(node.kind) && recurses(node)) throw planErrors.recursiveAggregate(name);
    if (node.kind === "apply" && node.join === "left" && recurses(node.subquery)) throw planErrors.recursiveReference(name);
    if (node.kind === "join" && node.type === "left" && recurses(node.right)) throw planErrors.recursiveReference(name);
  }
  return { input: step.node, values: valuesOf(step) };
}
