/**
 * Infers the definition that an untracked table had when its rows were logged. The source's current one is right unless it was altered
 * since. The target's reflects exactly the statements so far, provided they created it.
 */
import {
  type ColumnDefinition,
  type ColumnType,
  charsetOfCollation,
  columnType,
  findColumn,
  fitsLog,
  hasHiddenPeriod,
  hiddenColumnCount,
  type TableDefinition,
  type TableMap,
  typeFacts,
} from "@skein/mysql";
import { mayBeLoggedAs, originalOf, withColumns } from "./logged-types.ts";

export interface StructureCandidates {
  readonly map: TableMap;
  /** When the rows were logged, by the source's clock. */
  readonly loggedSeconds: number;
  readonly present: { readonly definition: TableDefinition; readonly sinceSeconds: number } | null;
  /** Under the source's names. */
  readonly target: TableDefinition | null;
  /** The columns that statements have redefined since, in lower case. */
  readonly redefined?: ReadonlySet<string>;
}

/** Null if neither fits, or if both do and the choice is ambiguous. */
export function firstStructure({
  map,
  loggedSeconds,
  present,
  target,
  redefined = new Set(),
}: StructureCandidates): TableDefinition | null {
  const fitting = target !== null && fitsLog(map, target) ? withLoggedTypes(target, present?.definition, map) : null;
  if (present === null) return fitting === null ? null : withSourceCharsets(fitting, null);
  const isChanged = present.sinceSeconds > loggedSeconds;
  const there = fitting === null ? null : withSourceCharsets(fitting, present.definition, isChanged);
  // If the column count differs, the decoder gives a better error.
  if (!hasAllColumns(present.definition, map)) return there ?? present.definition;
  if (!fitsLog(map, present.definition)) return there;
  const isOf = present.sinceSeconds < loggedSeconds && redefined.size === 0;
  if (isOf || there === null) return present.definition;
  if (isAlike(withoutLaterMembers(present.definition, there, map), there))
    return withPastTypes(isChanged ? withDoubtsOf(present.definition, there) : present.definition, there, redefined, map);
  return hasNames(map) ? there : null;
}

/** The members of an ENUM or SET raise no doubt about rows in which the column still has another type. */
function withoutLaterMembers(present: TableDefinition, target: TableDefinition, map: TableMap): TableDefinition {
  const columns = present.columns.map((column, at) => {
    const [logged, past] = [map.columns[at], target.columns[at]];
    if (logged === undefined || past === undefined || mayBeLoggedAs(column.type, logged)) return column;
    return mayBeLoggedAs(past.type, logged) ? { ...column, type: past.type } : column;
  });
  return withColumns(present, columns);
}

/** A last BIGINT that was dropped since looks like the hidden hash of a unique key, but a server prints which keys have one. */
function hasAllColumns(printed: TableDefinition, map: TableMap): boolean {
  const hashes = printed.indexes.filter(({ kind, using }) => kind === "unique" && using === "hash").length;
  return (hiddenColumnCount(map, printed) ?? Number.POSITIVE_INFINITY) <= hashes + (hasHiddenPeriod(printed) ? 2 : 0);
}

/**
 * The target's columns with the charsets of the source's, matched by name, since a manually created table may use others. If the source's
 * table was dropped, or altered and now differs, the charset stays unknown until the binlog supplies it.
 */
export function withSourceCharsets(target: TableDefinition, present: TableDefinition | null, isChanged = false): TableDefinition {
  if (present === null) return { ...target, columns: target.columns.map(withoutCharset) };
  const byName = new Map(present.columns.map((column) => [column.name.toLowerCase(), column.type]));
  const columns = withSourceJson(target, present.columns).columns.map((column) => {
    const own = byName.get(column.name.toLowerCase());
    const isText = own !== undefined && typeFacts[own.name].family === "text" && typeFacts[column.type.name].family === "text";
    if (isText && isChanged && sameName(own.charset) !== sameName(column.type.charset)) return withoutCharset(column);
    return isText ? { ...column, type: { ...column.type, charset: own.charset ?? null, collation: own.collation ?? null } } : column;
  });
  return { ...target, charset: present.charset, collation: present.collation, columns };
}

