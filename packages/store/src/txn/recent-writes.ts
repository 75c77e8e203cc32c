/**
 * Caches this store's recent writes, so that a young transaction need not ask the engine for the newest versions of
 * its keys: an iterator costs many times what all the rest of a command does.
 *
 *   a timestamp   before the floor               at or after the floor, the region's and that of what was forgotten
 *   a key         ask the engine                 not known here: nothing was written to it since
 *
 * The floor of a region is the first timestamp that the placement driver gave in the term: whatever was committed under another
 * leader chose its timestamp before. In the term all writes pass here, under the latches of their keys, and are noted before they
 * are handed to the region, so that even those with an unknown outcome are recorded.
 */
import { keyText } from "@skein/base";
import type { RegionDescription } from "../region-kv.ts";
import type { NotedWrite, Version } from "./core/key-state.ts";
import { decodeWrite } from "./core/records.ts";

/** One period of leading a region, compared by identity. */
export interface LedTerm {
  readonly region: RegionDescription;
  readonly term: number;
  /** Issued by the placement driver in this term; null until it arrives. */
  readonly floorTs: bigint | null;
}

interface Recent {
  /** No record written for the key since the floor is newer than this. */
  maxTs: bigint;
  /** The record of the newest put or delete under `led`, or null if unknown. A string costs the garbage collector least. */
  newest: string | null;
  newestTs: bigint;
  /** Null if the outcome of the last write is unknown. */
  led: LedTerm | null;
}

/** Per generation, of which there are two. An entry with a short value takes half a kilobyte. */
const keysMax = 16_384;

export class RecentWrites {
  #young = new Map<string, Recent>();
  #old = new Map<string, Recent>();
  #youngTs = 0n;
  #oldTs = 0n;
  /** The newest timestamp among evicted entries. */
  #floorTs = 0n;
  readonly #keysMax: number;

  constructor(options: { readonly keysMax?: number } = {}) {
    this.#keysMax = options.keysMax ?? keysMax;
  }

  get size(): number {
    return this.#young.size + this.#old.size;
  }

  /**
   * What `KeyState.versions` has for a transaction that began at `startTs`; null if the engine must be asked. With `isPresent` false
   * only versions from the start on count, and there are none when the answer is not null.
   */
  versionsOf(name: string, led: LedTerm, startTs: bigint, isPresent: boolean): Version[] | null {
    if (led.floorTs === null || startTs <= led.floorTs || startTs <= this.#floorTs) return null;
    const recent = this.#at(name);
    if (recent === undefined) return isPresent ? null : [];
    if (recent.maxTs >= startTs) return null;
    if (!isPresent) return [];
    return recent.newest !== null && recent.led === led ? [versionOf(recent.newest, recent.newestTs)] : null;
  }

  /** The newest put or delete at or before `ts`; null if the engine must be asked. */
  newestAt(name: string, led: LedTerm, ts: bigint): Version | null {
    const recent = this.#at(name);
    if (recent === undefined || recent.newest === null || recent.led !== led || recent.newestTs > ts) return null;
    return versionOf(recent.newest, recent.newestTs);
  }

  /** Before the writes are handed to the region. */
  begin(noted: readonly NotedWrite[], led: LedTerm | null): void {
    for (const { state, commitTs } of noted) {
      let recent = this.#young.get(state.name);
      if (recent === undefined) {
        recent = this.#old.get(state.name) ?? { maxTs: 0n, newest: null, newestTs: 0n, led: null };
        if (this.#young.size >= this.#keysMax) this.#turn();
        this.#young.set(state.name, recent);
      }
      recent.maxTs = later(recent.maxTs, commitTs);
      this.#youngTs = later(this.#youngTs, recent.maxTs);
      if (recent.led !== led) recent.newest = null;
      // Until the writes are confirmed.
      recent.led = null;
    }
  }

  /** The writes are applied and visible to new reads. */
  done(noted: readonly NotedWrite[], led: LedTerm | null): void {
    if (led === null) return;
    for (const { state, commitTs, kind, record, isAgain } of noted) {
      const recent = this.#at(state.name);
      if (recent === undefined) continue;
      recent.led = led;
      // A commit is newer than every version that existed when its lock was taken. A record that is merely rewritten need not be.
      if ((kind === "put" || kind === "delete") && (recent.newest === null ? !isAgain : recent.newestTs <= commitTs)) {
        recent.newest = keyText(record);
        recent.newestTs = commitTs;
      }
    }
  }

  #at(name: string): Recent | undefined {
    return this.#young.get(name) ?? this.#old.get(name);
  }

  /** Call after locks and versions were deleted outside of transactions. */
  forgetAll(): void {
    for (const generation of [this.#young, this.#old])
      for (const recent of generation.values()) {
        recent.newest = null;
        recent.led = null;
      }
  }

  #turn(): void {
    this.#floorTs = later(this.#floorTs, this.#oldTs);
    this.#old = this.#young;
    this.#oldTs = this.#youngTs;
    this.#young = new Map();
    this.#youngTs = 0n;
  }
}

const later = (a: bigint, b: bigint) => (a > b ? a : b);

function versionOf(record: string, commitTs: bigint): Version {
  return { commitTs, write: decodeWrite(Buffer.from(record, "latin1")) };
}
