/** The plan for comparing one target table with the source tables that are routed to it. */

import {
  type ByteString,
  type ColumnDefinition,
  type ColumnType,
  findColumn,
  isRowEnd,
  isRowStart,
  isUnique,
  jsonTypesSql,
  quoteTable,
  type TableDefinition,
  typeFacts,
} from "@skein/mysql";
import { isVolatile } from "../../check/core/dependencies.ts";
import { tableKind } from "../../copy/core/row-rules.ts";
import { bytesOf, nameLiteral, textLiteral } from "../../target/core/meta-tables.ts";
import { type ColumnForm, columnForm } from "./compared-column.ts";

export interface TableFacts {
  /** Its index among the comparison's servers. */
  readonly server: number;
  readonly serverVersion: string;
  readonly definition: TableDefinition;
  /** Values that a route adds to each row. */
  readonly extracted: readonly { readonly column: string; readonly value: string }[];
  /** The server can list the SQL types inside a JSON document. */
  readonly hasJsonTypes: boolean;
}

export interface SideColumn {
  readonly sql: ByteString;
  readonly select: ByteString;
  readonly type: ColumnType;
  /** Its index in the table's definition; -1 for a route's value. */
  readonly index: number;
  readonly constant: ByteString | null;
}

export interface Side extends TableFacts {
  readonly sql: ByteString;
  readonly columns: readonly SideColumn[];
  readonly select: ByteString;
}

export interface ComparedColumn extends ColumnForm {
  readonly name: string;
}

export interface ComparedTable {
  readonly sources: readonly Side[];
  readonly target: Side;
  readonly columns: readonly ComparedColumn[];
  /** JSON columns whose inner types are selected too, after all columns. */
  readonly typedJson: readonly number[];
  /** The columns that rows are found by. Several rows may share their values; with no columns, all rows do. */
  readonly key: readonly number[];
  readonly isKeyUnique: boolean;
  /** Rows that agree in these columns are states of one row: the unique keys of both sides, even if no row can be found by them. */
  readonly identity: readonly number[];
  /** A row of the target with a source's key is that source's. False if merged tables may repeat each other's keys. */
  readonly isKeyExclusive: boolean;
  readonly isKeyIndexed: boolean;
  /** The columns that cut the table into ranges. */
  readonly order: readonly number[];
  /** `order` tells a source table's rows apart, except for the members of an ENUM. Otherwise one range may hold all of them. */
  readonly hasShortRanges: boolean;
  /** Stored columns that only the target has. */
  readonly targetOnly: readonly string[];
}

/** Returns the reason as text if the tables cannot be equal. With `keysOnly`, only a unique key is compared, if there is one. */
export function planComparison(sources: readonly TableFacts[], target: TableFacts, keysOnly: boolean): ComparedTable | string {
  const names = [...new Set(sources.flatMap((source) => comparedNames(source, target)))];
  for (const table of [...sources, target]) {
    const missing = names.find((name) => findColumn(table.definition.columns, name) === undefined && constantOf(table, name) === undefined);
    if (missing !== undefined)
      return `${nameOf(table.definition)} has no column ${missing} in the ${table === target ? "target" : "source"}`;
  }
  const whole = planColumns(sources, target, names);
  const keyNames = names.filter((_, at) => whole.key.includes(at));
  return keysOnly && whole.isKeyUnique ? planColumns(sources, target, keyNames) : whole;
}

/** Whether some of its rows can be compared in short statements, however many it has. */
export const canBeSampled = (table: ComparedTable): boolean => table.hasShortRanges || (table.isKeyUnique && table.isKeyIndexed);

/** The table as ordered by its only source, whose index can list the keys in pages although the target sorts them otherwise. Else null. */
export function bySourceKey(table: ComparedTable): ComparedTable | null {
  const [source, ...others] = table.sources;
  if (source === undefined || others.length > 0 || !table.isKeyUnique || !table.isKeyIndexed) return null;
  const sortsAsItCompares = table.key.every((at) => {
    const { type, constant } = source.columns[at] as SideColumn;
    return constant === null && /^(?:integer|decimal|text|bytes|fixedBytes|temporal)$/.test(typeFacts[type.name].family);
  });
  const parts = source.definition.indexes.flatMap((index) => (isUnique(index) ? index.parts : []));
  const isIndexOrder = parts.every(({ prefixLength, descending }) => prefixLength === undefined && descending !== true);
  return sortsAsItCompares && isIndexOrder ? { ...table, order: table.key } : null;
}

export function isComputedByTarget({ target: { definition, columns } }: ComparedTable, at: number): boolean {
  return definition.columns[columns[at]?.index ?? -1]?.generated !== undefined;
}

export const nameOf = ({ schema, name }: { readonly schema: string; readonly name: string }): string => quoteTable(schema, name);

function comparedNames(source: TableFacts, target: TableFacts): string[] {
  const own = source.definition.columns.filter((column) => isWritten(column) || mayBeComputedOtherwise(column, source, target));
  return [...own.map(({ name }) => name), ...source.extracted.map(({ column }) => column)].map((name) => name.toLowerCase());
}

/** Each server keeps its own row history. */
const isWritten = (column: ColumnDefinition) => column.generated === undefined && !isRowStart(column) && !isRowEnd(column);

/** A virtual column follows from the others only if the same version computes it by the same expression. */
function mayBeComputedOtherwise(column: ColumnDefinition, source: TableFacts, target: TableFacts): boolean {
  const { generated } = column;
  const there = findColumn(target.definition.columns, column.name);
  if (generated === undefined || there === undefined) return false;
  if (generated.stored || there.generated?.stored !== false || there.generated.expression !== generated.expression) return true;
  return source.serverVersion !== target.serverVersion && !isVolatile(column, source.definition.columns);
}

