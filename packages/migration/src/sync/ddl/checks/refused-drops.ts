/** A table that is dropped in the target may hold more than the source has lost. */
import { type QueryEvent, quoteTable, type ServerFlavor, type StatementOutline, statementTables } from "@skein/mysql";
import { readPlans } from "../../../copy/copy-plans.ts";
import { tableKind } from "../../../copy/core/row-rules.ts";
import { listTables, sourceTable } from "../../../copy/source/source.ts";
import { dmErrors } from "../../../errors.ts";
import { hasRows, rowsIfThere } from "../../../live/servers.ts";
import { tableName } from "../../../shard/core/group.ts";
import { textLiteral, textOf } from "../../../target/core/meta-tables.ts";
import { nullWhenClosed } from "../../../target/target-errors.ts";
import { excerpt } from "../../core/excerpt.ts";
import { keepsTarget, type Rename, renamesOf } from "../core/rename-evidence.ts";
import type { PlaceName } from "../core/written-statement.ts";
import type { DdlHandlerOptions } from "../ddl-options.ts";
import { LoggedDdl } from "../logged-ddl.ts";
import { isView } from "../source-views.ts";

/**
 * For a table that is renamed out of the task, or that the copy has brought under its new name. Throws 36061 if the target would lose
 * what the task did not put there, or the later copy itself.
 */
export async function refuseLossByRename(
  options: DdlHandlerOptions,
  { schema, name }: PlaceName,
  event: QueryEvent,
  signal: AbortSignal,
): Promise<void> {
  const { tables, router, foldName } = options;
  const { outline } = new LoggedDdl(options, event);
  const to = outline && renamesOf(outline, event.schema).find(({ from }) => from.schema === schema && from.name === name)?.to;
  if (to == null) return;
  const route = router.route(schema, name);
  if ((await tables.presentTargetDefinition(route.schema, route.table, signal)) === null) return;
  const refusal = (problem: string) => dmErrors.ddlJob([excerpt(event.sql)], new Error(problem));
  const [there, successor] = [tableName(route), tableName(router.route(to.schema, to.name))];
  const twin = tables.copiedAfter(event.end).find((each) => foldName(tableName(router.route(each.schema, each.table))) === foldName(there));
  if (twin !== undefined)
    throw refusal(
      `the copy has also written ${tableName(twin)} to ${there}, so deleted rows may remain; stop the task, empty the target's tables, and start it with --remove-meta`,
    );
  const { isTargetOurs, hadRows } = tables.originOf(schema, name);
  if (!tables.isWanted(to.schema, to.name)) {
    if (!hadRows) return;
    throw refusal(
      `${quoteTable(schema, name)} leaves the task, but ${there} had rows before the copy; rename or drop that table in the target, and use \`resume-task\``,
    );
  }
  if (!isTargetOurs)
    throw refusal(
      `the table was renamed during the copy, and ${there}, which the task did not create, would be dropped; move the rows, columns and indexes that you want to keep to ${successor}, drop ${there}, and use \`resume-task\``,
    );
}

/**
 * The tables in the target, by folded name, to which one of `schema` is known to go. Without a copy the task knows the tables that have
 * changed or were compared, and those that an earlier copy under its name has filled.
 */
export async function writtenTables({ tables, router, foldName, target }: DdlHandlerOptions, schema: string, signal: AbortSignal) {
  const { names, isComplete } = tables.seenIn(schema);
  const plans = isComplete ? [] : await readPlans(target, `id = ${textLiteral(target.sourceId)}`, signal);
  const copied = plans.flatMap((each) => (each.schema === schema ? each.plan.place : []));
  return new Set([...names.map((name) => tableName(router.route(schema, name))), ...copied].map(foldName));
}

/** Throws 36061 if one of these tables in the target has rows, and no table of `schema` is known to go there. */
export async function refuseDropOfStrangers(
  options: DdlHandlerOptions,
  schema: string,
  dropped: readonly { readonly schema: string; readonly table: string }[],
  event: QueryEvent,
  signal: AbortSignal,
): Promise<void> {
  const own = await writtenTables(options, schema, signal);
  for (const there of dropped)
    if (!own.has(options.foldName(tableName(there)))) await refuseIfFilled(options, there, "the task did not write there", event, signal);
}

