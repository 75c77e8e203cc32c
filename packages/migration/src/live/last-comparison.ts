/** Replication compares definitions once it has caught up with the source, which a task that ends by `--until` may never do. */
import { timeLimit } from "@skein/base";
import type { Position } from "@skein/mysql";
import { endpointOf } from "../endpoint.ts";
import { isServerFault } from "../errors.ts";
import { concernedNames } from "../sync/ddl/core/written-statement.ts";
import { LogHistory } from "../sync/log/log-history.ts";
import { foldedKeyOf } from "../sync/rows/core/table-key.ts";
import type { SyncUnit } from "../sync/sync-unit.ts";
import type { ReplicationOptions } from "./addition.ts";
import { connect } from "./servers.ts";

/** An application may be waiting for the task to finish. */
const comparingMsMax = 10_000;

export async function compareAtEnd(
  { world, config }: ReplicationOptions,
  unit: SyncUnit,
  end: Position,
  outer: AbortSignal,
): Promise<void> {
  using limit = timeLimit(world.clock, comparingMsMax, [outer]);
  const { signal } = limit;
  try {
    await using source = await connect(world, config.from, signal);
    const changed = await changedSince(new LogHistory(world, endpointOf(config.from), async () => source), end, signal);
    await unit.compareDefinitions((schema, table) => changed.has(foldedKeyOf(schema, table)), signal);
  } catch (error) {
    outer.throwIfAborted();
    if (!limit.isOver && !isServerFault(error)) throw error;
    world.log.warn("not all definitions were compared", { task: config.name, source: config.sourceId, error });
  }
}

/** The keys of tables, in lower case since the source may ignore it. */
async function changedSince(history: LogHistory, end: Position, signal: AbortSignal): Promise<Set<string>> {
  const changed = new Set<string>();
  for await (const { outline, defaultSchema } of history.statementsSince(end, signal))
    for (const { schema, name } of concernedNames(outline, defaultSchema)) changed.add(foldedKeyOf(schema, name));
  return changed;
}
