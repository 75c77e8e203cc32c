/** Where a merged parent's key has extracted columns, a foreign key without them would cascade into the rows of every shard. */
import { type AlterTable, type ForeignKeyDefinition, findColumn, isUnique, sameName, type TableDefinition } from "@skein/mysql";
import type { Route } from "../../filter/core/router.ts";

/** A foreign key of the source, with the columns that it needs in the target. */
export interface ExtractedReference extends Pick<ForeignKeyDefinition, "columns" | "referencedColumns"> {
  readonly own: ForeignKeyDefinition;
  /** The target's. */
  readonly parent: TableDefinition;
}

/** Null if the parent's key does without them, or if its rows get other values than the child's. */
export function extractedReference(
  own: ForeignKeyDefinition,
  routes: Readonly<Record<"child" | "parent", Route>>,
  parent: TableDefinition,
): ExtractedReference | null {
  const isShared = (name: string) =>
    routes.child.extracted.some(
      ({ column, value }) =>
        sameName(column, name) && routes.parent.extracted.some((each) => each.column === column && each.value === value),
    );
  const referencedColumns = parent.indexes
    .filter(isUnique)
    .map(({ parts }) => parts.map(({ column }) => column ?? ""))
    .find(
      (names) =>
        names.some(isShared) &&
        areSame(
          names.filter((name) => !isShared(name)),
          own.referencedColumns,
        ),
    );
  if (referencedColumns === undefined) return null;
  const columns = referencedColumns.map((name) => own.columns[own.referencedColumns.findIndex((each) => sameName(each, name))] ?? name);
  return { own, parent, columns, referencedColumns };
}

/** For a new table that has its extracted columns. They get the parent's type, as servers require. */
export function tableWithReferences(table: TableDefinition, references: readonly ExtractedReference[]): TableDefinition {
  const typeOf = (name: string) => {
    const found = references.find(({ own, columns }) => columns.some((each) => sameName(each, name) && !own.columns.includes(each)));
    return found && findColumn(found.parent.columns, name)?.type;
  };
  return {
    ...table,
    columns: table.columns.map((column) => ({ ...column, type: typeOf(column.name) ?? column.type })),
    indexes: table.indexes.map((index) => {
      const found = references.find(
        ({ own }) =>
          index.kind === "index" &&
          areSame(
            index.parts.map(({ column }) => column ?? ""),
            own.columns,
          ),
      );
      return found === undefined ? index : { ...index, parts: found.columns.map((column) => ({ column })) };
    }),
    foreignKeys: table.foreignKeys.map((key) => {
      const { columns, referencedColumns } = references.find(({ own }) => own.name === key.name) ?? key;
      return { ...key, columns, referencedColumns };
    }),
  };
}

export function alterWithReferences(alter: AlterTable, references: readonly ExtractedReference[]): AlterTable {
  const changes = alter.changes.map((change) => {
    if (change.kind !== "addForeignKey") return change;
    const { foreignKey } = change;
    const found = references.find(
      ({ own, parent }) => areSame(own.columns, foreignKey.columns) && sameName(parent.name, foreignKey.references.table.name),
    );
    if (found === undefined) return change;
    const { columns, referencedColumns } = found;
    return { ...change, foreignKey: { ...foreignKey, columns, references: { ...foreignKey.references, columns: referencedColumns } } };
  });
  return { ...alter, changes };
}

const areSame = (names: readonly string[], others: readonly string[]) =>
  names.length === others.length && names.every((name, at) => sameName(name, others[at] ?? ""));
