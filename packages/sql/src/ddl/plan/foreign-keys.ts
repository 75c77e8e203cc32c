/** Keeps both ends of foreign keys fitting together. */
import { notSupported, type SqlError, type SqlType } from "@skein/expression";
import type { ForeignKeyDefinition } from "@skein/mysql";
import { tableOf } from "../../catalog/build-schema.ts";
import { type ForeignKey, findColumn, keyStartingWith, type Table } from "../../catalog/table.ts";
import { ddlErrors } from "../errors.ts";
import type { Draft, FullName } from "./draft.ts";

type MissingKey = (foreignKey: string, parent: string) => SqlError;

/** Checks the table's own foreign keys. The parents of new ones become part of the change: their writers must learn of the child. */
export function checkForeignKeys(table: Table, isNew: (key: ForeignKey) => boolean, draft: Draft): void {
  if (table.definition.foreignKeys.some((key) => [key.onDelete, key.onUpdate].includes("SET DEFAULT")))
    throw notSupported("SET DEFAULT in foreign keys");
  const { access, settings } = draft.context;
  for (const key of table.foreignKeys) {
    if (isNew(key)) access.require("REFERENCES", key.parentDatabase, key.parentTable);
    checkChildEnd(table, key);
    const parent = draft.find({ database: key.parentDatabase, name: key.parentTable });
    if (parent?.kind === "table") {
      checkParentEnd(parent, key, isNew(key) ? ddlErrors.parentKeyMissing : ddlErrors.keyNeeded);
      if (isNew(key)) draft.put(draft.table(parent));
    } else if (isNew(key) && settings.foreignKeyChecks) throw ddlErrors.parentMissing(key.parentTable);
  }
}

export function checkReferencesTo(name: FullName, draft: Draft, missingKey: MissingKey): void {
  const parent = tableOf(draft.table(name));
  for (const { foreignKey } of draft.schema.referencesTo(parent)) checkParentEnd(parent, foreignKey, missingKey);
}

export function updateReferencesTo(
  parent: FullName,
  draft: Draft,
  update: (key: ForeignKeyDefinition, child: Table) => ForeignKeyDefinition,
): void {
  for (const { child, foreignKey } of draft.schema.referencesTo(parent)) {
    const entry = draft.table(child);
    const foreignKeys = entry.definition.foreignKeys.map((key) => (key.name === foreignKey.name ? update(key, child) : key));
    if (JSON.stringify(foreignKeys) !== JSON.stringify(entry.definition.foreignKeys))
      draft.put({ ...entry, definition: { ...entry.definition, foreignKeys } });
  }
}

function checkChildEnd(table: Table, key: ForeignKey): void {
  const names = key.columns.map(({ name }) => name);
  if (names.length !== key.parentColumns.length) throw ddlErrors.foreignKeyShape(key.name);
  if (keyStartingWith(table, names) === undefined) throw ddlErrors.keyNeeded(key.name);
  const setsNull = key.onDelete === "setNull" || key.onUpdate === "setNull";
  for (const column of key.columns) {
    if (setsNull && !column.nullable) throw ddlErrors.setNullOnNotNull(column.name, key.name);
    if (column.generated !== undefined && (setsNull || key.onUpdate === "cascade" || !column.generated.stored))
      throw ddlErrors.generatedMisuse(`Foreign key ${key.name}`);
  }
}

function checkParentEnd(parent: Table, key: ForeignKey, missingKey: MissingKey): void {
  for (const [at, column] of key.columns.entries()) {
    const name = key.parentColumns[at] ?? "";
    const referenced = findColumn(parent, name);
    if (referenced === undefined) throw ddlErrors.parentColumnMissing(name, key.name);
    if (!areCompatible(column.type, referenced.type)) throw ddlErrors.incompatibleColumns(column.name, key.name);
  }
  if (keyStartingWith(parent, key.parentColumns) === undefined) throw missingKey(key.name, parent.name);
}

/** Whether a value of one type can be looked up, as it is, in an index of the other. */
function areCompatible(left: SqlType, right: SqlType): boolean {
  if (left.kind !== right.kind || left.collation !== right.collation) return false;
  if (left.kind === "string") return true;
  return (
    left.name === right.name &&
    left.unsigned === right.unsigned &&
    left.scale === right.scale &&
    JSON.stringify(left.members) === JSON.stringify(right.members)
  );
}
