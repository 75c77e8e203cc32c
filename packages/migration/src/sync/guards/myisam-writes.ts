/**
 * No server logs a write through a temporary MERGE table, although it changes the MyISAM tables behind it. MyISAM tells its exact number
 * of rows and the time of its last write without a lock, so such a change shows at once and need not wait for the table's next sample.
 */
import { currentPosition, type Position, quoteText } from "@skein/mysql";
import type { Server, Servers } from "../../compare/servers.ts";
import type { Router } from "../../filter/core/router.ts";
import { bytesOf } from "../../target/core/meta-tables.ts";
import type { PlaceName } from "../ddl/core/written-statement.ts";
import { keyOf } from "../rows/core/table-key.ts";
import type { ComparisonQueue } from "./core/altered-tables.ts";

export interface MyisamWritesOptions {
  readonly router: Router;
  /** The source's MyISAM tables that are migrated. */
  readonly tables: () => readonly PlaceName[];
  readonly queue: ComparisonQueue;
  readonly hasApplied: (position: Position) => boolean;
}

interface TableState {
  readonly rows: number;
  /** Since its last write, by its own server's clock. Replication writes the target's table after the source's. */
  readonly idleSeconds: number;
}

const roundingSeconds = 1;
/** Each has to be opened, so more of them take turns. */
const tablesMax = 200;
const pollMs = 20;

export class MyisamWrites {
  readonly #options: MyisamWritesOptions;
  /** By `keyOf`. Filters and merges keep the two sides apart for good, so a table is compared again only after they have agreed. */
  readonly #apart = new Set<string>();
  #at = 0;

  constructor(options: MyisamWritesOptions) {
    this.#options = options;
  }

  /** Has the tables that seem to differ compared, and waits for that. */
  async check(servers: Servers, signal: AbortSignal): Promise<void> {
    const { router, queue, hasApplied } = this.#options;
    const places = this.#nextInTurn();
    if (places.length === 0) return;
    const routed = places.map(({ schema, name }) => router.route(schema, name)).map(({ schema, table }) => ({ schema, name: table }));
    const earlier = await statesOf(servers.target, routed, signal);
    const here = await statesOf(servers.at(0), places, signal);
    // Rows that are on their way explain any gap.
    if (!hasApplied(await positionOf(servers.at(0), signal))) return;
    const there = await statesOf(servers.target, routed, signal);
    const suspects = places.filter(({ schema, name }, at) => {
      const [key, source, target] = [keyOf(schema, name), here[at], there[at]];
      if (source == null || target == null || earlier[at]?.rows !== target.rows) return false;
      const isApart = source.rows !== target.rows || source.idleSeconds + roundingSeconds < target.idleSeconds;
      if (!isApart) this.#apart.delete(key);
      return isApart && !this.#apart.has(key);
    });
    for (const { schema, name } of suspects) this.#apart.add(keyOf(schema, name));
    queue.addRoutine(suspects);
    while (suspects.some((place) => queue.has(place))) await servers.clock.sleep(pollMs, signal);
  }

  #nextInTurn(): readonly PlaceName[] {
    const all = this.#options.tables();
    const from = this.#at < all.length ? this.#at : 0;
    const present = new Set(all.map(({ schema, name }) => keyOf(schema, name)));
    for (const key of this.#apart) if (!present.has(key)) this.#apart.delete(key);
    this.#at = from + tablesMax;
    return all.slice(from, this.#at);
  }
}

/** Null for a table that is gone or has another engine, whose count is a guess. */
async function statesOf({ pool }: Server, places: readonly PlaceName[], signal: AbortSignal): Promise<(TableState | null)[]> {
  const state = "MAX(CONCAT(TABLE_ROWS, ' ', TIMESTAMPDIFF(SECOND, UPDATE_TIME, NOW())))";
  const states = places.map(
    ({ schema, name }) =>
      `(SELECT ${state} FROM information_schema.TABLES WHERE TABLE_SCHEMA = ${quoteText(schema)} AND TABLE_NAME = ${quoteText(name)} AND ENGINE = 'MyISAM')`,
  );
  using lease = await pool.acquire(signal);
  // MySQL would answer with the figures of up to a day ago.
  if (lease.connection.flavor === "mysql") await lease.connection.execute("/*!80003 SET information_schema_stats_expiry = 0 */", signal);
  const [row = []] = (await lease.connection.query(bytesOf(`SELECT ${states.join(", ")}`), signal)).rows;
  return row.map((text) => {
    const [rows, idleSeconds] = text?.split(" ").map(Number) ?? [];
    return rows === undefined || idleSeconds === undefined ? null : { rows, idleSeconds };
  });
}

async function positionOf({ pool }: Server, signal: AbortSignal): Promise<Position> {
  using lease = await pool.acquire(signal);
  return await currentPosition(lease.connection, signal);
}
