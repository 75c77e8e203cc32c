/** Listings of databases, tables and views. */
import { defaultCollationName } from "@skein/expression";
import type { Database } from "../catalog/schema.ts";
import type { Table, View } from "../catalog/table.ts";
import type { PlanningContext, SessionContext } from "../context/context.ts";
import { nextAutoIncrement } from "../write/id-ranges.ts";
import { emptyFields, type Fields, integer, text, time } from "./fields.ts";

export const informationSchema: Database = { name: "information_schema", charset: "utf8mb4", collation: defaultCollationName };

export interface SystemView {
  readonly kind: "system";
  readonly database: string;
  readonly name: string;
}

export type Listed = Table | View | SystemView;

export interface TableItem {
  readonly table: Listed;
  readonly nextNumber?: bigint | undefined;
}

export function visibleDatabases({ schema, access }: PlanningContext): Database[] {
  // If `mysql` is listed, mariadb-dump --all-databases fails unless it finds the log tables there.
  const isListed = (name: string) => access.canSee(name) && (name !== "mysql" || schema.tables(name).length > 0);
  const all = [informationSchema, ...schema.databases().filter(({ name }) => isListed(name))];
  return all.sort((left, right) => (left.name < right.name ? -1 : 1));
}

export function visibleTables({ schema, access }: PlanningContext, database: string): (Table | View)[] {
  return schema.tables(database).filter((table) => access.canSee(table.database, table.name));
}

export async function nextNumberOf(table: Listed, { engine }: SessionContext): Promise<bigint | undefined> {
  const hasCounter = table.kind === "table" && table.columns.some((column) => column.autoIncrement);
  return hasCounter ? nextAutoIncrement(table, engine.cluster) : undefined;
}

export async function withNextNumbers(tables: readonly Listed[], context: SessionContext): Promise<TableItem[]> {
  const requestsMax = 64;
  const items: TableItem[] = [];
  for (let at = 0; at < tables.length; at += requestsMax) {
    const some = tables.slice(at, at + requestsMax);
    items.push(...(await Promise.all(some.map(async (table) => ({ table, nextNumber: await nextNumberOf(table, context) })))));
  }
  return items;
}

export const databaseFields = {
  CATALOG_NAME: text("def"),
  SCHEMA_NAME: text((database) => database.name),
  DEFAULT_CHARACTER_SET_NAME: text((database) => database.charset),
  DEFAULT_COLLATION_NAME: text((database) => database.collation),
  SQL_PATH: text(),
  DEFAULT_ENCRYPTION: text("NO"),
} satisfies Fields<Database>;

export const tableNameFields = {
  TABLE_CATALOG: text("def"),
  TABLE_SCHEMA: text(({ table }) => table.database),
  TABLE_NAME: text(({ table }) => table.name),
} satisfies Fields<{ readonly table: Listed }>;

const tableTypes = { table: "BASE TABLE", view: "VIEW", system: "SYSTEM VIEW" };

function ofBaseTable<V>(read: (table: Table) => V): (item: TableItem) => V | undefined {
  return ({ table }) => (table.kind === "table" ? read(table) : undefined);
}

/** Row counts and sizes are NULL, because no statistics are kept. */
export const tableFields = {
  ...tableNameFields,
  TABLE_TYPE: text(({ table }) => tableTypes[table.kind]),
  ENGINE: text(ofBaseTable(() => "InnoDB")),
  VERSION: integer(ofBaseTable(() => 10)),
  ROW_FORMAT: text(ofBaseTable(() => "Dynamic")),
  TABLE_ROWS: integer(),
  AVG_ROW_LENGTH: integer(),
  DATA_LENGTH: integer(),
  MAX_DATA_LENGTH: integer(),
  INDEX_LENGTH: integer(),
  DATA_FREE: integer(),
  AUTO_INCREMENT: integer(({ nextNumber }) => nextNumber),
  CREATE_TIME: time(),
  UPDATE_TIME: time(),
  CHECK_TIME: time(),
  TABLE_COLLATION: text(ofBaseTable(({ definition }) => definition.collation)),
  CHECKSUM: integer(),
  CREATE_OPTIONS: text(ofBaseTable(() => "")),
  TABLE_COMMENT: text(({ table }) => (table.kind === "table" ? (table.definition.comment ?? "") : "VIEW")),
  TIDB_TABLE_ID: integer(({ table }) => (table.kind === "system" ? undefined : table.id)),
} satisfies Fields<TableItem>;

export const tableStatusFields: Fields<TableItem> = {
  Name: tableFields.TABLE_NAME,
  Engine: tableFields.ENGINE,
  Version: tableFields.VERSION,
  Row_format: tableFields.ROW_FORMAT,
  Rows: tableFields.TABLE_ROWS,
  Avg_row_length: tableFields.AVG_ROW_LENGTH,
  Data_length: tableFields.DATA_LENGTH,
  Max_data_length: tableFields.MAX_DATA_LENGTH,
  Index_length: tableFields.INDEX_LENGTH,
  Data_free: tableFields.DATA_FREE,
  Auto_increment: tableFields.AUTO_INCREMENT,
  Create_time: tableFields.CREATE_TIME,
  Update_time: tableFields.UPDATE_TIME,
  Check_time: tableFields.CHECK_TIME,
  Collation: tableFields.TABLE_COLLATION,
  Checksum: tableFields.CHECKSUM,
  Create_options: tableFields.CREATE_OPTIONS,
  Comment: tableFields.TABLE_COMMENT,
};

/** A table without partitions has one row, with no partition name. */
export const partitionFields: Fields<TableItem> = {
  ...tableNameFields,
  ...emptyFields(`PARTITION_NAME SUBPARTITION_NAME PARTITION_ORDINAL_POSITION
    SUBPARTITION_ORDINAL_POSITION PARTITION_METHOD SUBPARTITION_METHOD PARTITION_EXPRESSION SUBPARTITION_EXPRESSION PARTITION_DESCRIPTION
    TABLE_ROWS AVG_ROW_LENGTH DATA_LENGTH MAX_DATA_LENGTH INDEX_LENGTH DATA_FREE CREATE_TIME UPDATE_TIME CHECK_TIME CHECKSUM
    PARTITION_COMMENT NODEGROUP TABLESPACE_NAME`),
};

export const viewFields: Fields<{ readonly table: View; readonly mayShow: boolean }> = {
  ...tableNameFields,
  VIEW_DEFINITION: text(({ table, mayShow }) => (mayShow ? table.querySql : "")),
  CHECK_OPTION: text("NONE"),
  IS_UPDATABLE: text("NO"),
  DEFINER: text(({ table: { definer } }) => `${definer.user}@${definer.host}`),
  SECURITY_TYPE: text(({ table }) => table.security.toUpperCase()),
  CHARACTER_SET_CLIENT: text("utf8mb4"),
  COLLATION_CONNECTION: text(defaultCollationName),
};
