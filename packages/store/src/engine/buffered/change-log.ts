/**
 * Changes of one family, numbered from 1 in the order of their arrival, with a hash index by key. Everything lives in typed arrays:
 * as objects, the changes cost more in garbage collection than the buffer saves.
 */

/** Stands for "no change". */
export const none = 0;

// The fields of a change. Its value follows its key.
const keyAt = 0;
const keyLength = 1;
const valueLength = 2;
const previous = 3;
const keyHash = 4;
const isReplaced = 5;
const fieldCount = 6;

const deleted = -1;
const fieldBytes = Int32Array.BYTES_PER_ELEMENT * fieldCount;

export class ChangeLog {
  count = 0;
  #bytes = Buffer.allocUnsafe(0);
  #usedBytes = 0;
  #fields = new Int32Array(2 * fieldCount);
  /** The newest change of each key; open addressing, at most half full. */
  #slots = new Int32Array(4);
  #keyCount = 0;

  get sizeBytes(): number {
    return this.#usedBytes + this.count * fieldBytes;
  }

  /** A null value is a deletion. */
  add(key: Uint8Array, value: Uint8Array | null): void {
    const size = key.length + (value?.length ?? 0);
    this.#makeRoom(size);
    const hash = hashOf(key);
    const slot = this.#slotOf(key, hash);
    const last = this.#slots[slot] as number;
    const fields = this.#fields;
    const at = ++this.count * fieldCount;
    fields[at + keyAt] = this.#usedBytes;
    fields[at + keyLength] = key.length;
    fields[at + valueLength] = value === null ? deleted : value.length;
    fields[at + previous] = last;
    fields[at + keyHash] = hash;
    if (last === none) this.#keyCount++;
    else fields[last * fieldCount + isReplaced] = 1;
    this.#slots[slot] = this.count;
    this.#bytes.set(key, this.#usedBytes);
    if (value !== null) this.#bytes.set(value, this.#usedBytes + key.length);
    this.#usedBytes += size;
  }

  /** The newest change of a key among the first `count`. */
  find(key: Uint8Array, count = this.count): number {
    if (count === 0) return none;
    let change = this.#slots[this.#slotOf(key, hashOf(key))] as number;
    while (change > count) change = this.#field(change, previous);
    return change;
  }

  isFirstOfKey(change: number): boolean {
    return this.#field(change, previous) === none;
  }

  isLastOfKey(change: number): boolean {
    return this.#field(change, isReplaced) === 0;
  }

  /** A view into the log. */
  key(change: number): Buffer {
    const start = this.#field(change, keyAt);
    return this.#bytes.subarray(start, start + this.#field(change, keyLength));
  }

  /** A view into the log; null for a deletion. */
  value(change: number): Buffer | null {
    const start = this.#field(change, keyAt) + this.#field(change, keyLength);
    const length = this.#field(change, valueLength);
    return length === deleted ? null : this.#bytes.subarray(start, start + length);
  }

  /** Negative if the key of the change sorts before `key`. */
  compare(change: number, key: Uint8Array): number {
    const bytes = this.#bytes;
    const start = this.#field(change, keyAt);
    const length = this.#field(change, keyLength);
    const shared = Math.min(length, key.length);
    for (let i = 0; i < shared; i++) {
      const difference = (bytes[start + i] as number) - (key[i] as number);
      if (difference !== 0) return difference;
    }
    return length - key.length;
  }

  #field(change: number, field: number): number {
    return this.#fields[change * fieldCount + field] as number;
  }

  #slotOf(key: Uint8Array, hash: number): number {
    const mask = this.#slots.length - 1;
    for (let slot = hash & mask; ; slot = (slot + 1) & mask) {
      const change = this.#slots[slot] as number;
      if (change === none || (this.#field(change, keyHash) === hash && this.compare(change, key) === 0)) return slot;
    }
  }

  #makeRoom(size: number): void {
    if (this.#usedBytes + size > this.#bytes.length) {
      const bytes = Buffer.allocUnsafe(4 * this.#usedBytes + size);
      this.#bytes.copy(bytes, 0, 0, this.#usedBytes);
      this.#bytes = bytes;
    }
    if ((this.count + 2) * fieldCount > this.#fields.length) {
      const fields = new Int32Array(4 * this.#fields.length);
      fields.set(this.#fields);
      this.#fields = fields;
    }
    if (2 * this.#keyCount >= this.#slots.length) this.#rehash();
  }

  #rehash(): void {
    const slots = new Int32Array(4 * this.#slots.length);
    const mask = slots.length - 1;
    for (let change = 1; change <= this.count; change++) {
      if (!this.isLastOfKey(change)) continue;
      let slot = this.#field(change, keyHash) & mask;
      while (slots[slot] !== none) slot = (slot + 1) & mask;
      slots[slot] = change;
    }
    this.#slots = slots;
  }
}

/** FNV-1a, with the high bits folded into the low ones that choose the slot. */
function hashOf(key: Uint8Array): number {
  let hash = 0x811c9dc5 | 0;
  for (let i = 0; i < key.length; i++) hash = Math.imul(hash ^ (key[i] as number), 0x01000193);
  return hash ^ (hash >>> 15);
}
