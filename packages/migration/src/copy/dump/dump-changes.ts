/**
 * A dump reads its tables by name, long after its snapshot. A table that it has read is locked against DDL until the end, so a statement
 * that is logged in between came before the read: the files may have its effect, and replication would repeat it.
 */
import { isCodedError, type World } from "@skein/base";
import { type AlterChange, type Connection, comparePositions, type Position, type QueryEvent, quoteTable } from "@skein/mysql";
import type { DbConfig } from "../../config/subtask-config.ts";
import { endpointOf } from "../../endpoint.ts";
import { dmErrors } from "../../errors.ts";
import { type LoggingServer, outlineEvent, parseEvent } from "../../sync/ddl/core/logged-statement.ts";
import { concernedNames, type PlaceName } from "../../sync/ddl/core/written-statement.ts";
import { readLoggingServer } from "../../sync/ddl/server-defaults.ts";
import { LogHistory } from "../../sync/log/log-history.ts";
import { foldedKeyOf } from "../../sync/rows/core/table-key.ts";
import type { SourceDefinition, SourceTable } from "../source/source.ts";

interface Dumped {
  readonly tables: readonly SourceTable[];
  /** Those that were gone when their turn came, by `foldedKeyOf`. */
  readonly missed: ReadonlySet<string>;
  readonly start: Position;
  /** Read while the snapshot is still open. */
  readonly end: Position;
}

/** The snapshot's as long as the table still has its columns, so that replication can add what came later. Throws 32001. */
export function definitionToDump(atSnapshot: SourceDefinition, present: SourceDefinition): SourceDefinition {
  if (present.definition.engine !== atSnapshot.definition.engine) throw changedDuringDump(present.definition, "moved to another engine");
  const columnsOf = ({ definition }: SourceDefinition) => definition.columns.map(({ name, type }) => JSON.stringify([name, type]));
  const kept = new Set(columnsOf(present));
  return columnsOf(atSnapshot).every((column) => kept.has(column)) ? atSnapshot : present;
}

/** Throws 32001. */
export async function refuseChangedTables(
  world: World,
  from: DbConfig,
  source: Connection,
  { tables, missed, start, end }: Dumped,
  signal: AbortSignal,
): Promise<void> {
  if (comparePositions(start, end) === 0) return;
  const server = await readLoggingServer(source, signal);
  const dumped = new Set(tables.map(({ schema, table }) => foldedKeyOf(schema, table)));
  const written = new Set<string>();
  const history = new LogHistory(world, endpointOf(from), async () => source);
  for await (const event of history.since({ ...start, gtidSet: null }, signal)) {
    if (comparePositions(event.end, end) > 0) return;
    if (event.kind === "rows") written.add(foldedKeyOf(event.table.schema, event.table.table));
    if (event.kind !== "query" || event.role !== "statement") continue;
    const outline = outlineEvent(event, server);
    if (outline?.what === "drop table" || outline?.what === "create table") {
      // The dump lacks a dropped table. That is right unless it has rows to replay, or is back.
      const matters = (key: string) => missed.has(key) && (outline.what === "create table" || written.has(key));
      const lost = concernedNames(outline, event.schema).find(({ schema, name }) => matters(foldedKeyOf(schema, name)));
      if (lost !== undefined) throw changedDuringDump(lost, "dropped");
    }
    if (outline?.what === "drop database") {
      const dropped = foldedKeyOf(outline.names[0]?.schema ?? event.schema, "");
      const lost = tables.find(({ schema, table }) => {
        const key = foldedKeyOf(schema, table);
        return key.startsWith(dropped) && missed.has(key) && written.has(key);
      });
      if (lost !== undefined) throw changedDuringDump({ schema: lost.schema, name: lost.table }, "dropped");
    }
    if (outline?.what !== "alter table" && outline?.what !== "rename table") continue;
    const changed = concernedNames(outline, event.schema).find(({ schema, name }) => dumped.has(foldedKeyOf(schema, name)));
    if (changed !== undefined && !isRepeatable(event, server)) throw changedDuringDump(changed, "renamed or altered");
  }
}

const changedDuringDump = ({ schema, name }: PlaceName, how: string) =>
  dmErrors.dumpRun([`${quoteTable(schema, name)} was ${how} during the dump; resume the task to dump again`]);

/** They only add something, or change defaults and options. */
const harmlessChanges: ReadonlySet<AlterChange["kind"]> = new Set([
  "addCheck",
  "addColumn",
  "addIndex",
  "addPartition",
  "addPeriod",
  "alterCheck",
  "alterColumnDefault",
  "alterColumnVisibility",
  "alterIndexVisibility",
  "maintainPartition",
  "maintenance",
  "options",
]);

function isRepeatable(event: QueryEvent, server: LoggingServer): boolean {
  const keepsValues = ({ kind }: AlterChange) => harmlessChanges.has(kind);
  try {
    return parseEvent(event, server).every((statement) => statement.kind === "alterTable" && statement.changes.every(keepsValues));
  } catch (error) {
    if (isCodedError(error)) return false;
    throw error;
  }
}