/** Throws 36061 if a table that is dropped or emptied had rows before the copy, unless the task file lets the task replace those. */
export async function refuseLossOfEarlierRows(
  options: DdlHandlerOptions,
  names: readonly PlaceName[],
  event: QueryEvent,
  signal: AbortSignal,
): Promise<void> {
  const { tables, router, shards, onDuplicate } = options;
  // A shard cannot tell earlier rows from those of other shards, and removes none of a merged table.
  if (onDuplicate === "replace" || shards !== null) return;
  for (const { schema, name } of names)
    if (tables.wasCopiedBefore(schema, name, event.end) && tables.originOf(schema, name).hadRows)
      await refuseIfFilled(options, router.route(schema, name), "were there before the copy", event, signal);
}

/** Throws 36061 if the target's schema holds anything that the task did not put there. */
export async function refuseLossOfSchema(options: DdlHandlerOptions, schema: string, event: QueryEvent, signal: AbortSignal) {
  const { tables, router, target, foldName } = options;
  const dropped = router.routeSchema(schema);
  const lost = (await listTables(target, signal)).filter((there) => foldName(there.schema) === foldName(dropped) && there.kind === "table");
  await refuseDropOfStrangers(options, schema, lost, event, signal);
  const seen = tables.seenIn(schema).names.map((name) => ({ schema, name }));
  await refuseLossOfEarlierRows(options, seen, event, signal);
  await refuseDropOfPrograms(options, dropped, event, signal);
}

/** Throws 36061 if the target's schema has a view, routine or event. The task creates none. */
async function refuseDropOfPrograms({ target }: DdlHandlerOptions, schema: string, event: QueryEvent, signal: AbortSignal) {
  for (const kind of ["VIEW", "ROUTINE", "EVENT"]) {
    const prefix = kind === "VIEW" ? "TABLE" : kind;
    const sql = `SELECT ${prefix}_NAME FROM information_schema.${kind}S WHERE ${prefix}_SCHEMA = ${textLiteral(schema)} LIMIT 1`;
    const name = (await rowsIfThere(target, sql, signal))?.[0]?.[0];
    if (name === undefined) continue;
    const problem = `it would also drop the ${kind.toLowerCase()} ${quoteTable(schema, textOf(name))}, which the task did not create`;
    const advice = "drop or move it there and use `resume-task`, or keep the database with `binlog skip`";
    throw dmErrors.ddlJob([excerpt(event.sql)], new Error(`in the target, ${problem}; ${advice}`));
  }
}

async function refuseIfFilled(
  { target, tables, beforeExecute }: DdlHandlerOptions,
  there: { readonly schema: string; readonly table: string },
  whose: string,
  event: QueryEvent,
  signal: AbortSignal,
): Promise<void> {
  if (!(await hasRows(target, sourceTable(there.schema, there.table), signal))) return;
  // A MERGE table only shows the rows of its parts.
  const definition = await tables.presentTargetDefinition(there.schema, there.table, signal);
  if (definition !== null && tableKind(definition) === "merge") return;
  await beforeExecute();
  const problem = `it would drop or change ${tableName(there)}, which has rows that ${whose}`;
  const advice = "rename that table there and use `resume-task`, or do by hand what you need of the statement and use `binlog skip`";
  throw dmErrors.ddlJob([excerpt(event.sql)], new Error(`in the target, ${problem}; ${advice}`));
}

/** Throws 36061 if a statement that found no such table in the source would meet a dropped table that the target has kept. */
export async function refuseChangeOfDropped(
  options: DdlHandlerOptions,
  names: readonly PlaceName[],
  event: QueryEvent,
  signal: AbortSignal,
): Promise<void> {
  const { tables, omissions, router, shards } = options;
  for (const { schema, name } of shards === null ? names : [])
    if (!tables.isTracked(schema, name) && omissions.causesOf({ schema, name }).includes("dropped"))
      await refuseIfFilled(options, router.route(schema, name), "were kept when the source dropped the table", event, signal);
}

