/** Replicas that split, change members, merge and end: what follows in memory and in the log once the engine has the change. */
import { membershipOf, peerById, peerOn, type Region } from "../core/region.ts";
import type { Peer } from "../state/peer.ts";
import type { ReadSnapshots } from "../state/read-snapshots.ts";
import { initialApplyState, regionStateIn, tombstoneWrites } from "../state/records.ts";
import type { Replicas } from "../state/replicas.ts";
import type { Runtime } from "../state/runtime.ts";
import type { LogWriter } from "../turn/log-writer.ts";
import type { Outbox } from "../turn/outbox.ts";
import type { Sleep } from "../turn/sleep.ts";
import type { Turn } from "../turn/turn.ts";
import type { RegionChange } from "./apply.ts";

interface Uses {
  readonly runtime: Runtime;
  readonly replicas: Replicas;
  readonly readSnapshots: ReadSnapshots;
  readonly outbox: Outbox;
  readonly logWriter: LogWriter;
  readonly turn: Turn;
  readonly sleep: Sleep;
}

interface Events {
  readonly onRegionChanged: (peer: Peer) => void;
  readonly onSplit: (leader: Peer, parts: readonly Region[]) => void;
  readonly onMergePrepared: (source: Peer) => void;
  /** A leader has absorbed the keys of its neighbour. */
  readonly onGrown: (leader: Peer) => void;
  /** No successor of the replica is created until this resolves. */
  readonly onDestroyed: (regionId: number) => Promise<void>;
}

/** How long followers leave a new region to the leader of its parent: more than a vote takes on slow disks. */
const splitWaitTicks = 2;

export class Lifecycle {
  readonly #uses: Uses;
  readonly #events: Events;

  constructor(uses: Uses, events: Events) {
    this.#uses = uses;
    this.#events = events;
  }

  carryOut(peer: Peer, change: RegionChange): void {
    switch (change.kind) {
      case "split":
        return this.#split(peer, change.kept, change.made);
      case "peersChanged":
        return this.#changePeers(peer, change.region);
      case "mergePrepared":
        peer.setRegion(change.region);
        peer.enter({ kind: "merging", merge: change.merge, ticks: 0 });
        peer.failQueued(peer.merging());
        peer.failReads(peer.merging());
        this.#uses.sleep.wake(peer);
        return this.#events.onMergePrepared(peer);
      case "merged":
        return this.#absorb(peer, change.region, change.source);
      case "mergeRolledBack":
        peer.setRegion(change.region);
        peer.enter({ kind: "normal" });
        return this.#events.onRegionChanged(peer);
    }
  }

  /** Removes a replica and its data. Its range stays reserved until it is empty. */
  async destroy(peer: Peer): Promise<void> {
    const { runtime, replicas, logWriter } = this.#uses;
    const { region, phase } = peer;
    if (phase.kind === "gone") return;
    replicas.remove(peer);
    const release = phase.kind === "empty" ? null : replicas.reserve(region);
    replicas.leaving.add(region.id);
    try {
      // An installation would overwrite the tombstone, and write into a range that belongs to others by then.
      if (phase.kind === "installing") await phase.ended;
      while (peer.isApplying && !runtime.isClosed) await runtime.turnEnd();
      runtime.signal.throwIfAborted();
      await runtime.engine.write(tombstoneWrites(region, peer.id), { sync: true });
      await logWriter.destroy(peer);
      if (phase.kind !== "empty") await this.clear(region);
      await this.#events.onDestroyed(region.id);
    } finally {
      release?.();
      replicas.leaving.delete(region.id);
    }
  }

  destroySoon(peer: Peer): void {
    this.#uses.runtime.background(this.destroy(peer));
  }

  /** Ends a damaged replica. Its leader learns of it with its next message, and has it replaced. */
  giveUp(peer: Peer): void {
    this.#uses.replicas.damaged.add(peer.regionId);
    this.destroySoon(peer);
  }

  /** Drops the log of a removed replica once whatever took its place is durable in the engine (SPEC S2). */
  dropLog(peer: Peer): void {
    const { runtime, replicas, logWriter } = this.#uses;
    replicas.leaving.add(peer.regionId);
    const work = async (): Promise<void> => {
      await runtime.engine.sync();
      await logWriter.destroy(peer);
      replicas.leaving.delete(peer.regionId);
    };
    runtime.background(work());
  }

  async clear({ startKey: start, endKey: end }: Pick<Region, "startKey" | "endKey">): Promise<void> {
    const { runtime, readSnapshots } = this.#uses;
    for (const family of ["default", "lock", "write"] as const) await runtime.engine.clear(family, { start, end });
    readSnapshots.forget();
  }

  #split(peer: Peer, kept: Region, made: readonly Region[]): void {
    const { runtime, replicas } = this.#uses;
    runtime.stats.splits++;
    replicas.resize(peer, kept);
    peer.isMeasured = false;
    peer.approximateBytes = Math.floor(peer.approximateBytes / (made.length + 1));
    peer.approximateKeys = Math.floor(peer.approximateKeys / (made.length + 1));
    for (const region of made) this.#addChild(peer, region);
    if (peer.isLeader) this.#events.onSplit(peer, [...made, kept]);
  }

  #addChild(parent: Peer, region: Region): void {
    const { runtime, replicas, logWriter, turn } = this.#uses;
    const own = peerOn(region, runtime.storeId);
    const empty = replicas.peers.get(region.id);
    if (own === undefined || empty?.yieldsToSplit(own.id) === false) return;
    const state = regionStateIn(runtime.engine, region.id);
    if (state?.kind !== "normal" || state.peerId !== own.id) return;
    // An empty replica may have voted already, or made a promise to a leader: both bind the child.
    if (empty !== undefined) {
      replicas.remove(empty);
      logWriter.inherit(empty, initialApplyState.truncated);
    }
    const child = replicas.add({
      id: own.id,
      region,
      phase: { kind: "normal" },
      applyState: initialApplyState,
      isRestarted: replicas.mayHaveForgotten(region.id),
      promiseTicks: empty?.raft.promiseTicks ?? 0,
    });
    child.approximateBytes = parent.approximateBytes;
    child.approximateKeys = parent.approximateKeys;
    if (parent.isLeader) child.raft.campaign();
    // If leadership moved between commit and apply, nobody has campaigned.
    child.raft.standSoon(splitWaitTicks + runtime.world.random.below(splitWaitTicks));
    turn.markDirty(child);
  }

  #changePeers(peer: Peer, region: Region): void {
    const { outbox, turn, sleep } = this.#uses;
    const before = peer.region;
    peer.setRegion(region);
    if (peerById(region, peer.id) === undefined && !peer.raft.isForced) return this.destroySoon(peer);
    peer.raft.setMembership(membershipOf(region));
    sleep.wake(peer);
    if (!peer.isLeader) return;
    for (const old of before.peers)
      if (old.id !== peer.id && peerById(region, old.id) === undefined) outbox.notify(peer, old, { kind: "removed" });
    this.#events.onRegionChanged(peer);
    turn.markDirty(peer);
  }

  #absorb(peer: Peer, region: Region, source: Region): void {
    const { runtime, replicas, sleep } = this.#uses;
    runtime.stats.merges++;
    const absorbed = replicas.peers.get(source.id);
    if (absorbed !== undefined) {
      replicas.remove(absorbed);
      this.dropLog(absorbed);
      peer.approximateBytes += absorbed.approximateBytes;
      peer.approximateKeys += absorbed.approximateKeys;
    }
    replicas.resize(peer, region);
    sleep.wake(peer);
    if (peer.isLeader) this.#events.onGrown(peer);
  }
}
