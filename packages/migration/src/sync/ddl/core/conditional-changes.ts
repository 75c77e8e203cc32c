/**
 * MariaDB evaluates IF [NOT] EXISTS against the table as it was before the ALTER. MySQL lacks these conditions, so a clause that
 * MariaDB skipped would fail there and take the rest of the statement with it.
 */
import { type AlterTable, partitionNames, type TableDefinition } from "@skein/mysql";

type Change = AlterTable["changes"][number];

interface Named {
  readonly name: string;
}

/** Returns `alter` itself if MariaDB skipped nothing. */
export function withoutSkippedChanges(alter: AlterTable, before: TableDefinition): AlterTable {
  const changes = alter.changes.flatMap((change, at) => {
    const earlier = alter.changes.slice(0, at).flatMap((one) => [one, ...inlineKeys(one)]);
    const takesEffect = (one: Change) => !isSkipped(one, before) && !isAddedBy(earlier, one);
    const keys = inlineKeys(change);
    if (!takesEffect(change)) return keys.filter(takesEffect);
    if (change.kind === "addColumn" && change.ifNotExists && !keys.every(takesEffect))
      return [{ ...change, column: { ...change.column, keys: [] } }, ...keys.filter(takesEffect)];
    return withKnownPartitions(change, before);
  });
  return changes.length === alter.changes.length && changes.every((change, at) => change === alter.changes[at])
    ? alter
    : { ...alter, changes };
}

/** MariaDB takes the key of ADD COLUMN … UNIQUE for a clause of its own, so it may skip either without the other. */
function inlineKeys(change: Change): Change[] {
  if (change.kind !== "addColumn") return [];
  const parts = [{ column: change.column.name }];
  return (change.column.keys ?? []).map((kind) => ({ kind: "addIndex", index: { kind, parts }, ifNotExists: true }));
}

/** Of several partitions, MariaDB drops those that exist, and adds none if one does. */
function withKnownPartitions(change: Change, { partitioning = "" }: TableDefinition): Change[] {
  if (change.kind !== "addPartition" && change.kind !== "dropPartition") return [change];
  const known = new Set(partitionNames(partitioning).map((name) => name.toLowerCase()));
  const isKnown = (name: string) => known.has(name.toLowerCase());
  if (change.kind === "addPartition") return change.ifNotExists && partitionNames(change.text).some(isKnown) ? [] : [change];
  if (!change.ifExists || change.names.every(isKnown)) return [change];
  const names = change.names.filter(isKnown);
  return names.length === 0 ? [] : [{ ...change, names }];
}

function isSkipped(change: Change, before: TableDefinition): boolean {
  const items = itemsFor(change, before);
  if (items === null) return false;
  if ("ifExists" in change) return !includesName(items, existingName(change));
  return "ifNotExists" in change && includesName(items, addedName(change));
}

/** A column or a key is also skipped if an earlier clause of its kind has the name. */
function isAddedBy(earlier: readonly Change[], change: Change): boolean {
  if (!("ifNotExists" in change) || !/^add(?:Column|Index|ForeignKey)$/.test(change.kind)) return false;
  const kindOf = (one: Change) => (one.kind === "addIndex" ? one.index.kind : one.kind);
  const name = addedName(change)?.toLowerCase();
  return name !== undefined && earlier.some((one) => kindOf(one) === kindOf(change) && addedName(one)?.toLowerCase() === name);
}

export function existingName(change: Change): string | undefined {
  if ("from" in change) return change.from;
  if ("column" in change) return change.column.name;
  return "name" in change ? change.name : undefined;
}

function addedName(change: Change): string | undefined {
  if (change.kind === "addColumn") return change.column.name;
  if (change.kind === "addCheck") return change.check.name;
  if (change.kind === "addForeignKey") return change.foreignKey.name ?? change.foreignKey.indexName;
  if (change.kind !== "addIndex") return undefined;
  const { kind, name, parts } = change.index;
  return kind === "primary" ? "PRIMARY" : (name ?? change.constraintName ?? parts[0]?.column ?? undefined);
}

/** The items among which the change looks up its name. Null for partitions and periods. */
function itemsFor({ kind }: Change, table: TableDefinition): readonly Named[] | null {
  if (kind.includes("Column")) return table.columns;
  if (kind.includes("Index")) return table.indexes;
  if (kind.includes("ForeignKey")) return table.foreignKeys;
  if (kind.includes("Check")) return table.checks;
  return kind === "dropConstraint" ? [...table.checks, ...table.foreignKeys, ...table.indexes] : null;
}

function includesName(items: readonly Named[], name: string | undefined): boolean {
  return items.some((item) => item.name.toLowerCase() === name?.toLowerCase());
}
