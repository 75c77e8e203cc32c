/**
 * The last line of defence against rows that differ without a trace in the binlog. After a schema change, each server has computed rows by
 * itself, by its own settings and rules. And at any time, above all before a start, somebody may have changed the target, the dump or the
 * task. No list of what can go wrong there is complete, so rows are compared beside replication.
 *
 *   marked ──▶ wait until replication has caught up ──▶ compare ──▶ a warning that stays until it is cleared
 */

import type { CodedError, Logger, World } from "@skein/base";
import type { Position } from "@skein/mysql";
import { caughtUpWithSequences } from "../../compare/carry-sequences.ts";
import { listTables, type Pairing, readCatalog } from "../../compare/catalog.ts";
import type { LogMark } from "../../compare/change-log.ts";
import { keysOfRows } from "../../compare/core/changes.ts";
import { bySourceKey, type ComparedTable, canBeSampled, nameOf } from "../../compare/core/compared-table.ts";
import { describeDifference } from "../../compare/core/rows.ts";
import { SampleWindow } from "../../compare/core/sample-window.ts";
import { type Scope, scopeOfTask } from "../../compare/core/scope.ts";
import { type Confirmed, LiveComparison, type LiveOptions, type WatchedTable } from "../../compare/live-comparison.ts";
import { isSmall, oneStatementRowsMax, sampleRows } from "../../compare/row-comparer.ts";
import { countRows, type RowCounts } from "../../compare/row-counts.ts";
import { createServers, type Servers } from "../../compare/servers.ts";
import { settle } from "../../compare/task-comparison.ts";
import type { SubtaskConfig } from "../../config/subtask-config.ts";
import { dmErrors, isServerFault } from "../../errors.ts";
import type { Router } from "../../filter/core/router.ts";
import { hasRows } from "../../live/servers.ts";
import type { TaskSubtasks } from "../../shard/key-collisions.ts";
import { bytesOf } from "../../target/core/meta-tables.ts";
import { comparedKey, countedKey, surplusKey } from "../../target/row-warning-store.ts";
import type { Target } from "../../target/target.ts";
import type { FilterEffects } from "../ddl/core/filter-effects.ts";
import type { PlaceName } from "../ddl/core/written-statement.ts";
import type { WrittenRows } from "../rows/core/written-rows.ts";
import type { Tables } from "../tables/tables.ts";
import { untilCaughtUp } from "./caught-up.ts";
import type { AlteredTable, ComparisonQueue } from "./core/altered-tables.ts";
import { mayHaveOthersRows } from "./others-rows.ts";
import type { RowWarnings } from "./row-warnings.ts";
import { StallAlarm } from "./stall-alarm.ts";

export interface RowGuardOptions {
  readonly world: World;
  readonly log: Logger;
  readonly config: SubtaskConfig;
  readonly subtasks: TaskSubtasks | undefined;
  readonly altered: ComparisonQueue;
  readonly written: WrittenRows;
  readonly warnings: RowWarnings;
  readonly target: Target;
  readonly isOtherFamily: boolean;
  readonly router: Router;
  readonly isMeantToKeepRows: (table: PlaceName) => boolean;
  readonly filterEffects: Pick<FilterEffects, "areIdle">;
  readonly tables: Pick<Tables, "isWanted" | "originOf">;
  readonly hasApplied: (position: Position) => boolean;
  /** Waits while the task is throttled. */
  readonly pace: ((signal: AbortSignal) => Promise<void>) | undefined;
}

/** `included`: the target has all the source's rows, and any others were ignored. */
type Finding = CodedError | "equal" | "included" | "unknown";

interface Turns {
  readonly window: SampleWindow;
  /** By the window's turn. An operator who has cleared a warning is not told the same again. */
  readonly reported: Map<number, string>;
  /** How many more rows the target had at the last count. */
  surplus: number;
}

const ownValues = "each server has converted or computed values by itself for an ALTER";

const gently = { keysOnly: false, lookupKeysMax: 500, lanes: 1, scanRestFactor: 0 };
/** The comparison rests this many times as long as it has worked. */
const restFactor = 3;
const restMsMax = 20_000;
const stretchMs = 1000;
/** Between two passes over all tables. With the rests, they take a hundredth of the time. */
const passPauseFactor = 25;
const passPauseMsMin = 60_000;
const passPauseMsMax = 86_400_000;
/** Any statement may have copied a table of this size too quickly for its duration to tell. */
const alteredRowsMax = 1_000_000;
/** A table that has no parts to take turns is compared whole in one of this many passes, which reads no more than samples would. */
const passesPerWhole = oneStatementRowsMax / sampleRows;
const pollMs = 200;
const retryMs = 5000;
const triesMax = 3;

