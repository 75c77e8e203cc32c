/**
 * Counts a table's rows on both sides while it is replicated. That finds lost and doubled rows anywhere in it, and needs no key.
 *
 *   caught up ──▶ count both sides ──▶ read the binlog since ──▶ a gap counts only if those changes cannot explain it
 */
import type { World } from "@skein/base";
import { MysqlServerError } from "@skein/mysql";
import { isStructureChange } from "../target/target-errors.ts";
import type { Pairing } from "./catalog.ts";
import { ChangeLog, isAtOrAfter, type LogMark } from "./change-log.ts";
import { ChangeReader, Changes } from "./core/changes.ts";
import type { ComparedTable, Side } from "./core/compared-table.ts";
import type { Scope } from "./core/scope.ts";
import { hasHangingCommits } from "./hanging-commits.ts";
import type { Readers, Servers } from "./servers.ts";

export interface RowCounts {
  readonly source: number;
  readonly target: number;
}

export interface CountOptions {
  readonly world: World;
  /** With one source. */
  readonly servers: Servers;
  readonly scope: Scope;
  /** Others write to the target's table too, so only too few rows prove something. */
  readonly sharesTarget: boolean;
  /** Waits until the target has all that the source has now. */
  readonly caughtUp: () => Promise<LogMark>;
}

/** A count keeps the table's schema changes waiting, and every query behind them. */
const countSecondsMax = 2;
/** MariaDB's and MySQL's, and that of MySQL's parallel count. */
const timeoutErrors = [1969, 3024, 1317];
const changedRowsMax = 100_000;

/** Null if the counts prove nothing. A transaction is logged before it is visible, so a gap must show twice. */
export async function countRows(options: CountOptions, pairing: Pairing, signal: AbortSignal): Promise<RowCounts | null> {
  const first = await countOnce(options, pairing, signal);
  if (first === null || first.source === first.target) return first;
  if (await hasHangingCommits(options.world.clock, options.servers.at(0), signal)) return null;
  const second = await countOnce(options, pairing, signal);
  // A MERGE table and its parts change by each other's events.
  const hasAliases = pairing.table?.sources.some(({ definition }) => /myisam/i.test(definition.engine ?? "")) === true;
  return hasAliases && (second?.source !== first.source || second.target !== first.target) ? null : second;
}

async function countOnce(
  { world, servers, scope, sharesTarget, caughtUp }: CountOptions,
  pairing: Pairing,
  signal: AbortSignal,
): Promise<RowCounts | null> {
  if (pairing.table === null) return null;
  const log = new ChangeLog(world, servers.at(0), await caughtUp());
  const counts = await countBothSides(servers, pairing.table, signal);
  if (counts === null) return null;
  const { source, target } = counts;
  if (sharesTarget && target > source) return null;
  if (source === target) return { source, target };
  const [changes, end] = [new Changes(), await caughtUp()];
  await log.read(end, new ChangeReader(0, scope, [pairing]), changes, changedRowsMax, signal);
  if (!isAtOrAfter(log.mark, end) || changes.whole.size + changes.redefined.size > 0) return null;
  // An update may end a versioned row, or be applied as a delete and an insert.
  const changed = changes.counts.insert + changes.counts.update + changes.counts.delete;
  return Math.abs(source - target) > changed ? { source, target } : null;
}

/** Null if that takes too long. The target goes first, which spares the source a table that is too large. */
export async function countBothSides(servers: Readers, table: ComparedTable, signal: AbortSignal): Promise<RowCounts | null> {
  const target = await rowsIn(servers, [table.target], signal);
  const source = target === null ? null : await rowsIn(servers, table.sources, signal);
  return source === null || target === null ? null : { source, target };
}

async function rowsIn(servers: Readers, sides: readonly Side[], signal: AbortSignal): Promise<number | null> {
  const select = `/*M! SET STATEMENT max_statement_time = ${countSecondsMax} FOR */ SELECT /*+ MAX_EXECUTION_TIME(${countSecondsMax * 1000}) */`;
  let count = 0;
  try {
    for (const { server, sql } of sides)
      count += Number((await servers.at(server).pool.query(`${select} COUNT(*) FROM ${sql}`, signal)).rows[0]?.[0]);
    return count;
  } catch (error) {
    if (isStructureChange(error) || (error instanceof MysqlServerError && timeoutErrors.includes(error.errno))) return null;
    throw error;
  }
}
