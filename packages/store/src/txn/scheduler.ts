/**
 * Runs commands that read and then write: latches on the keys → snapshot → act → write in the term of the snapshot.
 *
 * In a newer term the decision may be wrong, as another leader may have written in between: the write is refused then. What the
 * memory locks of a command promise to readers holds until its writes are applied, or can never be.
 */
import { compareBytes, keyText, RangeSet, rangeOfKey, type TextRange } from "@skein/base";
import type { EngineReader } from "../engine/engine.ts";
import { type RegionContext, type RegionDescription, RegionError, type RegionKv, type RegionWrite } from "../region-kv.ts";
import type { ConcurrencyManager } from "./concurrency.ts";
import { Changes } from "./core/key-state.ts";
import type { MemoryLock } from "./core/prewrite.ts";
import { Latches } from "./latches.ts";
import type { LedTerm, RecentWrites } from "./recent-writes.ts";

export interface Acting {
  readonly reader: EngineReader;
  readonly region: RegionDescription;
  readonly term: number;
  /** Null if the start of the term was not announced. */
  readonly led: LedTerm | null;
  readonly changes: Changes;
  /** In the step that read `maxTs`: from now on readers meet these. */
  hold(locks: readonly MemoryLock[]): void;
  /** Runs when the writes are decided, or there are none, while the latches are still held. */
  afterwards(run: () => void): void;
}

/** When the caller stops waiting: a command that has not begun by then is not worth its work. By the monotonic clock. */
export interface CommandContext extends RegionContext {
  readonly deadlineMs?: number | undefined;
}

export interface SchedulerOptions {
  readonly kv: RegionKv;
  readonly nowMs: () => number;
  readonly concurrency: ConcurrencyManager;
  readonly recent: RecentWrites;
  readonly led: (regionId: number, term: number) => LedTerm | null;
  /** Keys whose locks are gone, once that is visible. */
  readonly released: (keys: readonly Uint8Array[]) => void;
  /** More at once are refused as busy. */
  readonly commandsMax?: number;
  readonly pendingBytesMax?: number;
}

export class Scheduler {
  readonly #options: SchedulerOptions;
  readonly #latches = new Latches();
  #running = 0;
  #pendingBytes = 0;

  constructor(options: SchedulerOptions) {
    this.#options = options;
  }

  get running(): number {
    return this.#running;
  }
  get waiting(): number {
    return this.#latches.waiting;
  }

  /** Resolves when the commands that have begun on keys in the ranges have ended. */
  async drained(ranges: readonly TextRange[]): Promise<void> {
    const wanted = new RangeSet(ranges);
    const { ready, release } = this.#latches.acquire(this.#latches.names().filter((name) => wanted.meets([rangeOfKey(name)])));
    await ready;
    release();
  }

  /** `keys` are the engine's, `names` the same as keys of a Map. Rejects with a `RegionError`. */
  async run<T>(
    context: CommandContext,
    keys: readonly Uint8Array[],
    act: (acting: Acting) => Promise<T> | T,
    names: readonly string[] = keys.map((key) => keyText(key)),
  ): Promise<T> {
    if (this.#running >= (this.#options.commandsMax ?? 20_000) || this.#pendingBytes > (this.#options.pendingBytesMax ?? 100 * 1024 * 1024))
      throw new RegionError({ kind: "serverIsBusy", reason: "scheduler is busy", backoffMs: 0 }, "too many commands at once");
    this.#running++;
    const { ready, release } = this.#latches.acquire(names);
    let held: Disposable | null = null;
    try {
      if (ready !== null) await ready;
      checkWanted(context, this.#options.nowMs);
      const changes = new Changes();
      let last: (() => void) | null = null;
      let answer: T;
      let term: number;
      let led: LedTerm | null;
      const snapshot = await this.#options.kv.snapshot(context);
      // Every command passes here, and `using` is slow.
      try {
        for (const key of keys) checkInRegion(key, snapshot.region);
        ({ term } = snapshot);
        led = this.#options.led(snapshot.region.id, term);
        answer = await act({
          reader: snapshot.reader,
          region: snapshot.region,
          term,
          led,
          changes,
          hold: (locks) => {
            held = this.#options.concurrency.hold(locks);
          },
          afterwards: (run) => {
            last = run;
          },
        });
      } finally {
        snapshot[Symbol.dispose]();
      }
      if (changes.writes.length > 0) {
        const size = sizeOf(changes.writes);
        const { recent } = this.#options;
        this.#pendingBytes += size;
        // Handed over for good: what is still referenced during the wait, the garbage collector has to copy.
        const confirm = recent.begin(changes.noted.splice(0), led);
        try {
          await this.#options.kv.write(context, term, changes.writes.splice(0));
        } finally {
          this.#pendingBytes -= size;
        }
        confirm();
      }
      (last as (() => void) | null)?.();
      // Locks that are gone for readers must be gone from memory, too, before others are notified.
      (held as Disposable | null)?.[Symbol.dispose]();
      held = null;
      if (changes.unlocked.length > 0) this.#options.released(changes.unlocked);
      return answer;
    } finally {
      (held as Disposable | null)?.[Symbol.dispose]();
      release();
      this.#running--;
    }
  }
}

/** Throws if the caller has stopped waiting: it may since have written through another store, and that write must stand. */
export function checkWanted({ signal, deadlineMs }: CommandContext, nowMs: () => number): void {
  signal?.throwIfAborted();
  if (deadlineMs !== undefined && nowMs() > deadlineMs)
    throw new RegionError({ kind: "serverIsBusy", reason: "deadline is exceeded", backoffMs: 0 }, "deadline is exceeded");
}

export function checkInRegion(key: Uint8Array, region: RegionDescription): void {
  if (compareBytes(key, region.startKey) < 0 || (region.endKey.length > 0 && compareBytes(key, region.endKey) >= 0))
    throw new RegionError({ kind: "keyNotInRegion", key, region }, `key is not in region ${region.id}`);
}

function sizeOf(writes: readonly RegionWrite[]): number {
  let size = 0;
  for (const write of writes) size += 32 + (write.kind === "put" ? write.key.length + write.value.length : 0);
  return size;
}
