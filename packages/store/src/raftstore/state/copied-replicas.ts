/** The replicas that may lack acknowledged writes, since the folder was copied from a running or crashed store (SPEC S13). */
import { Decoder, Encoder } from "../../raftlog/core/encoder.ts";
import { copiedBelowKey } from "../core/codec.ts";
import type { Peer } from "./peer.ts";
import type { Runtime } from "./runtime.ts";

export class CopiedReplicas {
  readonly #unconfirmed = new Set<Peer>();
  readonly #runtime: Runtime;
  #confirm: (() => Promise<void>) | undefined;
  /** Peers with lower ids existed before the store last started on such a copy. It may have had them, though the copy does not. */
  #idsBelow = 0;

  /** `confirm` is given only for such a folder. */
  constructor(runtime: Runtime, confirm: (() => Promise<void>) | undefined) {
    this.#runtime = runtime;
    this.#confirm = confirm;
  }

  /** Before any replica is added. */
  async open(allocId: () => Promise<number>): Promise<void> {
    const { engine, options } = this.#runtime;
    const saved = engine.get("local", copiedBelowKey);
    const before = saved === null ? 0 : new Decoder(saved).varint();
    if (this.#confirm !== undefined) this.#idsBelow = await allocId();
    else if (!options.acceptsOlderData) this.#idsBelow = before;
    if (this.#idsBelow === before) return;
    const value = new Encoder(8).varint(this.#idsBelow).take();
    await engine.write([{ kind: "put", family: "local", key: copiedBelowKey, value }], { sync: true });
  }

  /** `isLoaded`: from the folder. Any other replica starts afresh. */
  mayBeRolledBack(peerId: number, isLoaded: boolean): boolean {
    return isLoaded ? this.#confirm !== undefined : peerId < this.#idsBelow;
  }

  add(peer: Peer): void {
    if (peer.raft.mayBeRolledBack) this.#unconfirmed.add(peer);
  }

  get unconfirmed(): ReadonlySet<Peer> {
    return this.#unconfirmed;
  }

  tick(): void {
    const { world, tick, options } = this.#runtime;
    for (const peer of this.#unconfirmed) {
      // An entry that is not applied yet may be a split.
      if (peer.isDestroyed || (!peer.raft.mayBeRolledBack && peer.applied >= peer.raft.committed)) this.#unconfirmed.delete(peer);
    }
    if (this.#confirm !== undefined && !this.#unconfirmed.values().some(({ isInitialized }) => isInitialized)) {
      this.#runtime.background(this.#confirm());
      this.#confirm = undefined;
    }
    if (tick % (3 * options.electionTicks) !== 0) return;
    const waiting = [...this.#unconfirmed].filter(({ raft }) => raft.leader === 0);
    // A replica without data does not know its members, so the notice names a region instead of stores.
    if (waiting.length > 0) world.log.warn(waitingNotice, { regions: waiting.length, firstRegion: waiting[0]?.regionId });
  }
}

const waitingNotice =
  "regions have no leader, and wait for all their stores: this data folder is a copy that may lack acknowledged writes. " +
  "Start the other stores, which `pd-ctl region <id>` lists. If they are lost, `pd-ctl unsafe remove-failed-stores` shows what may be lost with them. " +
  "storage.accept-older-data = true also ends the wait, but loses whatever this store acknowledged after the copy was made";
