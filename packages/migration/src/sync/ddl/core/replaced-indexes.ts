/**
 * A server silently removes the index that it made for a foreign key once another one serves. It does not print which indexes it made,
 * so in a copied table they are all named ones, which stay. The source's present table shows which of them went.
 */
import { type AlterChange, type DdlStatement, type IndexDefinition, isForeignKeyIndex, sameName, type TableDefinition } from "@skein/mysql";

const has = (items: readonly { readonly name: string }[], name: string) => items.some((item) => sameName(item.name, name));
const columnsOf = ({ parts }: IndexDefinition) => parts.map(({ column }) => `${column?.toLowerCase()},`).join("");

/** The indexes that a statement may have replaced in the source. One without a foreign key may be the target's own. */
export function replaceableIndexes(before: TableDefinition, after: TableDefinition): IndexDefinition[] {
  const added = after.indexes.filter(({ name }) => !has(before.indexes, name));
  const foreignKeys = after.foreignKeys.filter(({ name }) => !has(before.foreignKeys, name));
  return after.indexes.filter(
    (index) =>
      has(before.indexes, index.name) &&
      (isForeignKeyIndex(index, { foreignKeys }) || (isForeignKeyIndex(index, after) && added.some((other) => serves(other, index)))),
  );
}

function serves(other: IndexDefinition, index: IndexDefinition): boolean {
  return other !== index && other.kind !== "fulltext" && columnsOf(other).startsWith(columnsOf(index));
}

/** What the source did to such an index. Null if nothing, or if a `later` statement may be why its `present` table lacks the index. */
export function replacementOf(
  index: IndexDefinition,
  after: TableDefinition,
  present: TableDefinition,
  later: readonly DdlStatement[],
): AlterChange | null {
  if (has(present.indexes, index.name) || later.some((statement) => mayRemove(statement, index))) return null;
  if (after.indexes.some((other) => serves(other, index))) return { kind: "dropIndex", name: index.name };
  // The present table no longer shows a name that the next change of indexes has replaced.
  const next = later.find(changesIndexes);
  const renamed = next?.kind === "alterTable" ? next.changes.flatMap((change) => (change.kind === "renameIndex" ? change.from : [])) : [];
  const foreignKeys = after.foreignKeys.filter(({ name }) => !has(after.indexes, name) && renamed.some((from) => sameName(from, name)));
  const heir = foreignKeys.find((key) => isForeignKeyIndex(index, { foreignKeys: [key] }));
  if (heir !== undefined) return { kind: "renameIndex", from: index.name, to: heir.name };
  const successor = present.indexes.find((other) => columnsOf(other) === columnsOf(index) && !has(after.indexes, other.name));
  // That of a key without a name is named after its column, as one that a later statement adds may be.
  if (successor === undefined || (!has(after.foreignKeys, successor.name) && later.some(changesIndexes))) return null;
  return { kind: "renameIndex", from: index.name, to: successor.name };
}

function changesIndexes(statement: DdlStatement): boolean {
  return statement.kind === "alterTable" ? statement.changes.some(({ kind }) => kind.endsWith("Index")) : statement.kind.endsWith("Index");
}

function mayRemove(statement: DdlStatement, { name, parts }: IndexDefinition): boolean {
  if (statement.kind === "dropIndex") return sameName(statement.name, name);
  if (statement.kind !== "alterTable") return false;
  return statement.changes.some((change) => {
    if (change.kind === "dropIndex" || change.kind === "dropConstraint") return sameName(change.name, name);
    if (change.kind === "renameIndex") return sameName(change.from, name);
    const column = change.kind === "dropColumn" ? change.name : "from" in change ? change.from : null;
    return column !== null && parts.some((part) => sameName(part.column ?? "", column));
  });
}