export class RowGuard {
  readonly #options: RowGuardOptions;
  readonly #failures = new Map<string, number>();
  /** By the id of the target's table. */
  readonly #turns: Map<string, Turns>;
  #isListed: boolean;
  #nextPassMs: number;
  #passCount: number;

  /** `former`: the guard before replication began again by itself, which is no new start. */
  constructor(options: RowGuardOptions, former: RowGuard | null) {
    const left = former?.waiting ?? null;
    this.#turns = former === null ? new Map<string, Turns>() : former.#turns;
    this.#passCount = former === null ? 0 : former.#passCount;
    this.#options = options;
    this.#isListed = left !== null;
    this.#nextPassMs = options.world.clock.monotonicMs() + passPauseMsMin;
    options.altered.addRoutine(left ?? []);
  }

  /** Null until it knows which tables there are. */
  get waiting(): readonly AlteredTable[] | null {
    return this.#isListed ? this.#options.altered.all : null;
  }

  async watch(signal: AbortSignal): Promise<never> {
    const { world, log, altered, warnings } = this.#options;
    const alarm = new StallAlarm("rows", warnings);
    for (;;) {
      await world.clock.sleep(pollMs, signal);
      try {
        const startedMs = world.clock.monotonicMs();
        const isPass = !this.#isListed || startedMs >= this.#nextPassMs;
        if (isPass || altered.size > 0) await this.#round(isPass, signal);
        alarm.passed();
        const endedMs = world.clock.monotonicMs();
        if (!isPass) continue;
        this.#nextPassMs = endedMs + Math.min(passPauseMsMax, passPauseMsMin + (endedMs - startedMs) * passPauseFactor);
        this.#passCount++;
      } catch (error) {
        signal.throwIfAborted();
        // Replication has its own connections and decides whether a server is lost.
        if (!isServerFault(error)) throw error;
        log.warn("rows are compared later", { error });
        alarm.failed(error);
        await world.clock.sleep(retryMs, signal);
      }
    }
  }