function planColumns(sourceFacts: readonly TableFacts[], targetFacts: TableFacts, names: readonly string[]): ComparedTable {
  const all = [...sourceFacts, targetFacts];
  const definitionsOf = (name: string) => all.flatMap(({ definition }) => findColumn(definition.columns, name) ?? []);
  const where = (test: (column: ColumnDefinition) => boolean) => names.flatMap((name, at) => (definitionsOf(name).every(test) ? [at] : []));
  const hasJsonTypes = all.every((facts) => facts.hasJsonTypes);
  const typesOf = (name: string) => definitionsOf(name).map(({ type }) => type);
  const columns = names.map((name) => ({ name, ...columnForm(typesOf(name), hasJsonTypes) }));
  const typedJson = hasJsonTypes ? where(({ type }) => type.name === "json") : [];
  const sources = sourceFacts.map((facts) => sideOf(facts, columns, typedJson));
  const target = sideOf(targetFacts, columns, typedJson);
  const sides = [...sources, target];

  const findable = where(isShortAndLogged).filter((at) => columns[at]?.fromLog !== null);
  const notNull = where(({ nullable }) => !nullable);
  const unique = uniqueKey(sources[0] ?? target, notNull);
  // A sequence logs only its new state, so nothing would name the row that it replaces.
  const isSequence = tableKind(target.definition) === "sequence";
  const key = isSequence ? [] : (unique ?? findable).filter((at) => findable.includes(at));
  const sortable = (at: number, place: number) =>
    columns[at]?.isOrdered === true && sides.every((side) => indexesOf(side).some(({ parts }) => parts[place] === at));
  const unsorted = (unique ?? []).findIndex((at, place) => !sortable(at, place));
  const hasFewValues = (at: number) => sources[0]?.columns[at]?.constant != null || sources[0]?.columns[at]?.type.name === "enum";
  const isKeyUnique = key.length === unique?.length;
  const isUniqueInTarget = indexesOf(target).some(({ kind, parts }) => kind !== "index" && parts.every((at) => key.includes(at)));
  return {
    sources,
    target,
    columns,
    typedJson,
    key,
    isKeyUnique,
    identity: isSequence ? [] : (sharedIdentity(unique, target) ?? [...names.keys()]),
    isKeyExclusive: isKeyUnique && (isUniqueInTarget || sourceFacts.some(({ extracted }) => extracted.length > 0)),
    isKeyIndexed: unique !== null && sides.every((side) => indexesOf(side).some(({ parts }) => key.includes(parts[0] ?? -1))),
    order: (unique ?? []).slice(0, unsorted < 0 ? undefined : unsorted),
    hasShortRanges: unique !== null && (unsorted < 0 || (unsorted > 0 && unique.slice(unsorted).every(hasFewValues))),
    targetOnly: target.definition.columns
      .filter((column) => isWritten(column) && !names.includes(column.name.toLowerCase()))
      .map(({ name }) => name),
  };
}

/** A target with a wider key may keep several rows for one key of a source. Null if a side has no key among the compared columns. */
function sharedIdentity(unique: readonly number[] | null, target: Side): number[] | null {
  if (unique === null) return null;
  const keys = indexesOf(target).filter(({ kind, parts }) => kind !== "index" && !parts.includes(-1));
  const key = keys.find(({ parts }) => parts.every((at) => unique.includes(at))) ?? keys[0];
  return key === undefined ? null : [...new Set([...unique, ...key.parts])];
}

function isShortAndLogged({ generated, type }: ColumnDefinition): boolean {
  return generated === undefined && typeFacts[type.name].bytesMax === undefined;
}

/** With the route's values, which tell the rows of merged tables apart. */
function uniqueKey(side: Side, notNull: readonly number[]): number[] | null {
  const index = indexesOf(side).find(({ kind, parts }) => kind !== "index" && parts.every((at) => notNull.includes(at)));
  return index === undefined ? null : [...index.parts, ...side.columns.flatMap(({ constant }, at) => (constant === null ? [] : [at]))];
}

/** Parts are indexes of compared columns, or -1. */
function indexesOf({ definition, columns }: Side) {
  const placeOf = (name: string | null) => columns.findIndex(({ index }) => definition.columns[index]?.name === name);
  return definition.indexes
    .filter((index) => isUnique(index) || index.kind === "index")
    .map(({ kind, parts }) => ({ kind, parts: parts.map(({ column }) => placeOf(column)) }));
}

const constantType: ColumnType = { name: "varchar", charset: "utf8mb4" };

function sideOf(facts: TableFacts, compared: readonly ComparedColumn[], typedJson: readonly number[]): Side {
  const columns = compared.map(({ name, select }): SideColumn => {
    const column = findColumn(facts.definition.columns, name);
    if (column !== undefined) {
      const sql = nameLiteral(column.name);
      return { sql, select: select(sql, column.type), type: column.type, index: facts.definition.columns.indexOf(column), constant: null };
    }
    const value = constantOf(facts, name) ?? "";
    const sql = textLiteral(value);
    return { sql, select: select(sql, constantType), type: constantType, index: -1, constant: bytesOf(value) };
  });
  const types = columns.filter((_, at) => typedJson.includes(at)).map(({ sql }) => jsonTypesSql(sql));
  // With only virtual columns, the rows can still be counted.
  const select = [...columns.map((column) => column.select), ...types].join(",") || "NULL";
  return { ...facts, sql: bytesOf(nameOf(facts.definition)), columns, select };
}

function constantOf({ extracted }: TableFacts, lowerName: string): string | undefined {
  return extracted.find(({ column }) => column.toLowerCase() === lowerName)?.value;
}
