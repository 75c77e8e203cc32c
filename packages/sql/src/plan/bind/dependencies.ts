/** Functional dependencies, for ONLY_FULL_GROUP_BY. */
import { isVolatile } from "@skein/expression";
import { publicKeys } from "../../catalog/table.ts";
import { type ColumnId, columnsIn, sidesOfEquality } from "../expressions.ts";
import { type Logical, nodesOf, outputsOf } from "../logical.ts";
import { type Computed, idsOf } from "../nodes.ts";

interface Dependency {
  readonly from: readonly ColumnId[];
  readonly to: readonly ColumnId[];
}

/** The columns that have a single value among rows that agree on `keys`. */
export function determinedBy(keys: readonly ColumnId[], rows: Logical): Set<ColumnId> {
  const nodes = nodesOf(rows);
  const varying = new Set(nodes.flatMap(outputsOf));
  const dependencies = nodes.flatMap(dependenciesOf);
  const determined = new Set(keys);
  for (let sizeBefore = -1; determined.size > sizeBefore;) {
    sizeBefore = determined.size;
    for (const { from, to } of dependencies)
      if (from.every((id) => determined.has(id) || !varying.has(id))) for (const id of to) determined.add(id);
  }
  return determined;
}

const ofComputed = ({ id, expression }: Computed): Dependency[] =>
  isVolatile(expression) ? [] : [{ from: [...columnsIn([expression])], to: [id] }];

function dependenciesOf(node: Logical): Dependency[] {
  if (node.kind === "compute") return node.values.flatMap(ofComputed);
  if (node.kind === "aggregate") return [{ from: idsOf(node.keys), to: idsOf(node.calls) }];
  // `mariadb-dump --compatible=ansi` selects an ungrouped column of information_schema.FILES.
  if (node.kind === "virtual" && node.table.isAlwaysEmpty) return [{ from: [], to: outputsOf(node) }];
  if (node.kind === "table") {
    const to = outputsOf(node);
    const keys = publicKeys(node.table).filter((key) => key.unique && key.parts.every((part) => !part.column.nullable));
    return keys.map((key) => ({ from: key.parts.map((part) => to[part.column.offset] as ColumnId), to }));
  }
  if (node.kind !== "filter" && !(node.kind === "join" && node.type === "left")) return [];
  const restricted = new Set(outputsOf(node.kind === "filter" ? node.input : node.right));
  return node.conditions
    .flatMap(sidesOfEquality)
    .flatMap(([side, expression]) =>
      side.kind === "column" && restricted.has(side.index) ? ofComputed({ id: side.index, expression }) : [],
    );
}
