/** A task can read what it writes if its target is its own source. It then changes the source without end. */
import { type CodedError, type World } from "@skein/base";
import { type Connection, quoteTable } from "@skein/mysql";
import { dmErrors } from "../errors.ts";
import { routedTables, selectionOf } from "../filter/core/table-selection.ts";
import { isOneServer } from "./same-server.ts";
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
