/** What a query means, with names resolved and nothing decided about how to run it. */
import { type ColumnExpression, type Expression, isVolatile } from "@skein/expression";
import type { Index, Table } from "../catalog/table.ts";
import { type ColumnId, columnsIn } from "./expressions.ts";
import type * as Node from "./nodes.ts";
import { expressionsOf, idsOf } from "./nodes.ts";

export type Logical =
  | TableNode
  | JoinNode
  | Node.ValuesNode
  | Node.VirtualNode
  | Node.ElementsNode
  | Node.PreviousRoundNode
  | Node.FilterNode<Logical>
  | Node.ComputeNode<Logical>
  | Node.EffectNode<Logical>
  | Node.SortNode<Logical>
  | Node.LimitNode<Logical>
  | Node.AggregateNode<Logical>
  | Node.WindowNode<Logical>
  | Node.UnionNode<Logical>
  | Node.RepeatNode<Logical>
  | Node.RecursiveNode<Logical>
  | Node.ApplyNode<Logical>
  | Node.LetNode<Logical>
  | Node.LockNode<Logical>;

export interface TableNode {
  readonly kind: "table";
  readonly table: Table;
  readonly alias: string;
  /** One for each of `table.columns`. */
  readonly columns: readonly ColumnExpression[];
  readonly handle: ColumnExpression;
  /** The keys that index hints allow. */
  readonly keys: readonly Index[];
  /** One of `keys` must be used. */
  readonly isKeyForced: boolean;
  /** Reads current rows instead of the transaction's snapshot. Except under READ COMMITTED, it locks the ranges that it reads. */
  readonly lock: Node.ReadLock | undefined;
}

export interface JoinNode extends Node.JoinOf<Logical> {
  readonly kind: "join";
  /** The left side must be read first. */
  readonly isStraight?: boolean;
}

export const oneRow: Logical = { kind: "values", columns: [], rows: [[]] };

export const filtered = <Input>(input: Input, conditions: readonly Expression[]): Input | Node.FilterNode<Input> =>
  conditions.length === 0 ? input : { kind: "filter", input, conditions };

export const sorted = (input: Logical, order: readonly Node.OrderKey[]): Logical =>
  order.length === 0 ? input : { kind: "sort", input, order };

export const limited = (input: Logical, limit: Node.RowLimit | undefined): Logical =>
  limit === undefined ? input : { kind: "limit", input, limit };

export const indexesOf = (columns: readonly ColumnExpression[]): ColumnId[] => columns.map((column) => column.index);

export function outputsOf(node: Logical): readonly ColumnId[] {
  switch (node.kind) {
    case "table":
      return indexesOf([...node.columns, node.handle]);
    case "values":
    case "virtual":
    case "elements":
    case "previousRound":
    case "union":
      return node.columns;
    case "recursive":
      return indexesOf(node.columns);
    case "join":
      if (node.type === "inner" || node.type === "left") return outputsOf(node.left).concat(outputsOf(node.right));
      return outputsOf(node.left).concat(node.mark ?? []);
    case "aggregate":
      return idsOf([...node.keys, ...node.calls]);
    case "compute":
      return outputsOf(node.input).concat(idsOf(node.values));
    case "window":
      return outputsOf(node.input).concat(idsOf(node.calls));
    case "effect":
      return outputsOf(node.input).concat(node.id);
    case "apply":
      return outputsOf(node.input).concat(indexesOf(node.columns));
    case "filter":
    case "sort":
    case "limit":
    case "repeat":
    case "let":
    case "lock":
      return outputsOf(node.input);
  }
}

/** The expressions that the node itself evaluates. */
export function ownExpressions(node: Logical): readonly Expression[] {
  switch (node.kind) {
    case "filter":
    case "join":
      return node.conditions;
    case "compute":
      return expressionsOf(node.values);
    case "effect":
      return [node.expression, ...node.guards];
    case "sort":
      return expressionsOf(node.order);
    case "aggregate":
      return [...expressionsOf(node.keys), ...node.calls.flatMap((call) => [...call.aggregate.args, ...expressionsOf(call.order)])];
    case "window":
      return [...node.partition, ...expressionsOf(node.order), ...node.calls.flatMap((call) => call.function.args)];
    case "union":
      return node.branches.flatMap((branch) => branch.values);
    case "recursive":
      return [node.start, ...node.steps].flatMap((branch) => branch.values);
    case "repeat":
      return [node.count];
    case "elements":
      return [node.array];
    case "apply":
      return node.guards;
    case "lock":
      return node.targets.map((target) => target.handle);
    case "table":
    case "values":
    case "virtual":
    case "previousRound":
    case "limit":
    case "let":
      return [];
  }
}

/** The properties in which logical and physical nodes keep their children. */
interface Parent<Child> {
  readonly kind: string;
  readonly input?: Child;
  readonly subquery?: Child;
  readonly left?: Child;
  readonly right?: Child;
  readonly start?: Node.Branch<Child>;
  readonly steps?: readonly Node.Branch<Child>[];
  readonly branches?: readonly Node.Branch<Child>[];
}

export function childrenOf<Tree extends Parent<Tree>>(node: Tree): Tree[] {
  const branches = (node.branches ?? node.steps ?? []).map((branch) => branch.input);
  return [node.input, node.subquery, node.left, node.right, node.start?.input, ...branches].filter((child) => child !== undefined);
}

/** The node and everything below it. */
export function nodesOf<Tree extends Parent<Tree>>(root: Tree): Tree[] {
  const nodes = [root];
  for (const node of nodes) nodes.push(...childrenOf(node));
  return nodes;
}

export function heightOf(root: Logical): number {
  let height = 0;
  for (let level = [root]; level.length > 0; level = level.flatMap(childrenOf)) height++;
  return height;
}

export const columnsUsedBy = (root: Logical): ColumnId[] => [...columnsIn(nodesOf(root).flatMap(ownExpressions))];

/** Running it again gives the same rows and changes nothing. */
export const isPure = (root: Logical): boolean =>
  nodesOf(root).every((node) => node.kind !== "effect" && node.kind !== "lock" && !ownExpressions(node).some(isVolatile));
