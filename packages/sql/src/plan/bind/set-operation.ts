/** UNION, INTERSECT and EXCEPT, built from concatenation and grouping. */
import { aggregate, bigintType, booleanType, call, cast, coercibility, commonType, type Expression, type SqlType } from "@skein/expression";
import type { Ast } from "@skein/mysql";
import { planErrors } from "../errors.ts";
import { allOf, not, sqlNull, sqlTrue } from "../expressions.ts";
import { indexesOf, type Logical } from "../logical.ts";
import { plainCall, type UnionNode } from "../nodes.ts";
import { type Relation, type StatementState, valuesOf } from "./environment.ts";
import { distinctRows } from "./groups.ts";

export interface UnionParts {
  readonly bodies: readonly Ast.QueryBody[];
  /** Duplicates are removed among this many leading parts. */
  readonly distinctCount: number;
}

/** Flattens a chain of UNIONs without recursion, since generated statements have thousands of parts. */
export function unionParts(body: Ast.QueryBody): UnionParts {
  const operations: Ast.SetOperation[] = [];
  let first = body;
  for (; first.kind === "setOperation" && first.operator === "union"; first = first.left) operations.push(first);
  operations.reverse();
  const lastDistinct = operations.findLastIndex((operation) => !operation.all);
  return { bodies: [first, ...operations.map((operation) => operation.right)], distinctCount: lastDistinct < 0 ? 0 : lastDistinct + 2 };
}

export function union(parts: readonly Relation[], distinctCount: number, statement: StatementState): Relation {
  const types = commonTypes(parts);
  if (distinctCount === 0) return concatenate(parts, types, statement);
  const leading = concatenate(parts.slice(0, distinctCount), types, statement);
  const distinct = { ...leading, node: distinctRows(leading.node, valuesOf(leading)) };
  return distinctCount >= parts.length ? distinct : concatenate([distinct, ...parts.slice(distinctCount)], types, statement);
}

/** Counts how often each row occurs on each side, and repeats it accordingly. */
export function intersectOrExcept({ operator, all }: Ast.SetOperation, sides: readonly Relation[], statement: StatementState): Relation {
  const both = concatenate(sides, commonTypes(sides), statement);
  const marks = sides.map(() => statement.newColumn(booleanType));
  const branches = both.node.branches.map(({ input, values }, side) => ({
    input,
    values: [...values, ...marks.map((_, at) => (at === side ? sqlTrue : sqlNull))],
  }));
  const marked: Logical = { kind: "union", columns: [...both.node.columns, ...indexesOf(marks)], branches };
  const [left, right] = [statement.newColumn(bigintType), statement.newColumn(bigintType)];
  const calls = marks.map((mark, side) => plainCall((side === 0 ? left : right).index, aggregate("count", [mark])));
  const isIntersect = operator === "intersect";
  const count = all ? call(isIntersect ? "least" : "-", [left, right]) : allOf([left, isIntersect ? right : not(right)]);
  return { ...both, node: { kind: "repeat", input: distinctRows(marked, valuesOf(both), calls), count } };
}

function commonTypes(parts: readonly Relation[]): SqlType[] {
  const rows = parts.map(valuesOf);
  const [first = []] = rows;
  if (rows.some((row) => row.length !== first.length)) throw planErrors.differentWidths();
  const typesAt = (position: number) => rows.map((row) => (row[position] as Expression).type);
  return first.map((_, at) => commonType(typesAt(at), "UNION"));
}

function concatenate(
  parts: readonly Relation[],
  types: readonly SqlType[],
  statement: StatementState,
): Relation & { node: UnionNode<Logical> } {
  const fields = (parts[0] as Relation).fields.map(({ name }, at) => ({
    name,
    expression: statement.newColumn(types[at] as SqlType, name),
  }));
  const branches = parts.map((part) => ({
    input: part.node,
    values: valuesOf(part).map((value, at) => converted(value, types[at] as SqlType)),
  }));
  return { node: { kind: "union", columns: fields.map((field) => field.expression.index), branches }, fields };
}

/** A column that only gets longer stays a plain column, so that a condition on the union can use its index. */
function converted(value: Expression, type: SqlType): Expression {
  const meaning = (of: SqlType) =>
    [of.name, of.scale, of.unsigned, of.zerofill, of.origin, of.collation, of.coercibility ?? coercibility.column].join();
  return meaning(value.type) === meaning(type) ? value : cast(value, type);
}
