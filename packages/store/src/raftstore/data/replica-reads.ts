/**
 * Transactional reads from followers. The leader must see the read's timestamp before it returns a read index, so that no later commit
 * picks a timestamp at or below it and earlier ones are already in the log. The timestamp follows an `@` in the request's name.
 */
import type { Message } from "@skein/raft";
import type { RegionDescription } from "../../region-kv.ts";
import type { Peer } from "../state/peer.ts";
import type { Runtime } from "../state/runtime.ts";
import type { Turn } from "../turn/turn.ts";

export type ReplicaReadListener = (region: RegionDescription, readTs: bigint) => Promise<void> | null;

interface Uses {
  readonly runtime: Runtime;
  readonly turn: Turn;
}

export class ReplicaReads {
  readonly #listeners: ReplicaReadListener[] = [];
  readonly #uses: Uses;

  constructor(uses: Uses) {
    this.#uses = uses;
  }

  listen(listener: ReplicaReadListener): void {
    this.#listeners.push(listener);
  }

  /** The suffix of a read-index request: the latest timestamp among its reads, or 0 if none is transactional. */
  mark(reads: readonly { readonly readTs: bigint }[]): string {
    const latest = reads.reduce((ts, { readTs }) => (readTs > ts ? readTs : ts), 0n);
    return latest === 0n ? "" : `@${latest}`;
  }

  /** Handles a replica's read-index request on the leader. */
  step(peer: Peer, message: Message, context: string): void {
    const digits = /@(\d{1,20})$/.exec(context)?.[1];
    const waits = digits === undefined ? [] : this.#listeners.flatMap((listener) => listener(peer.region, BigInt(digits)) ?? []);
    if (waits.length === 0) peer.raft.step(message);
    else this.#uses.runtime.background(this.#stepAfter(peer, message, waits));
  }

  async #stepAfter(peer: Peer, message: Message, waits: readonly Promise<void>[]): Promise<void> {
    const { runtime, turn } = this.#uses;
    try {
      await Promise.all(waits);
    } catch {
      return; // left unanswered; the replica reports the failure
    }
    if (peer.isDestroyed || runtime.isClosed) return;
    peer.raft.step(message);
    turn.markDirty(peer);
  }
}