/** A MariaDB target keeps the JSON columns of a MySQL source as text with a check. */
export function standsForJson({ check = "" }: ColumnDefinition, sourceType: ColumnType): boolean {
  return sourceType.name === "json" && /^json_valid\(/i.test(check);
}

/** By the first of the source's `own` definitions of each column. */
export function withSourceJson(target: TableDefinition, own: readonly Pick<ColumnDefinition, "name" | "type">[]): TableDefinition {
  const types = new Map(own.toReversed().map(({ name, type }) => [name.toLowerCase(), type]));
  const columns = target.columns.map((column) => {
    const { check: _, ...unchecked } = column;
    const type = types.get(column.name.toLowerCase());
    return type !== undefined && standsForJson(column, type) ? { ...unchecked, type } : column;
  });
  return { ...target, columns };
}

/** The target's types, except where the binlog rules one out and allows the one that it stands for, or the source's present one. */
function withLoggedTypes(target: TableDefinition, present: TableDefinition | undefined, map: TableMap): TableDefinition {
  const columns = target.columns.map((column, at) => {
    const logged = map.columns[at];
    if (logged === undefined || mayBeLoggedAs(column.type, logged)) return column;
    const own = findColumn(present?.columns ?? [], column.name)?.type;
    // The present members of an ENUM say nothing about the earlier ones.
    const isUsable = own !== undefined && own.members === undefined && !areText(own, column.type) && mayBeLoggedAs(own, logged);
    const type = originalOf(column.type, logged) ?? (isUsable ? own : undefined);
    return type === undefined ? column : { ...column, type };
  });
  return withColumns(target, columns);
}

/** Takes the target's type for a column that was redefined since, or whose present type the binlog rules out. Charsets have other rules. */
function withPastTypes(present: TableDefinition, target: TableDefinition, redefined: ReadonlySet<string>, map: TableMap): TableDefinition {
  const columns = present.columns.map((column, at) => {
    const [logged, past] = [map.columns[at], target.columns[at]];
    if (logged === undefined || past === undefined || areText(column.type, past.type) || !mayBeLoggedAs(past.type, logged)) return column;
    if (!mayBeLoggedAs(column.type, logged)) return past;
    return redefined.has(column.name.toLowerCase()) ? { ...column, type: past.type } : column;
  });
  return withColumns(present, columns);
}

const areText = (...types: ColumnType[]): boolean => types.every(({ name }) => typeFacts[name].family === "text");

/** The rows have the numbers of an ENUM or SET, and neither the binlog nor the definition says what they stand for. */
export function lacksMembers({ columns }: TableDefinition, map: TableMap): boolean {
  return columns.some(({ type }, at) => {
    const logged = map.columns[at];
    const isNumbered = logged?.type === columnType.enum || logged?.type === columnType.set;
    return isNumbered && logged.members === null && type.members === undefined;
  });
}

function withoutCharset(column: ColumnDefinition): ColumnDefinition {
  if (typeFacts[column.type.name].family !== "text") return column;
  const { charset: _, ...type } = column.type;
  return { ...column, type };
}

function withDoubtsOf(definition: TableDefinition, other: TableDefinition): TableDefinition {
  if (!other.columns.some(lacksCharset)) return definition;
  const isDoubted = (at: number) => other.columns[at] !== undefined && lacksCharset(other.columns[at]);
  return { ...definition, columns: definition.columns.map((column, at) => (isDoubted(at) ? withoutCharset(column) : column)) };
}

/** Text columns with an unknown charset. */
export function lacksCharset({ type }: ColumnDefinition): boolean {
  return typeFacts[type.name].family === "text" && (type.charset ?? null) === null;
}

/** The charsets that are not known, as the source's table has them now. */
export function withFoundCharsets(definition: TableDefinition, present: TableDefinition): TableDefinition {
  const found = withSourceCharsets(definition, present).columns;
  return { ...definition, columns: definition.columns.map((column, at) => (lacksCharset(column) ? (found[at] ?? column) : column)) };
}

/** Charsets in the binlog describe the rows, so they override any definition. */
export function withLoggedCharsets(definition: TableDefinition, map: TableMap): TableDefinition {
  const columns = definition.columns.map((column, at) => {
    const collation = map.columns[at]?.collation ?? null;
    const charset = collation === null ? null : charsetOfCollation(collation);
    const isOther =
      charset !== null && typeFacts[column.type.name].family === "text" && sameName(charset) !== sameName(column.type.charset);
    return isOther ? { ...column, type: { ...column.type, charset } } : column;
  });
  return withColumns(definition, columns);
}

function sameName(charset: string | null | undefined): string {
  return charset === "utf8" ? "utf8mb3" : (charset ?? "binary");
}

function hasNames({ columns }: TableMap): boolean {
  return columns.every(({ name }) => name !== null);
}

/** Whether both definitions map values to the same columns. */
export function isAlike(a: TableDefinition, b: TableDefinition): boolean {
  return a.columns.every((column, at) => {
    const other = b.columns[at];
    const members = column.type.members ?? [];
    return (
      other?.name.toLowerCase() === column.name.toLowerCase() && members.every((member, index) => member === other.type.members?.[index])
    );
  });
}
