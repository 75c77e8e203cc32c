/**
 * Compares tables while they are written and replicated. Validation, repair and cutover all alternate its two steps:
 *
 *   read    the logs, a source's no further than replication has applied it ──▶ rows in the tables' ledgers
 *   check   those rows on both servers ──▶ equal rows leave, differences move towards confirmation
 */

import { TaskGroup, type World, yieldInOrder } from "@skein/base";
import { dmErrors } from "../errors.ts";
import { isStructureChange } from "../target/target-errors.ts";
import { type CatalogOptions, type Pairing, readCatalog } from "./catalog.ts";
import { ChangeLog, isAtOrAfter, type LogMark, logEnd } from "./change-log.ts";
import { ChangeReader, Changes } from "./core/changes.ts";
import type { ComparedTable } from "./core/compared-table.ts";
import { Ledger, type Look } from "./core/ledger.ts";
import { type Difference, type RowKey, splitTarget } from "./core/rows.ts";
import type { SampleWindow } from "./core/sample-window.ts";
import { hasHangingCommits } from "./hanging-commits.ts";
import { RowComparer } from "./row-comparer.ts";

export interface LiveOptions extends CatalogOptions {
  readonly world: World;
  /** Where each source's log is read from, then the target's if it is followed too. */
  readonly starts: readonly LogMark[];
  readonly lookupKeysMax: number;
  readonly lanes: number;
  /** Other sources write to the same target tables, so unknown rows there prove nothing. */
  readonly sharesTarget: boolean;
  /** Nor do those that a log has named, since the task may have left out their delete. */
  readonly omitsDeletes?: boolean;
  /** After a scan, a table rests for this multiple of the time that it took. */
  readonly scanRestFactor: number;
  /** Makes each scan a sample. */
  readonly sample?: SampleWindow | undefined;
  /** Awaited between the ranges of a scan, with the time that the last one took. */
  readonly rest?: (workedMs: number, signal: AbortSignal) => Promise<void>;
}

export interface WatchedTable {
  readonly pairing: Pairing;
  readonly ledger: Ledger;
  restsUntilMs: number;
}

export interface Confirmed {
  readonly pairing: Pairing;
  readonly table: ComparedTable;
  readonly difference: Difference;
  readonly sinceMs: number;
}

const roundKeysMax = 100_000;
const turnKeysMax = 10_000;
const roundsWaitingMax = 100;

export async function openLiveComparison(options: LiveOptions, signal: AbortSignal): Promise<LiveComparison> {
  return new LiveComparison(options, await readCatalog(options, new Map(), signal));
}

export class LiveComparison {
  readonly #options: LiveOptions;
  readonly #comparer: RowComparer;
  readonly #logs: readonly ChangeLog[];
  readonly #stale = new Set<string>();
  /** Where the logs ended after each round that they have not passed yet. */
  #waiting: { readonly round: number; readonly ends: readonly LogMark[] }[] = [];
  #readers: readonly ChangeReader[] = [];
  #tables = new Map<string, WatchedTable>();
  #round = 0;
  #passed = 0;

  constructor(options: LiveOptions, pairings: readonly Pairing[]) {
    this.#options = options;
    this.#comparer = new RowComparer(options.servers);
    this.#logs = options.starts.map((start, at) => new ChangeLog(options.world, options.servers.at(at), start));
    this.#adopt(pairings, false);
  }

  get tables(): ReadonlyMap<string, WatchedTable> {
    return this.#tables;
  }

