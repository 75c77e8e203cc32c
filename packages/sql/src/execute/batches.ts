import type { Value } from "@skein/expression";

/** Operators never change a row that they are given, and never return an empty batch. */
export type Batch = Value[][];
export type Rows = AsyncIterable<Batch> | Iterable<Batch>;

export const batchRowsMax = 1024;

export function* inBatches<Item>(items: Iterable<Item>, size = batchRowsMax): Generator<Item[]> {
  let batch: Item[] = [];
  for (const item of items) {
    if (batch.push(item) < size) continue;
    yield batch;
    batch = [];
  }
  if (batch.length > 0) yield batch;
}

export async function* mapBatches(rows: Rows, change: (batch: Batch) => Batch | Promise<Batch>): AsyncGenerator<Batch> {
  for await (const batch of rows) {
    const changed = await change(batch);
    if (changed.length > 0) yield changed;
  }
}

/** For work that costs a read for each row: small batches first, in case a limit above needs no more. */
export async function* growingBatches(rows: Rows): AsyncGenerator<Batch> {
  let size = batchRowsMax / 8;
  for await (const batch of rows) {
    for (let at = 0; at < batch.length; at += size, size = Math.min(size * 2, batchRowsMax)) yield batch.slice(at, at + size);
  }
}

export async function* sliceRows(rows: Rows, offset: number, count: number): AsyncGenerator<Batch> {
  if (count === 0) return;
  let [toSkip, remaining] = [offset, count];
  for await (const batch of rows) {
    const kept = batch.slice(toSkip, toSkip + remaining);
    toSkip = Math.max(0, toSkip - batch.length);
    remaining -= kept.length;
    if (kept.length > 0) yield kept;
    if (remaining === 0) return;
  }
}
