/** Compares what the servers hold now. Rows are read and compared here, so no server function can hide a difference. */
import { TaskGroup } from "@skein/base";
import { type ByteString, parseTextRow } from "@skein/mysql";
import { turnOf } from "../sync/turn.ts";
import type { ComparedTable, Side } from "./core/compared-table.ts";
import { allOf, type Condition, hasKey, inRange, nextBoundSql } from "./core/conditions.ts";
import { type Difference, normalized, parseRow, type RowKey, rowKey, sizeOf, type TextRow, targetSide } from "./core/rows.ts";
import { Buckets, Tally } from "./core/tally.ts";
import type { Servers } from "./servers.ts";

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
  /** Only about this many rows with the lowest keys, if the table has ranges. */
  readonly firstRows?: number | undefined;
  readonly betweenRanges?: () => Promise<void>;
}

const usualLimits: CompareLimits = { rangeRowsMax: 20_000, heldBytesMax: 16 * 1024 * 1024 };
const firstRangeRows = 500;

type Visit = (image: string, packet: ByteString, origin: number) => void;

export class RowComparer {
  readonly #servers: Servers;
  readonly #limits: CompareLimits;
  /** Source rows compared so far. */
  rows = 0;

  constructor(servers: Servers, limits = usualLimits) {
    this.#servers = servers;
    this.#limits = limits;
  }

  /** Every row, in ranges where the key allows, so that no statement runs for long. */
  async scan(
    table: ComparedTable,
    signal: AbortSignal,
    { counts = () => true, firstRows, betweenRanges }: ScanOptions = {},
  ): Promise<Findings> {
    const { rangeRowsMax, heldBytesMax } = this.#limits;
    const differences: Difference[] = [];
    let heldBytes = 0;
    let rangeRows = Math.min(firstRangeRows, rangeRowsMax);
    let after: TextRow | null = null;
    let rowsLeft = firstRows ?? Number.POSITIVE_INFINITY;
    // The ranges follow the target, which may lack most rows.
    const caps: Condition[] = [];
    for (const side of firstRows === undefined ? [] : table.sources)
      caps.push(inRange(table, null, await this.#nextBound(table, side, null, rowsLeft, signal)));
    do {
      if (after !== null) await betweenRanges?.();
      const upTo = await this.#nextBound(table, table.target, after, Math.min(rangeRows, rowsLeft), signal);
      rowsLeft -= rangeRows;
      let rangeBytes = 1;
      const found = await this.#compare(table, allOf([inRange(table, after, upTo), ...caps]), signal, (packet) => {
        rangeBytes += packet.length;
      });
      for (const difference of found.differences.filter(counts)) {
        differences.push(difference);
        heldBytes += sizeOf(difference);
      }
      if (!found.isComplete || (heldBytes > heldBytesMax && upTo !== null)) return { differences, isComplete: false };
      rangeRows = Math.min(rangeRowsMax, Math.ceil((rangeRows * heldBytesMax) / 2 / rangeBytes));
      after = upTo;
    } while (after !== null && rowsLeft > 0);
    return { differences, isComplete: true };
  }

  /** The rows with these keys. `seen` receives the keys that exist on either side. */
  lookUp(table: ComparedTable, keys: readonly RowKey[], seen: Set<RowKey> | null, signal: AbortSignal): Promise<Findings> {
    return this.#compare(table, hasKey(table, keys), signal, (packet) => void seen?.add(rowKey(table, parseRow(table, packet))));
  }

  async #nextBound(table: ComparedTable, side: Side, after: TextRow | null, rows: number, signal: AbortSignal): Promise<TextRow | null> {
    if (table.order.length === 0) return null;
    const [bound = null] = (await this.#servers.at(side.server).pool.query(nextBoundSql(table, side, after, rows), signal)).rows;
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
    await this.#read(table, where, signal, (image, _packet, origin) => buckets.add(image, origin));
    const unequal = buckets.unequal(this.#limits.heldBytesMax);
    if (unequal === null) return { differences: [], isComplete: true };
    const tally = new Tally(Number.POSITIVE_INFINITY); // the choice of buckets is its limit
    await this.#read(table, where, signal, (image, packet, origin) => {
      if (unequal.has(image)) tally.add(image, packet, origin);
    });
    return { differences: tally.differences(table), isComplete: unequal.isComplete };
  }

  async #read(table: ComparedTable, where: Condition, outer: AbortSignal, visit: Visit): Promise<void> {
    const isVerbatim = table.columns.every(({ normalize }) => normalize === null);
    const readSide = async (side: Side, origin: number, signal: AbortSignal) => {
      using lease = await this.#servers.at(side.server).pool.acquire(signal);
      const sql = `SELECT ${side.select} FROM ${side.sql} WHERE ${where(side)}`;
      for await (const { bytes, count, starts, ends, columns } of lease.connection.streamRows(sql, { signal })) {
        for (let at = 0; at < count; at++) {
          const start = starts[at] as number;
          const end = ends[at] as number;
          const packet = bytes.toString("latin1", start, end);
          visit(isVerbatim ? packet : imageOf(table, parseTextRow(bytes, start, end, columns.length, "latin1")), packet, origin);
        }
        // A fast server would otherwise keep the worker from its heartbeats.
        await turnOf(this.#servers.clock);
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
