/** Definitions as the source has them now, read outside a snapshot. */
import type { Connection } from "@skein/mysql";
import { pastDeadlocks } from "../../target/show-create.ts";
import type { TableName } from "../core/snapshot-groups.ts";
import { readDefinition, type SourceDefinition } from "./source.ts";
import { sourceWork } from "./source-link.ts";

/** Queries in flight. */
const askedAhead = 50;

/** Null when the table is not there. */
export function presentDefinition(
  connection: Connection,
  { schema, table }: TableName,
  signal: AbortSignal,
): Promise<SourceDefinition | null> {
  return sourceWork(() => pastDeadlocks(() => readDefinition(connection, schema, table, signal)), signal);
}

/** The same for many tables, in few round trips. */
export async function readDefinitions<T extends TableName>(
  tables: readonly T[],
  connection: Connection,
  signal: AbortSignal,
): Promise<Map<T, SourceDefinition | null>> {
  const found = new Map<T, SourceDefinition | null>();
  for (let from = 0; from < tables.length; from += askedAhead) {
    const some = tables.slice(from, from + askedAhead);
    const definitions = await Promise.all(some.map((table) => presentDefinition(connection, table, signal)));
    for (const [index, table] of some.entries()) found.set(table, definitions[index] ?? null);
  }
  return found;
}
