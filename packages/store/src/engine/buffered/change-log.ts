/**
 * Changes of one family, numbered from 1 in the order of their arrival, with a hash index by key. Everything lives in typed arrays:
 * as objects, the changes cost more in garbage collection than the buffer saves. Changes are indexed when the log is next searched, which a
 * follower rarely does.
 */

/** Stands for "no change". */
export const none = 0;

// The fields of a change. Its value follows its key.
const keyAt = 0;
const keyLength = 1;
const valueLength = 2;
const previous = 3;
const isReplaced = 4;
const fieldCount = 5;

const deleted = -1;
/** The fields of a change, and its share of the index. */
const overheadBytes = Int32Array.BYTES_PER_ELEMENT * (fieldCount + 1);
/** V8 keeps arrays up to this size on its heap, where a copy costs less than a view. */
const copiedKeyBytesMax = 64;

export interface LogSize {
  readonly count: number;
  readonly usedBytes: number;
}

export class ChangeLog implements LogSize {
  count = 0;
  usedBytes = 0;
  readonly #expected: LogSize;
  #bytes = Buffer.allocUnsafe(0);
  #fields = new Int32Array(0);
  /** Pairs of a key's newest change and its hash; open addressing, at most half full. */
  #slots = new Int32Array(4);
  #keyCount = 0;
  #indexedCount = 0;

  /** With `expected`, the first change allocates room for all: growing step by step would copy them and trigger full collections. */
  constructor({ count, usedBytes }: LogSize = { count: 0, usedBytes: 0 }) {
    this.#expected = { count: Math.ceil(1.25 * count), usedBytes: Math.ceil(1.25 * usedBytes) };
  }

  get sizeBytes(): number {
    return this.usedBytes + this.count * overheadBytes;
  }

  /** A null value is a deletion. */
  add(key: Uint8Array, value: Uint8Array | null): void {
    const size = key.length + (value?.length ?? 0);
    this.#makeRoom(size);
    const fields = this.#fields;
    const at = ++this.count * fieldCount;
    fields[at + keyAt] = this.usedBytes;
    fields[at + keyLength] = key.length;
    fields[at + valueLength] = value === null ? deleted : value.length;
    this.#bytes.set(key, this.usedBytes);
    if (value !== null) this.#bytes.set(value, this.usedBytes + key.length);
    this.usedBytes += size;
  }

  /** The newest change of a key among the first `count`. */
  find(key: Uint8Array, count = this.count): number {
    if (count === 0) return none;
    this.#index();
    let change = this.#slots[this.#slotOf(key, 0, key.length, hashOf(key, 0, key.length))] as number;
    while (change > count) change = this.#field(change, previous);
    return change;
  }

  isFirstOfKey(change: number): boolean {
    this.#index();
    return this.#field(change, previous) === none;
  }

  isLastOfKey(change: number): boolean {
    this.#index();
    return this.#field(change, isReplaced) === 0;
  }

  /** May be a view into the log. */
  key(change: number): Uint8Array {
    const bytes = this.#bytes;
    const start = this.#field(change, keyAt);
    const length = this.#field(change, keyLength);
    if (length > copiedKeyBytesMax) return bytes.subarray(start, start + length);
    const key = new Uint8Array(length);
    for (let i = 0; i < length; i++) key[i] = bytes[start + i] as number;
    return key;
  }

  /** A view into the log; null for a deletion. */
  value(change: number): Buffer | null {
    const start = this.#field(change, keyAt) + this.#field(change, keyLength);
    const length = this.#field(change, valueLength);
    return length === deleted ? null : this.#bytes.subarray(start, start + length);
  }

  /** Negative if the key of the change sorts before `key`. */
  compare(change: number, key: Uint8Array, from = 0, to = key.length): number {
    const bytes = this.#bytes;
    const start = this.#field(change, keyAt);
    const length = this.#field(change, keyLength);
    const shared = Math.min(length, to - from);
    for (let i = 0; i < shared; i++) {
      const difference = (bytes[start + i] as number) - (key[from + i] as number);
      if (difference !== 0) return difference;
    }
    return length - (to - from);
  }

  #field(change: number, field: number): number {
    return this.#fields[change * fieldCount + field] as number;
  }

  #index(): void {
    if (this.#indexedCount === this.count) return;
    const keysMax = this.#keyCount + this.count - this.#indexedCount;
    if (4 * keysMax > this.#slots.length) this.#rehash(Math.max(keysMax, this.#expected.count / 2));
    const [bytes, fields, slots] = [this.#bytes, this.#fields, this.#slots];
    while (this.#indexedCount < this.count) {
      const change = ++this.#indexedCount;
      const from = this.#field(change, keyAt);
      const to = from + this.#field(change, keyLength);
      const hash = hashOf(bytes, from, to);
      const slot = this.#slotOf(bytes, from, to, hash);
      const last = slots[slot] as number;
      fields[change * fieldCount + previous] = last;
      if (last === none) this.#keyCount++;
      else fields[last * fieldCount + isReplaced] = 1;
      slots[slot] = change;
      slots[slot + 1] = hash;
    }
  }

  #slotOf(key: Uint8Array, from: number, to: number, hash: number): number {
    const slots = this.#slots;
    const mask = slots.length - 2;
    for (let slot = hash & mask; ; slot = (slot + 2) & mask) {
      const change = slots[slot] as number;
      if (change === none || (slots[slot + 1] === hash && this.compare(change, key, from, to) === 0)) return slot;
    }
  }

  #makeRoom(size: number): void {
    if (this.usedBytes + size > this.#bytes.length) {
      const bytes = Buffer.allocUnsafe(Math.max(2 * this.usedBytes + size, this.#expected.usedBytes));
      this.#bytes.copy(bytes, 0, 0, this.usedBytes);
      this.#bytes = bytes;
    }
    if ((this.count + 2) * fieldCount > this.#fields.length) {
      const fields = new Int32Array((Math.max(2 * this.count, this.#expected.count) + 2) * fieldCount);
      fields.set(this.#fields);
      this.#fields = fields;
    }
  }

  #rehash(keysMax: number): void {
    const old = this.#slots;
    const slots = new Int32Array(4 * 2 ** Math.ceil(Math.log2(keysMax)));
    const mask = slots.length - 2;
    for (let at = 0; at < old.length; at += 2) {
      if (old[at] === none) continue;
      let slot = (old[at + 1] as number) & mask;
      while (slots[slot] !== none) slot = (slot + 2) & mask;
      slots[slot] = old[at] as number;
      slots[slot + 1] = old[at + 1] as number;
    }
    this.#slots = slots;
  }
}

/** FNV-1a, with the high bits folded into the low ones that choose the slot. */
function hashOf(bytes: Uint8Array, from: number, to: number): number {
  let hash = 0x811c9dc5 | 0;
  for (let i = from; i < to; i++) hash = Math.imul(hash ^ (bytes[i] as number), 0x01000193);
  return hash ^ (hash >>> 15);
}
