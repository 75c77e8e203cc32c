/** The SHOW statements that describe the schema. */

import { collations, decodeUtf8, defaultCollationName, notSupported } from "@skein/expression";
import type { Ast, TableName } from "@skein/mysql";
import type { Database } from "../catalog/schema.ts";
import { sameName } from "../catalog/table.ts";
import type { SessionContext } from "../context/context.ts";
import { databaseOf } from "../context/database-of.ts";
import { contextErrors } from "../context/errors.ts";
import { ddlErrors } from "../ddl/errors.ts";
import { withShownDefault } from "../write/literal-defaults.ts";
import { absentSubjects } from "./absent-objects.ts";
import { columnItems, showColumnFields } from "./columns.ts";
import { charsets, engines, showCharsetFields, showCollationFields, showEngineFields } from "./features.ts";
import { type Listing, listing, text } from "./fields.ts";
import { filterListing } from "./filter-listing.ts";
import { indexPartItems, showIndexFields } from "./keys.ts";
import { createDatabaseSql, createTableSql, createViewSql, inSessionQuotes } from "./show-create.ts";
import {
  databaseFields,
  informationSchema,
  type Listed,
  nextNumberOf,
  tableFields,
  tableStatusFields,
  visibleDatabases,
  withNextNumbers,
} from "./tables.ts";
import { listTables } from "./virtual-table.ts";

export async function runShow(show: Ast.Show, context: SessionContext): Promise<Listing> {
  return filterListing(await listAll(show, context), show, context);
}

function listAll(show: Ast.Show, context: SessionContext): Listing | Promise<Listing> {
  switch (show.what) {
    case "databases":
      return listing(visibleDatabases(context), { [heading("Database", show)]: databaseFields.SCHEMA_NAME });
    case "tables":
      return showTables(findDatabase(show, context), show, context);
    case "tableStatus":
      return showTableStatus(findDatabase(show, context), show, context);
    case "columns":
      return listing(columnItems(findTable(show.table, context), context), showColumnFields(show.full));
    case "indexes": {
      const table = findTable(show.table, context);
      return listing(table.kind === "table" ? indexPartItems(table) : [], showIndexFields);
    }
    case "createTable":
      return showCreateTable(findTable(show.table, context), context);
    case "createView":
      return showCreateView(findTable(show.table, context), context);
    case "createDatabase":
      return listing([findDatabase(show, context)], {
        Database: databaseFields.SCHEMA_NAME,
        "Create Database": text((database) => inSessionQuotes(createDatabaseSql(database, show.ifNotExists), context.settings)),
      });
    case "charsets":
      return listing(charsets, showCharsetFields);
    case "collations":
      return listing(collations, showCollationFields);
    case "engines":
      return listing(engines, showEngineFields);
    case "events":
    case "functionStatus":
    case "plugins":
    case "procedureStatus":
    case "triggers":
      return listing([], absentSubjects[show.what]);
    case "createUser":
    case "errors":
    case "grants":
    case "masterStatus":
    case "privileges":
    case "processlist":
    case "replicaStatus":
    case "status":
    case "variables":
    case "warnings":
      throw notSupported(`SHOW ${show.what}`);
  }
}

const heading = (name: string, { like }: Ast.Show) => (like === undefined ? name : `${name} (${decodeUtf8(like)})`);

function findDatabase(written: { readonly schema: string | undefined }, context: SessionContext): Database {
  const name = databaseOf(written, context);
  if (sameName(name, informationSchema.name)) return informationSchema;
  if (!context.access.canSee(name)) context.access.require("SELECT", name);
  const database = context.schema.database(name);
  if (database === undefined) throw contextErrors.unknownDatabase(name);
  return database;
}

function findTable(written: TableName, context: SessionContext): Listed {
  const [database, name] = [databaseOf(written, context), written.name];
  if (!context.access.canSee(database, name)) context.access.require("SELECT", database, name);
  if (context.virtualTable(database, name) !== undefined) return { kind: "system", database, name };
  const table = context.schema.table(database, name);
  if (table === undefined) throw contextErrors.noSuchTable(database, name);
  return table;
}

function showTables({ name }: Database, show: Ast.Show, context: SessionContext): Listing {
  const items = listTables(name, context).map((table) => ({ table }));
  return listing(items, {
    [heading(`Tables_in_${name}`, show)]: tableFields.TABLE_NAME,
    ...(show.full ? { Table_type: tableFields.TABLE_TYPE } : {}),
  });
}

/** mysqldump asks about each table in turn, so LIKE is applied before any counter is fetched. */
async function showTableStatus(database: Database, show: Ast.Show, context: SessionContext): Promise<Listing> {
  const [matches] = filterListing(showTables(database, show, context), { like: show.like, where: undefined }, context).batches;
  const names = new Set(matches.map(([name]) => decodeUtf8(String(name))));
  const tables = listTables(database.name, context).filter(({ name }) => names.has(name));
  return listing(await withNextNumbers(tables, context), tableStatusFields);
}

async function showCreateTable(table: Listed, context: SessionContext): Promise<Listing> {
  if (table.kind === "system") throw notSupported("SHOW CREATE TABLE for system views; use SHOW COLUMNS");
  if (table.kind === "view") return showCreateView(table, context);
  const columns = table.definition.columns.map((column) => withShownDefault(column, context));
  const sql = inSessionQuotes(createTableSql({ ...table.definition, columns }, await nextNumberOf(table, context)), context.settings);
  return listing([table], { Table: text(table.name), "Create Table": text(sql) });
}

function showCreateView(view: Listed, { access, database, settings }: SessionContext): Listing {
  if (view.kind !== "view") throw ddlErrors.wrongKind(`${view.database}.${view.name}`, "VIEW");
  access.require("SHOW VIEW", view.database, view.name);
  return listing([view], {
    View: text(view.name),
    "Create View": text(inSessionQuotes(createViewSql(view, database), settings)),
    character_set_client: text("utf8mb4"),
    collation_connection: text(defaultCollationName),
  });
}