  async #round(isPass: boolean, signal: AbortSignal): Promise<void> {
    const { world, config, altered, tables } = this.#options;
    await using servers = createServers(world, [config.from], config.to, 2);
    await this.#caughtUp(servers, signal);
    if (isPass) altered.addRoutine((await listTables(servers.at(0), signal)).filter(({ schema, name }) => tables.isWanted(schema, name)));
    this.#isListed = true;
    const byTarget = Map.groupBy(altered.all, ({ schema, name }) => this.#targetOf(schema, name));
    const pairings = await readCatalog({ servers, scopes: [this.#scope((id) => byTarget.has(id))], keysOnly: false }, new Map(), signal);
    if (isPass) for (const id of this.#turns.keys()) if (!byTarget.has(id)) this.#turns.delete(id);
    const byId = new Map(pairings.map((pairing) => [pairing.id, pairing]));
    // A statement that ran while the definitions were read has now replaced its tables' marks.
    await this.#caughtUp(servers, signal);
    if (isPass) this.#sampleWritten(pairings);
    let restedMs = world.clock.monotonicMs();
    for (const [id, marks] of byTarget) {
      if (world.clock.monotonicMs() - restedMs > stretchMs) {
        await this.#rest(stretchMs, signal);
        restedMs = world.clock.monotonicMs();
      }
      const pairing = byId.get(id);
      const isCurrent = () => marks.every((mark) => altered.isCurrent(mark));
      const finding = pairing !== undefined && isCurrent() ? await this.#examine(servers, pairing, marks, signal) : "unknown";
      if (!isCurrent()) continue;
      await this.#report(id, finding, signal);
      this.#turns.get(id)?.window.moveOn();
      if (isCurrent()) altered.remove(marks);
    }
  }

  #sampleWritten(pairings: readonly Pairing[]): void {
    const rowsOf = this.#options.written.take();
    for (const { id, table } of pairings) {
      const keys = table?.sources.flatMap((side) => keysOfRows(table, side, rowsOf(side.definition)) ?? []) ?? [];
      if (keys.length > 0) this.#turnsOf(id).window.extraKeys = keys;
    }
  }

  async #examine(servers: Servers, pairing: Pairing, marks: readonly AlteredTable[], signal: AbortSignal): Promise<Finding> {
    const { id, table } = pairing;
    const hasOwnValues = marks.some((mark) => mark.hasOwnValues);
    // The task filters its rows, or it has a warning about its definition.
    if (table === null) return hasOwnValues && pairing.isSkipped ? await this.#skipped(pairing, signal) : "unknown";
    try {
      const isRebuilt = marks.some((mark) => mark.isRebuilt);
      const isAltered = !marks.every((mark) => this.#options.altered.isRoutine(mark));
      const hasParts = table.hasShortRanges || bySourceKey(table) !== null;
      const isSmallerThan = (rowsMax?: number) => isSmall(servers, table, signal, rowsMax);
      const wantsAll = hasParts && (isRebuilt || (isAltered && (await isSmallerThan(alteredRowsMax))));
      const isWholeDue = !hasParts && (isAltered || this.#passCount % passesPerWhole === 1);
      const isWhole = (wantsAll && table.hasShortRanges) || (await isSmallerThan(isWholeDue ? oneStatementRowsMax : undefined));
      const sample = isWhole ? undefined : wantsAll ? new SampleWindow({ hasAllKeys: true }) : this.#turnsOf(id).window;
      const { areIdle } = this.#options.filterEffects;
      const sharesTarget = await mayHaveOthersRows(this.#options, pairing, signal);
      // One statement over a large table would keep the source's schema changes waiting, and every query behind them.
      const finding = isWhole || canBeSampled(table) ? await this.#compare(servers, pairing, { sample, sharesTarget }, signal) : "unknown";
      const isToCount = finding === "unknown" && sample?.turn === 0 && this.#options.warnings.get(comparedKey(id)) === null;
      const counts = isToCount ? await this.#count(servers, pairing, sharesTarget, signal) : null;
      await this.#caughtUp(servers, signal);
      // A filter has kept rows meanwhile.
      if (areIdle !== this.#options.filterEffects.areIdle) return await this.#examine(servers, pairing, marks, signal);
      if (counts !== null && marks.every((mark) => this.#options.altered.isCurrent(mark))) await this.#reportCounts(id, counts, signal);
      this.#failures.delete(id);
      return isRebuilt && !hasParts && !isWhole && finding === "unknown"
        ? await this.#unseen(servers, id, table, hasOwnValues, signal)
        : finding;
    } catch (error) {
      signal.throwIfAborted();
      const failures = (this.#failures.get(id) ?? 0) + 1;
      this.#failures.set(id, failures);
      if (!isServerFault(error) || failures < triesMax) throw error;
      this.#failures.delete(id);
      return dmErrors.rowsInDoubt([id, "they could not be compared"], error);
    }
  }

  async #skipped({ id, reason }: Pairing, signal: AbortSignal): Promise<Finding> {
    const { target, warnings } = this.#options;
    const isNew = warnings.get(comparedKey(id)) === null && (await hasRows(target, bytesOf(id), signal));
    return isNew ? dmErrors.rowsInDoubt([id, `${ownValues}, and they are not compared, since ${reason}`]) : "unknown";
  }

  /** A missed row also has its table compared whole, and brings a warning of its own. */
  async #unseen(servers: Servers, id: string, table: ComparedTable, hasOwnValues: boolean, signal: AbortSignal): Promise<Finding> {
    const { isOtherFamily, config, warnings } = this.#options;
    if ([comparedKey(id), surplusKey(id)].some((key) => warnings.get(key) !== null)) return "unknown";
    const doubt = (cause: string) =>
      dmErrors.rowsInDoubt([id, `${cause}, and the table is too large to be compared without a suitable key`]);
    if (isOtherFamily) return doubt("each family has rewritten them by its own rules");
    if (hasOwnValues) return doubt(ownValues);
    const hasTimestamps = table.target.definition.columns.some(({ type }) => type.name === "timestamp");
    const mayMove = config.flavor === "mysql" && hasTimestamps && (await hasSummerTime(servers, signal));
    return mayMove ? doubt("MySQL may have moved the times of the hour that repeats when summer time ends") : "unknown";
  }

  async #compare(
    servers: Servers,
    pairing: Pairing,
    { sample, sharesTarget }: Pick<LiveOptions, "sample" | "sharesTarget">,
    signal: AbortSignal,
  ): Promise<Finding> {
    const { world, warnings } = this.#options;
    const ends = () => caughtUpWithSequences(servers, [pairing], async () => [await this.#caughtUp(servers, signal)], signal);
    const scopes = [this.#scope((id) => id === pairing.id)];
    const rest = (workedMs: number, own: AbortSignal) => this.#rest(workedMs, own);
    // Each change of a parent would start the scan again. A cascade that is on its way has arrived by the second look.
    const alone = { ...pairing, ancestors: [] };
    const omitsDeletes = pairing.sources.some(({ schema, name }) => scopes[0]?.omits(schema, name, "delete"));
    const options = { world, servers, scopes, starts: await ends(), sharesTarget, omitsDeletes, sample, rest, ...gently };
    const live = new LiveComparison(options, [alone]);
    live.tables.get(pairing.id)?.ledger.changeAll();
    await settle(live, ends, signal);
    const confirmed = await lasting(live, ends, signal);
    const [first] = confirmed;
    if (first !== undefined)
      return dmErrors.comparedRowsDiffer([pairing.id, confirmed.length, describeDifference(first.table, first.difference)]);
    const standing = warnings.get(comparedKey(pairing.id));
    // A row also counts as equal once it is deleted, so all rows of a queue may still differ.
    const isEnough = ({ ledger }: WatchedTable) => ledger.wasEqual && !dmErrors.comparedRowsDiffer.is(standing);
    if (!live.open.every(isEnough)) return "unknown";
    if (sample === undefined) return sharesTarget ? "included" : "equal";
    // Looking up the source's keys says nothing about a row that an earlier comparison found only in the target.
    return sample.hasAllKeys && dmErrors.rowsInDoubt.is(standing) ? "included" : "unknown";
  }

  /** Null if the counts prove nothing. */
  async #count(servers: Servers, pairing: Pairing, sharesTarget: boolean, signal: AbortSignal): Promise<RowCounts | null> {
    const scope = this.#scope((id) => id === pairing.id);
    const caughtUp = () => this.#caughtUp(servers, signal);
    return await countRows({ world: this.#options.world, servers, scope, sharesTarget, caughtUp }, pairing, signal);
  }

  async #reportCounts(id: string, { source, target }: RowCounts, signal: AbortSignal): Promise<void> {
    const { warnings } = this.#options;
    const turns = this.#turnsOf(id);
    if (source === target) warnings.withdraw(countedKey(id));
    else if (turns.surplus !== target - source) warnings.raise(countedKey(id), () => dmErrors.rowCountsDiffer([id, source, target]));
    turns.surplus = target - source;
    await warnings.saveNew(this.#options.target, signal);
  }

  /** A warning is in the target before any checkpoint lacks the mark. */
  async #report(id: string, finding: Finding, signal: AbortSignal): Promise<void> {
    const { warnings, target } = this.#options;
    if (finding === "equal") for (const key of [surplusKey(id), countedKey(id)]) warnings.withdraw(key);
    if (finding === "equal" || finding === "included") {
      this.#turns.delete(id);
      return warnings.withdraw(comparedKey(id));
    }
    const { window, reported } = this.#turnsOf(id);
    if (finding === "unknown") return void reported.delete(window.turn);
    if (reported.values().some((detail) => detail === finding.detail)) return;
    reported.set(window.turn, finding.detail);
    warnings.raise(comparedKey(id), () => finding);
    if (dmErrors.comparedRowsDiffer.is(finding)) warnings.withdraw(surplusKey(id));
    await warnings.saveNew(target, signal);
  }

  #turnsOf(id: string): Turns {
    const turns = this.#turns.get(id) ?? { window: new SampleWindow(), reported: new Map(), surplus: 0 };
    this.#turns.set(id, turns);
    return turns;
  }

  async #rest(workedMs: number, signal: AbortSignal): Promise<void> {
    await this.#options.world.clock.sleep(Math.min(restMsMax, workedMs * restFactor), signal);
    await this.#options.pace?.(signal);
  }

  #caughtUp(servers: Servers, signal: AbortSignal): Promise<LogMark> {
    return untilCaughtUp(servers, this.#options.hasApplied, signal);
  }

  #targetOf(schema: string, name: string): string {
    const route = this.#options.router.route(schema, name);
    return nameOf({ schema: route.schema, name: route.table });
  }

  /** With every table that is merged into a chosen one. */
  #scope(isChosen: (targetId: string) => boolean): Scope {
    const { config, router, tables } = this.#options;
    return {
      ...scopeOfTask(config, { ignoresSurplus: true }),
      includes: (schema, name) => tables.isWanted(schema, name) && isChosen(this.#targetOf(schema, name)),
      route: (schema, name) => router.route(schema, name),
    };
  }
}

/** A row that cascades keep changing differs at every look, but with other values each time. */
async function lasting(live: LiveComparison, caughtUp: () => Promise<unknown>, signal: AbortSignal): Promise<Confirmed[]> {
  const earlier = new Set(live.confirmed.map(({ difference }) => JSON.stringify(difference)));
  if (earlier.size === 0) return [];
  await caughtUp();
  await live.check(signal);
  return live.confirmed.filter(({ difference }) => earlier.has(JSON.stringify(difference)));
}

/** In the zone that the source's sessions begin with. Rows may date from before a country gave it up. */
async function hasSummerTime(servers: Servers, signal: AbortSignal): Promise<boolean> {
  const noon = (day: string) => `TIME(CONVERT_TZ('${day} 12:00', '+00:00', @@global.time_zone))`;
  const differs = [2010, 2020, 2025].map((year) => `${noon(`${year}-01-01`)} <> ${noon(`${year}-07-01`)}`);
  return (await servers.at(0).pool.query(`SELECT ${differs.join(" OR ")}`, signal)).rows[0]?.[0] === "1";
}
