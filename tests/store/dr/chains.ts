/**
 * Writers that each put one key after another, the next only when the last was acknowledged. Consecutive keys are far apart, in
 * different regions. A copy of the cluster as of one moment therefore has each chain without gaps.
 */
export class Chains {
  /** Per chain: how many keys were acknowledged. */
  readonly lengths: number[];
  #isStopped = false;
  readonly #writers: Promise<void>[];

  /** `put` resolves to whether the write was acknowledged. */
  constructor(count: number, put: (key: string) => Promise<boolean>) {
    this.lengths = Array.from({ length: count }, () => 0);
    this.#writers = this.lengths.map(async (_, chain) => {
      for (let at = 0; !this.#isStopped;) if (await put(keyOf(chain, at))) this.lengths[chain] = ++at;
    });
  }

  get acknowledged(): number {
    return this.lengths.reduce((sum, length) => sum + length, 0);
  }

  /** Resolves when the writes in flight have ended. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#writers);
  }

  /** Acknowledged keys that a copy lacks. */
  missing(has: (key: string) => boolean, lengths: readonly number[] = this.lengths): string[] {
    return lengths.flatMap((length, chain) => keysOf(chain, length).filter((key) => !has(key)));
  }

  /** Keys that a copy lacks although it has the next one of the chain. */
  gaps(has: (key: string) => boolean): string[] {
    return this.lengths.flatMap((length, chain) => keysOf(chain, length).filter((key, at) => !has(key) && has(keyOf(chain, at + 1))));
  }
}

/** Spread over the prefixes `k000` to `k099`. */
function keyOf(chain: number, at: number): string {
  return `k${String((at * 37 + chain * 11) % 100).padStart(3, "0")}/${chain}/${at}`;
}

function keysOf(chain: number, length: number): string[] {
  return Array.from({ length }, (_, at) => keyOf(chain, at));
}
