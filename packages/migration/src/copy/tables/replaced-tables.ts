/**
 * Log rotation gives the name of a copied table to another (`RENAME TABLE u TO u_old, n TO u`). Replication cannot follow that during the
 * copy, since it has no rows of `n`. So `u` is copied again. A rename that is missed here stops replication with 36061.
 * The same goes for `CREATE TABLE u LIKE u_old`, whose pattern the target lacks, or has as it was later.
 */
import { type Connection, type Position, type QueryEvent, type StatementOutline } from "@skein/mysql";
import { endpointOf } from "../../endpoint.ts";
import { isServerFault } from "../../errors.ts";
import { createEventFilter } from "../../filter/core/event-filter.ts";
import { createOnlineTables, type OnlineTables } from "../../filter/core/online-ddl.ts";
import { type LoggingServer, outlineEvent } from "../../sync/ddl/core/logged-statement.ts";
import { renamesOf } from "../../sync/ddl/core/rename-evidence.ts";
import { concernedNames, type PlaceName } from "../../sync/ddl/core/written-statement.ts";
import { readLoggingServer } from "../../sync/ddl/server-defaults.ts";
import { orderSince } from "../../sync/log/core/log-order.ts";
import { LogHistory } from "../../sync/log/log-history.ts";
import { isSignedCreate, isToolTrigger } from "../../sync/online/tool-runs.ts";
import { keyOf } from "../../sync/rows/core/table-key.ts";
import { textOf } from "../../target/core/meta-tables.ts";
import { type CopyRun, type CopyTable, isMerged, restartsMax } from "../copy-run.ts";
import { countMoves } from "../source/source.ts";
import { copyAgain } from "./table-place.ts";

interface CopiedSource {
  readonly connection: Connection;
  readonly begin: Position;
  /** From `countMoves` before `begin`, or null if that is unknown. */
  readonly movesBefore: string | null;
}

/** Parks the finished tables that were replaced since `begin`. Every table is parked or finished before. */
export async function parkReplacedTables(run: CopyRun, source: CopiedSource, signal: AbortSignal): Promise<void> {
  const { config, world } = run;
  const replaced = new Set<CopyTable>();
  const eventFilter = createEventFilter(config.filters, config);
  try {
    for await (const { from, to, isCopiedBefore, sql, isLike } of loggedReplacements(run, source, signal)) {
      // A filter that keeps the table from being renamed is to keep its rows. Replication stops at the statement.
      if (eventFilter.decide({ schema: to.schema, table: to.name, eventType: "rename table", sql }) !== "do") continue;
      if (isLike && eventFilter.hasRulesFor(to.schema, to.name)) continue;
      const table = find(run, to);
      if (table?.state.kind === "finished" && isCopiedBefore(table) && !isCopiedBefore(find(run, from))) replaced.add(table);
    }
  } catch (error) {
    signal.throwIfAborted();
    // Replication reads the same events, and reports it if they are gone.
    if (!isServerFault(error)) throw error;
    world.log.warn("the copy could not look for renamed tables", { task: config.name, source: config.sourceId, error });
  }
  for (const table of replaced)
    if (table.restarts < restartsMax && !(await isMerged(run, table, signal))) await copyAgain(run, table, signal);
}

/** The binlog of a long copy is large, so it is read only if a table may have come, gone or been renamed since its first event. */
async function* loggedReplacements(run: CopyRun, { connection, begin, movesBefore }: CopiedSource, signal: AbortSignal) {
  const history = new LogHistory(run.world, endpointOf(run.config.from), async () => connection);
  const { onlineDdl, shadowTableRules, trashTableRules } = run.config;
  const shadows = onlineDdl ? new Shadows(createOnlineTables(shadowTableRules, trashTableRules)) : null;
  const server = await readLoggingServer(connection, signal);
  let isWorthReading = run.tables.some(({ row }) => row.state === "gone") || (await countMoves(connection, signal)) !== movesBefore;
  const { order, start } = orderSince(begin, run.config.enableGtid);
  let gtid: string | null = null;
  for await (const event of history.sinceAnywhere(start, signal)) {
    if (event.kind === "gtid") gtid = event.gtid;
    if (event.kind !== "query" && event.kind !== "rows") continue;
    isWorthReading ||= await hasNewerTable(run, connection, event.timestamp, signal);
    if (!isWorthReading) return;
    if (event.kind !== "query") continue;
    const outline = outlineOf(event, server);
    if (outline === null) continue;
    const place = { end: event.end, gtid };
    const isCopiedBefore = (table: CopyTable | undefined) => table?.row.low != null && !order.isCovered(place, table.row.low);
    shadows?.watch(outline, event);
    // Replication turns a tool's swap into an ALTER.
    for (const rename of renamesOf(outline, event.schema))
      if (shadows?.take(rename.from) !== true) yield { ...rename, isCopiedBefore, sql: event.sql, isLike: false };
    const [to] = concernedNames(outline, event.schema);
    const like = outline.names.find(({ role }) => role === "like");
    if (to !== undefined && like !== undefined && !outline.ifExists)
      yield { from: { schema: like.schema ?? event.schema, name: like.name }, to, isCopiedBefore, sql: event.sql, isLike: true };
  }
}

/** The shadow tables that a tool is seen to work on. A name alone proves nothing. */
class Shadows {
  readonly #tools: OnlineTables;
  readonly #seen = new Map<string, PlaceName & { isTools: boolean }>();

  constructor(tools: OnlineTables) {
    this.#tools = tools;
  }

  watch(outline: StatementOutline, { sql, schema }: QueryEvent): void {
    for (const shadow of this.#seen.values()) shadow.isTools ||= isToolTrigger(outline, sql, shadow.name);
    const [made] = outline.what.startsWith("create table") ? concernedNames(outline, schema) : [];
    if (made === undefined || this.#tools.classify(made.name).kind !== "shadow") return;
    this.#seen.set(keyOf(made.schema, made.name), { ...made, isTools: isSignedCreate(outline, sql) });
  }

  /** Forgets a table that is renamed. Returns whether it was a tool's. */
  take({ schema, name }: PlaceName): boolean {
    const shadow = this.#seen.get(keyOf(schema, name));
    this.#seen.delete(keyOf(schema, name));
    return shadow?.isTools === true;
  }
}

async function hasNewerTable(run: CopyRun, connection: Connection, sinceSeconds: number, signal: AbortSignal): Promise<boolean> {
  // The times of files come from a clock that may be a little behind the server's.
  const sql = `SELECT TABLE_SCHEMA, TABLE_NAME FROM information_schema.TABLES WHERE UNIX_TIMESTAMP(CREATE_TIME) >= ${sinceSeconds - 1}`;
  const { rows } = await connection.query(sql, signal);
  return rows.some(([schema, name]) => find(run, { schema: textOf(schema ?? ""), name: textOf(name ?? "") }) !== undefined);
}

function outlineOf(event: QueryEvent, server: LoggingServer): StatementOutline | null {
  if (event.role !== "statement" || !/\b(?:RENAME|CREATE)\b/i.test(event.sql)) return null;
  return outlineEvent(event, server);
}

function find({ tables }: CopyRun, { schema, name }: PlaceName): CopyTable | undefined {
  return tables.find((table) => table.schema === schema && table.table === name);
}
