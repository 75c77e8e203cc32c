import { notSupported } from "@skein/expression";
import { buildTable, type CreateTable, type DdlStatement, renamedTable, type TableDefinition } from "@skein/mysql";
import { tableOf } from "../../catalog/build-schema.ts";
import { ddlErrors } from "../errors.ts";
import type { JobPlan } from "../job.ts";
import { autoIncrementSteps, buildDefinition } from "./definitions.ts";
import type { Draft, FullName } from "./draft.ts";
import { checkForeignKeys, checkReferencesTo } from "./foreign-keys.ts";
import { jobPlan, swapPhases } from "./steps.ts";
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
  return jobPlan(draft, "create table", name, swapPhases(draft, setUp));
}

function declared(statement: CreateTable, name: FullName, draft: Draft): TableDefinition {
  if (statement.asSelect !== undefined) throw notSupported("CREATE TABLE ... SELECT; create the table, then use INSERT ... SELECT");
  if (statement.partitioning !== undefined) throw notSupported("partitioned tables");
  if (statement.systemVersioning || statement.periods !== undefined) throw notSupported("system-versioned tables and periods");
  return buildDefinition(name, statement, draft, (context) => buildTable(name.database, statement, context));
}

function copied({ like }: CreateTableLike, { database, name }: FullName, draft: Draft): TableDefinition {
  const { definition } = draft.table(draft.resolve(like, "SELECT"));
  return renamedTable({ ...definition, foreignKeys: [] }, { schema: draft.database(database).name, name }, "mysql");
}
