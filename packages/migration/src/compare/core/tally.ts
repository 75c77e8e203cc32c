/** Subtracts the target's rows from the sources', in any order and in bounded memory. */
import { hexDigest } from "@skein/base";
import type { ByteString } from "@skein/mysql";
import type { ComparedTable } from "./compared-table.ts";
import { type CountedRow, type Difference, parseRow, type RowKey, rowKey, targetSide } from "./rows.ts";

const entryBytes = 100;

/** Exact: holds each row until the other side has sent the same. */
export class Tally {
  readonly #open = new Map<string, { readonly packet: ByteString; readonly side: number; count: number }>();
  readonly #bytesMax: number;
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** Once true, rows are no longer counted. */
  get isOverfull(): boolean {
    return this.#bytes > this.#bytesMax;
  }

  /** `image` is the same for equal rows only. */
  add(image: string, packet: ByteString, side: number): void {
    if (this.isOverfull) return;
    const entry = this.#open.get(image);
    if (entry === undefined) {
      this.#open.set(image, { packet, side, count: signOf(side) });
      this.#bytes += image.length + entryBytes;
      return;
    }
    entry.count += signOf(side);
    if (entry.count !== 0) return;
    this.#open.delete(image);
    this.#bytes -= image.length + entryBytes;
  }

  differences(table: ComparedTable): Difference[] {
    const byKey = new Map<RowKey, { key: RowKey; source: CountedRow[]; target: CountedRow[] }>();
    for (const { packet, side, count } of this.#open.values()) {
      const row = parseRow(table, packet);
      const key = rowKey(table, row);
      const difference = byKey.get(key) ?? { key, source: [], target: [] };
      byKey.set(key, difference);
      (count > 0 ? difference.source : difference.target).push({ row, side, copies: Math.abs(count) });
    }
    return [...byKey.values()];
  }
}

const bucketCount = 0x1_0000;

/** For more rows than a `Tally` holds: sums of SHA-256 digests show which buckets of rows differ. A row's `place` chooses its bucket. */
export class Buckets {
  readonly #sums = Array.from({ length: bucketCount }, () => 0n);
  readonly #bytes = new Float64Array(bucketCount);

  add(place: string, image: string, side: number): void {
    const digest = digestOf(image);
    const at = bucketOf(place === image ? digest : digestOf(place));
    this.#sums[at] = (this.#sums[at] ?? 0n) + BigInt(signOf(side)) * BigInt(`0x${digest}`);
    this.#bytes[at] = (this.#bytes[at] ?? 0) + image.length + entryBytes;
  }

  /** Chooses as many unequal buckets as fit, and at least one. Null if all are equal. */
  unequal(bytesMax: number): { readonly has: (place: string) => boolean; readonly isComplete: boolean } | null {
    const all = this.#sums.flatMap((sum, at) => (sum === 0n ? [] : [at]));
    if (all.length === 0) return null;
    const chosen = new Set<number>();
    let bytes = 0;
    for (const at of all) {
      bytes += this.#bytes[at] ?? 0;
      if (bytes > bytesMax && chosen.size > 0) break;
      chosen.add(at);
    }
    return { has: (place) => chosen.has(bucketOf(digestOf(place))), isComplete: chosen.size === all.length };
  }
}

const signOf = (side: number) => (side === targetSide ? -1 : 1);
const digestOf = (image: string) => hexDigest("sha256", Buffer.from(image, "latin1"));
const bucketOf = (digest: string) => Number.parseInt(digest.slice(0, 4), 16);
