/** The part of rebuilt statements that concerns the tables of gh-ost and pt-online-schema-change. */

import {
  type DdlStatement,
  mapTables,
  outlineStatement,
  printStatement,
  type QueryEvent,
  quoteTable,
  statementRenames,
  statementTables,
  withDefaultSchema,
} from "@skein/mysql";
import type { OnlineDdlAction, OnlineDdlRecord } from "../../filter/core/online-ddl.ts";
import { bytesOf } from "../../target/core/meta-tables.ts";
import { excerpt } from "../core/excerpt.ts";
import { checkAlterOfKeptRows, strictForKeptRows } from "../ddl/checks/kept-rows.ts";
import { refuseOwnValues } from "../ddl/checks/refused-alters.ts";
import { refuseSharedAlter, warnOfPresentColumns } from "../ddl/checks/shared-tables.ts";
import { parseAsServer } from "../ddl/core/logged-statement.ts";
import type { PlaceName } from "../ddl/core/written-statement.ts";
import { type DdlHandlerOptions } from "../ddl/ddl-options.ts";
import { readNewSession, readServerDefaults } from "../ddl/server-defaults.ts";
import { checkToolValues, type ToolValuesOptions } from "./tool-values.ts";

/** Throws if a rename that involves a tool's tables is no swap that can be followed. */
export function checkSwap(options: DdlHandlerOptions, statement: DdlStatement, event: QueryEvent): void {
  if (options.online === null) return;
  const place = ({ schema, name }: { readonly schema?: string; readonly name: string }) => ({
    schema: schema ?? event.schema,
    table: name,
  });
  const renames = statementRenames(statement).map(({ from, to }) => ({ from: place(from), to: place(to) }));
  const { online, tables } = options;
  const isTools = renames.some(
    ({ from, to }) => online.isToolTable(from.schema, from.table) || online.isToolRename(from.schema, from.table, to.table),
  );
  if (isTools && renames.some(({ from, to }) => [from, to].some(({ schema, table }) => tables.isWanted(schema, table))))
    online.checkSwap(renames, excerpt(event.sql));
}

/** A swap is logged without the settings that only an ALTER uses. The tool's session had the source's defaults. */
export async function withToolSession(
  options: DdlHandlerOptions,
  { realSchema, realTable, ddls }: Extract<OnlineDdlAction, { readonly kind: "execute" }>,
  swap: QueryEvent,
  signal: AbortSignal,
): Promise<QueryEvent> {
  const source = await options.source();
  const { timeZone, explicitDefaultsForTimestamp } = await readNewSession(source, signal);
  const ids = new Map(options.collationNames.entries().map(([id, name]) => [name, id]));
  const collations = Object.entries((await readServerDefaults(source, signal)).collations).flatMap(([charset, name]) => {
    const collation = ids.get(name);
    return collation === undefined ? [] : { charset, collation };
  });
  const statements = () => ddls.flatMap((sql) => parseAsServer(sql, options));
  return {
    ...(await strictForKeptRows(options, { schema: realSchema, name: realTable }, statements, swap, signal)),
    timeZone: swap.timeZone ?? timeZone,
    explicitDefaultsForTimestamp: swap.explicitDefaultsForTimestamp ?? explicitDefaultsForTimestamp,
    defaultCollations: swap.defaultCollations.length > 0 ? swap.defaultCollations : collations,
  };
}

/** A saved statement, on the table whose name the shadow takes. That need not be the one that the tool worked on. */
export function onSwappedTable(
  { online }: Pick<DdlHandlerOptions, "online">,
  { record: { ghostSchema, ghostTable }, realSchema, realTable }: Extract<OnlineDdlAction, { readonly kind: "execute" }>,
  saved: DdlStatement,
): DdlStatement {
  const names = [ghostTable, online?.classify(ghostTable).realTable];
  return mapTables(withDefaultSchema(saved, ghostSchema), (schema, name) =>
    schema === ghostSchema && names.includes(name) ? { schema: realSchema, name: realTable } : { schema, name },
  );
}

