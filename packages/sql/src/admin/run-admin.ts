/** ADMIN statements and table maintenance. They run their own transactions. */

import type { Row } from "@skein/expression";
import type { Ast, TableName } from "@skein/mysql";
import type { Catalog } from "../catalog/catalog.ts";
import { catalogErrors } from "../catalog/errors.ts";
import { publicKeys, sameName, type Table } from "../catalog/table.ts";
import type { SessionContext } from "../context/context.ts";
import { databaseOf } from "../context/database-of.ts";
import { contextErrors } from "../context/errors.ts";
import { ok, type StatementResult, textResult } from "../context/result.ts";
import type { Ddl } from "../ddl/ddl.ts";
import { ddlErrors } from "../ddl/errors.ts";
import { historyIdsMax } from "../ddl/job-records.ts";
import { integer, listing, text } from "../introspection/fields.ts";
import { filterListing } from "../introspection/filter-listing.ts";
import { checkIndexes, entryColumns, listEntries } from "./check-indexes.ts";
import { checksumTable } from "./checksum.ts";
import { adminErrors } from "./errors.ts";
import { baseTable, holdTable } from "./held-table.ts";
import type { TableIndex } from "./index-facts.ts";
import { jobFields, listJobs } from "./list-jobs.ts";
import { cleanUpIndex, recoverIndex } from "./repair-index.ts";

type IndexStatement = Extract<Ast.Admin, { index: string }>;
type CheckIndex = Extract<Ast.Admin, { action: "checkIndex" }>;

export async function runAdmin(statement: Ast.Admin | Ast.MaintainTables, context: SessionContext, ddl: Ddl): Promise<StatementResult> {
  if (statement.kind === "maintainTables") return maintain(statement, context, ddl.catalog);
  context.access.require("SUPER");
  const { catalog } = ddl;
  switch (statement.action) {
    case "checkTable":
      for (const name of statement.tables) await check(name, undefined, context, catalog);
      return ok;
    case "checkIndex":
      return statement.ranges.length > 0
        ? showEntries(statement, context, catalog)
        : check(statement.table, statement.index, context, catalog);
    case "recoverIndex":
    case "cleanupIndex":
      return repair(statement, context, catalog);
    case "checksumTable":
      return checksum(statement.tables, context, catalog);
    case "showDdlJobs": {
      const jobs = await listJobs(context.engine, catalog.state, Math.min(statement.count ?? 10, historyIdsMax));
      return filterListing(listing(jobs, jobFields), statement, context);
    }
    case "cancelDdlJobs":
      return cancel(statement.ids, ddl);
  }
}

function namedIndex(table: Table, name: string): TableIndex {
  const index = publicKeys(table).find((key) => sameName(key.name, name));
  if (index === undefined) throw ddlErrors.unknownKey(name, table.name);
  if (index === table.primaryKey) throw adminErrors.clusteredKey(table.name);
  return { table, index };
}

async function check(name: TableName, index: string | undefined, context: SessionContext, catalog: Catalog): Promise<StatementResult> {
  await using held = await holdTable(name, "read", context, catalog);
  const { table, hold, snapshot } = held;
  const indexes = index === undefined ? table.indexes.filter(({ state }) => state === "public") : [namedIndex(table, index).index];
  await checkIndexes(table, indexes, snapshot).finally(() => hold.check());
  return ok;
}

function showEntries({ table, index, ranges }: CheckIndex, context: SessionContext, catalog: Catalog): StatementResult {
  const target = namedIndex(baseTable(table, catalog.schema, context), index);
  async function* batches(): AsyncGenerator<Row[]> {
    await using held = await holdTable(table, "read", context, catalog);
    if (held.table !== target.table) throw catalogErrors.definitionChanged(table.name);
    yield* listEntries(target, ranges, held.snapshot);
    held.hold.check();
  }
  return { kind: "rows", columns: entryColumns(target), batches: batches() };
}

async function repair({ action, table, index }: IndexStatement, context: SessionContext, catalog: Catalog): Promise<StatementResult> {
  await using held = await holdTable(table, "write", context, catalog);
  const target = namedIndex(held.table, index);
  const options = { ...context, deadlineMs: held.hold.deadlineMs, lockWaitMs: context.settings.rowLockWaitMs };
  if (action === "cleanupIndex") return listing([await cleanUpIndex(target, options)], { REMOVED_COUNT: integer((removed) => removed) });
  const total = await recoverIndex(target, options, (warning) => context.evaluation.warn(warning));
  return listing([total], { ADDED_COUNT: integer(({ added }) => added), SCAN_COUNT: integer(({ scanned }) => scanned) });
}

async function checksum(names: readonly TableName[], context: SessionContext, catalog: Catalog): Promise<StatementResult> {
  const sums = [];
  for (const name of names) {
    await using held = await holdTable(name, "read", context, catalog);
    sums.push({ table: held.table, ...(await checksumTable(held.table, held.snapshot)) });
    held.hold.check();
  }
  return listing(sums, {
    Db_name: text((sum) => sum.table.database),
    Table_name: text((sum) => sum.table.name),
    Checksum_crc64_xor: integer((sum) => sum.checksum),
    Total_kvs: integer((sum) => sum.pairs),
    Total_bytes: integer((sum) => sum.bytes),
  });
}

async function cancel(ids: readonly number[], ddl: Ddl): Promise<StatementResult> {
  const rows: string[][] = [];
  for (const id of ids)
    rows.push([String(id), (await ddl.cancel(id)) ? "successful" : "error: the job is not running, or has already committed"]);
  return textResult(["JOB_ID", "RESULT"], rows);
}

const maintenanceNotes = { ANALYZE: "This server keeps no table statistics", OPTIMIZE: "This server reclaims space in the background" };

/** As in MySQL, a table's problem is a row of the result, so that `mysqlcheck` continues with the next table. */
async function maintain({ action, tables }: Ast.MaintainTables, context: SessionContext, catalog: Catalog): Promise<StatementResult> {
  const rows: string[][] = [];
  for (const name of tables) {
    const subject = [`${databaseOf(name, context)}.${name.name}`, action.toLowerCase()];
    try {
      if (action === "CHECK") await check(name, undefined, context, catalog);
      else baseTable(name, context.schema, context);
      rows.push(action === "CHECK" ? [...subject, "status", "OK"] : [...subject, "note", maintenanceNotes[action]]);
    } catch (error) {
      if (![adminErrors.inconsistent, contextErrors.noSuchTable, ddlErrors.wrongKind].some((known) => known.is(error))) throw error;
      rows.push([...subject, "error", (error as Error).message]);
    }
  }
  return textResult(["Table", "Op", "Msg_type", "Msg_text"], rows);
}
