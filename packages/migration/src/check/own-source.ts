/** A task whose target is its own source can read what it writes, and then fills the source without end. */
import type { CodedError, World } from "@skein/base";
import { type Connection, MysqlServerError, quoteTable } from "@skein/mysql";
import { dmErrors } from "../errors.ts";
import { routedTables, selectionOf } from "../filter/core/table-selection.ts";
import type { Source } from "./source-facts.ts";

export async function ownSourceFaults(world: World, source: Source, target: Connection, signal: AbortSignal): Promise<CodedError[]> {
  const { subtask, tables } = source;
  if (subtask.mode === "dump" || subtask.mode === "load") return [];
  const { filter } = selectionOf(subtask);
  const present = new Set(tables.map(({ schema, table }) => quoteTable(schema, table)));
  const isRead = (schema: string, table: string) =>
    subtask.mode === "full" ? present.has(quoteTable(schema, table)) : filter.tableAllowed(schema, table);
  const found = routedTables(source).find(({ route }) => isRead(route.schema, route.table));
  if (found === undefined || !(await isOneServer(world, source.connection, target, signal))) return [];
  return [dmErrors.ownSource([subtask.sourceId, quoteTable(found.route.schema, found.route.table)])];
}

/** Addresses have aliases and server ids repeat, but only one server sees its own named locks. False if it has none. */
async function isOneServer(world: World, one: Connection, other: Connection, signal: AbortSignal): Promise<boolean> {
  const name = `'skein ${Buffer.from(world.random.bytes(16)).toString("hex")}'`;
  try {
    await one.query(`SELECT GET_LOCK(${name}, 0)`, signal);
    const { rows } = await other.query(`SELECT IS_FREE_LOCK(${name})`, signal);
    await one.query(`SELECT RELEASE_LOCK(${name})`, signal);
    return rows[0]?.[0] === "0";
  } catch (error) {
    if (error instanceof MysqlServerError) return false;
    throw error;
  }
}
