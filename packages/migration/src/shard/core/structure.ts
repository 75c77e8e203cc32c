/** Compares the structures of shards, which may be on servers of different families and versions. */
import {
  type ColumnDefinition,
  type IndexDefinition,
  type IndexPart,
  isSameExpression,
  isUnique,
  type TableDefinition,
  typeFacts,
} from "@skein/mysql";
import { holdsAllValues, padsOtherwise } from "../../target/core/type-room.ts";

/** Without its name, so that equal shards share one value. */
export type Structure = Omit<TableDefinition, "schema" | "name">;

export function structureOf({ schema: _schema, name: _name, ...structure }: TableDefinition): Structure {
  return structure;
}

export const nameOf = ({ name }: { readonly name: string }): string => name.toLowerCase();

export function columnOf({ columns }: Pick<Structure, "columns">, name: string): ColumnDefinition | undefined {
  return columns.find((column) => nameOf(column) === name);
}

export function indexOf({ indexes }: Pick<Structure, "indexes">, name: string): IndexDefinition | undefined {
  return indexes.find((index) => nameOf(index) === name);
}

export const hasIndex = (structure: Structure, name: string): boolean => indexOf(structure, name) !== undefined;

export function isSameIndex(one: IndexDefinition, other: IndexDefinition | undefined): boolean {
  const formOf = ({ kind, parts, using, invisible, comment, options = [] }: IndexDefinition) => {
    const texts = parts.map(({ column, expression, prefixLength, descending }) => [
      column?.toLowerCase() ?? expression,
      prefixLength,
      descending === true,
    ]);
    return JSON.stringify([kind, texts, using, invisible === true, comment, options]);
  };
  return other !== undefined && formOf(one) === formOf(other);
}

/** Whether a primary or unique key identifies each row. */
export function hasKey(structure: Structure): boolean {
  const isRequired = (name: string | null) => name !== null && columnOf(structure, name.toLowerCase())?.nullable === false;
  return structure.indexes.filter(isUnique).some(({ parts }) => parts.every(({ column }) => isRequired(column)));
}

/** Each by what makes two rows equal. A key also changes when one of its columns is dropped or gets another collation. */
export function uniqueKeys(table: Structure): string[] {
  const partOf = ({ column, expression, prefixLength }: IndexPart) => {
    const { type, generated } = columnOf(table, column?.toLowerCase() ?? "") ?? {};
    return [column?.toLowerCase(), prefixLength, type?.collation, generated?.expression ?? expression];
  };
  return table.indexes.filter(isUnique).map(({ parts }) => JSON.stringify(parts.map(partOf)));
}

const signatures = new WeakMap<Structure, string>();

/** Equal for the same columns and indexes, in any order. */
export function signatureOf(structure: Structure): string {
  let signature = signatures.get(structure);
  if (signature === undefined) {
    const columns = structure.columns.map((column) => `${nameOf(column)} ${typeText(column)}`);
    signature = JSON.stringify([columns.sort(), structure.indexes.map(nameOf).sort()]);
    signatures.set(structure, signature);
  }
  return signature;
}

/** Whether `wide` takes every value of `narrow` unchanged. */
export function holds(wide: ColumnDefinition, narrow: ColumnDefinition): boolean {
  return (
    (wide.nullable || !narrow.nullable) &&
    wide.generated?.expression === narrow.generated?.expression &&
    holdsAllValues(narrow.type, wide.type) &&
    !padsOtherwise(narrow.type, wide.type)
  );
}

/** Whether rows that omit the column get the same value. */
export function fillsAlike(one: ColumnDefinition, other: ColumnDefinition): boolean {
  const [own, theirs] = [defaultText(one), defaultText(other)];
  // A FLOAT rounds its default, and keeps that value when it becomes a DOUBLE.
  if ((one.type.name === "float") !== (other.type.name === "float") && Math.abs(Math.fround(Number(own)) - Number(own)) > 0) return false;
  return own === theirs || ((own.startsWith("(") || theirs.startsWith("(")) && isSameExpression(own, theirs));
}

/** Strict, since a statement that runs again does no harm. */
export const isSameColumn = (one: ColumnDefinition, other: ColumnDefinition): boolean => columnForm(one) === columnForm(other);

/** By `isSameColumn`, and in the same order. */
export function hasSameColumns({ columns }: Structure, other: Structure): boolean {
  return columns.length === other.columns.length && columns.every((column, at) => isSameColumn(column, other.columns[at] ?? column));
}

/** Each of a thousand shards is compared with all others, and equal ones share their columns. */
const columnForms = new WeakMap<ColumnDefinition, string>();

function columnForm(column: ColumnDefinition): string {
  let form = columnForms.get(column);
  if (form === undefined) {
    const { name, type, comment, invisible, attributes = [] } = column;
    // MariaDB prints an integer's default display width, and MySQL does not.
    const length = type.length ?? typeFacts[type.name].displayWidths?.[type.unsigned === true ? 1 : 0];
    const typeForm = [typeText(column), length, type.zerofill === true];
    form = JSON.stringify([name, typeForm, defaultText(column), comment, invisible === true, attributes]);
    columnForms.set(column, form);
  }
  return form;
}

/** MySQL quotes numbers and MariaDB does not; they also spell the current time differently. */
function defaultText({ defaultSql, nullable }: ColumnDefinition): string {
  if (defaultSql === undefined) return nullable ? "NULL" : "";
  return defaultSql.replace(/^'(-?[\d.]+)'$/, "$1").replace(/^current_timestamp(?:\(\))?/i, "CURRENT_TIMESTAMP");
}

/** An integer's display width does not limit its values, and not every server prints it. */
export function typeText({ type: { name, length, decimals, unsigned, members }, nullable }: ColumnDefinition): string {
  const sizes = members ?? (typeFacts[name].family === "integer" ? [] : [length, decimals].filter((size) => size !== undefined));
  return `${name}${sizes.length > 0 ? `(${sizes.join(",")})` : ""}${unsigned === true ? " unsigned" : ""}${nullable ? "" : " not null"}`;
}

const clock =
  /\b(?:current_(?:timestamp|date|time)|localtime(?:stamp)?|utc_(?:timestamp|date|time))\b|\b(?:now|curdate|curtime|sysdate|unix_timestamp)\s*\(/i;

export const readsClock = ({ defaultSql = "" }: Pick<ColumnDefinition, "defaultSql">): boolean =>
  !defaultSql.startsWith("'") && clock.test(defaultSql);

/** New columns whose default is read from the clock. A renamed column is not new. */
export function addedClockColumns(before: TableDefinition, after: TableDefinition): string[] {
  const timed = ({ columns }: TableDefinition) => columns.filter(readsClock);
  const isNew = (name: string) => !before.columns.some((column) => column.name.toLowerCase() === name.toLowerCase());
  return timed(after).length > timed(before).length
    ? timed(after)
        .map(({ name }) => name)
        .filter(isNew)
    : [];
}

/** Columns that change to or from TIMESTAMP. */
export function rezonedColumns(before: Structure, after: Structure): string[] {
  const isZoned = ({ type }: ColumnDefinition) => type.name === "timestamp";
  return after.columns.filter((now) => isZoned(now) !== isZoned(columnOf(before, nameOf(now)) ?? now)).map(({ name }) => name);
}
