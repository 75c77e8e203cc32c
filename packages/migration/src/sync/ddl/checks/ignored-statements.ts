/** Warnings for a statement that a filter ignores, where later changes then do something else in the target. */
import { type DdlStatement, isUnique, type QueryEvent, quoteIdentifier, quoteTable, statementRenames } from "@skein/mysql";
import { dmErrors } from "../../../errors.ts";
import { hasRows } from "../../../live/servers.ts";
import { retiredBy } from "../../../shard/core/change.ts";
import { bytesOf } from "../../../target/core/meta-tables.ts";
import { wouldPass } from "../core/judge-statement.ts";
import type { DdlHandlerOptions } from "../ddl-options.ts";

/** The source's keys are free again, unlike the target's. */
export async function warnOfKeptKeys(
  { tables, router, target, definitions, beforeExecute }: DdlHandlerOptions,
  statement: DdlStatement,
  event: QueryEvent,
  signal: AbortSignal,
): Promise<void> {
  if (statement.kind !== "truncateTable") return;
  const { schema = event.schema, name } = statement.table;
  const route = router.route(schema, name);
  if ((await tables.targetDefinition(route.schema, route.table, signal))?.indexes.some(isUnique) !== true) return;
  await beforeExecute();
  if (!(await hasRows(target, bytesOf(quoteTable(route.schema, route.table)), signal))) return;
  const table = quoteTable(schema, name);
  const gap =
    "a filter has kept its rows from a TRUNCATE, so a new row can take the key of a kept one, which stops the task or replaces that row";
  definitions.warn(`${table} ${gap}`, () => dmErrors.filterGap([table, gap]));
}

/** The definitions agree again once the partition with other bounds is dropped. */
export async function warnOfKeptPartitions(
  { tables, router, eventFilter, definitions }: DdlHandlerOptions,
  statement: DdlStatement,
  event: QueryEvent,
  signal: AbortSignal,
): Promise<void> {
  if (statement.kind !== "alterTable" || !statement.changes.some(({ kind }) => movingBounds.has(kind))) return;
  const { schema = event.schema, name } = statement.table;
  const passes = (verb: string) => wouldPass(eventFilter, { schema, name }, ["alter table", `${verb} table partition`]);
  if (!["drop", "truncate", "exchange"].some(passes)) return;
  const route = router.route(schema, name);
  if ((await tables.targetDefinition(route.schema, route.table, signal))?.partitioning === undefined) return;
  const table = quoteTable(schema, name);
  const gap = "a filter has kept its partitions as they were, so a later statement on one can remove other rows than in the source";
  definitions.warn(`${table} ${gap}`, () => dmErrors.filterGap([table, gap]));
}

const movingBounds: ReadonlySet<string> = new Set(["partitionBy", "addPartition", "coalescePartition", "reorganizePartition"]);

/** If it gives a name to another table or column, the target keeps the old one under that name. */
export async function warnOfReusedNames(
  { tables, router, definitions }: DdlHandlerOptions,
  statement: DdlStatement,
  event: QueryEvent,
  signal: AbortSignal,
): Promise<void> {
  const warn = (schema: string, table: string, what: string) => {
    const name = quoteTable(schema, table);
    const reason = `a filter ignored the statement that replaced ${what}`;
    definitions.warn(`${name} ${reason}`, () => dmErrors.rowsInDoubt([name, reason]));
  };
  for (const { to } of statementRenames(statement)) {
    const route = router.route(to.schema ?? event.schema, to.name);
    if ((await tables.targetDefinition(route.schema, route.table, signal)) !== null) warn(to.schema ?? event.schema, to.name, "the table");
  }
  if (statement.kind !== "alterTable") return;
  const retired = new Set(statement.changes.flatMap(retiredBy));
  const reused = statement.changes
    .flatMap((change) => (change.kind === "renameColumn" ? change.to : "column" in change ? change.column.name : []))
    .find((name) => retired.has(name.toLowerCase()));
  if (reused !== undefined) warn(statement.table.schema ?? event.schema, statement.table.name, `the column ${quoteIdentifier(reused)}`);
}
