/** Compares what the servers hold now. Rows are read and compared here, so no server function can hide a difference. */

import { TaskGroup, yieldInOrder } from "@skein/base";
import { type ByteString, MysqlServerError, parseTextRow } from "@skein/mysql";
import { streamWhole } from "../copy/source/whole-values.ts";
import { isStructureChange } from "../target/target-errors.ts";
import { bySourceKey, type ComparedTable, type Side } from "./core/compared-table.ts";
import { allOf, type Condition, hasKey, inRange, nextBoundsSql, someKeysSql } from "./core/conditions.ts";
import { type Difference, keyFrom, normalized, parseRow, type RowKey, rowKey, sizeOf, type TextRow, targetSide } from "./core/rows.ts";
import type { SampleWindow } from "./core/sample-window.ts";
import { Buckets, Tally } from "./core/tally.ts";
import type { Readers } from "./servers.ts";

export interface Findings {
  readonly differences: readonly Difference[];
  /** False if there may be more differences than were kept. */
  readonly isComplete: boolean;
}

export interface CompareLimits {
  readonly rangeRowsMax: number;
  /** For rows whose partners have not arrived yet, and again for differences. */
  readonly heldBytesMax: number;
}

export interface ScanOptions {
  /** Other differences are not kept. */
  readonly counts?: (difference: Difference) => boolean;
  /** Only the rows of this window, its extra keys, and those with the highest keys. */
  readonly sample?: SampleWindow | undefined;
  readonly betweenRanges?: () => Promise<void>;
}

const usualLimits: CompareLimits = { rangeRowsMax: 20_000, heldBytesMax: 16 * 1024 * 1024 };
const firstRangeRows = 500;
export const sampleRows = 20_000;
/** Without a suitable key there are no ranges. This many rows are read in about a second. */
export const oneStatementRowsMax = 200_000;
/** Rows cost more one by one than in ranges. */
const sampleKeys = 2000;
const sampleKeysPerLookup = 500;
/** A value that the other table's charset or type cannot hold. */
const unfitKeyErrors = [1267, 1270, 1271, 1292, 1300, 1525, 3854, 3988];

interface Portion {
  readonly found: Findings;
  readonly isLast: boolean;
}

type Visit = (image: string, packet: ByteString, origin: number) => void;

export class RowComparer {
  readonly #servers: Readers;
  readonly #limits: CompareLimits;
  /** Source rows compared so far. */
  rows = 0;

  constructor(servers: Readers, limits = usualLimits) {
    this.#servers = servers;
    this.#limits = limits;
  }

