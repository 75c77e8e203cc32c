/** DROP DATABASE, where some of its tables have to stay in the target. */
import { type DdlStatement, type QueryEvent, quoteTable } from "@skein/mysql";
import { dmErrors } from "../../errors.ts";
import { tableName } from "../../shard/core/group.ts";
import { textLiteral, textOf } from "../../target/core/meta-tables.ts";
import { excerpt } from "../core/excerpt.ts";
import { refuseDropOfStrangers, refuseLossOfSchema } from "./checks/refused-drops.ts";
import { refuseSharedRemoval, refuseSharedSchema } from "./checks/shared-tables.ts";
import { type DdlHandlerOptions, type DdlOutcome, nothingDone } from "./ddl-options.ts";
import type { RebuiltDdl } from "./rebuilt/rebuilt-ddl.ts";

/**
 * A dropped schema keeps the tables that were copied after the statement, and those that a filter keeps from DROP TABLE. Null if it
 * can go as a whole.
 */
export async function dropSchemaPartly(
  options: DdlHandlerOptions,
  rebuilt: RebuiltDdl,
  schema: string,
  event: QueryEvent,
  signal: AbortSignal,
): Promise<DdlOutcome | null> {
  const { router, tables, target, eventFilter, foldName } = options;
  const isDuringCopy = tables.isDuringCopy(event.end);
  if (!isDuringCopy || foldName(router.routeSchema(schema)) === foldName(target.metaSchema))
    await refuseSharedSchema(options, schema, event, signal);
  const { rows } = await target.query(
    `SELECT TABLE_NAME FROM information_schema.TABLES WHERE TABLE_SCHEMA = ${textLiteral(router.routeSchema(schema))}`,
    signal,
  );
  const eventTypes = ["drop database", "drop table"];
  const isDropped = (name: string) => {
    if (tables.isCopied(schema, name, event.end)) return false;
    const table = quoteTable(schema, name);
    const { decision, eventType } = eventFilter.decideStatement({ schema, table: name, eventTypes, sql: `DROP TABLE ${table}` });
    if (decision === "error") throw dmErrors.eventFilter([eventType, table]);
    return decision === "do";
  };
  const seen = tables.seenIn(schema).names;
  // A target that ignores letter case lists its tables in lower case.
  const written = seen.map((name) => router.route(schema, name).table);
  const spellings = new Map(written.map((name) => [foldName(name), name]));
  // The target's names do not lead back to a table that a route renames, or puts into another schema.
  const copied = isDuringCopy ? seen.filter((name) => tables.isWanted(schema, name) && tables.current(schema, name) !== null) : [];
  const copiedTo = Map.groupBy(copied, (name) => tableName(router.route(schema, name)));
  // Filters know tables by their names in the source.
  const dropped = rows.flatMap(([name]) => {
    const listed = textOf(name ?? "");
    const there = { schema: router.routeSchema(schema), table: spellings.get(foldName(listed)) ?? listed };
    const known = copiedTo.get(tableName(there));
    const { names, isComplete } = known === undefined ? router.sourcesOf(schema, there) : { names: known, isComplete: true };
    if (!names.every(isDropped)) return [];
    if (isComplete || !eventFilter.dependsOnTable(schema, eventTypes)) return [names];
    const problem = `a filter may protect some of the tables that are routed to ${quoteTable(there.schema, there.table)}`;
    throw dmErrors.ddlJob(
      [excerpt(event.sql)],
      new Error(`${problem}; drop the tables that you do not need there by hand, and use \`binlog skip\``),
    );
  });
  const goesWhole = isDuringCopy
    ? dropped.length === rows.length && !tables.copiedAfter(event.end).some((table) => table.schema === schema)
    : dropped.length === rows.length || eventFilter.isEmpty;
  if (goesWhole) {
    if (isDuringCopy) await refuseSharedSchema(options, schema, event, signal);
    await refuseLossOfSchema(options, schema, event, signal);
    return null;
  }
  const gone = [...new Set([...dropped.flat(), ...copied.filter(isDropped)])].map((name) => ({ schema, name }));
  const routes = gone.map(({ name }) => router.route(schema, name));
  if (!isDuringCopy) await refuseDropOfStrangers(options, schema, routes, event, signal);
  await refuseSharedRemoval(options, "drop", gone, event, signal);
  const drop: DdlStatement = { kind: "dropTables", tables: gone, ifExists: true };
  return gone.length === 0 ? nothingDone : await rebuilt.run([drop], { ...event, foreignKeyChecks: false }, signal);
}
