import { countBefore, endAfter, type PackedPairs, type Page, pack, rangeOf, type Span, spanOf } from "../engine/cached/page.ts";
import type { EngineReader, KeyRange, Pair } from "../engine/engine.ts";

/** The versions of a range in scan order: from the cached pages, and between them from the engine. */
export class VersionBlocks {
  /** What had to be read from the engine, for the cache. */
  readonly loaded: Page[] = [];
  readonly #reader: EngineReader;
  readonly #cached: readonly Page[];

  constructor(reader: EngineReader, cached: readonly Page[]) {
    this.#reader = reader;
    this.#cached = cached;
  }

  async *forward(range: KeyRange): AsyncGenerator<PackedPairs> {
    const { start, end } = spanOf(range);
    let from = start;
    for (const page of this.#cached) {
      if (page.start >= end) break;
      if (from < page.start) yield* this.#load({ start: from, end: page.start });
      yield { bytes: page.bytes, offsets: page.offsets.subarray(2 * countBefore(page, start), 2 * countBefore(page, end) + 1) };
      from = page.end;
    }
    if (from < end) yield* this.#load({ start: from, end });
  }

  async *backward(range: KeyRange): AsyncGenerator<PackedPairs> {
    for await (const block of this.#reader.scan("write", range, { reverse: true })) yield pack(block);
  }

  async *#load(span: Span): AsyncGenerator<PackedPairs> {
    let { start } = span;
    for await (const block of this.#reader.scan("write", rangeOf(span))) {
      const page = { start, end: endAfter(block.at(-1) as Pair), ...pack(block) };
      this.loaded.push(page);
      start = page.end;
      yield page;
    }
    if (start < span.end) this.loaded.push({ start, end: span.end, ...pack([]) });
  }
}
