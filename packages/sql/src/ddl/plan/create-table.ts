import { notSupported } from "@skein/expression";
import { buildTable, type CreateTable, type DdlStatement, renamedTable, type TableDefinition } from "@skein/mysql";
import { tableOf } from "../../catalog/build-schema.ts";
import { withStoredDefault } from "../../write/literal-defaults.ts";
import { ddlErrors } from "../errors.ts";
import type { JobPlan } from "../job.ts";
import { autoIncrementSteps, buildDefinition } from "./definitions.ts";
import type { Draft, FullName } from "./draft.ts";
import { checkForeignKeys, checkReferencesTo } from "./foreign-keys.ts";
import { withSelectedColumns } from "./selected-columns.ts";
import { jobPlan, setGate, swapPhases } from "./steps.ts";
import { newTableEntry } from "./table-entries.ts";

type CreateTableLike = Extract<DdlStatement, { kind: "createTableLike" }>;

export function planCreateTable(statement: CreateTable | CreateTableLike, draft: Draft): JobPlan | undefined {
  const name = draft.resolve(statement.table, "CREATE");
  if (draft.find(name) !== undefined) return draft.refuseUnless(statement.ifNotExists, ddlErrors.tableExists(name.name));
  const definition = statement.kind === "createTable" ? declared(statement, name, draft) : copied(statement, name, draft);
  const entry = newTableEntry(draft.newId, definition, draft.context);
  draft.put(entry);
  checkForeignKeys(tableOf(entry), () => true, draft);
  checkReferencesTo(name, draft, ddlErrors.parentKeyMissing);
  const setUp = statement.kind === "createTable" ? autoIncrementSteps(statement.options, entry.id) : [];
  const sql = queryOf(statement);
  if (sql !== undefined) {
    draft.context.access.require("INSERT", name.database, name.name);
    // The gate step records the moment from which snapshots contain all rows.
    const { database, settings } = draft.context;
    setUp.push({ kind: "select", target: entry, sql, database, isReadCommitted: settings.isReadCommitted }, ...setGate("open"));
  }
  return jobPlan(draft, "create table", name, swapPhases(draft, setUp));
}

function queryOf(statement: CreateTable | CreateTableLike): string | undefined {
  return statement.kind === "createTable" ? statement.asSelect?.replace(/^AS\b/i, "") : undefined;
}

function declared(statement: CreateTable, name: FullName, draft: Draft): TableDefinition {
  if (statement.partitioning !== undefined) throw notSupported("partitioned tables");
  if (statement.systemVersioning || statement.periods !== undefined) throw notSupported("system-versioned tables and periods");
  const written = { ...statement, columns: statement.columns.map((column) => withStoredDefault(column, draft.context)) };
  const sql = queryOf(statement);
  const complete = sql === undefined ? written : withSelectedColumns(written, sql, draft);
  return buildDefinition(name, complete, draft, (context) => buildTable(name.database, complete, context));
}

function copied({ like }: CreateTableLike, { database, name }: FullName, draft: Draft): TableDefinition {
  const { definition } = draft.table(draft.resolve(like, "SELECT"));
  return renamedTable({ ...definition, foreignKeys: [] }, { schema: draft.database(database).name, name }, "mysql");
}
