/** The accounts with which a task reads the old side. */
import { readGrants } from "../check/source-facts.ts";
import type { Pairing } from "../compare/catalog.ts";
import type { RunningTask } from "../compare/task-comparison.ts";
import { connect } from "../live/servers.ts";
import type { Account } from "./core/privileges.ts";

export interface OldAccount extends Account {
  readonly sourceId: string;
  /** Those with migrated tables. */
  readonly schemas: readonly string[];
}

/** In the order of the task's sources. */
export function readOldAccounts(
  { world, subtasks }: RunningTask,
  pairings: readonly Pairing[],
  signal: AbortSignal,
): Promise<OldAccount[]> {
  const tables = pairings.flatMap(({ sources }) => sources);
  return Promise.all(
    subtasks.map(async ({ sourceId, from }, at) => {
      await using connection = await connect(world, from, signal);
      const schemas = new Set(tables.filter(({ server }) => server === at).map(({ schema }) => schema));
      return { sourceId, schemas: [...schemas], flavor: connection.flavor, grants: await readGrants(connection, signal) };
    }),
  );
}
