/** Requests from clients and the placement driver for regions that this store leads. Each becomes an administrative entry. */
import { compareBytes } from "@skein/base";
import { Encoder } from "../../raftlog/core/encoder.ts";
import { type RegionContext, type RegionDescription, RegionError } from "../../region-kv.ts";
import { type AdminCommand, encodeAdmin, isAdministrative } from "../core/codec.ts";
import { whyUnmergeable } from "../core/merge.ts";
import { changePeers, containsKey, epochOf, membershipOf, type PeerChange, peerById, type Region, sameEpoch } from "../core/region.ts";
import type { PdLink } from "../pd-link.ts";
import type { Centres } from "../state/centres.ts";
import { busy, type Peer } from "../state/peer.ts";
import type { Replicas } from "../state/replicas.ts";
import type { Runtime } from "../state/runtime.ts";
import type { Sleep } from "../turn/sleep.ts";
import type { Turn } from "../turn/turn.ts";
import { boundariesAt } from "./split-check.ts";

interface Uses {
  readonly runtime: Runtime;
  readonly replicas: Replicas;
  readonly centres: Centres;
  readonly pd: PdLink;
  readonly turn: Turn;
  readonly sleep: Sleep;
}

export class Orders {
  readonly #scratch = new Encoder(64 * 1024);
  readonly #uses: Uses;

  constructor(uses: Uses) {
    this.#uses = uses;
  }

  /** Proposes and waits until it is applied. Rejects with a `RegionError`. */
  propose(peer: Peer, command: AdminCommand): Promise<void> {
    return peer.raft.isForced ? Promise.reject(peer.inRecovery()) : this.#propose(peer, command);
  }

  /** The only way into the log of a forced leader. The caller watches the region for the outcome. */
  proposeForced(peer: Peer, command: AdminCommand): void {
    this.#propose(peer, command).catch(() => {});
  }

  #propose(peer: Peer, command: AdminCommand): Promise<void> {
    const { runtime, turn, sleep } = this.#uses;
    return new Promise((resolve, reject) => {
      sleep.wake(peer);
      const data = encodeAdmin(this.#scratch, command);
      const result = command.kind === "changePeers" ? this.#proposeChange(peer, command, data) : peer.raft.propose(data);
      if (result === "notLeader") return reject(peer.notLeader());
      if (typeof result === "string") return reject(busy(`a proposal is ${result}`));
      if (command.kind === "split" || command.kind === "prepareMerge" || command.kind === "commitMerge") peer.leaseBlockedTo = result.index;
      peer.addProposal(result.index, {
        term: result.term,
        tick: runtime.tick,
        done: (outcome) => (outcome === "applied" ? resolve() : reject(outcome)),
      });
      runtime.stats.proposals++;
      turn.markDirty(peer);
    });
  }

  /** For periodic checks, which propose again when this is refused. */
  attempt(peer: Peer, command: AdminCommand): void {
    this.#uses.runtime.background(this.propose(peer, command).catch(() => {}));
  }

