/** Decides what it takes to get from one form of a table to another. */
import { type SqlError, type SqlType, typeKey } from "@skein/expression";
import { quoteIdentifier, quoteTable, typeFacts } from "@skein/mysql";
import type { Column, ForeignKey, Table } from "../../catalog/table.ts";
import { ddlErrors } from "../errors.ts";
import { storedError, type ValidateStep } from "../job.ts";
import { hasDefaultExpression } from "./expressions.ts";

const counterpart = (column: Column, table: Table) => table.columns.find(({ id }) => id === column.id);

/** Why every row must be rewritten, if so. */
export function reasonToCopy(before: Table, after: Table): string | undefined {
  const keyOf = (table: Table) => table.primaryKey?.parts.map(({ column }) => column.id).join();
  if (keyOf(before) !== keyOf(after)) return "the primary key changes";
  const column = after.columns.find((each) => isRewritten(each, before));
  return column && `the values of column '${column.name}' must be rewritten`;
}

export function isRewritten(column: Column, before: Table): boolean {
  const old = counterpart(column, before);
  if (old === undefined) return isComputedPerRow(column);
  if (old.generated?.expression !== column.generated?.expression || old.generated?.stored !== column.generated?.stored) return true;
  return (column.autoIncrement === true && !old.autoIncrement) || !holdsAsStored(column.type, old.type);
}

export const isComputedPerRow = (column: Column): boolean =>
  column.generated !== undefined || column.autoIncrement === true || hasDefaultExpression(column);

/** Whether every value of the old type is a value of the new one, with the same bytes in records and keys. */
function holdsAsStored(type: SqlType, old: SqlType): boolean {
  if (type.zerofill !== old.zerofill || typeKey({ ...type, name: old.name }) !== typeKey(old)) return false;
  if (type.name !== old.name) return isWiderKind(type, old);
  if (old.members !== undefined) return old.members.every((member, at) => type.members?.[at] === member);
  return type.length === old.length || (type.length > old.length && ["char", "varchar", "varbinary"].includes(type.name));
}

function isWiderKind({ name }: SqlType, { name: oldName }: SqlType): boolean {
  if (name === "null" || oldName === "null") return false;
  const isSameFamily = ["int", "text", "blob"].some((ending) => name.endsWith(ending) && oldName.endsWith(ending));
  return isSameFamily && typeFacts[name].rank > typeFacts[oldName].rank;
}

/** Whether statements may use both forms at the same time, given the intermediate states of columns and indexes. */
export function canCoexist(before: Table, after: Table): boolean {
  if (before.database !== after.database || before.name !== after.name) return false;
  if (after.foreignKeys.some((key) => isNewForeignKey(key, before))) return false;
  return before.columns.every((old) => {
    const column = counterpart(old, after);
    if (column !== undefined) return column.nullable === old.nullable && JSON.stringify(column.type) === JSON.stringify(old.type);
    // New rows would all get the same value in the dropped column.
    const isInUniqueKey = before.indexes.some(({ unique, parts }) => unique && parts.some((part) => part.column === old));
    return old.generated === undefined && !isInUniqueKey;
  });
}

export function isNewForeignKey(key: ForeignKey, before: Table): boolean {
  const shape = (each: ForeignKey) => JSON.stringify({ ...each, name: "", columns: each.columns.map(({ id }) => id) });
  return !before.foreignKeys.some((old) => shape(old) === shape(key));
}

type Probes = ValidateStep["probes"];

/** Queries for rows that break a new NOT NULL or CHECK. */
export function rowProbes(before: Table, after: Table): Probes {
  const required = after.columns.filter((column) => !column.nullable && counterpart(column, before)?.nullable);
  const namesMeanTheSame = before.columns.every((old) => (after.columns.find(({ name }) => name === old.name) ?? old).id === old.id);
  const isKnownToHold = (sql: string) => namesMeanTheSame && before.checks.some((old) => old.enforced && old.expression === sql);
  const checks = after.checks.filter(({ enforced, expression }) => enforced && !isKnownToHold(expression));
  return [
    ...required.map(({ name }) => probe(after, `${quoteIdentifier(name)} IS NULL`, ddlErrors.invalidNull(name))),
    ...checks.map(({ name, expression }) => probe(after, `NOT (${expression})`, ddlErrors.checkViolated(name))),
  ];
}

/** Queries for rows that a new column would give a zero date. */
export function zeroDateProbes(before: Table, after: Table): Probes {
  return after.columns
    .filter((column) => counterpart(column, before) === undefined && ["date", "datetime"].includes(column.type.name))
    .filter(({ nullable, defaultSql, generated }) => !nullable && defaultSql === undefined && generated === undefined)
    .map(({ name }) => probe(after, "TRUE", ddlErrors.zeroDateAdded(name)));
}

/** Queries for rows that have no parent under a new foreign key. */
export function orphanProbes(before: Table, after: Table): Probes {
  const parent = quoteIdentifier(after.name.toLowerCase() === "parent" ? "referenced" : "parent");
  return after.foreignKeys
    .filter((key) => isNewForeignKey(key, before))
    .map((key) => {
      const columns = key.columns.map(({ name }) => quoteTable(after.name, name));
      const isSet = columns.map((column) => `${column} IS NOT NULL`).join(" AND ");
      const matches = key.parentColumns.map((name, at) => `${parent}.${quoteIdentifier(name)} = ${columns[at]}`).join(" AND ");
      const parents = `SELECT 1 FROM ${quoteTable(key.parentDatabase, key.parentTable)} AS ${parent} WHERE ${matches}`;
      return probe(after, `${isSet} AND NOT EXISTS (${parents})`, ddlErrors.orphanRows(key.name));
    });
}

function probe(table: Table, condition: string, error: SqlError): Probes[number] {
  return { sql: `SELECT 1 FROM ${quoteTable(table.database, table.name)} WHERE ${condition} LIMIT 1`, error: storedError(error) };
}
