/**
 * Disjoint pages that equal what the engine holds now. A write removes the pages that it touches before it takes effect, and a page is
 * only added if no write was in progress while it was read. So a page is right for every snapshot taken since its generation.
 */
import { endOfKeys, type Page, type Span } from "./page.ts";

interface Entry {
  readonly page: Page;
  readonly generation: number;
  wasUsed: boolean;
}

/** The objects around a page's buffers. */
const overheadBytes = 1024;

const sizeOf = ({ bytes, offsets, start, end }: Page) => bytes.length + offsets.byteLength + start.length + end.length + overheadBytes;

export class PageCache {
  readonly #bytesMax: number;
  /** In key order. */
  readonly #entries: Entry[] = [];
  #bytes = 0;
  #generation = 0;
  #writeCount = 0;
  /** Where eviction continues. */
  #hand = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** Advances when a write ends. */
  get generation(): number {
    return this.#generation;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get isWriting(): boolean {
    return this.#writeCount > 0;
  }

  beginWrite(): void {
    this.#writeCount++;
  }

  endWrite(): void {
    this.#writeCount--;
    this.#generation++;
  }

  /** The page that covers a key, for a snapshot of the given generation. */
  find(key: string, generation: number): Page | null {
    const entry = this.#entries[this.#indexOf(key)];
    if (entry === undefined || entry.page.start > key || entry.generation > generation) return null;
    entry.wasUsed = true;
    return entry.page;
  }

  /** The pages that overlap a span, until they add up to `bytesMax`. */
  within({ start, end }: Span, bytesMax: number): { readonly pages: Page[]; readonly hasMore: boolean } {
    const pages: Page[] = [];
    for (let at = this.#indexOf(start), bytes = 0; ; at++) {
      const page = this.#entries[at]?.page;
      if (page === undefined || page.start >= end) return { pages, hasMore: false };
      if (bytes >= bytesMax) return { pages, hasMore: true };
      pages.push(page);
      bytes += sizeOf(page);
    }
  }

  /** The uncovered span around a key; null if a page covers the key. */
  gapAround(key: string): Span | null {
    const at = this.#indexOf(key);
    const end = this.#entries[at]?.page.start ?? endOfKeys;
    return end <= key ? null : { start: this.#entries[at - 1]?.page.end ?? "", end };
  }

  /** `generation` is from before the page was read. A page that may be outdated, or overlaps another, is ignored. */
  add(page: Page, generation: number): void {
    if (this.isWriting || generation !== this.#generation) return;
    const at = this.#indexOf(page.start);
    if ((this.#entries[at]?.page.start ?? endOfKeys) < page.end) return;
    this.#entries.splice(at, 0, { page, generation, wasUsed: false });
    this.#bytes += sizeOf(page);
    while (this.#bytes > this.#bytesMax) {
      this.#hand %= this.#entries.length;
      const entry = this.#entries[this.#hand] as Entry;
      if (entry.wasUsed) this.#hand++;
      else this.#removeAt(this.#hand, 1);
      entry.wasUsed = false;
    }
  }

  removeKey(key: string): void {
    const at = this.#indexOf(key);
    if ((this.#entries[at]?.page.start ?? endOfKeys) <= key) this.#removeAt(at, 1);
  }

  removeSpan(span: Span): void {
    this.#removeAt(this.#indexOf(span.start), this.within(span, Infinity).pages.length);
  }

  #removeAt(index: number, count: number): void {
    for (const { page } of this.#entries.splice(index, count)) this.#bytes -= sizeOf(page);
  }

  /** The first entry that ends after the key. */
  #indexOf(key: string): number {
    let low = 0;
    let high = this.#entries.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#entries[middle] as Entry).page.end <= key) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
