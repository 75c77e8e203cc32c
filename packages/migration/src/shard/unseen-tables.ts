/** An `incremental` task that starts before a DROP DATABASE never sees those of its tables that had no change in between. */
import { listTables } from "../copy/source/source.ts";
import { dmErrors } from "../errors.ts";
import type { DdlHandlerOptions } from "../sync/ddl/ddl-options.ts";
import type { EventPlace } from "../sync/log/core/log-order.ts";
import { type TableRef, tableName } from "./core/group.ts";
import type { SourceShards } from "./source-shards.ts";

/** Call before the schema's known tables are dropped. The others stay, since a source that is not started may own them. */
export async function warnOfUnseenTables(
  { shards, target, router, tables, taskTables, foldName, definitions }: DdlHandlerOptions & { readonly shards: SourceShards },
  schema: string,
  event: EventPlace,
  signal: AbortSignal,
): Promise<void> {
  const listed = (table: TableRef) => foldName(tableName(table));
  const known = new Set(shards.membersIn(schema).map((table) => listed(shards.targetOf(table))));
  const isOwnName = (there: TableRef) =>
    tables.isWanted(schema, there.table) && listed(router.route(schema, there.table)) === listed(there);
  const mayLackMembers = shards.mayLackMembers(tables, schema, event);
  const unseen = (await listTables(target, signal))
    .filter((there) => isOwnName(there) || (mayLackMembers && router.mayFill(schema, there, foldName)))
    .map(listed)
    .filter((name) => !known.has(name));
  if (unseen.length === 0) return;
  const used = new Set([...shards.targets(), ...(await taskTables(signal)).map(({ route }) => route)].map(listed));
  for (const name of unseen) {
    if (used.has(name) && !mayLackMembers) continue;
    const kept = used.has(name)
      ? "this table keeps the rows of any shard that was in it"
      : "the target keeps this table, which the task has never seen there";
    definitions.warn(`${name} unseen`, () => dmErrors.rowsInDoubt([name, `the source has dropped the database ${schema}, but ${kept}`]));
  }
}
