/**
 * Reads go by name, even in a snapshot. If a table, a partition or a column gives up its name before its last chunk is read, the read shows
 * whatever has the name by then, without an error, and replication would repeat the change.
 */
import { isCodedError, Semaphore, type World } from "@skein/base";
import { type Connection, comparePositions, MysqlServerError, type Position, type QueryEvent } from "@skein/mysql";
import type { SubtaskConfig } from "../../config/subtask-config.ts";
import { endpointOf } from "../../endpoint.ts";
import { isServerFault } from "../../errors.ts";
import { retiredBy } from "../../shard/core/change.ts";
import { type LoggingServer, outlineEvent, parseEvent } from "../../sync/ddl/core/logged-statement.ts";
import { concernedNames } from "../../sync/ddl/core/written-statement.ts";
import { readLoggingServer } from "../../sync/ddl/server-defaults.ts";
import { orderSince } from "../../sync/log/core/log-order.ts";
import { LogHistory } from "../../sync/log/log-history.ts";
import { foldedKeyOf } from "../../sync/rows/core/table-key.ts";
import { countMoves, endOfLog, type SourceDefinition } from "./source.ts";

interface Run {
  readonly world: World;
  readonly config: SubtaskConfig;
}

export class NameChanges {
  readonly #run: Run;
  readonly #movesBefore: string | null;
  readonly #turn = new Semaphore(1);
  readonly #logged = new Map<string, { isHarmful: boolean }>();
  #readUpTo: Position;

  /** `position` is the low watermark, and `movesBefore` from `countEndedMoves` before it, or null if that is unknown. */
  constructor(run: Run, position: Position, movesBefore: string | null) {
    this.#run = run;
    this.#readUpTo = position;
    this.#movesBefore = movesBefore;
  }

  /** Whether a read of the table may show other values than replication expects. New columns and indexes do no harm. */
  async hasChanged(
    { definition, text }: SourceDefinition,
    present: SourceDefinition | null,
    connection: Connection,
    signal: AbortSignal,
  ): Promise<boolean> {
    // InnoDB refuses to read a table that was rebuilt since the snapshot. Other engines show their newest rows.
    if (present === null || present.definition.engine !== definition.engine) return true;
    const isAltered = present.text !== text;
    // The binlog is large, so it needs a reason to be read.
    if (!isAltered && (await countMoves(connection, signal)) === this.#movesBefore) return false;
    await this.#readLog(connection, signal).catch((error: unknown) => {
      signal.throwIfAborted();
      // Such a task needs no binlog, and warns of changed tables at its end.
      if (this.#run.config.mode !== "full" || !isServerFault(error)) throw error;
    });
    return this.#logged.get(foldedKeyOf(definition.schema, definition.name))?.isHarmful ?? isAltered;
  }

  async #readLog(connection: Connection, signal: AbortSignal): Promise<void> {
    const end = await endOfLog(connection, signal);
    using _turn = await this.#turn.acquire(signal);
    const { order, start } = orderSince(this.#readUpTo, this.#run.config.enableGtid);
    if (order.reaches(this.#readUpTo, end)) return;
    const server = await readLoggingServer(connection, signal);
    const history = new LogHistory(this.#run.world, endpointOf(this.#run.config.from), async () => connection);
    for await (const event of history.sinceAnywhere(start, signal)) {
      if (comparePositions(event.end, end) > 0) break;
      if (event.kind === "query" && event.role === "statement") this.#note(event, server);
    }
    this.#readUpTo = end;
  }

  #note(event: QueryEvent, server: LoggingServer): void {
    const outline = outlineEvent(event, server);
    if (outline === null || !/^(?:(?:alter|rename) table|(?:create|drop) index)$/.test(outline.what)) return;
    const keys = concernedNames(outline, event.schema).map(({ schema, name }) => foldedKeyOf(schema, name));
    const isHarmful = keys.length > 1 || retiresColumn(event, server);
    for (const key of keys) if (isHarmful || !this.#logged.has(key)) this.#logged.set(key, { isHarmful });
  }
}

/** Servers count a statement when it begins, and it may then wait long for a lock. Null unless all that are counted are seen to have ended. */
export async function countEndedMoves(connection: Connection, signal: AbortSignal): Promise<string | null> {
  const moves = await countMoves(connection, signal);
  try {
    // Without PROCESS the list just lacks the other sessions, whereas this view is refused.
    await connection.query("SELECT COUNT(*) FROM information_schema.INNODB_CMP", signal);
    const { rows } = await connection.query("SELECT LEFT(INFO, 4096) FROM information_schema.PROCESSLIST WHERE INFO IS NOT NULL", signal);
    return rows.some(([sql]) => /\b(?:ALTER|RENAME)\b/i.test(sql ?? "")) ? null : moves;
  } catch (error) {
    if (error instanceof MysqlServerError) return null;
    throw error;
  }
}

function retiresColumn(event: QueryEvent, server: LoggingServer): boolean {
  try {
    return parseEvent(event, server).some(
      (statement) => statement.kind === "alterTable" && statement.changes.flatMap(retiredBy).length > 0,
    );
  } catch (error) {
    if (isCodedError(error)) return true;
    throw error;
  }
}
