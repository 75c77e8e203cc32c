/** Writers that remember which writes were acknowledged, so that a failover can be checked. */
import { isCodedError, TaskGroup, type World } from "@skein/base";
import { createKvClient, type KvClient } from "@skein/kvclient";

const writerCount = 4;
const pauseMs = 20;
const batchKeysMax = 1000;
const keyOf = (writer: number, at: number) => Buffer.from(`ledger/${writer}/${at}`);

export class Ledger implements AsyncDisposable {
  readonly #world: World;
  readonly #client: KvClient;
  readonly #group: TaskGroup;
  /** Per writer: all keys below this number were acknowledged. */
  readonly #counts = Array.from({ length: writerCount }, () => 0);

  constructor(world: World, endpoints: readonly string[], signal: AbortSignal) {
    this.#world = world;
    this.#client = createKvClient(world, { endpoints });
    this.#group = new TaskGroup(signal);
  }

  get acknowledged(): number {
    return this.#counts.reduce((sum, count) => sum + count, 0);
  }

  /**
   * Each writer gets a region of its own. The boundaries are encoded keys, or transactions and SQL could not use the cluster. The encoded
   * form of a writer's prefix sorts after all of its raw keys.
   */
  async start(): Promise<void> {
    await this.#client.split(this.#counts.map((_, writer) => Buffer.from(`ledger/${writer}`)).slice(0, -1));
    for (const writer of this.#counts.keys()) this.#group.spawn((signal) => this.#write(writer, signal));
  }

  /** Resolves when every writer has had this many more writes acknowledged. */
  async advance(count: number, limitMs = 120_000): Promise<void> {
    const { clock } = this.#world;
    const before = [...this.#counts];
    const endMs = clock.monotonicMs() + limitMs;
    while (this.#counts.some((now, writer) => now < (before[writer] ?? 0) + count)) {
      if (clock.monotonicMs() > endMs) throw new Error(`writes did not resume within ${limitMs / 1000} s`);
      await clock.sleep(pauseMs, this.#group.signal);
    }
  }

  /** Reads back every write that was acknowledged so far. */
  async check(): Promise<{ readonly acknowledged: number; readonly missing: number }> {
    const { acknowledged } = this;
    let found = 0;
    for (const [writer, count] of [...this.#counts].entries())
      for (let from = 0; from < count; from += batchKeysMax) {
        const keys = Array.from({ length: Math.min(batchKeysMax, count - from) }, (_, at) => keyOf(writer, from + at));
        const values = await Promise.all(keys.map((key) => this.#client.raw().get(key)));
        found += keys.filter((key, at) => key.equals(values[at] ?? new Uint8Array())).length;
      }
    return { acknowledged, missing: acknowledged - found };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([this.#group[Symbol.asyncDispose](), this.#client.close()]);
  }

  async #write(writer: number, signal: AbortSignal): Promise<void> {
    const raw = this.#client.raw({ patienceMs: 3000 });
    for (let at = 0; ; await this.#world.clock.sleep(pauseMs, signal)) {
      try {
        await raw.put(keyOf(writer, at), keyOf(writer, at));
        this.#counts[writer] = ++at;
      } catch (error) {
        if (!isCodedError(error)) throw error; // outages are expected; the write is repeated
      }
    }
  }
}
