/** Reads the clauses of ALTER TABLE against the table as it is. */

import { notSupported } from "@skein/expression";
import type { AlterChange, TableDefinition } from "@skein/mysql";
import { tableOf } from "../../catalog/build-schema.ts";
import type { TableEntry } from "../../catalog/entry.ts";
import { findColumn, publicKeys, sameName, type Table } from "../../catalog/table.ts";
import { withStoredDefault } from "../../write/literal-defaults.ts";
import { ddlErrors } from "../errors.ts";
import type { Clauses } from "./definitions.ts";
import type { Draft } from "./draft.ts";
import { columnsUsedBy } from "./expressions.ts";
import { chosenCollation } from "./names.ts";
import type { Survivors } from "./table-entries.ts";

/** Throws for a clause that cannot be applied. Returns false, and leaves a note, for one that has nothing to do. */
export function isEffective(change: AlterChange, table: Table, draft: Draft): boolean {
  const notes = draft.notes.length;
  if (/partition/i.test(change.kind)) throw notSupported("partitioned tables");
  if (/period|versioning/i.test(change.kind)) throw notSupported("system-versioned tables and periods");
  if (change.kind === "orderBy") throw notSupported("ALTER TABLE ... ORDER BY");
  if (change.kind === "convertCharset") chosenCollation(change);
  if (change.kind === "maintenance" && change.text !== "FORCE") {
    if (!change.text.endsWith(" KEYS")) throw notSupported(`ALTER TABLE ... ${change.text}`);
    draft.notes.push(ddlErrors.noEffect(change.text));
  }
  if ("name" in change && candidatesFor(change, table)?.some(({ name }) => sameName(name, change.name)) === false) {
    const missing = change.kind === "dropCheck" || change.kind === "alterCheck" ? ddlErrors.unknownCheck : ddlErrors.cannotDrop;
    draft.refuseUnless("ifExists" in change, missing(change.name));
  }
  return draft.notes.length === notes;
}

function candidatesFor({ kind }: AlterChange, table: Table): readonly { readonly name: string }[] | undefined {
  if (kind === "dropColumn") return table.columns;
  if (kind === "dropIndex") return publicKeys(table);
  if (kind === "dropForeignKey") return table.foreignKeys;
  return kind === "dropCheck" || kind === "alterCheck" ? table.checks : undefined;
}

export function withStoredDefaults(changes: readonly AlterChange[], table: TableDefinition, { context }: Draft): AlterChange[] {
  const columns = [...clausesOf(changes).columns, ...table.columns];
  return changes.map((change) => {
    if ("column" in change) return { ...change, column: withStoredDefault(change.column, context) };
    if (change.kind !== "alterColumnDefault") return change;
    const type = columns.find(({ name }) => sameName(name, change.name))?.type;
    return type === undefined ? change : withStoredDefault({ ...change, type }, context);
  });
}

export function clausesOf(changes: readonly AlterChange[]): Clauses {
  return {
    columns: changes.flatMap((change) => ("column" in change ? [change.column] : [])),
    indexes: changes.flatMap((change) => (change.kind === "addIndex" ? [change.index] : [])),
    foreignKeys: changes.flatMap((change) => (change.kind === "addForeignKey" ? [change.foreignKey] : [])),
    options: changes.flatMap((change) => (change.kind === "options" ? change.options : [])),
  };
}

/** Undefined if the column is dropped. */
export function newColumnName(name: string, changes: readonly AlterChange[]): string | undefined {
  for (const change of changes) {
    if (!sameName(targetColumn(change) ?? "", name)) continue;
    if (change.kind === "dropColumn") return undefined;
    if (change.kind === "renameColumn") return change.to;
    if (change.kind === "changeColumn") return change.column.name;
  }
  return name;
}

/** The existing column that a clause drops, renames or redefines. */
export function targetColumn(change: AlterChange): string | undefined {
  if (change.kind === "dropColumn") return change.name;
  if (change.kind === "modifyColumn") return change.column.name;
  return change.kind === "renameColumn" || change.kind === "changeColumn" ? change.from : undefined;
}

function newIndexName(name: string, changes: readonly AlterChange[]): string | undefined {
  if (changes.some((change) => change.kind === "dropIndex" && sameName(change.name, name))) return undefined;
  for (const change of changes) if (change.kind === "renameIndex" && sameName(change.from, name)) return change.to;
  return name;
}

export function survivorsOf(entry: TableEntry, changes: readonly AlterChange[]): Survivors {
  const byNewName = <T extends { readonly name: string }>(items: readonly T[], rename: typeof newColumnName) =>
    new Map(
      items.flatMap((item) => {
        const name = rename(item.name, changes);
        return name === undefined ? [] : [[name.toLowerCase(), item] as const];
      }),
    );
  const columns = tableOf(entry).columns.map(({ id, missingValue, name }) => ({ id, missingValue, name }));
  const survivors = [...byNewName(columns, newColumnName)].map(([name, { id, missingValue }]) => [name, { id, missingValue }] as const);
  return { columns: new Map(survivors), indexes: byNewName(entry.indexes, newIndexName) };
}

/** Refuses to drop a column that a remaining foreign key, generated column or check depends on. */
export function checkDroppedColumn(name: string, before: Table, after: TableDefinition, draft: Draft): void {
  const isDropped = (column: string) => sameName(column, name);
  const isUsedBy = (sql: string) => columnsUsedBy(sql, before, draft.context).some((column) => isDropped(column.name));
  const remains = (key: { readonly name: string }) => after.foreignKeys.some((other) => other.name === key.name);
  for (const key of after.foreignKeys) if (key.columns.some(isDropped)) throw ddlErrors.childColumnNeeded(name, key.name);
  for (const { child, foreignKey } of draft.schema.referencesTo(before))
    if (foreignKey.parentColumns.some(isDropped) && (child.id !== before.id || remains(foreignKey)))
      throw ddlErrors.parentColumnNeeded(name, foreignKey.name);
  for (const column of after.columns) {
    const sql = column.generated?.expression;
    if (sql !== undefined && findColumn(before, column.name)?.generated?.expression === sql && isUsedBy(sql))
      throw ddlErrors.generatedDependency(name);
  }
  for (const check of after.checks)
    if (before.checks.some(({ expression }) => expression === check.expression) && isUsedBy(check.expression))
      throw ddlErrors.checkDependency(check.name, name);
}