  /** Every row, in ranges where the key allows, so that no statement runs for long. */
  async scan(
    table: ComparedTable,
    signal: AbortSignal,
    { counts = () => true, sample, betweenRanges }: ScanOptions = {},
  ): Promise<Findings> {
    const differences: Difference[] = [];
    let heldBytes = 0;
    for await (const { found, isLast } of sample === undefined
      ? this.#byRanges(table, undefined, signal)
      : this.#sample(table, sample, signal)) {
      for (const difference of found.differences.filter(counts)) {
        differences.push(difference);
        heldBytes += sizeOf(difference);
      }
      if (!found.isComplete || (heldBytes > this.#limits.heldBytesMax && !isLast)) return { differences, isComplete: false };
      if (!isLast) await betweenRanges?.();
    }
    return { differences, isComplete: true };
  }

  /** The rows with these keys. `seen` receives the keys that exist on either side. */
  async lookUp(table: ComparedTable, keys: readonly RowKey[], seen: Set<RowKey> | null, signal: AbortSignal): Promise<Findings> {
    try {
      return await this.#compare(table, hasKey(table, keys), signal, (packet) => void seen?.add(rowKey(table, parseRow(table, packet))));
    } catch (error) {
      if (!(error instanceof MysqlServerError && unfitKeyErrors.includes(error.errno))) throw error;
      return { differences: [], isComplete: false };
    }
  }

  /** The highest keys are usually the newest rows. */
  async *#sample(table: ComparedTable, window: SampleWindow, signal: AbortSignal): AsyncGenerator<Portion> {
    const isFindable = table.isKeyUnique && table.isKeyIndexed;
    if (table.hasShortRanges)
      for await (const { found, isLast } of this.#byRanges(table, window, signal)) yield { found, isLast: isLast && !isFindable };
    if (!isFindable) return;
    const listed = new Set(window.extraKeys);
    // Without ranges, only the target's own keys lead to rows that the sources lack.
    for (const side of table.hasShortRanges ? table.sources : [...table.sources, table.target]) {
      const share = side === table.target ? sampleKeys : Math.ceil(sampleKeys / table.sources.length);
      const result = await this.#servers.at(side.server).pool.query(someKeysSql(table, side, share), signal);
      for (const values of result.rows) listed.add(keyFrom(table, values));
    }
    if (!table.hasShortRanges)
      for await (const page of this.#keysInWindow(table, window, signal)) {
        const asked = page.filter((key) => !listed.has(key));
        if (asked.length > 0) yield { found: await this.#lookUpExactly(table, asked, signal), isLast: false };
      }
    const keys = [...listed];
    for (let from = 0; from < keys.length; from += sampleKeysPerLookup) {
      const found = await this.#lookUpExactly(table, keys.slice(from, from + sampleKeysPerLookup), signal);
      yield { found, isLast: from + sampleKeysPerLookup >= keys.length };
    }
  }

  async *#keysInWindow(table: ComparedTable, window: SampleWindow, signal: AbortSignal): AsyncGenerator<RowKey[]> {
    const [ordered, source] = [bySourceKey(table), table.sources[0]];
    if (ordered === null || source === undefined) return;
    let after = window.start(ordered);
    for (let count = 0; window.hasAllKeys || count < sampleKeys; count += sampleKeysPerLookup) {
      const { rows } = await this.#servers
        .at(source.server)
        .pool.query(nextBoundsSql(ordered, source, after, 0, sampleKeysPerLookup), signal);
      const last = rows[sampleKeysPerLookup - 1] ?? null;
      after = JSON.stringify(last) === JSON.stringify(after) ? null : last;
      window.noteReached(after);
      yield rows.map((values) => keyFrom(table, values));
      if (after === null) return;
    }
  }

  /** A collation can match more rows than were asked for, and different ones on each side. */
  async #lookUpExactly(table: ComparedTable, keys: readonly RowKey[], signal: AbortSignal): Promise<Findings> {
    const { differences, isComplete } = await this.lookUp(table, keys, null, signal);
    return { differences: differences.filter(({ key }) => keys.includes(key)), isComplete };
  }

  async *#byRanges(table: ComparedTable, window: SampleWindow | undefined, signal: AbortSignal): AsyncGenerator<Portion> {
    const { rangeRowsMax, heldBytesMax } = this.#limits;
    let rangeRows = Math.min(firstRangeRows, rangeRowsMax);
    let after = window?.start(table) ?? null;
    let rowsLeft = window === undefined ? Number.POSITIVE_INFINITY : sampleRows;
    // The ranges follow the target, which may lack most rows.
    const caps: Condition[] = [];
    for (const side of window === undefined ? [] : table.sources)
      caps.push(inRange(table, null, await this.#nextBound(table, side, after, rowsLeft, signal)));
    do {
      const upTo = await this.#nextBound(table, table.target, after, Math.min(rangeRows, rowsLeft), signal);
      rowsLeft -= rangeRows;
      let rangeBytes = 1;
      const found = await this.#compare(table, allOf([inRange(table, after, upTo), ...caps]), signal, (packet) => {
        rangeBytes += packet.length;
      });
      window?.noteReached(upTo);
      yield { found, isLast: upTo === null || rowsLeft <= 0 };
      rangeRows = Math.min(rangeRowsMax, Math.ceil((rangeRows * heldBytesMax) / 2 / rangeBytes));
      after = upTo;
    } while (after !== null && rowsLeft > 0);
  }

