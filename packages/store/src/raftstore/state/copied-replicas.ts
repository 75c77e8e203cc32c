/** The replicas in a folder that was copied from a running or crashed store, until leaders have confirmed them all (SPEC S13). */
import type { Peer } from "./peer.ts";
import type { Runtime } from "./runtime.ts";

export class CopiedReplicas {
  readonly #unconfirmed = new Set<Peer>();
  readonly #runtime: Runtime;
  #confirm: (() => Promise<void>) | undefined;

  /** `confirm` is given only for such a folder. */
  constructor(runtime: Runtime, confirm: (() => Promise<void>) | undefined) {
    this.#runtime = runtime;
    this.#confirm = confirm;
  }

  /** Also true of a replica that is created now: the store may have had it, with writes, after the copy was made. */
  get mayBeRolledBack(): boolean {
    return this.#confirm !== undefined;
  }

  add(peer: Peer): void {
    if (this.mayBeRolledBack && peer.isInitialized) this.#unconfirmed.add(peer);
  }

  tick(): void {
    if (this.#confirm === undefined) return;
    const { world, tick, options } = this.#runtime;
    for (const peer of this.#unconfirmed) {
      // An entry that is not applied yet may be a split.
      if (peer.isDestroyed || (!peer.raft.mayBeRolledBack && peer.applied >= peer.raft.committed)) this.#unconfirmed.delete(peer);
    }
    if (this.#unconfirmed.size === 0) {
      this.#runtime.background(this.#confirm());
      this.#confirm = undefined;
    } else if (tick % (3 * options.electionTicks) === 0) {
      const regions = [...this.#unconfirmed].filter(({ raft }) => raft.leader === 0).length;
      if (regions > 0) world.log.warn(waitingNotice, { regions });
    }
  }
}

const waitingNotice =
  "regions have no leader, and wait for all their stores: this data folder is a copy that may lack acknowledged writes. " +
  "Start the other stores. If the copy was made after this store last ran, or they are lost, start it once with storage.accept-older-data = true";
