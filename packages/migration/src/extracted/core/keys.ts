/** A shard's key is unique only among its own rows. In the merged table it needs the columns that tell the shards apart. */
import {
  type AlterChange,
  type AlterTable,
  findColumn,
  type IndexPart,
  isKeptAsBlob,
  isUnique,
  sameName,
  type TableDefinition,
} from "@skein/mysql";
import type { Route } from "../../filter/core/router.ts";

export function withExtractedKeys(alter: AlterTable, target: TableDefinition, route: Route): AlterTable {
  const extracted = route.extracted.map(({ column }) => column);
  const added = extracted.flatMap((name) => keyPart(name, target) ?? []);
  if (added.length === 0) return alter;
  const changes = alter.changes.flatMap(withKeysApart).map((change): AlterChange => {
    if (change.kind !== "addIndex" || !isUnique(change.index)) return change;
    const { parts } = change.index;
    const missing = added.filter((part) => !parts.some(({ column }) => sameName(column ?? "", part.column ?? "")));
    return { ...change, index: { ...change.index, parts: [...parts, ...missing] } };
  });
  return { ...alter, changes: [...emptiedKeys(alter, target, extracted), ...changes] };
}

/** Null if the target's primary key and its other unique keys do without the column, which says that the shards' values do not repeat. */
function keyPart(name: string, { indexes, columns }: TableDefinition): IndexPart | null {
  const keyed = indexes.flatMap((index) => (isUnique(index) ? index.parts : [])).find(({ column }) => sameName(column ?? "", name));
  if (keyed !== undefined) return keyed;
  const column = findColumn(columns, name);
  if (column === undefined || isKeptAsBlob(column.type.name) || indexes.some(({ kind }) => kind === "primary")) return null;
  return { column: column.name };
}

function withKeysApart(change: AlterChange): AlterChange[] {
  if (!("column" in change) || change.column.keys === undefined) return [change];
  const { keys, ...column } = change.column;
  return [
    { ...change, column },
    ...keys.map((kind): AlterChange => ({ kind: "addIndex", index: { kind, parts: [{ column: column.name }] } })),
  ];
}

/** The source drops a key with its last column. The target's would stay, and allow each shard one row. */
function emptiedKeys({ changes }: AlterTable, { indexes }: TableDefinition, extracted: readonly string[]): AlterChange[] {
  const namesOf = (kind: "dropColumn" | "dropIndex" | "dropConstraint") =>
    changes.flatMap((change) => (change.kind === kind ? change.name : []));
  const isIn = (names: readonly string[], name: string | null) => names.some((each) => sameName(each, name ?? ""));
  const dropped = namesOf("dropColumn");
  return indexes
    .filter((index) => isUnique(index) && !isIn([...namesOf("dropIndex"), ...namesOf("dropConstraint")], index.name))
    .filter(({ parts }) => parts.some(({ column }) => isIn(dropped, column)) && parts.some(({ column }) => isIn(extracted, column)))
    .filter(({ parts }) => parts.every(({ column }) => isIn([...dropped, ...extracted], column)))
    .map(({ name }) => ({ kind: "dropIndex", name }));
}
