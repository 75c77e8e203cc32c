/** An `incremental` task that starts before a DROP DATABASE never sees those of its tables that had no change in between. */
import { listTables } from "../copy/source.ts";
import { dmErrors } from "../errors.ts";
import type { DdlHandlerOptions } from "../sync/ddl-options.ts";
import { tableName } from "./core/group.ts";
import type { SourceShards } from "./source-shards.ts";

/** Call before the schema's known tables are dropped. The others stay, since a source that is not started may own them. */
export async function warnOfUnseenTables(
  { shards, target, router, tables, taskTables, definitions }: DdlHandlerOptions & { readonly shards: SourceShards },
  schema: string,
  signal: AbortSignal,
): Promise<void> {
  const known = new Set(shards.membersIn(schema).map((table) => tableName(shards.targetOf(table))));
  const unseen = (await listTables(target, signal))
    .filter((there) => tables.isWanted(schema, there.table) && tableName(router.route(schema, there.table)) === tableName(there))
    .map(tableName)
    .filter((name) => !known.has(name));
  const used = new Set(unseen.length === 0 ? [] : (await taskTables(signal)).map(({ route }) => tableName(route)));
  const reason = `the source has dropped the database ${schema}, but the target keeps this table, which the task has never seen there`;
  for (const name of unseen) if (!used.has(name)) definitions.warn(`${name} unseen`, () => dmErrors.rowsInDoubt([name, reason]));
}
