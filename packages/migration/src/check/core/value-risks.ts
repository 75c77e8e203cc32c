/** Table structures whose data may differ in the target without any statement failing. */
import type { CodedError } from "@skein/base";
import { type ColumnDefinition, quoteIdentifier, quoteTable, type TableDefinition, type TrackedChange } from "@skein/mysql";
import { dmErrors } from "../../errors.ts";

/** `existing` is null if the target has no such table yet. */
export function valueRisks(source: TableDefinition, existing: TableDefinition | null): CodedError[] {
  const table = quoteTable(source.schema, source.name);
  const target = existing ?? source;
  const risks: CodedError[] = [];
  for (const column of target.columns) {
    const name = `${table}.${quoteIdentifier(column.name)}`;
    if (isPersisted(column, target) && dependsOnZone(column, target.columns)) risks.push(dmErrors.zoneDependentColumn([name]));
    if (existing === null && mayHideEmoji(column)) risks.push(dmErrors.unprintableMember([name]));
    if (column.autoIncrement === true && counterMayLag(column, target)) risks.push(dmErrors.counterMayLag([name]));
  }
  return risks;
}

/** The risks that a replicated schema change introduces, after the prechecks have run. */
export function addedRisks(change: TrackedChange): CodedError[] {
  if (change.kind !== "tableCreated" && change.kind !== "tableAltered") return [];
  const known = change.kind === "tableAltered" ? valueRisks(change.before, change.before) : [];
  return valueRisks(change.table, change.table).filter(({ message }) => !known.some((risk) => risk.message === message));
}

/** A virtual column without an index is computed by the session that reads it. */
function isPersisted({ name, generated }: ColumnDefinition, { indexes }: TableDefinition): boolean {
  return generated?.stored === true || indexes.some(({ parts }) => parts.some(({ column }) => column === name));
}

function dependsOnZone(column: ColumnDefinition, columns: readonly ColumnDefinition[]): boolean {
  const expression = column.generated?.expression.toLowerCase();
  if (expression === undefined) return false;
  if (/\b(?:from_unixtime|unix_timestamp)\(/.test(expression) || column.type.name === "timestamp") return true;
  const others = columns.filter((other) => other !== column);
  return others
    .filter(({ name }) => expression.includes(quoteIdentifier(name.toLowerCase())))
    .some((input) => input.type.name === "timestamp" || dependsOnZone(input, others));
}

/** Servers print definitions in three-byte UTF-8, with `?` for any other character. */
function mayHideEmoji({ type }: ColumnDefinition): boolean {
  return /^(?:utf8mb4|utf16|utf32|gb18030)/.test(type.charset ?? "") && type.members?.some((member) => member.includes("?")) === true;
}

function counterMayLag({ name }: ColumnDefinition, { engine, indexes }: TableDefinition): boolean {
  if (engine?.toLowerCase() === "innodb") return false;
  return indexes.some(({ kind, parts }) => (kind === "primary" || kind === "unique") && parts.every(({ column }) => column !== name));
}