  async #nextBound(table: ComparedTable, side: Side, after: TextRow | null, rows: number, signal: AbortSignal): Promise<TextRow | null> {
    if (table.order.length === 0) return null;
    const [bound = null] = (await this.#servers.at(side.server).pool.query(nextBoundsSql(table, side, after, rows - 1, 1), signal)).rows;
    return JSON.stringify(bound) === JSON.stringify(after) ? null : bound;
  }

  async #compare(table: ComparedTable, where: Condition, signal: AbortSignal, onRow: (packet: ByteString) => void): Promise<Findings> {
    const tally = new Tally(this.#limits.heldBytesMax);
    await this.#read(table, where, signal, (image, packet, origin) => {
      if (origin !== targetSide) this.rows++;
      onRow(packet);
      tally.add(image, packet, origin);
    });
    return tally.isOverfull ? this.#compareByDigests(table, where, signal) : { differences: tally.differences(table), isComplete: true };
  }

  async #compareByDigests(table: ComparedTable, where: Condition, signal: AbortSignal): Promise<Findings> {
    const buckets = new Buckets();
    // Both forms of a row that differs must be kept or left out together.
    const placeOf = (image: string, packet: ByteString) => (table.isKeyUnique ? rowKey(table, parseRow(table, packet)) : image);
    await this.#read(table, where, signal, (image, packet, origin) => buckets.add(placeOf(image, packet), image, origin));
    const unequal = buckets.unequal(this.#limits.heldBytesMax);
    if (unequal === null) return { differences: [], isComplete: true };
    const tally = new Tally(Number.POSITIVE_INFINITY); // the choice of buckets is its limit
    await this.#read(table, where, signal, (image, packet, origin) => {
      if (unequal.has(placeOf(image, packet))) tally.add(image, packet, origin);
    });
    return { differences: tally.differences(table), isComplete: unequal.isComplete };
  }

  async #read(table: ComparedTable, where: Condition, outer: AbortSignal, visit: Visit): Promise<void> {
    const isVerbatim = table.columns.every(({ normalize }) => normalize === null);
    const readSide = async (side: Side, origin: number, signal: AbortSignal) => {
      using lease = await this.#servers.at(side.server).pool.acquire(signal);
      const sql = `SELECT ${side.select} FROM ${side.sql} WHERE ${where(side)}`;
      for await (const { bytes, count, starts, ends, columns } of streamWhole(lease.connection, sql, signal)) {
        for (let at = 0; at < count; at++) {
          const start = starts[at] as number;
          const end = ends[at] as number;
          const packet = bytes.toString("latin1", start, end);
          visit(isVerbatim ? packet : imageOf(table, parseTextRow(bytes, start, end, columns.length, "latin1")), packet, origin);
        }
        // A fast server would otherwise keep the worker from its heartbeats.
        await yieldInOrder(this.#servers.clock);
      }
    };
    await using group = new TaskGroup(outer);
    for (const [at, source] of table.sources.entries()) group.spawn((signal) => readSide(source, at, signal));
    group.spawn((signal) => readSide(table.target, targetSide, signal));
    await group.join();
  }
}

function imageOf(table: ComparedTable, row: TextRow): string {
  return JSON.stringify(row.map((value, at) => normalized(table, at, value)));
}

/** By default, whether comparing all its rows costs no more than a sample. */
export async function isSmall(
  servers: Readers,
  { sources, target }: ComparedTable,
  signal: AbortSignal,
  rowsMax = sampleRows,
): Promise<boolean> {
  for (const { server, sql } of [target, ...sources]) {
    try {
      if ((await servers.at(server).pool.query(`SELECT 1 FROM ${sql} LIMIT 1 OFFSET ${rowsMax}`, signal)).rows.length > 0) return false;
    } catch (error) {
      // The statement that took it away is still to be replicated.
      if (isStructureChange(error)) return false;
      throw error;
    }
  }
  return true;
}
