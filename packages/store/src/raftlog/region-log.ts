import type { Entry, HardState } from "@skein/raft";

export interface LogPosition {
  readonly index: number;
  readonly term: number;
}

/** Entries whose bytes are not in memory have no data until `load` brought it. */
export interface Slot {
  readonly term: number;
  readonly kind: Entry["kind"];
  readonly segment: number;
  /** The offset of the data in its file. */
  readonly offset: number;
  readonly length: number;
  entry: Entry | null;
}

/** One region's log, in memory. */
export class RegionLog {
  readonly regionId: number;
  hardState: HardState = { term: 0, vote: 0, commit: 0 };
  /** The position before the first entry. */
  base: LogPosition;
  /** Entry `base.index + 1 + i`. */
  slots: Slot[] = [];
  /** Where hard state and base were written last; 0: nowhere, they follow from the engine. */
  stateSegment = 0;
  /** Entries up to here may leave the cache. */
  appliedIndex = 0;
  /** Entries before this index have left it. */
  cachedFrom = 0;
  /** The first requested index that is not in memory. */
  missing: number | null = null;

  constructor(regionId: number, base: LogPosition) {
    this.regionId = regionId;
    this.base = base;
  }

  get firstIndex(): number {
    return this.base.index + 1;
  }
  get lastIndex(): number {
    return this.base.index + this.slots.length;
  }
  term(index: number): number | undefined {
    return index === this.base.index ? this.base.term : this.slots[index - this.base.index - 1]?.term;
  }
  /** Whether there is a membership change after `index`. */
  hasChangeAfter(index: number): boolean {
    for (let at = Math.max(0, index - this.base.index); at < this.slots.length; at++) if (this.slots[at]?.kind === "change") return true;
    return false;
  }
  /** Cut at `bytesMax`, and before the first one that is not in memory (it is noted in `missing`). */
  entries(from: number, to: number, bytesMax: number): readonly Entry[] {
    const out: Entry[] = [];
    let bytes = 0;
    for (let index = from; index < to; index++) {
      const slot = this.slots[index - this.base.index - 1];
      if (slot === undefined) break;
      if (slot.entry === null) {
        if (out.length === 0) this.missing = index;
        break;
      }
      bytes += slot.length;
      if (out.length > 0 && bytes > bytesMax) break;
      out.push(slot.entry);
    }
    return out;
  }
  isLongerThan(bytes: number): boolean {
    let sum = 0;
    for (const { length } of this.slots) {
      sum += length;
      if (sum > bytes) return true;
    }
    return false;
  }
  /** The oldest segment that this log needs; infinite when it needs none. */
  get oldestSegment(): number {
    const entries = this.slots[0]?.segment ?? Number.POSITIVE_INFINITY;
    return this.stateSegment === 0 ? entries : Math.min(entries, this.stateSegment);
  }
}
