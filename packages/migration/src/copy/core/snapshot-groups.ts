/**
 * Which tables have to be copied as of one moment, and which of them share a snapshot.
 *
 * Where a foreign key cascades a change (CASCADE, SET NULL, SET DEFAULT), the log names the first table only: replication has
 * the target repeat the cascade. That is right only while both tables are as the source's were, so tables that such keys join are read at
 * one position, and replicated from there. A table without a key is a group of its own: a row met twice would stay twice.
 */

import { anyCase, formatPosition, type Position } from "@skein/mysql";

export interface TableName {
  readonly schema: string;
  readonly table: string;
}

export interface TableFacts extends TableName {
  /** Needs a snapshot, because replaying its rows would duplicate them. */
  readonly isAlone: boolean;
  /** Tables whose changes can cascade into this one, possibly including itself. */
  readonly carriedFrom: readonly TableName[];
  readonly bytes: number;
}

// Servers may report a name in a different case. At worst, tables that differ only in case are grouped needlessly.
const keyOf = ({ schema, table }: TableName) => anyCase(`${schema}\u0000${table}`);

/** Groups of tables, each to be read at one position. Tables that are in none may be read at any. */
export function snapshotGroups<T extends TableFacts>(tables: readonly T[]): T[][] {
  const parents = new Map<string, string>(tables.map((table) => [keyOf(table), keyOf(table)]));
  const rootOf = (key: string): string => {
    let root = key;
    for (let next = parents.get(root); next !== undefined && next !== root; next = parents.get(root)) root = next;
    parents.set(key, root);
    return root;
  };
  const joined = new Set<string>();
  for (const table of tables) {
    if (table.isAlone) joined.add(keyOf(table));
    for (const other of table.carriedFrom) {
      const from = keyOf(other);
      // A table that is not copied still joins those around it.
      if (!parents.has(from)) parents.set(from, from);
      parents.set(rootOf(keyOf(table)), rootOf(from));
      joined.add(keyOf(table)).add(from);
    }
  }
  const groups = new Map<string, T[]>();
  for (const table of tables) {
    if (!joined.has(keyOf(table))) continue;
    const root = rootOf(keyOf(table));
    const group = groups.get(root);
    if (group === undefined) groups.set(root, [table]);
    else group.push(table);
  }
  return [...groups.values()];
}

/**
 * Groups that are read in one snapshot: each may cost the source a short lock, so small ones share it. Large ones do not, because a
 * snapshot holds back the source's clean-up as long as it is read, and all of it begins again when the worker is lost.
 */
export function sharedSnapshots<T extends TableFacts>(groups: readonly (readonly T[])[], bytesMax: number): T[][] {
  const snapshots: T[][] = [];
  let size = Number.POSITIVE_INFINITY;
  for (const group of groups) {
    const bytes = group.reduce((sum, table) => sum + table.bytes, 0);
    if (size + bytes > bytesMax) {
      snapshots.push([]);
      size = 0;
    }
    snapshots.at(-1)?.push(...group);
    size += bytes;
  }
  return snapshots;
}

/** The tables that were not read at the one position that most were read at. Empty if all rows are of one moment. */
export function outOfMoment<T extends { readonly low: Position | null; readonly high: Position | null }>(tables: readonly T[]): T[] {
  const momentOf = ({ low, high }: T) =>
    low !== null && high !== null && formatPosition(low) === formatPosition(high) ? formatPosition(low) : null;
  return outsideLargest(tables, momentOf);
}

/** The tables that do not have the moment that most have. Null is no moment. */
export function outsideLargest<T>(tables: readonly T[], momentOf: (table: T) => unknown): T[] {
  const moments = Map.groupBy(tables, momentOf);
  moments.delete(null);
  const most = new Set([...moments.values()].reduce((best, some) => (some.length > best.length ? some : best), []));
  return tables.filter((table) => !most.has(table));
}
