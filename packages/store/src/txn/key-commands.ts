/** Commands on keys of one region: their locks and versions are loaded, and what is decided on them is written in the same term. */
import { compareBytes, keyText } from "@skein/base";
import { encodeKey } from "@skein/kvproto/keys";
import type { Input } from "@skein/rpc";
import type { RegionContext, RegionKv } from "../region-kv.ts";
import type { KeyState } from "./core/key-state.ts";
import type { Lock } from "./core/records.ts";
import { lockOf } from "./reader.ts";
import type { RecentWrites } from "./recent-writes.ts";
import { type FoundLock, scanLocks } from "./scan.ts";
import type { Acting, Scheduler } from "./scheduler.ts";

/** Region errors are thrown. */
export type Answer<T extends { readonly region_error: unknown }> = Omit<Input<T>, "region_error">;

/** Locks that one step of a resolution settles. */
const resolveBatch = 256;
/** Limits the total size of their keys. Each lock causes up to four writes of about its key's size, all in one log entry. */
const resolveBytesMax = 512 * 1024;

export class KeyCommands {
  readonly #kv: RegionKv;
  readonly #scheduler: Scheduler;
  readonly #recent: RecentWrites;

  constructor(parts: { readonly kv: RegionKv; readonly scheduler: Scheduler; readonly recent: RecentWrites }) {
    this.#kv = parts.kv;
    this.#scheduler = parts.scheduler;
    this.#recent = parts.recent;
  }

  /** The states are in the order of the items; a key that comes twice has one state. */
  run<T>(
    context: RegionContext,
    items: readonly { readonly key: Uint8Array }[],
    act: (acting: Acting, states: readonly KeyState[]) => Promise<T> | T,
  ): Promise<T> {
    const keys = items.map(({ key }) => encodeKey(key));
    const names = keys.map((key) => keyText(key));
    const run = (acting: Acting) => {
      const load = ({ key: userKey }: { readonly key: Uint8Array }, index: number): KeyState => {
        const [key, name] = [keys[index] as Uint8Array, names[index] as string];
        return { userKey, key, name, lock: lockOf(acting.reader, key), versions: null };
      };
      // Clients send sorted keys, which cannot repeat.
      if (names.every((name, index) => index === 0 || (names[index - 1] as string) < name)) return act(acting, items.map(load));
      const byName = new Map<string, KeyState>();
      const states = items.map((item, index) => {
        const name = names[index] as string;
        const state = byName.get(name) ?? load(item, index);
        byName.set(name, state);
        return state;
      });
      return act(acting, states);
    };
    return this.#scheduler.run(context, keys, run, names);
  }

  /** Fills in the versions that matter to a transaction if they are known without reading the engine, and returns whether they were. */
  knowsVersions({ led }: Acting, state: KeyState, startTs: bigint, isPresent: boolean): boolean {
    if (led === null) return false;
    state.versions ??= this.#recent.versionsOf(state.key, led, startTs, isPresent);
    return state.versions !== null;
  }

  /** The first locks of a region that match, from a key on. */
  async locksIn(context: RegionContext, from: Uint8Array | null, matches: (lock: Lock) => boolean): Promise<readonly FoundLock[]> {
    using snapshot = await this.#kv.snapshot(context);
    const { startKey, endKey } = snapshot.region;
    const start = from !== null && compareBytes(from, startKey) > 0 ? from : startKey;
    const { found } = await scanLocks(
      snapshot.reader,
      { start, end: endKey },
      { limit: resolveBatch, bytesMax: resolveBytesMax, matches, ...(context.signal === undefined ? {} : { signal: context.signal }) },
    );
    return found;
  }
}

/** The writes that were noted so far are dropped: all or nothing. */
export function nothing<T>(acting: Acting, answer: T): T {
  acting.changes.drop();
  return answer;
}

export const keysOf = (keys: readonly Uint8Array[]) => keys.map((key) => ({ key }));
