/** A task whose target is its own source can read what it writes. It then changes the source without end. */
import type { CodedError, World } from "@skein/base";
import { type Connection, type ForeignKeyDefinition, quoteIdentifier, quoteTable, type TableDefinition } from "@skein/mysql";
import { isOneServer } from "../check/same-server.ts";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { dmErrors } from "../errors.ts";
import type { Router } from "../filter/core/router.ts";
import { routedTables, selectionOf } from "../filter/core/table-selection.ts";
import type { TableRef } from "../shard/core/group.ts";

type Servers = Readonly<Record<"source" | "target", Pick<Connection, "query" | "serverVersion">>>;

export async function isOwnSource(world: World, { source, target }: Servers, signal: AbortSignal): Promise<boolean> {
  return source.serverVersion === target.serverVersion && (await isOneServer(world, source, target, signal));
}

/** For the prechecks of a task within one server. A `full` task reads only the tables that exist at its start. */
export function ownSourceFaults(source: { readonly subtask: SubtaskConfig; readonly tables: readonly TableRef[] }): CodedError[] {
  const { subtask, tables } = source;
  if (subtask.mode === "dump" || subtask.mode === "load") return [];
  const { filter } = selectionOf(subtask);
  const present = new Set(tables.map(({ schema, table }) => quoteTable(schema, table)));
  const isRead = (schema: string, table: string) =>
    subtask.mode === "full" ? present.has(quoteTable(schema, table)) : filter.tableAllowed(schema, table);
  const found = routedTables(source).find(({ route }) => isRead(route.schema, route.table));
  return found === undefined ? [] : [dmErrors.ownSource([subtask.sourceId, quoteTable(found.route.schema, found.route.table)])];
}

/** For a migrated table, or with an empty name for its schema. Throws 26157 if the task reads the place to which it goes. */
export type RefuseOwnSource = (schema: string, table: string) => void;

/** Null if the target is another server. The prechecks see only the tables that exist at the start. */
export async function guardOwnSource(
  world: World,
  config: SubtaskConfig,
  servers: Servers,
  signal: AbortSignal,
): Promise<RefuseOwnSource | null> {
  if (!(await isOwnSource(world, servers, signal))) return null;
  const { filter, router } = selectionOf(config);
  return (schema, table) => {
    const route = table === "" ? { schema: router.routeSchema(schema), table } : router.route(schema, table);
    if (table === "" ? !filter.schemaAllowed(route.schema) : !filter.tableAllowed(route.schema, route.table)) return;
    const place = table === "" ? quoteIdentifier(route.schema) : quoteTable(route.schema, route.table);
    const workaround =
      "Please leave it out of the block-allow list, or route it to a name that the list leaves out. For a statement about a database, use `binlog skip`.";
    throw dmErrors.ownSource([config.sourceId, place]).with({ workaround });
  };
}

/** Within one server, a parent that no route moves is the application's own table. `there` is null if the target has no such table yet. */
export function liveParentRisks(own: TableDefinition, there: TableDefinition | null, router: Router): CodedError[] {
  const parentOf = (table: TableDefinition, key: ForeignKeyDefinition) =>
    [key.referencedSchema ?? table.schema, key.referencedTable] as const;
  const routed = (schema: string, table: string) => {
    const route = router.route(schema, table);
    return quoteTable(route.schema, route.table);
  };
  const referenced = new Set(
    there === null
      ? own.foreignKeys.map((key) => routed(...parentOf(own, key)))
      : there.foreignKeys.map((key) => quoteTable(...parentOf(there, key))),
  );
  const live = new Set(own.foreignKeys.map((key) => quoteTable(...parentOf(own, key)))).intersection(referenced);
  return [...live].map((parent) => dmErrors.liveParent([routed(own.schema, own.name), parent]));
}
