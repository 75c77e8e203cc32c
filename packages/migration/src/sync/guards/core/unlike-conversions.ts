/**
 * A column may have another type in the target, as if the user made the table. An ALTER then has each server convert from its own: a
 * TIMESTAMP by the session's zone, text by its charset, a member by its place.
 */

import {
  type ColumnDefinition,
  type ColumnType,
  type DdlDialect,
  type DdlStatement,
  findColumn,
  mapCharset,
  sameName,
  type TableDefinition,
  typeFacts,
} from "@skein/mysql";
import { mentions } from "../../../check/core/dependencies.ts";
import { hasOwnForm } from "../../../target/core/definition-differences.ts";
import { holdsAllValues } from "../../../target/core/type-room.ts";
import { addedColumns } from "./altered-columns.ts";

/** One server's table around an ALTER. */
interface Altered {
  readonly before: TableDefinition;
  readonly after: TableDefinition;
}

/** The source's columns that the target has with another type. `otherFamily` is the target's dialect if it is not the source's. */
export function unlikeColumns(source: TableDefinition, target: TableDefinition, otherFamily: DdlDialect | null): ColumnDefinition[] {
  return source.columns.filter((column) => {
    const there = findColumn(target.columns, column.name);
    // Text stands for these types in the other family, and their conversions have checks of their own.
    if (there === undefined || (otherFamily !== null && [column, there].some(hasOwnForm))) return false;
    return formOf(column.type, otherFamily) !== formOf(there.type, otherFamily);
  });
}

/** Whether either server may have changed the column's values, or has computed a new column from them. */
export function isConverted({ name }: ColumnDefinition, source: Altered, target: Altered, statements: readonly DdlStatement[]): boolean {
  const newName = nameAfter(name, source, statements);
  const changesValues = ({ before, after }: Altered) => {
    const [was, now] = [findColumn(before.columns, name), findColumn(after.columns, newName)];
    return was !== undefined && now !== undefined && !keepsValues(was.type, now.type);
  };
  const isComputedFromIt = (column: ColumnDefinition) => mentions(column.generated?.expression ?? column.defaultSql ?? "", newName);
  return changesValues(source) || changesValues(target) || addedColumns(source.before, source.after).some(isComputedFromIt);
}

function nameAfter(name: string, { before, after }: Altered, statements: readonly DdlStatement[]): string {
  const changes = statements.flatMap((statement) => (statement.kind === "alterTable" ? statement.changes : []));
  for (const change of changes) {
    if (change.kind === "changeColumn" && sameName(change.from, name)) return change.column.name;
    if (change.kind === "renameColumn" && sameName(change.from, name)) return change.to;
  }
  if (changes.length > 0 || findColumn(after.columns, name) !== undefined) return name;
  // An online tool's last statement only renames tables.
  return after.columns[before.columns.findIndex((column) => column.name === name)]?.name ?? name;
}

/** A FLOAT that becomes a DOUBLE shows digits that nobody wrote. */
const keepsValues = (was: ColumnType, now: ColumnType): boolean =>
  JSON.stringify(was) === JSON.stringify(now) || (kindOf(was) === kindOf(now) && holdsAllValues(unpadded(was), unpadded(now)));

const unpadded = (type: ColumnType): ColumnType => (type.name === "char" ? { ...type, name: "varchar" } : type);

function kindOf({ name }: ColumnType): string {
  const { family } = typeFacts[name];
  return family === "temporal" || family === "float" || name === "year" ? name : family;
}

/** What decides the text, the bytes or the number that a value is converted to. */
function formOf(type: ColumnType, otherFamily: DdlDialect | null): string {
  const { charset, decimals = 0, length, members, name, zerofill } = type;
  const isPadded = zerofill === true || name === "bit" || name === "binary";
  const encoding = charset == null || otherFamily === null ? charset : mapCharset(charset, otherFamily).name;
  return JSON.stringify([kindOf(type), isPadded ? length : 0, decimals, encoding?.replace(/^utf8(?:mb[34])?$/, "utf8"), members]);
}
