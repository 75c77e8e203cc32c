import { type KeyRange, rangeBeyond } from "@skein/expression";
import type { ByteString } from "@skein/mysql";

const chunkKeysMax = 512;

/** An ordered set, kept in chunks so that an insertion moves few keys. */
export class SortedKeys {
  readonly #chunks: ByteString[][] = [[]];
  /** The lowest key that each chunk may hold. */
  readonly #bounds: ByteString[] = [""];

  add(key: ByteString): void {
    const index = this.#chunkOf(key);
    const chunk = this.#chunks[index] as ByteString[];
    const at = countBelow(chunk, key);
    if (chunk[at] === key) return;
    chunk.splice(at, 0, key);
    if (chunk.length <= chunkKeysMax) return;
    const upper = chunk.splice(chunkKeysMax / 2);
    this.#chunks.splice(index + 1, 0, upper);
    this.#bounds.splice(index + 1, 0, upper[0] as ByteString);
  }

  /** The first few keys of a range, in scan order. Empty only if the range is. */
  first({ start, end }: KeyRange, reverse: boolean): ByteString[] {
    const low = this.#chunkOf(start);
    const high = this.#chunkOf(end);
    for (let step = 0; step <= high - low; step++) {
      const chunk = this.#chunks[reverse ? high - step : low + step] as ByteString[];
      const keys = chunk.slice(countBelow(chunk, start), countBelow(chunk, end));
      if (keys.length > 0) return reverse ? keys.reverse() : keys;
    }
    return [];
  }

  /** Keys may be added between batches. */
  *batches(range: KeyRange, reverse: boolean): Generator<ByteString[]> {
    for (let keys = this.first(range, reverse); keys.length > 0;) {
      yield keys;
      keys = this.first(rangeBeyond(range, keys.at(-1) as ByteString, reverse), reverse);
    }
  }

  #chunkOf(key: ByteString): number {
    const below = countBelow(this.#bounds, key);
    return this.#bounds[below] === key ? below : below - 1;
  }
}

function countBelow(sorted: readonly ByteString[], key: ByteString): number {
  let low = 0;
  let high = sorted.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((sorted[middle] as ByteString) < key) low = middle + 1;
    else high = middle;
  }
  return low;
}
