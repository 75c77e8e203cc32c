/** Lays a transaction's buffered writes over stored pairs. */
import { isIndexKey, type KeyRange, type Pair } from "@skein/expression";
import type { ByteString } from "@skein/mysql";
import { recordKeyOfEntry } from "./scan-pairs.ts";
import type { Savepoint } from "./storage.ts";
import type { Write, WriteBuffer } from "./write-buffer.ts";

export interface Overlay {
  readonly writes: WriteBuffer;
  readonly savepoint: Savepoint;
  /** See `Transaction.keep`. */
  readonly hidesOldEntries: boolean;
}

const batchPairsMax = 1024;

export function unlessHidden(overlay: Overlay, key: ByteString, value: ByteString | null): ByteString | null {
  const { writes, savepoint, hidesOldEntries } = overlay;
  if (value === null || !hidesOldEntries || !isIndexKey(key)) return value;
  return writes.get(recordKeyOfEntry(key, value), savepoint) === undefined ? value : null;
}

/** Batches may be empty. */
export async function* overlaid(
  overlay: Overlay,
  stored: AsyncIterable<readonly Pair[]>,
  range: KeyRange,
  reverse: boolean,
): AsyncGenerator<readonly Pair[]> {
  const ownWrites = overlay.writes.scan(range, reverse, overlay.savepoint);
  const precedes = (a: ByteString, b: ByteString) => (reverse ? a > b : a < b);
  let own = ownWrites.next().value;
  const batch: Pair[] = [];
  const addOwn = ({ key, value }: Write) => {
    if (value !== null) batch.push({ key, value });
    return ownWrites.next().value;
  };
  for await (const pairs of stored) {
    for (const pair of pairs) {
      while (own !== undefined && precedes(own.key, pair.key)) {
        own = addOwn(own);
        if (batch.length >= batchPairsMax) yield batch.splice(0);
      }
      if (own?.key === pair.key) own = addOwn(own);
      else if (unlessHidden(overlay, pair.key, pair.value) !== null) batch.push(pair);
    }
    yield batch.splice(0);
  }
  while (own !== undefined) {
    own = addOwn(own);
    if (batch.length >= batchPairsMax) yield batch.splice(0);
  }
  yield batch;
}