  #proposeChange(peer: Peer, command: Extract<AdminCommand, { kind: "changePeers" }>, data: Uint8Array) {
    const next = changePeers(peer.region, command.changes, command.leaderId);
    if ("refused" in next) return "busy" as const;
    return peer.raft.proposeMembership(membershipOf(next.region), data);
  }

  /** Splits at `keys`, with ids from the placement driver. Returns the resulting regions in key order. */
  async split(regionId: number, keys: readonly Uint8Array[]): Promise<RegionDescription[]> {
    const { runtime, replicas, pd } = this.#uses;
    const peer = replicas.leading(regionId);
    const { region } = peer;
    for (const key of keys)
      if (!containsKey(region, key) || compareBytes(region.startKey, key) === 0)
        throw new RegionError({ kind: "keyNotInRegion", key, region }, `a split key is outside region ${regionId}`);
    const sorted = await boundariesAt(runtime.engine, region, keys);
    if (sorted.length === 0) return [region];
    const parts = await pd.askBatchSplit(region, sorted.length);
    const epoch = epochOf(region);
    await this.propose(replicas.leading(regionId), { kind: "split", epoch, keys: sorted, parts, rightDerive: true });
    return [...parts.map(({ regionId: id }) => id), regionId].flatMap((id) => replicas.peers.get(id)?.region ?? []);
  }

  async changePeers(regionId: number, changes: readonly PeerChange[]): Promise<void> {
    const { replicas, sleep } = this.#uses;
    const peer = replicas.leading(regionId);
    const { region } = peer;
    const next = changePeers(region, changes, peer.id);
    if ("refused" in next) throw new RegionError({ kind: "staleCommand" }, next.refused);
    if (peer.phase.kind === "merging") throw peer.merging();
    sleep.wake(peer); // it had no contact with its peers while asleep
    const refusal = this.#uses.centres.whyRefused(region, next.region) ?? this.#wouldStarve(peer, next.region);
    if (refusal !== null) throw new RegionError({ kind: "staleCommand" }, refusal);
    const epoch = epochOf(region);
    await this.propose(peer, { kind: "changePeers", epoch, changes, leaderId: peer.id });
  }

  /** A change that leaves a majority of unresponsive voters would stall the region. */
  #wouldStarve(peer: Peer, next: Region): string | null {
    const { runtime } = this.#uses;
    const { voters } = membershipOf(next);
    const before = new Set(membershipOf(peer.region).voters);
    // New voters that are still far behind count as silent: they cannot help to commit yet.
    const silent = voters.filter((id) => {
      if (id === peer.id) return false;
      const progress = peer.raft.progress.get(id);
      if (progress === undefined) return true;
      if (!before.has(id) && progress.match < peer.truncated.index) return true;
      return runtime.tick - (peer.heardAt?.get(id) ?? 0) > runtime.options.heartbeatTicks * 2 + 1;
    });
    // A lone voter has to start by adding a peer that it has never heard from.
    if (before.size > 1 && voters.length > 1 && silent.length * 2 >= voters.length)
      return "too many voters of the new configuration do not answer";
    return null;
  }

  transferLeader(regionId: number, peerId: number): boolean {
    const { runtime, replicas, turn, sleep } = this.#uses;
    const peer = replicas.leading(regionId);
    const progress = peer.raft.progress.get(peerId);
    const target = peerById(peer.region, peerId);
    if (target === undefined || progress === undefined || (target.role !== "voter" && target.role !== "incomingVoter")) return false;
    if (this.#uses.centres.isPaused(target.storeId)) return false;
    if (progress.state.kind === "snapshot" || peer.raft.lastIndex - progress.match > runtime.options.transferLagMax) return false;
    sleep.wake(peer);
    const began = peer.raft.transferLeader(peerId);
    turn.markDirty(peer);
    return began;
  }

  /** Begins to merge `regionId` into its neighbour `targetId`; done when the source is gone (or it was rolled back). */
  async merge(regionId: number, target: Region): Promise<void> {
    const { runtime, replicas } = this.#uses;
    const peer = replicas.leading(regionId);
    const { region } = peer;
    const refuse = (text: string) => new RegionError({ kind: "staleCommand" }, text);
    const obstacle = whyUnmergeable(region, target);
    if (obstacle !== null) throw refuse(obstacle);
    const local = replicas.peers.get(target.id);
    if (local === undefined || local.phase.kind !== "normal" || !sameEpoch(local.region, target))
      throw refuse("the target region has changed");
    if (peer.phase.kind !== "normal") throw peer.merging();
    const last = peer.raft.lastIndex;
    let minIndex = last;
    for (const progress of peer.raft.progress.values()) {
      if (progress.peer === peer.id) continue;
      if (progress.state.kind !== "replicate") throw refuse("a peer of the source is behind");
      minIndex = Math.min(minIndex, progress.match);
    }
    if (last - minIndex > runtime.options.mergeLogGapMax || minIndex < peer.log.firstIndex - 1)
      throw refuse("the gap of the source's logs is too large");
    for (const entry of peer.log.entries(minIndex + 1, peer.log.lastIndex + 1, Number.POSITIVE_INFINITY))
      if (isAdministrative(entry.data)) throw refuse("an administrative entry is pending");
    if (peer.log.lastIndex < last) throw refuse("entries are pending");
    const epoch = epochOf(region);
    await this.propose(peer, { kind: "prepareMerge", epoch, minIndex, target });
  }

  /** Compares the replicas at a point of the log: one that differs ends its store's process with a coded error. */
  async checkConsistency(regionId: number): Promise<void> {
    await this.propose(this.#uses.replicas.leading(regionId), { kind: "computeHash" });
  }

  async noteSafePoint(context: RegionContext, safePoint: bigint): Promise<void> {
    const { replicas } = this.#uses;
    const peer = replicas.find(context);
    replicas.checkVersion(peer, context.version);
    await this.propose(peer, { kind: "safePoint", safePoint });
  }
}
