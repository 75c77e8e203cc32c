/** The writes that a replica has committed and the DR centre may lack. They are counted apart from the log, which may be compacted. */
import type { dr } from "@skein/kvproto";

/** Consecutive entries. */
interface Span {
  lastIndex: number;
  entries: number;
  bytes: number;
  readonly firstMs: number;
}

const spansMax = 32;

export class Backlog {
  readonly #spans: Span[] = [];
  #seenTo: number;
  /** Entries up to this index were committed without being counted here; 0 when the DR centre has all of those. */
  #uncountedTo = 0;

  /** The DR centre has the log up to `replicatedTo`. */
  constructor(replicatedTo: number) {
    this.#seenTo = replicatedTo;
  }

  /** `bytes` is 0 for an entry that holds no writes. */
  add(index: number, bytes: number, nowMs: number): void {
    if (index <= this.#seenTo) return;
    this.skipTo(index - 1);
    this.#seenTo = index;
    if (bytes > 0 && this.#spans.push({ lastIndex: index, entries: 1, bytes, firstMs: nowMs }) > spansMax) this.#joinSmallest();
  }

  /** The replica has the log up to `index`, perhaps from a snapshot or from before a restart. */
  skipTo(index: number): void {
    if (index > this.#seenTo) this.#uncountedTo = this.#seenTo = index;
  }

  /** Forgets what the DR centre has. A span counts in full until the DR centre has all of it. */
  acknowledge(index: number): void {
    while (this.#spans[0] !== undefined && this.#spans[0].lastIndex <= index) this.#spans.shift();
    if (index >= this.#uncountedTo) this.#uncountedTo = 0;
  }

  lag(regionId: number, nowMs: number): dr.Lag {
    return {
      region_id: regionId,
      entries: this.#spans.reduce((sum, { entries }) => sum + entries, 0),
      bytes: this.#spans.reduce((sum, { bytes }) => sum + bytes, 0),
      age_ms: Math.round(nowMs - (this.#spans[0]?.firstMs ?? nowMs)),
      is_partial: this.#uncountedTo > 0,
    };
  }

  #joinSmallest(): void {
    const spans = this.#spans;
    const sizeAt = (at: number) => (spans[at] as Span).entries + (spans[at + 1] as Span).entries;
    let best = 0;
    for (let at = 1; at < spans.length - 1; at++) if (sizeAt(at) < sizeAt(best)) best = at;
    const [second] = spans.splice(best + 1, 1) as [Span];
    const first = spans[best] as Span;
    first.lastIndex = second.lastIndex;
    first.entries += second.entries;
    first.bytes += second.bytes;
  }
}
