/**
 * A dump reads its tables by name, long after its snapshot. A table that it has read is locked against DDL until the end, so a statement
 * that is logged in between came before the read: the files have its effect, and replication would repeat it.
 */
import type { World } from "@skein/base";
import { type Connection, comparePositions, outlineStatement, type Position, quoteTable, sqlModeNames } from "@skein/mysql";
import type { DbConfig } from "../config/subtask-config.ts";
import { endpointOf } from "../endpoint.ts";
import { dmErrors } from "../errors.ts";
import { keyOf } from "../sync/core/table-key.ts";
import { concernedNames } from "../sync/core/written-statement.ts";
import { LogHistory } from "../sync/log-history.ts";
import type { SourceTable } from "./source.ts";

/** Statements that only add something can be repeated. */
const movesValues = /\b(?:RENAME|EXCHANGE|CONVERT|CHANGE|MODIFY|DROP)\b/i;

interface Dumped {
  readonly tables: readonly SourceTable[];
  readonly start: Position;
  /** Read while the snapshot is still open. */
  readonly end: Position;
}

/** Throws 32001. */
export async function refuseChangedTables(
  world: World,
  from: DbConfig,
  source: Connection,
  { tables, start, end }: Dumped,
  signal: AbortSignal,
): Promise<void> {
  if (comparePositions(start, end) === 0) return;
  const { flavor } = source;
  const dumped = new Set(tables.map(({ schema, table }) => keyOf(schema, table)));
  const history = new LogHistory(world, endpointOf(from), async () => source);
  for await (const event of history.since({ ...start, gtidSet: null }, signal)) {
    if (comparePositions(event.end, end) > 0) return;
    if (event.kind !== "query" || !movesValues.test(event.sql)) continue;
    const outline = outlineStatement(event.sql, { flavor, sqlMode: sqlModeNames(event.sqlMode ?? 0n, flavor).join(",") });
    if (outline?.what !== "alter table" && outline?.what !== "rename table") continue;
    const changed = concernedNames(outline, event.schema).find(({ schema, name }) => dumped.has(keyOf(schema, name)));
    if (changed !== undefined)
      throw dmErrors.dumpRun([
        `${quoteTable(changed.schema, changed.name)} was renamed or altered during the dump; resume the task to dump again`,
      ]);
  }
}