/** Throws 36061 if the source renames a view, which it logs like a table's rename, and the target has a table with rows under that name. */
export async function refuseRenameOfView(
  options: DdlHandlerOptions,
  renames: readonly Rename[],
  event: QueryEvent,
  signal: AbortSignal,
): Promise<void> {
  const { tables, router } = options;
  for (const { from } of renames.filter((rename) => !keepsTarget(options, rename))) {
    const { schema, name } = from;
    if (!tables.isWanted(schema, name) || tables.current(schema, name) !== null) continue;
    const route = router.route(schema, name);
    const there = await tables.presentTargetDefinition(route.schema, route.table, signal).catch(nullWhenClosed);
    if (there !== null && (await isView(options, from, signal)))
      await refuseIfFilled(options, route, "the task did not write there, since the source has a view of that name", event, signal);
  }
}

/** A source logs such a statement even if it has nothing of that name. MariaDB also logs all names of a DROP that has missed some. */
export function isConditional(
  { what, ifExists, orReplace, names }: StatementOutline,
  { allowsMissing = false }: QueryEvent,
  flavor: ServerFlavor,
): boolean {
  const mayHaveFailed = flavor === "mariadb" && what.startsWith("drop ") && names.filter(({ role }) => role === "subject").length > 1;
  return orReplace || mayHaveFailed || ((ifExists || allowsMissing) && !what.startsWith("create "));
}

/** The source may never have had these tables. With `shard-mode`, call once no shard is known to be there. */
export async function refuseConditionalChange(
  options: DdlHandlerOptions,
  names: readonly PlaceName[],
  event: QueryEvent,
  signal: AbortSignal,
): Promise<void> {
  const { tables, tracker, router } = options;
  for (const { schema, name } of names) {
    if (tracker.table(schema, name) !== undefined || tables.wasCopiedBefore(schema, name, event.end)) continue;
    const route = router.route(schema, name);
    const there = await tables.presentTargetDefinition(route.schema, route.table, signal).catch(nullWhenClosed);
    if (there !== null) await refuseDropOfStrangers(options, schema, [route], event, signal);
  }
}

/**
 * Throws 36061 if a target that ignores letter case may drop or rename a table with another spelling than a conditional statement, or one
 * about a schema, has. `names` is empty for a schema.
 */
export async function refuseDropOfTwin(
  options: DdlHandlerOptions,
  logged: LoggedDdl,
  names: readonly PlaceName[],
  signal: AbortSignal,
): Promise<void> {
  const { tables, tracker, router, foldName, lowerCaseTableNames, pending, source, beforeExecute } = options;
  const { outline, event } = logged;
  if (outline === null || lowerCaseTableNames !== 0 || foldName("A") === "A") return;
  const isCertain = !isConditional(outline, event, options.flavor);
  if (isCertain && outline.what !== "drop database" && outline.what !== "alter database") return;
  const database = names.length === 0 && logged.isLetPass() ? (outline.names[0]?.schema ?? event.schema) : null;
  const unknown = logged
    .unfiltered(names)
    .filter(({ schema, name }) => tables.isWanted(schema, name) && tracker.table(schema, name) === undefined);
  const dropped = (database === null ? unknown : [{ schema: database, name: "" }])
    .filter(({ schema, name }) => !tables.isCopied(schema, name, event.end))
    .map(({ schema, name }) => (name === "" ? router.routeSchema(schema) : tableName(router.route(schema, name))));
  if (dropped.length === 0) return;
  const present = (await listTables(await source(), signal)).map(({ schema, table }) => ({ schema, name: table }));
  // The source may have renamed or dropped the other table since.
  const changed = (await pending.list(signal)).flatMap(statementTables);
  // The source may also have created the schema's own tables again under the other spelling. One that it has moved there is tracked.
  const lost = new Set(isCertain && database !== null ? tables.seenIn(database).names : []);
  for (const { schema = event.schema, name } of [...present, ...changed]) {
    if (lost.has(name) && tracker.table(schema, name) === undefined) continue;
    const route = router.route(schema, name);
    const own = database === null ? tableName(route) : route.schema;
    if (dropped.includes(own) || !dropped.some((each) => foldName(each) === foldName(own)) || !tables.isWanted(schema, name)) continue;
    if ((await tables.presentTargetDefinition(route.schema, route.table, signal)) === null) continue;
    await beforeExecute();
    const problem = `the target ignores letter case, and would drop or change ${tableName(route)}`;
    const advice = "to keep that table as it is, use `binlog skip`; otherwise run the statement in the target, and use `resume-task`";
    throw dmErrors.ddlJob([excerpt(event.sql)], new Error(`${problem}; ${advice}`));
  }
}
