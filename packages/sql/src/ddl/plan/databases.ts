/** CREATE, ALTER and DROP DATABASE. */
import { collationNamed, notSupported } from "@skein/expression";
import type { DatabaseOptions, DdlStatement } from "@skein/mysql";
import { sameName } from "../../catalog/table.ts";
import { databaseOf } from "../../context/database-of.ts";
import type { Privilege } from "../../context/privileges.ts";
import { ddlErrors } from "../errors.ts";
import type { JobPlan } from "../job.ts";
import type { Draft } from "./draft.ts";
import { removeTables } from "./drop-tables.ts";
import { checkName, chosenCollation } from "./names.ts";
import { jobPlan } from "./steps.ts";

export function planCreateDatabase(statement: Extract<DdlStatement, { kind: "createDatabase" }>, draft: Draft): JobPlan | undefined {
  const { name, options, ifNotExists } = statement;
  authorize(name, "CREATE", draft);
  checkName(name, ddlErrors.badDatabaseName);
  // Not claimed in this case: applications run CREATE DATABASE IF NOT EXISTS at every start, and must not wait for a long job.
  if (draft.schema.database(name) !== undefined) return draft.refuseUnless(ifNotExists, ddlErrors.databaseExists(name));
  draft.claim(name);
  draft.put({ kind: "database", id: draft.newId, name, ...charsetFrom(options, draft.context.settings.serverCollation) });
  return jobPlan(draft, "create schema", { database: name, name: "" });
}

export function planAlterDatabase(statement: Extract<DdlStatement, { kind: "alterDatabase" }>, draft: Draft): JobPlan {
  const name = databaseOf({ schema: statement.name }, draft.context);
  authorize(name, "ALTER", draft);
  draft.claim(name);
  const database = draft.database(name);
  draft.put({ ...database, ...charsetFrom(statement.options, database.collation) });
  return jobPlan(draft, "alter schema", { database: database.name, name: "" });
}

export function planDropDatabase({ name, ifExists }: Extract<DdlStatement, { kind: "dropDatabase" }>, draft: Draft): JobPlan | undefined {
  authorize(name, "DROP", draft);
  if (sameName(name, "mysql")) throw ddlErrors.systemDatabase(name);
  draft.claim(name);
  if (draft.schema.database(name) === undefined) return draft.refuseUnless(ifExists, ddlErrors.noDatabaseToDrop(name));
  removeTables(draft.schema.tables(name), draft);
  draft.remove(draft.database(name).id);
  return jobPlan(draft, "drop schema", { database: name, name: "" });
}

function authorize(name: string, privilege: Privilege, draft: Draft): void {
  draft.context.access.require(privilege, name);
  if (sameName(name, "information_schema")) throw ddlErrors.systemDatabase(name);
}

function charsetFrom(options: DatabaseOptions, fallback: string): { charset: string; collation: string } {
  if (options.comment !== undefined) throw notSupported("comments on databases");
  const refused = options.other?.find((option) => !/ENCRYPTION\W+N'$|READ ONLY\W+(0|DEFAULT)$/i.test(option));
  if (refused !== undefined) throw notSupported(`the database option ${refused}`);
  const { charset, name } = collationNamed(chosenCollation(options) ?? fallback);
  return { charset, collation: name };
}
