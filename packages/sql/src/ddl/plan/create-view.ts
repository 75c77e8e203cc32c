import { type Ast, parseSqlQuery, qualifyTables, quoteIdentifier } from "@skein/mysql";
import { sameName } from "../../catalog/table.ts";
import type { PlanningContext } from "../../context/context.ts";
import { contextErrors } from "../../context/errors.ts";
import { prepareQuery } from "../../plan/prepare-query.ts";
import { ddlErrors } from "../errors.ts";
import type { JobPlan } from "../job.ts";
import type { Draft, FullName } from "./draft.ts";
import { withoutVariables } from "./expressions.ts";
import { checkDistinct, checkName, nameCharactersMax } from "./names.ts";
import { jobPlan } from "./steps.ts";

export function planCreateView(statement: Ast.CreateView, draft: Draft): JobPlan {
  const { context } = draft;
  const name = draft.resolve(statement.view, "CREATE VIEW");
  checkName(name.name, ddlErrors.badTableName);
  const database = draft.database(name.database).name;
  // With the old view gone, a query that refers to it fails instead of forming a cycle.
  removeOldView(name, statement.mode, draft);
  const planning = { ...withoutVariables(context), schema: draft.schema };
  const { columns } = prepareQuery(statement.query, planning);
  const columnNames = statement.columns ?? columns.map(usableName);
  if (columnNames.length !== columns.length) throw ddlErrors.viewColumnCount();
  for (const columnName of columnNames) checkName(columnName, ddlErrors.badColumnName);
  checkDistinct(columnNames, ddlErrors.duplicateColumn);
  const { security } = statement;
  const defaultDatabase = context.database ?? undefined;
  // Whoever reads the definition takes a bare name for a table of the view's own database.
  const isElsewhere = defaultDatabase !== undefined && !sameName(defaultDatabase, database);
  const written = isElsewhere ? qualifyTables(statement.querySql, defaultDatabase) : statement.querySql;
  const querySql = selectsStar(statement.query) ? withFixedColumns(written, planning) : written;
  draft.put({
    kind: "view",
    id: draft.newId,
    database,
    name: name.name,
    columnNames,
    querySql,
    defaultDatabase,
    security,
    definer: definerOf(statement, draft),
  });
  return jobPlan(draft, "create view", name);
}

function selectsStar(body: Ast.QueryBody): boolean {
  if (body.kind === "select") return body.items.some(({ kind }) => kind === "star");
  return selectsStar(body.kind === "query" ? body.body : body.left);
}

/** `*` must keep meaning today's columns when a table later gains or moves one. */
function withFixedColumns(querySql: string, planning: PlanningContext): string {
  const names = prepareQuery(parseSqlQuery(querySql), planning).columns.map(({ name }) => name);
  checkDistinct(names, ddlErrors.duplicateColumn);
  return `SELECT ${names.map(quoteIdentifier).join(", ")} FROM (${querySql}) AS selected`;
}

function removeOldView(name: FullName, mode: Ast.CreateView["mode"], draft: Draft): void {
  const old = draft.find(name);
  if (old === undefined && mode === "alter") throw contextErrors.noSuchTable(name.database, name.name);
  if (old === undefined) return;
  if (mode === "create") throw ddlErrors.tableExists(name.name);
  if (old.kind !== "view") throw ddlErrors.wrongKind(`${name.database}.${name.name}`, "VIEW");
  draft.context.access.require("DROP", name.database, name.name);
  draft.remove(old.id);
}

function usableName({ name }: { readonly name: string }, at: number): string {
  return name === "" || name.endsWith(" ") || name.length > nameCharactersMax ? `Name_exp_${at + 1}` : name;
}

function definerOf({ definer }: Ast.CreateView, { context: { access } }: Draft): Ast.Account {
  const { user, host } = definer === "currentUser" ? access.account : definer;
  if (user !== access.account.user || host !== access.account.host) access.require("SUPER");
  return { user, host };
}