/** Call before the ALTERs that a tool has run on its shadow table run on the real one. */
export async function checkTool(
  options: ToolValuesOptions,
  { ddls, ghostSchema, ghostTable }: OnlineDdlRecord,
  table: PlaceName,
  event: QueryEvent,
  signal: AbortSignal,
) {
  const { flavor, tables } = options;
  const isDue = tables.isWanted(table.schema, table.name) && !tables.isCopied(table.schema, table.name, event.end);
  const parsed = ddls.map((sql) => ({ sql, statements: parseAsServer(sql, options) }));
  for (const { sql, statements } of isDue ? parsed : []) {
    const outline = outlineStatement(sql, { flavor });
    if (outline !== null) await refuseOwnValues(options, outline, table, signal);
    await refuseSharedAlter(options, table, statements, { ...event, sql }, signal);
  }
  const statements = parsed.flatMap((each) => each.statements);
  await checkAlterOfKeptRows(options, table, () => statements, event, signal);
  if (isDue && !options.steps.isRepeat) await warnOfPresentColumns(options, table, statements, event, signal);
  await checkToolValues(options, { table, shadow: { schema: ghostSchema, name: ghostTable }, statements }, event, signal);
}

/** The copy takes a tool's tables like any others. They leave the target when the statement drops or renames them in the source. */
export async function dropCopiedToolTable(
  options: DdlHandlerOptions,
  statement: DdlStatement,
  event: QueryEvent,
  signal: AbortSignal,
): Promise<void> {
  const { online, tables, router, target } = options;
  const [table] = statement.kind === "dropTables" || statement.kind === "renameTables" ? statementTables(statement) : [];
  if (table === undefined) return;
  const { schema = event.schema, name } = table;
  if (online?.isToolTable(schema, name) !== true || !tables.wasCopiedBefore(schema, name, event.end)) return;
  const route = router.route(schema, name);
  // Under another name, it may hold the rows of real tables.
  if (route.table !== name) return;
  await target.ddl(bytesOf(`DROP TABLE IF EXISTS ${quoteTable(route.schema, name)}`), { signal, assignments: ["foreign_key_checks = 0"] });
  tables.forget();
}

/** What a single statement means for the record of a tool's run. */
export function toolAction(options: DdlHandlerOptions, statement: DdlStatement): OnlineDdlAction {
  const { online, flavor } = options;
  if (online === null) return { kind: "passThrough" };
  const [first] = statementTables(statement);
  if (first?.schema === undefined) return { kind: "passThrough" };
  const [rename] = statementRenames(statement);
  const isTools =
    statementTables(statement).some(({ schema = "", name }) => online.isToolTable(schema, name)) ||
    (rename !== undefined && online.isToolRename(first.schema, rename.from.name, rename.to.name));
  if (!isTools) return { kind: "passThrough" };
  const place = { schema: first.schema, table: first.name };
  if (rename !== undefined && (statement.kind !== "alterTable" || statement.changes.length === 1)) {
    return online.handle({
      kind: "rename",
      ...place,
      toSchema: rename.to.schema ?? first.schema,
      toTable: rename.to.name,
      sql: printStatement(statement, { dialect: flavor }),
    });
  }
  switch (statement.kind) {
    case "createTable":
    case "createTableLike":
      return online.handle({ kind: "create", ...place });
    case "dropTables":
      return online.handle({ kind: "drop", ...place });
    case "alterTable":
    case "createIndex":
    case "dropIndex": {
      const { realTable } = online.classify(first.name);
      const onReal = mapTables(statement, (schema, table) => ({ schema, name: table === first.name ? realTable : table }));
      return online.handle({ kind: "alter", ...place, sqlOnReal: printStatement(onReal, { dialect: flavor }) });
    }
    case "renameTables":
    case "truncateTable":
    case "createDatabase":
    case "alterDatabase":
    case "dropDatabase":
    case "other":
      // TRUNCATE and the like of a tool's own table are of no concern to the real one.
      return online.classify(first.name).kind === "real" ? { kind: "passThrough" } : { kind: "nothing" };
  }
}
