/** Streams snapshots from the engine to peers that the log cannot bring up to date. */
import { raftstoreErrors } from "../errors.ts";
import type { Peer } from "../state/peer.ts";
import { applyStateIn, regionStateIn } from "../state/records.ts";
import type { Runtime } from "../state/runtime.ts";
import type { SafePoint } from "../state/safe-point.ts";
import type { StoreTransport } from "../transport/transport.ts";
import type { Turn } from "../turn/turn.ts";
import { chunksOf, encodeHeader } from "./format.ts";
import type { Pace } from "./pace.ts";

interface Uses {
  readonly runtime: Runtime;
  readonly transport: StoreTransport;
  readonly safePoint: SafePoint;
  readonly turn: Turn;
  readonly pace: Pace;
}

/** A peer that one of this store's leaders has to send a snapshot to. */
interface Wanted {
  readonly peer: Peer;
  readonly to: number;
  readonly storeId: number;
  /** The leader's term. */
  readonly term: number;
}

export class SnapshotSender {
  sending = 0;
  /**
   * Oldest first. Refusing them until a later heartbeat would leave slots unused, and keep all their regions awake.
   */
  readonly #waiting = new Set<Wanted>();
  readonly #uses: Uses;

  constructor(uses: Uses) {
    this.#uses = uses;
  }

  /** The snapshot is at least as new as requested. The outcome is reported to the peer's Raft. */
  send(peer: Peer, to: number): void {
    const storeId = peer.storeOf.get(to);
    if (storeId === undefined) return this.#endLater(peer, to);
    this.#waiting.add({ peer, to, storeId, term: peer.raft.term });
    // The core expects a report, but not before it has finished this turn.
    this.#uses.runtime.world.clock.afterTurn(() => this.#sendWaiting());
  }

  /** Drops the snapshots queued for an unreachable store, which would only hold up others. */
  unreachable(storeId: number): void {
    for (const wanted of this.#waiting) {
      if (wanted.storeId !== storeId) continue;
      this.#waiting.delete(wanted);
      this.#endLater(wanted.peer, wanted.to);
    }
  }

  #end(peer: Peer, to: number, isInstalled: boolean): void {
    const { runtime, turn } = this.#uses;
    if (peer.isDestroyed || runtime.isClosed) return;
    peer.raft.reportSnapshot(to, isInstalled);
    turn.markDirty(peer);
  }

  /** It was not sent. Reported after a tick: whatever was in the way may need a moment. */
  #endLater(peer: Peer, to: number): void {
    const { runtime } = this.#uses;
    runtime.world.clock.timer(runtime.options.tickMs, () => this.#end(peer, to, false));
  }

  #sendWaiting(): void {
    const { runtime } = this.#uses;
    for (const wanted of this.#waiting) {
      if (runtime.isClosed || this.sending >= runtime.options.snapshotsMax) return;
      this.#waiting.delete(wanted);
      const { peer, to } = wanted;
      // Leadership has moved, or the log was sufficient after all.
      const isWanted = peer.isLeader && peer.raft.term === wanted.term && peer.raft.progress.get(to)?.state.kind === "snapshot";
      if (peer.isDestroyed || !isWanted) continue;
      if (peer.phase.kind === "normal") this.#sendNow(wanted);
      else this.#endLater(peer, to);
    }
  }

  #sendNow({ peer, to, storeId }: Wanted): void {
    const { runtime, transport, safePoint, pace } = this.#uses;
    this.sending++;
    const work = async (): Promise<void> => {
      try {
        using snapshot = runtime.engine.snapshot();
        const state = regionStateIn(snapshot, peer.regionId);
        const apply = applyStateIn(snapshot, peer.regionId);
        if (state?.kind !== "normal" || apply === null) throw raftstoreErrors.snapshotDamaged([peer.regionId]);
        const { region } = state;
        const header = encodeHeader({
          from: { id: peer.id, storeId: runtime.storeId },
          to: { id: to, storeId },
          raftTerm: peer.raft.term,
          index: apply.applied,
          term: apply.appliedTerm,
          region,
          // It is raised before anything is removed, so it covers all that the snapshot may lack.
          safePoint: safePoint.value,
        });
        await transport.sendSnapshot(storeId, header, chunksOf(snapshot, region, runtime.options.snapshotChunkBytes, pace), runtime.signal);
        runtime.stats.snapshotsSent++;
        this.#end(peer, to, true);
      } catch (error) {
        if (!runtime.isClosed)
          runtime.world.log.info("a snapshot was not delivered", { regionId: peer.regionId, to, reason: String(error) });
        if (!runtime.isClosed) this.#endLater(peer, to);
      } finally {
        this.sending--;
        this.#sendWaiting();
      }
    };
    runtime.background(work());
  }
}
