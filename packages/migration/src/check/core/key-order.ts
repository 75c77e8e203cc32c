/**
 * A delete runs the foreign keys of its table one after another. If two of them lead to the same rows, one may refuse the delete or clear a
 * column before the other has removed those rows. InnoDB goes by the keys' names, and servers that run the keys themselves by their age.
 */
import type { CodedError } from "@skein/base";
import { type ForeignKeyDefinition, quoteTable, type TableDefinition } from "@skein/mysql";
import { dmErrors } from "../../errors.ts";

export interface OrderedKey extends Pick<ForeignKeyDefinition, "name" | "columns"> {
  /** Quoted names in the source. */
  readonly parent: string;
  readonly child: string;
  readonly onDelete: string;
  /** What InnoDB sorts it by. */
  readonly sortName: Readonly<Record<"source" | "target", string>>;
}

/** The keys that both tables have. */
export function orderedKeysOf(source: TableDefinition, target: TableDefinition): OrderedKey[] {
  const labelOf = ({ columns, onDelete = "" }: ForeignKeyDefinition) => `${columns.join().toLowerCase()} ${actionOf(onDelete)}`;
  return source.foreignKeys.flatMap((key) => {
    const twins = target.foreignKeys.filter((other) => labelOf(other) === labelOf(key));
    const twin = twins.find(({ name }) => name === key.name) ?? twins[0];
    if (twin === undefined) return [];
    return {
      name: key.name,
      columns: key.columns,
      parent: quoteTable(key.referencedSchema ?? source.schema, key.referencedTable),
      child: quoteTable(source.schema, source.name),
      onDelete: actionOf(key.onDelete ?? ""),
      sortName: { source: `${source.schema}/${key.name}`, target: `${target.schema}/${twin.name}` },
    };
  });
}

const actionOf = (rule: string): string => (rule === "CASCADE" || rule === "SET NULL" ? rule : "RESTRICT");

interface Servers {
  readonly target: { readonly isTiDB: boolean };
  /** Those that log their cascades run the keys themselves. */
  readonly logsCascades: Readonly<Record<"source" | "target", boolean>>;
}

/** One warning for each parent whose deletes depend on an order that the target may not share. A copy does not keep the keys' age. */
export function keyOrderRisks(keys: readonly OrderedKey[], { target, logsCascades }: Servers): CodedError[] {
  const goByName = !logsCascades.source && !logsCascades.target && !target.isTiDB;
  const byParent = Map.groupBy(keys, ({ parent }) => parent);
  const isSwapped = ({ sortName: one }: OrderedKey, { sortName: other }: OrderedKey) =>
    !goByName || one.source < other.source !== one.target < other.target;
  return [...byParent].flatMap(([parent, own]) => {
    if (own.length < 2 || (goByName && own.every(({ sortName }) => sortName.source === sortName.target))) return [];
    const paths = own.flatMap((first) => reachedBy(first, byParent).map((last) => ({ first, last })));
    for (const [child, meeting] of Map.groupBy(paths, ({ last }) => last.child))
      for (const one of meeting) {
        const other = meeting.find(({ first, last }) => first !== one.first && preempts(one.last, last) && isSwapped(one.first, first));
        if (other !== undefined) return [dmErrors.keyOrderMayDiffer([parent, `${one.first.name} and ${other.first.name}`, child])];
      }
    return [];
  });
}

/** The key itself, and those that its cascades set off. */
function reachedBy(first: OrderedKey, byParent: ReadonlyMap<string, readonly OrderedKey[]>): OrderedKey[] {
  const reached = new Set([first]);
  for (const { child, onDelete } of reached) if (onDelete === "CASCADE") for (const next of byParent.get(child) ?? []) reached.add(next);
  return [...reached];
}

/** Whether `one`, if it runs first, leaves `other` of the same table nothing to do, and that changes the outcome. */
function preempts(one: OrderedKey, other: OrderedKey): boolean {
  if (one.onDelete === "CASCADE") return other.onDelete === "RESTRICT";
  return one.onDelete === "SET NULL" && other.onDelete !== "SET NULL" && one.columns.some((column) => other.columns.includes(column));
}
