/** What replication cannot make up for after a load, or after a copy that was made with another task file. */
import { anyCase, type Connection, type Position, quoteTable } from "@skein/mysql";
import { listTables } from "../../copy/source/source.ts";
import { dmErrors } from "../../errors.ts";
import type { TableFilter } from "../../filter/core/table-filter.ts";
import { renamesOf } from "../ddl/core/rename-evidence.ts";
import { concernedNames } from "../ddl/core/written-statement.ts";
import type { LogHistory } from "../log/log-history.ts";
import type { CopyWatermarks } from "../tables/tables.ts";
import type { RowWarnings } from "./row-warnings.ts";

export interface CopyFacts {
  readonly source: Connection;
  readonly history: Pick<LogHistory, "statementsSince">;
  readonly filter: TableFilter;
  readonly copy: CopyWatermarks;
  readonly start: Position;
  readonly warnings: RowWarnings;
}

export async function warnOfUncopiedTables(facts: CopyFacts, signal: AbortSignal): Promise<void> {
  const reason = "the copy or the dump lacks it, so it gets only later changes";
  for (const table of await uncopiedTables(facts, signal))
    facts.warnings.raise(`${table} ${reason}`, () => dmErrors.rowsInDoubt([table, reason]));
}

/** Quoted names. Those that have come to be since the dump get all their rows from the binlog. */
async function uncopiedTables({ source, history, filter, copy, start }: CopyFacts, signal: AbortSignal): Promise<Iterable<string>> {
  const { flavor } = source;
  const lacking = (await listTables(source, signal))
    .filter(({ schema, table, kind }) => kind !== "sequence" && filter.tableAllowed(schema, table) && copy.table(schema, table) === null)
    .map(({ schema, table }) => quoteTable(schema, table));
  // The statement may spell a name in another case than the server lists it.
  const open = new Map(lacking.map((name) => [anyCase(name), name]));
  if (open.size === 0) return [];
  for await (const { outline, defaultSchema } of history.statementsSince(start, signal)) {
    // MySQL logs IF NOT EXISTS even if the table exists.
    const creates = outline.what.startsWith("create table") && !(outline.ifExists && flavor === "mysql");
    const made = creates ? concernedNames(outline, defaultSchema).slice(0, 1) : renamesOf(outline, defaultSchema).map(({ to }) => to);
    for (const { schema, name } of made) open.delete(anyCase(quoteTable(schema, name)));
    if (open.size === 0) break;
  }
  return open.values();
}
