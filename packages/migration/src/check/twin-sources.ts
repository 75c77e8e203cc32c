/** Two sources may have one address, as when a source file was copied and only its id was changed. */
import type { CodedError, World } from "@skein/base";
import { quoteTable } from "@skein/mysql";
import { dmErrors } from "../errors.ts";
import { routedTables } from "../filter/core/table-selection.ts";
import { isOneServer } from "./same-server.ts";
import type { Source } from "./source-facts.ts";

/** For sources that bring one table of one server to the same place. */
export async function twinSourceRisks(world: World, sources: readonly Source[], signal: AbortSignal): Promise<CodedError[]> {
  if (sources.length < 2) return [];
  const risks: CodedError[] = [];
  // These tell most servers apart, so that many shards need no question for each pair.
  const byLabel = new Map<string, Source[]>();
  for (const source of sources) {
    const { rows } = await source.connection.query("SHOW VARIABLES WHERE Variable_name IN ('hostname', 'port', 'server_id')", signal);
    const label = JSON.stringify(rows);
    const alike = byLabel.get(label) ?? [];
    byLabel.set(label, [...alike, source]);
    for (const earlier of alike) {
      const table = sharedTable(earlier, source);
      if (table === undefined || !(await isOneServer(world, earlier.connection, source.connection, signal))) continue;
      risks.push(dmErrors.twinSources([earlier.subtask.sourceId, source.subtask.sourceId, table]));
      break;
    }
  }
  return risks;
}

function sharedTable(one: Source, other: Source): string | undefined {
  const targetsOf = (source: Source) =>
    new Map(routedTables(source).map(({ schema, table, route }) => [quoteTable(schema, table), quoteTable(route.schema, route.table)]));
  const others = targetsOf(other);
  return targetsOf(one)
    .entries()
    .find(([table, target]) => others.get(table) === target)?.[0];
}
