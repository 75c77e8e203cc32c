/** A transaction's changes so far, by table. Most transactions are tiny, so the first table's count needs no map. */
export class ChangeCounts implements Iterable<readonly [string, number]> {
  #firstKey: string | null = null;
  #firstCount = 0;
  #others: Map<string, number> | null = null;

  /** Returns the table's count before these changes. */
  add(key: string, count: number): number {
    this.#firstKey ??= key;
    const before = key === this.#firstKey ? this.#firstCount : (this.#others?.get(key) ?? 0);
    if (key === this.#firstKey) this.#firstCount += count;
    else (this.#others ??= new Map()).set(key, before + count);
    return before;
  }

  *[Symbol.iterator](): Iterator<readonly [string, number]> {
    if (this.#firstKey !== null) yield [this.#firstKey, this.#firstCount];
    yield* this.#others ?? [];
  }
}
