/** The definitions of many tables in few round trips. */
import type { Connection } from "@skein/mysql";
import type { TableName } from "../core/snapshot-groups.ts";
import { readDefinition, type SourceDefinition } from "./source.ts";
import { sourceWork } from "./source-link.ts";

/** Queries in flight. */
const askedAhead = 50;

export async function readDefinitions<T extends TableName>(
  tables: readonly T[],
  connection: Connection,
  signal: AbortSignal,
): Promise<Map<T, SourceDefinition | null>> {
  const found = new Map<T, SourceDefinition | null>();
  for (let from = 0; from < tables.length; from += askedAhead) {
    const some = tables.slice(from, from + askedAhead);
    const read = some.map((one) => readDefinition(connection, one.schema, one.table, signal));
    const definitions = await sourceWork(() => Promise.all(read), signal);
    for (const [index, table] of some.entries()) found.set(table, definitions[index] ?? null);
  }
  return found;
}
