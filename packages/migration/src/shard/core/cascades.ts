/** The target repeats cascades by itself, which gives the source's result only if the joined tables' changes arrive in their order. */
import type { DdlStatement, ForeignKeyDefinition, ReferencesSpec, TableDefinition } from "@skein/mysql";
import { foreignKeyRoles, isCascading, takesPartInCascades } from "../../sync/rows/core/foreign-key-roles.ts";
import { type Member, type TableRef, tableName } from "./group.ts";
import type { Structure } from "./structure.ts";

/**
 * The other tables whose changes must stay in order with those of `table`.
 *
 * @param members all of one source
 * @param added keys that `table` is about to get
 */
export function joinedByCascades(table: TableRef, members: readonly Member[], added: readonly ReferencesSpec[]): TableRef[] {
  const known = members.flatMap((child) => {
    const { schema, structure, waiting } = child;
    const keys = [...structure.foreignKeys, ...(waiting?.request.kind === "alter" ? waiting.request.after.foreignKeys : [])];
    return keys.map((key) => ({ child, parent: { schema: key.referencedSchema ?? schema, table: key.referencedTable }, key }));
  });
  const all = [
    ...known,
    ...added.map((key) => ({ child: table, parent: { schema: key.table.schema ?? table.schema, table: key.table.name }, key })),
  ];
  const links = all.map(({ child, parent, key }) => ({
    ends: [child, parent],
    child: tableName(child),
    parent: tableName(parent),
    onDelete: key.onDelete,
    onUpdate: key.onUpdate,
  }));
  const roles = foreignKeyRoles(links);
  const ordered = links.filter(({ child, parent }) => [child, parent].some((name) => takesPartInCascades(roles.get(name))));
  const joined = new Map([[tableName(table), table]]);
  for (const name of joined.keys())
    for (const { child, parent, ends } of ordered)
      if (name === child || name === parent) for (const end of ends) joined.set(tableName(end), end);
  joined.delete(tableName(table));
  return [...joined.values()];
}

/** The foreign keys that a statement writes, also those in a column's definition. */
export function addedReferences(statement: DdlStatement): ReferencesSpec[] {
  if (statement.kind === "createTable")
    return [...statement.foreignKeys, ...statement.columns].flatMap(({ references }) => references ?? []);
  if (statement.kind !== "alterTable") return [];
  return statement.changes.flatMap((change) =>
    change.kind === "addForeignKey" ? change.foreignKey.references : "column" in change ? (change.column.references ?? []) : [],
  );
}

/** The keys that cascade, without their parents, which have other names in each shard. */
export function cascadesOf({ foreignKeys }: Structure): string[] {
  const cascading = (rule: ForeignKeyDefinition["onDelete"]) => (isCascading([rule]) ? rule : "");
  return foreignKeys
    .filter(({ onDelete, onUpdate }) => isCascading([onDelete, onUpdate]))
    .map(({ columns, onDelete, onUpdate }) => JSON.stringify([columns, cascading(onDelete), cascading(onUpdate)]).toLowerCase())
    .sort();
}

/** Whether the ALTER starts or ends a cascade in the target, where it also acts on the rows of shards that have yet to run it. */
export function changesCascades(parts: readonly DdlStatement[], { foreignKeys }: TableDefinition): boolean {
  const cascades = (key?: { readonly onDelete?: string | undefined; readonly onUpdate?: string | undefined }) =>
    isCascading([key?.onDelete, key?.onUpdate]);
  const clauses = parts.flatMap((part) => (part.kind === "alterTable" ? part.changes : []));
  return clauses.some((clause) => {
    if (clause.kind === "addForeignKey") return cascades(clause.foreignKey.references);
    if (clause.kind !== "dropForeignKey" && clause.kind !== "dropConstraint") return false;
    const named = foreignKeys.find(({ name }) => name.toLowerCase() === clause.name.toLowerCase());
    // Generated names begin with the table's, and differ between families.
    return named === undefined ? clause.kind === "dropForeignKey" && foreignKeys.some(cascades) : cascades(named);
  });
}
