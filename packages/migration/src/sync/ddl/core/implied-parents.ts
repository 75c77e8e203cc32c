import type { AlterChange, ColumnSpec, DdlStatement, ForeignKeySpec, TableName } from "@skein/mysql";

type Referring = ColumnSpec | ForeignKeySpec;

/** The tables after a REFERENCES without columns. The statement can be followed only with their primary keys. */
export function parentsWithoutColumns(statement: DdlStatement): TableName[] {
  const created: Referring[] = statement.kind === "createTable" ? [...statement.foreignKeys, ...statement.columns] : [];
  const added = statement.kind === "alterTable" ? statement.changes.flatMap(referringIn) : [];
  return [...created, ...added].flatMap(({ references }) => (references?.columns.length === 0 ? [references.table] : []));
}

function referringIn(change: AlterChange): Referring[] {
  if (change.kind === "addForeignKey") return [change.foreignKey];
  return "column" in change ? [change.column] : [];
}
