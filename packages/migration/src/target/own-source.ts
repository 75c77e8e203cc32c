/** A task can read what it writes if its target is its own source. It then changes the source without end. */
import type { World } from "@skein/base";
import { type Connection, quoteIdentifier, quoteTable } from "@skein/mysql";
import { isOneServer } from "../check/same-server.ts";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { dmErrors } from "../errors.ts";
import { selectionOf } from "../filter/core/table-selection.ts";

type Server = Pick<Connection, "query" | "serverVersion">;

/** For a migrated table, or with an empty name for its schema. Throws 26157 if the task reads the place to which it goes. */
export type RefuseOwnSource = (schema: string, table: string) => void;

/** Null if the target is another server. The prechecks see only the tables that exist at the start. */
export async function guardOwnSource(
  world: World,
  config: SubtaskConfig,
  { source, target }: Readonly<Record<"source" | "target", Server>>,
  signal: AbortSignal,
): Promise<RefuseOwnSource | null> {
  if (source.serverVersion !== target.serverVersion || !(await isOneServer(world, source, target, signal))) return null;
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