  get pairings(): Pairing[] {
    return [...this.#tables.values()].map(({ pairing }) => pairing);
  }

  get marks(): LogMark[] {
    return this.#logs.map(({ mark }) => mark);
  }

  get rowsCompared(): number {
    return this.#comparer.rows;
  }

  /** The tables that should be equal, and are not known to be so up to `marks`. */
  get open(): WatchedTable[] {
    return [...this.#tables.values()].filter(({ pairing, ledger }) => !pairing.isSkipped && (pairing.table === null || !ledger.isEmpty));
  }

  get confirmed(): Confirmed[] {
    return this.open.flatMap(({ pairing, pairing: { table }, ledger }) =>
      table === null ? [] : ledger.confirmed(this.#passed).map((row) => ({ ...row, pairing, table })),
    );
  }

  /** Forgets what is known about a table. The next `read` plans it again. */
  distrust(id: string): void {
    this.#tables.get(id)?.ledger.changeAll();
    this.#stale.add(id);
  }

  ends(signal: AbortSignal): Promise<LogMark[]> {
    return Promise.all(this.#logs.map(({ server }) => logEnd(server, signal)));
  }

  hasRead(ends: readonly LogMark[]): boolean {
    return this.#logs.every(({ mark }, at) => isAtOrAfter(mark, ends[at] as LogMark));
  }

  /** Stops early if it finds many rows. */
  async read(ends: readonly LogMark[], signal: AbortSignal): Promise<Changes> {
    const changes = new Changes();
    for (const [at, log] of this.#logs.entries())
      await log.read(ends[at] as LogMark, this.#readers[at] as ChangeReader, changes, roundKeysMax / this.#logs.length, signal);
    let count = 0;
    for (const [id, keys] of changes.keys) {
      const ledger = this.#tables.get(id)?.ledger;
      for (const [key, action] of keys) {
        ledger?.change(key, action);
        if (++count % turnKeysMax === 0) await yieldInOrder(this.#options.world.clock);
      }
    }
    for (const id of changes.whole) this.#tables.get(id)?.ledger.changeAll();
    for (const id of changes.redefined) this.distrust(id);
    await this.#replan(signal);
    this.#passed = this.#waiting.findLast((each) => this.hasRead(each.ends))?.round ?? this.#passed;
    this.#waiting = this.#waiting.filter(({ round }) => round > this.#passed);
    return changes;
  }

  /** Everything that the servers have logged since `starts`, whether or not it has been replicated. Changes no ledger. */
  async changesSince(starts: readonly LogMark[], signal: AbortSignal): Promise<Changes> {
    const changes = new Changes();
    for (const [at, start] of starts.entries()) {
      const log = new ChangeLog(this.#options.world, this.#options.servers.at(at), start);
      const end = await logEnd(log.server, signal);
      await log.read(end, this.#readers[at] as ChangeReader, changes, Number.POSITIVE_INFINITY, signal);
      if (!isAtOrAfter(log.mark, end)) throw dmErrors.binlogEvent([`the stream ended before ${end.file}:${end.offset}`]);
    }
    return changes;
  }

  async check(signal: AbortSignal): Promise<void> {
    const passed = (await this.#mayMisjudgeSuspects(signal)) ? 0 : this.#passed;
    const look = { round: ++this.#round, passed, nowMs: this.#options.world.clock.monotonicMs() };
    const queue = this.open.values();
    await using group = new TaskGroup(signal);
    for (let lane = 0; lane < this.#options.lanes; lane++)
      group.spawn(async (laneSignal) => {
        for (const watched of queue) await this.#checkTable(watched, look, laneSignal);
      });
    await group.join();
    if (this.open.length === 0) return;
    if (this.#waiting.length >= roundsWaitingMax) this.#waiting.pop();
    this.#waiting.push({ round: look.round, ends: await this.ends(signal) });
  }

  async #mayMisjudgeSuspects(signal: AbortSignal): Promise<boolean> {
    if (!this.open.some(({ ledger }) => ledger.hasSuspects)) return false;
    const hanging = await Promise.all(this.#logs.map(({ server }) => hasHangingCommits(this.#options.world.clock, server, signal)));
    return hanging.includes(true);
  }

  async #checkTable(watched: WatchedTable, look: Look, signal: AbortSignal): Promise<void> {
    const { pairing, ledger } = watched;
    const { table } = pairing;
    if (table === null) return;
    const due = ledger.due(look.passed);
    const isFindable = table.isKeyIndexed || due.length <= this.#options.lookupKeysMax;
    try {
      if (table.isKeyIndexed) await this.#lookUp(table, ledger, due, look, signal);
      const { clock } = this.#options.world;
      const startedMs = clock.monotonicMs();
      if (startedMs < watched.restsUntilMs) return;
      if (ledger.needsScan || ledger.hasLostRowDue(look.passed) || !isFindable) await this.#scan(table, ledger, look, signal);
      else if (!table.isKeyIndexed) await this.#lookUp(table, ledger, due, look, signal);
      watched.restsUntilMs = startedMs + (clock.monotonicMs() - startedMs) * (1 + this.#options.scanRestFactor);
    } catch (error) {
      if (!isStructureChange(error)) throw error;
      this.distrust(pairing.id);
    }
  }

  async #scan(table: ComparedTable, ledger: Ledger, look: Look, signal: AbortSignal): Promise<void> {
    const { world, sample, rest } = this.#options;
    let startedMs = world.clock.monotonicMs();
    const { differences: found, isComplete } = await this.#comparer.scan(table, signal, {
      counts: (each) => this.#counts(table, ledger, each),
      sample,
      betweenRanges: async () => {
        await rest?.(world.clock.monotonicMs() - startedMs, signal);
        startedMs = world.clock.monotonicMs();
      },
    });
    const differences = found.map((each) => this.#withoutExtra(table, ledger, each));
    ledger.needsScan = !isComplete;
    if (isComplete) return ledger.recordScan(differences, look);
    // An incomplete scan may have kept only one side of a difference.
    ledger.suspect(differences, look);
    if (!table.isKeyIndexed) await this.#lookUp(table, ledger, ledger.due(look.passed).slice(0, this.#options.lookupKeysMax), look, signal);
  }

  async #lookUp(table: ComparedTable, ledger: Ledger, due: readonly RowKey[], look: Look, signal: AbortSignal): Promise<void> {
    const { lookupKeysMax } = this.#options;
    for (let from = 0; from < due.length; from += lookupKeysMax) {
      const batch = due.slice(from, from + lookupKeysMax).filter((key) => ledger.rows.get(key)?.isLost === false);
      if (batch.length === 0) continue;
      const seen = batch.some((key) => ledger.rows.get(key)?.round !== 0) ? new Set<RowKey>() : null;
      const found = await this.#comparer.lookUp(table, batch, seen, signal);
      const differences = found.differences
        .filter((each) => this.#counts(table, ledger, each))
        .map((each) => this.#withoutExtra(table, ledger, each));
      // A collation can match more rows than were asked for, and different ones on each side.
      const asked = differences.filter(({ key }) => batch.includes(key));
      ledger.recordLookup(found.isComplete ? batch : [], asked, seen, look);
      ledger.suspect(differences, look);
      ledger.needsScan ||= !found.isComplete;
    }
  }

  #counts(table: ComparedTable, ledger: Ledger, { key, source }: Difference): boolean {
    const { sharesTarget, omitsDeletes = false } = this.#options;
    if (source.length > 0 || !(sharesTarget || ledger.allowsExtraRows)) return true;
    return !omitsDeletes && table.isKeyExclusive && ledger.rows.has(key);
  }

  /** Rows that may stay can share their key with one that differs, and a repair would delete them with it. */
  #withoutExtra(table: ComparedTable, ledger: Ledger, difference: Difference): Difference {
    if (!ledger.allowsExtraRows || difference.source.length === 0) return difference;
    return { ...difference, target: splitTarget(table, difference).changed };
  }

  async #replan(signal: AbortSignal): Promise<void> {
    const known = this.pairings.filter(({ id, table, isSkipped }) => !this.#stale.has(id) && (table !== null || isSkipped));
    if (this.#stale.size === 0 && known.length === this.#tables.size) return;
    this.#adopt(await readCatalog(this.#options, new Map(known.map((pairing) => [pairing.id, pairing])), signal), true);
    this.#stale.clear();
  }

  #adopt(pairings: readonly Pairing[], scansNew: boolean): void {
    const watch = (pairing: Pairing): WatchedTable => {
      const old = this.#tables.get(pairing.id);
      if (old?.pairing === pairing) return old;
      const ledger = new Ledger();
      ledger.needsScan = scansNew;
      ledger.allowsExtraRows = old?.ledger.allowsExtraRows === true;
      return { pairing, ledger, restsUntilMs: old?.restsUntilMs ?? 0 };
    };
    this.#tables = new Map(pairings.map((pairing) => [pairing.id, watch(pairing)]));
    this.#readers = this.#logs.map((_, at) => new ChangeReader(at, this.#options.scopes[at] ?? null, pairings));
  }
}
