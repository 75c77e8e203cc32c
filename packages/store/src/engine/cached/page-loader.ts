/**
 * Loads the page around a key that was missed, in the background. A load costs as much as many lookups, so hits have to pay for it: when
 * the data is far larger than the cache, or changes all the time, loads become rare.
 */
import { keyText } from "@skein/base";
import type { EngineReader, Pair } from "../engine.ts";
import { bytesIn, endAfter, pack, rangeOf, type Span } from "./page.ts";
import type { PageCache } from "./page-cache.ts";

const hitCredit = 8;
const missCredit = 1;
const loadCost = 128;
const creditMax = 2048 * loadCost;
const loadsMax = 4;

export class PageLoader {
  readonly #engine: EngineReader;
  readonly #cache: PageCache;
  readonly #pageBytes: number;
  /** By the start of their gap, so that neighbouring misses do not load the same pairs. */
  readonly #loads = new Map<string, Promise<unknown>>();
  #credit = creditMax;

  constructor(engine: EngineReader, cache: PageCache, pageBytes: number) {
    this.#engine = engine;
    this.#cache = cache;
    this.#pageBytes = pageBytes;
  }

  noteHit(): void {
    this.#credit = Math.min(this.#credit + hitCredit, creditMax);
  }

  noteMiss(key: string): void {
    this.#credit = Math.min(this.#credit + missCredit, creditMax);
    if (this.#credit < loadCost || this.#loads.size >= loadsMax || this.#cache.isWriting) return;
    const gap = this.#cache.gapAround(key);
    if (gap === null || this.#loads.has(gap.start)) return;
    this.#credit -= loadCost;
    // If a load meets damage, the reads that need those keys go to the engine and report it.
    const forget = () => this.#loads.delete(gap.start);
    this.#loads.set(gap.start, this.#load(key, gap).then(forget, forget));
  }

  async settled(): Promise<void> {
    await Promise.all(this.#loads.values());
  }

  async #load(key: string, gap: Span): Promise<void> {
    const { generation } = this.#cache;
    const before = await this.#readHalf({ start: gap.start, end: key }, true);
    const after = await this.#readHalf({ start: key, end: gap.end }, false);
    const start = before.last === undefined ? gap.start : keyText(before.last.key);
    const end = after.last === undefined ? gap.end : endAfter(after.last);
    this.#cache.add({ start, end, ...pack([...before.pairs.reverse(), ...after.pairs]) }, generation);
  }

  /** `last` is set if the span may hold more. */
  async #readHalf(span: Span, reverse: boolean): Promise<{ pairs: Pair[]; last?: Pair | undefined }> {
    const pairs: Pair[] = [];
    if (span.start === span.end) return { pairs };
    for await (const block of this.#engine.scan("write", rangeOf(span), { reverse })) {
      pairs.push(...block);
      if (bytesIn(pairs) >= this.#pageBytes / 2) return { pairs, last: pairs.at(-1) };
    }
    return { pairs };
  }
}
