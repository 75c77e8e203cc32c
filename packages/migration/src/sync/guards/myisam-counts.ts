/**
 * No server logs a write through a temporary MERGE table, although it changes the MyISAM tables behind it. MyISAM keeps an exact count of
 * its rows, which can be read without a lock, so such a change shows at once and need not wait for the table's next sample.
 */
import { currentPosition, type Position, quoteText } from "@skein/mysql";
import type { Server, Servers } from "../../compare/servers.ts";
import type { Router } from "../../filter/core/router.ts";
import { bytesOf } from "../../target/core/meta-tables.ts";
import type { PlaceName } from "../ddl/core/written-statement.ts";
import { keyOf } from "../rows/core/table-key.ts";
import type { ComparisonQueue } from "./core/altered-tables.ts";

export interface MyisamCountsOptions {
  readonly router: Router;
  /** The source's MyISAM tables that are migrated. */
  readonly tables: () => readonly PlaceName[];
  readonly queue: ComparisonQueue;
  readonly hasApplied: (position: Position) => boolean;
}

/** Each has to be opened, so more of them take turns. */
const tablesMax = 200;
const pollMs = 20;

export class MyisamCounts {
  readonly #options: MyisamCountsOptions;
  /** By `keyOf`. Filters and merges keep counts apart for good, so a table is compared again only after they have agreed. */
  readonly #apart = new Set<string>();
  #at = 0;

  constructor(options: MyisamCountsOptions) {
    this.#options = options;
  }

  /** Has the tables whose counts differ compared, and waits for that. */
  async check(servers: Servers, signal: AbortSignal): Promise<void> {
    const { router, queue, hasApplied } = this.#options;
    const places = this.#nextInTurn();
    if (places.length === 0) return;
    const routed = places.map(({ schema, name }) => router.route(schema, name)).map(({ schema, table }) => ({ schema, name: table }));
    const there = await countsOf(servers.target, routed, signal);
    const here = await countsOf(servers.at(0), places, signal);
    // Rows that are on their way explain any gap.
    if (!hasApplied(await positionOf(servers.at(0), signal))) return;
    const again = await countsOf(servers.target, routed, signal);
    const suspects = places.filter(({ schema, name }, at) => {
      const key = keyOf(schema, name);
      if (here[at] === null || there[at] === null || there[at] !== again[at]) return false;
      if (here[at] === there[at]) this.#apart.delete(key);
      return here[at] !== there[at] && !this.#apart.has(key);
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
async function countsOf({ pool }: Server, places: readonly PlaceName[], signal: AbortSignal): Promise<readonly (string | null)[]> {
  const counts = places.map(
    ({ schema, name }) =>
      `(SELECT MAX(TABLE_ROWS) FROM information_schema.TABLES WHERE TABLE_SCHEMA = ${quoteText(schema)} AND TABLE_NAME = ${quoteText(name)} AND ENGINE = 'MyISAM')`,
  );
  using lease = await pool.acquire(signal);
  // MySQL would answer with the counts of up to a day ago.
  if (lease.connection.flavor === "mysql") await lease.connection.execute("/*!80003 SET information_schema_stats_expiry = 0 */", signal);
  return (await lease.connection.query(bytesOf(`SELECT ${counts.join(", ")}`), signal)).rows[0] ?? [];
}

async function positionOf({ pool }: Server, signal: AbortSignal): Promise<Position> {
  using lease = await pool.acquire(signal);
  return await currentPosition(lease.connection, signal);
}
