/** Few enough that a busy map is renewed several times between two collections of the young generation. */
const additionsMin = 256;

/**
 * A long-lived map of short-lived entries, such as requests in flight.
 *
 * V8 replaces a Map's table whenever deletions have filled it, and the old table keeps its entries and points to the new one. Once one
 * table has reached the old generation, that chain keeps every later table alive until the next full collection, along with everything
 * that their entries refer to. Moving to a new Map now and then breaks the chain.
 */
export class TransientMap<K, V> implements Iterable<[K, V]> {
  #entries = new Map<K, V>();
  #additions = 0;

  get size(): number {
    return this.#entries.size;
  }

  get(key: K): V | undefined {
    return this.#entries.get(key);
  }

  /** An iteration in progress may miss later changes after a new key was set. */
  set(key: K, value: V): void {
    const { size } = this.#entries;
    if (this.#entries.set(key, value).size === size || ++this.#additions < additionsMin + 8 * size) return;
    this.#additions = 0;
    this.#entries = new Map(this.#entries);
  }

  delete(key: K): boolean {
    return this.#entries.delete(key);
  }

  clear(): void {
    this.#entries.clear();
  }

  values(): MapIterator<V> {
    return this.#entries.values();
  }

  [Symbol.iterator](): MapIterator<[K, V]> {
    return this.#entries.entries();
  }
}
