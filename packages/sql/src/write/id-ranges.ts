/** AUTO_INCREMENT values and hidden row ids. A server reserves them from the cluster in ranges that grow with its use of the table. */
import type { Clock } from "@skein/base";
import { counterIdOf, type Table } from "../catalog/table.ts";
import type { SessionContext } from "../context/context.ts";
import type { Cluster } from "../engine/cluster.ts";

export const autoIncrementCounter = (counterId: number): string => `auto-increment-${counterId}`;
export const rowIdCounter = (tableId: number): string => `row-id-${tableId}`;

/** Until it has used this many ids a server reserves no spare ones, so a restart leaves no gap in a small table. */
const exactCountMax = 128;
const spareShare = 1 / 8;
const spareCountMax = 30_000;
/** Another server may store an explicit value that lies in this server's range. This bounds how long that goes unnoticed. */
const trustMs = 1000;

interface TableRanges {
  readonly autoIncrement: IdRange;
  readonly rowIds: IdRange;
}

/** A schema change makes a new Table and so discards the ranges, as `ALTER TABLE … AUTO_INCREMENT` requires. */
const servers = new WeakMap<Cluster, WeakMap<Table, TableRanges>>();

export function idRangesOf(table: Table, { engine: { cluster }, world: { clock } }: Pick<SessionContext, "engine" | "world">): TableRanges {
  const tables = servers.get(cluster) ?? new WeakMap<Table, TableRanges>();
  const known = tables.get(table);
  if (known !== undefined) return known;
  const ranges = {
    autoIncrement: new IdRange(cluster, clock, autoIncrementCounter(counterIdOf(table))),
    rowIds: new IdRange(cluster, clock, rowIdCounter(table.id)),
  };
  servers.set(cluster, tables.set(table, ranges));
  return ranges;
}

/** A value above all that were used, for SHOW CREATE TABLE. */
export async function nextAutoIncrement(table: Table, cluster: Cluster): Promise<bigint> {
  const unreserved = await cluster.allocateIds(autoIncrementCounter(counterIdOf(table)), 0);
  return servers.get(cluster)?.get(table)?.autoIncrement.firstUnused(unreserved) ?? unreserved;
}

export class IdRange {
  readonly #cluster: Pick<Cluster, "allocateIds">;
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #counter: string;
  #next = 1n;
  #end = 1n;
  #usedCount = 0;
  #trustedUntilMs = 0;
  #reserving: Promise<void> | undefined;

  constructor(cluster: Pick<Cluster, "allocateIds">, clock: Pick<Clock, "monotonicMs">, counter: string) {
    this.#cluster = cluster;
    this.#clock = clock;
    this.#counter = counter;
  }

  /** Takes `count` ids of the series `offset + n * step`, with no other id between them, and returns the first. */
  async take(count: number, step = 1n, offset = 1n): Promise<bigint> {
    if (this.#next < this.#end && this.#clock.monotonicMs() > this.#trustedUntilMs) await this.#reserve(0);
    for (;;) {
      const first = this.#next + ((((offset - this.#next) % step) + step) % step);
      const last = first + BigInt(count - 1) * step;
      if (last < this.#end) {
        this.#usedCount += count * Number(step);
        this.#next = last + 1n;
        return first;
      }
      await this.#reserve(count * Number(step) + this.#spareCount());
    }
  }

  /** Makes later ids greater than one that a client chose. */
  async skipPast(id: bigint): Promise<void> {
    if (id < this.#next) return;
    this.#usedCount += 1;
    // The counter must move even if it is already past the id: that makes another server give up a range that holds it.
    while (id >= this.#end) await this.#reserve(1 + this.#spareCount(), id - 1n);
    if (id >= this.#next) this.#next = id + 1n;
  }

  /** The rest of this range counts only if no other server has reserved ids after it. */
  firstUnused(unreserved: bigint): bigint {
    return unreserved === this.#end ? this.#next : unreserved;
  }

  #spareCount(): number {
    return this.#usedCount < exactCountMax ? 0 : Math.min(Math.floor(this.#usedCount * spareShare), spareCountMax);
  }

  /** Joins a request that is under way, so the caller must check again what it got. */
  #reserve(count: number, above = 0n): Promise<void> {
    this.#reserving ??= this.#request(count, above).finally(() => {
      this.#reserving = undefined;
    });
    return this.#reserving;
  }

  async #request(count: number, above: bigint): Promise<void> {
    const first = await this.#cluster.allocateIds(this.#counter, count, above);
    // The range expired before it was used up, so it was too large.
    if (count === 0 && first !== this.#end) this.#usedCount = Math.min(this.#usedCount, spareCountMax / spareShare) / 2;
    this.#next = this.firstUnused(first);
    this.#end = first + BigInt(count);
    this.#trustedUntilMs = this.#clock.monotonicMs() + trustMs;
  }
}
