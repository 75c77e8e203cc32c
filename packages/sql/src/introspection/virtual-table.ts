/** information_schema. Each account sees only the objects that it has some privilege on. */

import { collations, encodeUtf8, type Row, SqlError } from "@skein/expression";
import { reservedWords } from "@skein/mysql";
import { sameName, type Table } from "../catalog/table.ts";
import type { SessionContext, VirtualTable } from "../context/context.ts";
import type { Batches } from "../context/result.ts";
import type { Engine, EngineTable } from "../engine/engine.ts";
import { absentTables } from "./absent-objects.ts";
import { type ColumnItem, columnFields, columnItems } from "./columns.ts";
import { applicabilityFields, charsetFields, charsets, collationFields, engineFields, engines } from "./features.ts";
import { columnsOf, type Fields, integer, listing, text } from "./fields.ts";
import {
  checkFields,
  constraintFields,
  constraintsOf,
  indexPartItems,
  keyColumnFields,
  keyColumnItems,
  referenceFields,
  referenceItems,
  statisticsFields,
} from "./keys.ts";
import {
  databaseFields,
  informationSchema,
  type Listed,
  partitionFields,
  tableFields,
  viewFields,
  visibleDatabases,
  visibleTables,
  withNextNumbers,
} from "./tables.ts";

export function virtualTable(database: string, name: string, engine: Engine): VirtualTable | undefined {
  if (!sameName(database, informationSchema.name)) return undefined;
  const ofEngine = engine.extension.tables.get(name.toUpperCase());
  return ofEngine === undefined ? ownTables.get(name.toUpperCase()) : engineTable(ofEngine);
}

/** Defined by the layers above, which `context.virtualTable` includes. */
const sessionTables = ["DDL_JOBS", "PROCESSLIST", "SCHEMA_PRIVILEGES", "TABLE_PRIVILEGES", "USER_PRIVILEGES"];

export function listTables(database: string, context: SessionContext): Listed[] {
  if (!sameName(database, informationSchema.name)) return visibleTables(context, database);
  const names = [...ownTables.keys(), ...context.engine.extension.tables.keys(), ...sessionTables];
  return names.sort().map((name) => ({ kind: "system", database: informationSchema.name, name }));
}

function engineTable(table: EngineTable): VirtualTable {
  return {
    columns: table.columns,
    async *rows({ access }) {
      if (!table.isPublic) access.require("PROCESS");
      yield await table.rows();
    },
  };
}

function listOf<T>(fields: Fields<T>, itemsOf: (context: SessionContext) => readonly T[]): VirtualTable {
  return {
    columns: columnsOf(fields),
    rows: (context) => listing(itemsOf(context), fields).batches,
  };
}

/** ORMs ask about one table at a time, which must not cost a description of the whole catalog. */
function aboutTables<T>(fields: Fields<T>, rowsOf: (tables: readonly Listed[], context: SessionContext) => Batches): VirtualTable {
  const names = Object.keys(fields);
  const subject = ["TABLE_SCHEMA" in fields ? "TABLE_SCHEMA" : "CONSTRAINT_SCHEMA", "TABLE_NAME"];
  return {
    columns: columnsOf(fields),
    subject: subject.filter((name) => name in fields).map((name) => names.indexOf(name)),
    rows(context, isWanted) {
      const tables = visibleDatabases(context).flatMap(({ name }) => listTables(name, context));
      return rowsOf(
        tables.filter(({ database, name }) => isWanted([encodeUtf8(database), encodeUtf8(name)])),
        context,
      );
    },
  };
}

async function* tableRows(tables: readonly Listed[], context: SessionContext): AsyncGenerator<readonly Row[]> {
  yield* listing(await withNextNumbers(tables, context), tableFields).batches;
}

/** One batch for each table, so that a large catalog is never in memory as rows. */
function perTable<T>(fields: Fields<T>, itemsOf: (table: Listed, context: SessionContext) => readonly T[]): VirtualTable {
  return aboutTables(fields, function* (tables, context) {
    for (const table of tables) {
      const items = itemsOf(table, context);
      if (items.length > 0) yield* listing(items, fields).batches;
    }
  });
}

function perBaseTable<T>(fields: Fields<T>, itemsOf: (table: Table, context: SessionContext) => readonly T[]): VirtualTable {
  return perTable(fields, (table, context) => (table.kind === "table" ? itemsOf(table, context) : []));
}

/** One broken view must not hide the columns of all other tables. */
function columnsOrWarning(table: Listed, context: SessionContext): ColumnItem[] {
  try {
    return columnItems(table, context);
  } catch (error) {
    if (!(error instanceof SqlError)) throw error;
    context.evaluation.warn(error);
    return [];
  }
}

const ownTables: ReadonlyMap<string, VirtualTable> = new Map([
  ["CHARACTER_SETS", listOf(charsetFields, () => charsets)],
  ["CHECK_CONSTRAINTS", perBaseTable(checkFields, (table) => constraintsOf(table).filter(({ check }) => check))],
  ["COLLATIONS", listOf(collationFields, () => collations)],
  ["COLLATION_CHARACTER_SET_APPLICABILITY", listOf(applicabilityFields, () => collations)],
  ["COLUMNS", perTable(columnFields, columnsOrWarning)],
  ["ENGINES", listOf(engineFields, () => engines)],
  ["KEYWORDS", listOf<string>({ WORD: text((word) => word), RESERVED: integer(1) }, () => [...reservedWords])],
  ["KEY_COLUMN_USAGE", perBaseTable(keyColumnFields, keyColumnItems)],
  ["PARTITIONS", perBaseTable(partitionFields, (table) => [{ table }])],
  ["REFERENTIAL_CONSTRAINTS", perBaseTable(referenceFields, referenceItems)],
  ["SCHEMATA", listOf(databaseFields, visibleDatabases)],
  ["STATISTICS", perBaseTable(statisticsFields, indexPartItems)],
  ["TABLES", aboutTables(tableFields, tableRows)],
  ["TABLE_CONSTRAINTS", perBaseTable(constraintFields, constraintsOf)],
  [
    "VIEWS",
    perTable(viewFields, (table, { access }) =>
      table.kind === "view" ? [{ table, mayShow: access.has("SHOW VIEW", table.database, table.name) }] : [],
    ),
  ],
  ...Object.entries(absentTables).map(([name, fields]): [string, VirtualTable] => [
    name,
    { ...listOf(fields, () => []), isAlwaysEmpty: true },
  ]),
]);
