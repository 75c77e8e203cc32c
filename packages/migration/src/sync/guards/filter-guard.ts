/**
 * Users try a row filter out in their source, but the worker evaluates it, and no comparison of rows covers a filtered table. Servers differ
 * in collations, functions and conversions, so the source is asked for its own verdict on rows that the filters have judged.
 */
import { type Logger, timeLimit, type World } from "@skein/base";
import { createPool, type MysqlEndpoint, type Pool, quoteTable, type Row } from "@skein/mysql";
import { dmErrors, isServerFault } from "../../errors.ts";
import { type Disagreement, planCrossCheck } from "../../expression/core/cross-check.ts";
import { type Condition, JudgedRows } from "../../expression/core/judged-rows.ts";
import { ExpressionError } from "../../expression/core/parse.ts";
import { lenientMode } from "../../target/core/strictness.ts";
import type { PlaceName } from "../ddl/core/written-statement.ts";
import { lookRegularly } from "../look-regularly.ts";
import type { RowWarnings } from "./row-warnings.ts";

export interface FilterGuardOptions {
  readonly world: World;
  readonly log: Logger;
  readonly source: MysqlEndpoint;
  readonly warnings: RowWarnings;
}

const rhythm = { pauseMsMin: 500, pauseFactor: 20 };
const answerMsMax = 30_000;
const finishMsMax = 2000;

export class FilterGuard {
  readonly judged = new JudgedRows();
  readonly #options: FilterGuardOptions;
  /** An operator who has cleared a warning is not told the same again. */
  readonly #reported = new Set<string>();
  readonly #checked = new WeakSet<Condition>();

  constructor(options: FilterGuardOptions) {
    this.#options = options;
  }

  /** Tables with a condition that has not been checked once. */
  get waiting(): PlaceName[] {
    return this.judged.conditions.filter((condition) => !this.#checked.has(condition)).map(({ table }) => table);
  }

  /** `timezone` is that of the filters. */
  async watch(timezone: string, signal: AbortSignal): Promise<never> {
    const { world, log } = this.#options;
    await using pool = this.#createPool();
    return await lookRegularly({ clock: world.clock, log }, rhythm, () => this.#look(pool, timezone, signal), signal);
  }

  /** Checks the last rows when replication pauses or ends. */
  async finish(timezone: string, signal: AbortSignal): Promise<void> {
    using limit = timeLimit(this.#options.world.clock, finishMsMax, [signal]);
    try {
      await using pool = this.#createPool();
      await this.#look(pool, timezone, limit.signal);
    } catch (error) {
      if (!limit.isOver && !isServerFault(error)) throw error;
    }
  }

  #createPool(): Pool {
    const { world, source } = this.#options;
    return createPool(world, source, { mode: "text", connectionsMax: 1, session: { sql_mode: lenientMode } });
  }

  async #look(pool: Pool, timezone: string, signal: AbortSignal): Promise<void> {
    for (const condition of this.judged.conditions) {
      const rows = this.judged.rowsOf(condition);
      const table = quoteTable(condition.table.schema, condition.table.name);
      const key = `${table} filter ${condition.rule}`;
      const found = this.#reported.has(key) ? null : await this.#ask(pool, condition, rows, timezone, signal);
      this.judged.forget(condition, rows.length);
      this.#checked.add(condition);
      if (found === null) continue;
      this.#reported.add(key);
      this.#options.warnings.raise(key, () => dmErrors.filterDisagrees([condition.rule, table, found.values, found.isTrueInSource]));
    }
  }

  /** Throws while the source cannot be reached, so that the sample is kept. */
  async #ask(pool: Pool, condition: Condition, rows: readonly Row[], timezone: string, outer: AbortSignal): Promise<Disagreement | null> {
    const { world, log } = this.#options;
    using limit = timeLimit(world.clock, answerMsMax, [outer]);
    let isReached = false;
    try {
      using lease = await pool.acquire(limit.signal);
      const { connection } = lease;
      await connection.ping(limit.signal);
      isReached = true;
      const nowSeconds = Math.floor(world.clock.nowMs() / 1000);
      const check = planCrossCheck(condition, rows, { timezone, nowSeconds, isMariadb: connection.flavor === "mariadb" });
      await connection.execute(check.sessionSql, limit.signal);
      return check.disagreement((await connection.query(check.sql, limit.signal)).rows);
    } catch (error) {
      outer.throwIfAborted();
      if (!isReached && !limit.isOver) throw error;
      // A filter may use what its source lacks, such as `->>` in MariaDB.
      if (!limit.isOver && !isServerFault(error) && !(error instanceof ExpressionError)) throw error;
      log.debug("the source did not evaluate a filter", { filter: condition.rule, error });
      return null;
    }
  }
}
