import type { EngineSnapshot, Family, KeyRange, Pair, ScanOptions } from "../engine.ts";
import { bytesIn, countBefore, type Page, pairAt, rangeOf, type Span, spanOf } from "./page.ts";
import type { PageCache } from "./page-cache.ts";
import type { PageLoader } from "./page-loader.ts";

/** A longer scan continues in the engine, whose reads give the event loop a turn. */
const scanPagesMax = 32;

/** Reads versions from cached pages as far as they reach, and everything else from the engine's snapshot. */
export class CachedSnapshot implements EngineSnapshot {
  readonly #stored: EngineSnapshot;
  readonly #cache: PageCache;
  readonly #loader: PageLoader;
  readonly #generation: number;

  constructor(stored: EngineSnapshot, cache: PageCache, loader: PageLoader) {
    this.#stored = stored;
    this.#cache = cache;
    this.#loader = loader;
    this.#generation = cache.generation;
  }

  get(family: Family, key: Uint8Array): Uint8Array | null {
    return this.#stored.get(family, key);
  }

  scan(family: Family, range: KeyRange, options: ScanOptions = {}): AsyncIterable<readonly Pair[]> {
    const isCached = family === "write" && options.reverse !== true && options.keysOnly !== true;
    return isCached ? this.#scan(spanOf(range), options) : this.#stored.scan(family, range, options);
  }

  async heads(family: Family, ranges: readonly KeyRange[], limit: number): Promise<(readonly Pair[])[]> {
    if (family !== "write") return this.#stored.heads(family, ranges, limit);
    const heads = ranges.map((range) => this.#head(spanOf(range), limit));
    const missed = ranges.filter((_, at) => heads[at] === null);
    const stored = missed.length === 0 ? [] : await this.#stored.heads(family, missed, limit);
    let next = 0;
    return heads.map((head) => head ?? (stored[next++] as readonly Pair[]));
  }

  [Symbol.dispose](): void {
    this.#stored[Symbol.dispose]();
  }

  async *#scan({ start, end }: Span, options: ScanOptions): AsyncGenerator<readonly Pair[]> {
    const { tally } = options;
    let { limit = Infinity } = options;
    for (let from = start, pageCount = 0; from < end && limit > 0; pageCount++) {
      const page = pageCount < scanPagesMax ? this.#pageAt(from) : null;
      if (page === null) return yield* this.#stored.scan("write", rangeOf({ start: from, end }), { ...options, limit });
      const pairs = pairsIn(page, { start: from, end }, limit);
      if (tally !== undefined) {
        tally.keys += pairs.length;
        tally.bytes += bytesIn(pairs);
      }
      limit -= pairs.length;
      from = page.end;
      if (pairs.length > 0) yield pairs;
    }
  }

  /** Null unless one page has the whole answer. */
  #head(span: Span, limit: number): Pair[] | null {
    const page = this.#pageAt(span.start);
    if (page === null) return null;
    const pairs = pairsIn(page, span, limit);
    return pairs.length === limit || span.end <= page.end ? pairs : null;
  }

  #pageAt(key: string): Page | null {
    const page = this.#cache.find(key, this.#generation);
    if (page === null) this.#loader.noteMiss(key);
    else this.#loader.noteHit();
    return page;
  }
}

function pairsIn(page: Page, { start, end }: Span, limit: number): Pair[] {
  const first = countBefore(page, start);
  const stop = Math.min(first + limit, countBefore(page, end));
  const pairs: Pair[] = [];
  for (let index = first; index < stop; index++) pairs.push(pairAt(page, index));
  return pairs;
}
