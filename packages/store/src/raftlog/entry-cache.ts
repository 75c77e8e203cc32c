/** Accounts for the entries of all regions whose bytes are in memory, and lets go of the oldest applied ones. */
import type { RegionLog, Slot } from "./region-log.ts";

const usesMax = 100_000;

export class EntryCache {
  readonly #bytesMax: number;
  readonly #logs: ReadonlyMap<number, RegionLog>;
  #bytes = 0;
  /** Logs that hold cached entries, oldest use first. */
  #uses: { readonly log: RegionLog; readonly upTo: number }[] = [];

  constructor(bytesMax: number, logs: ReadonlyMap<number, RegionLog>) {
    this.#bytesMax = bytesMax;
    this.#logs = logs;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Entries of this size, up to an index, have come into memory. */
  add(log: RegionLog, upTo: number, bytes: number): void {
    this.#bytes += bytes;
    this.#uses.push({ log, upTo });
  }

  /** Call for slots that leave their log. */
  drop(slots: readonly Slot[]): void {
    for (const slot of slots) if (slot.entry !== null) this.#bytes -= slot.length;
  }

  /** Empties a log, which then begins after `base`. */
  restart(log: RegionLog, base = log.base): void {
    this.drop(log.slots);
    log.slots = [];
    log.base = base;
  }

  evict(): void {
    const uses = this.#uses;
    if (this.#bytes <= this.#bytesMax && uses.length < usesMax) return;
    let done = 0;
    const kept: typeof uses = [];
    while (done < uses.length && (this.#bytes > this.#bytesMax || uses.length - done + kept.length > usesMax / 2)) {
      const use = uses[done++] as (typeof uses)[number];
      const { log, upTo } = use;
      if (upTo > log.appliedIndex && upTo <= log.lastIndex && this.#logs.get(log.regionId) === log) kept.push(use);
      else if (this.#bytes > this.#bytesMax) this.#release(log, Math.min(upTo, log.appliedIndex, log.lastIndex));
    }
    this.#uses = [...kept, ...uses.slice(done)];
  }

  #release(log: RegionLog, upTo: number): void {
    for (let index = Math.max(log.firstIndex, log.cachedFrom); index <= upTo; index++) {
      const slot = log.slots[index - log.base.index - 1];
      if (slot === undefined || slot.entry === null) continue;
      slot.entry = null;
      this.#bytes -= slot.length;
      log.cachedFrom = index + 1;
    }
  }
}
