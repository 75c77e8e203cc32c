/** Delivers the messages of other stores, and handles those whose replica is gone, not there yet, or asleep. */

import type { Message } from "@skein/raft";
import type { Envelope, EnvelopeBody } from "../core/codec.ts";
import { isFromRemovedPeer, needsReplica, repliesOfRetiredPeer, repliesOfTombstone } from "../core/messages.ts";
import { isJointRegion, peerById, peerOn } from "../core/region.ts";
import type { Lifecycle } from "../data/lifecycle.ts";
import type { ReplicaReads } from "../data/replica-reads.ts";
import { raftstoreErrors } from "../errors.ts";
import type { Orders } from "../orders/orders.ts";
import type { SnapshotSender } from "../snapshots/snapshot-sender.ts";
import type { Centres } from "../state/centres.ts";
import type { Peer } from "../state/peer.ts";
import { regionStateIn } from "../state/records.ts";
import type { Replicas } from "../state/replicas.ts";
import type { Runtime } from "../state/runtime.ts";
import type { Outbox } from "../turn/outbox.ts";
import type { RollCall } from "../turn/roll-call.ts";
import type { Sleep } from "../turn/sleep.ts";
import type { Turn } from "../turn/turn.ts";
import type { Liveness } from "./liveness.ts";
import { isPending, type Reports } from "./reports.ts";

interface Uses {
  readonly runtime: Runtime;
  readonly replicas: Replicas;
  readonly centres: Centres;
  readonly outbox: Outbox;
  readonly turn: Turn;
  readonly sleep: Sleep;
  readonly rollCall: RollCall;
  readonly replicaReads: ReplicaReads;
  readonly lifecycle: Lifecycle;
  readonly snapshotSender: SnapshotSender;
  readonly orders: Orders;
  readonly liveness: Liveness;
  readonly reports: Reports;
}

export class Inbox {
  readonly #uses: Uses;

  constructor(uses: Uses) {
    this.#uses = uses;
  }

  deliver(envelope: Envelope): void {
    const { runtime, replicas, outbox, turn, sleep, rollCall, lifecycle, liveness, centres } = this.#uses;
    const { content, regionId, from, to, epoch } = envelope;
    if (runtime.isClosed || to.storeId !== runtime.storeId || runtime.removedStores.has(from.storeId)) return;
    replicas.silentStores.delete(from.storeId);
    centres.heard(from.storeId);
    liveness.heard(envelope);
    if (content.kind === "alive") return;
    const peer = replicas.peers.get(regionId) ?? this.#create(envelope);
    if (peer === undefined) return;
    switch (content.kind) {
      case "raft":
        return this.#step(peer, envelope, content);
      case "removed":
        if (peer.id === to.id && peer.region.confVer < epoch.confVer && !peer.raft.isForced) lifecycle.destroySoon(peer);
        return;
      case "gone":
        return this.#replaceGone(peer, from.id);
      case "merged":
        if (peer.id === to.id && peer.isInitialized && peer.region.version <= epoch.version) peer.mergedInto = content.targetId;
        return;
      case "wake":
      case "began":
        if (isFromRemovedPeer(peer.region, envelope)) return outbox.notify(peer, from, { kind: "removed" });
        sleep.wake(peer);
        peer.raft.ping(); // the sender may not know who leads
        if (content.kind === "began") rollCall.receive(peer, envelope, content);
        return turn.markDirty(peer);
    }
  }

  unreachable(storeId: number): void {
    const { replicas, sleep, snapshotSender, liveness } = this.#uses;
    replicas.silentStores.add(storeId);
    liveness.unreachable(storeId);
    snapshotSender.unreachable(storeId);
    for (const peer of replicas.peers.values()) {
      const there = peerOn(peer.region, storeId);
      if (there === undefined) continue;
      if (peer.isLeader) peer.raft.reportUnreachable(there.id);
      else if (peer.raft.leader === there.id && peer.isAsleep) sleep.wake(peer); // asleep, it would not miss its leader
    }
  }

  #step(peer: Peer, envelope: Envelope, content: Extract<EnvelopeBody, { kind: "raft" }>): void {
    const { runtime, replicas, outbox, turn, sleep, replicaReads, lifecycle, reports } = this.#uses;
    const { from, to } = envelope;
    const { body } = content;
    if (to.id > peer.id) return lifecycle.destroySoon(peer); // it has a successor
    if (to.id < peer.id) {
      for (const reply of repliesOfRetiredPeer(envelope)) outbox.post(reply);
      return;
    }
    if (isFromRemovedPeer(peer.region, envelope)) return outbox.notify(peer, from, { kind: "removed" });
    peer.storeOf.set(from.id, from.storeId);
    if (body.kind === "append") {
      // A split is about to create its log. A rejection would make the leader send a snapshot, whose range is still taken.
      if (!peer.isInitialized && replicas.coming.has(peer.regionId)) return;
      replicas.coming.note(peer, body.entries);
    }
    if (peer.isAsleep && !(content.sleep || (body.kind === "heartbeatAnswer" && peer.isLeader))) sleep.wake(peer);
    if (peer.isLeader) {
      peer.heardAt ??= new Map();
      peer.heardAt.set(from.id, runtime.tick);
      if (body.kind === "heartbeatAnswer" && content.sleep) sleep.answered(peer, from.id);
    }
    const message: Message = { from: from.id, to: to.id, term: content.term, ...body };
    if (body.kind === "readIndex" && peer.isLeader) replicaReads.step(peer, message, body.context);
    else peer.raft.step(message);
    if (peer.raft.hasForgotten) {
      runtime.world.log.error("discarding a replica that lacks entries it had acknowledged: the data folder is an older copy", {
        region: peer.regionId,
      });
      return lifecycle.giveUp(peer);
    }
    if (peer.raft.isContradicted) {
      if (!runtime.options.acceptsOlderData) return runtime.fatal(raftstoreErrors.leaderLacksWrites([peer.regionId, from.storeId]));
      runtime.world.log.warn("discarding a replica with acknowledged writes that its leader lacks", { region: peer.regionId });
      return lifecycle.giveUp(peer);
    }
    // The placement driver waits for a new peer to catch up before its next step.
    if (peer.pendingReported.includes(from.id) && !isPending(peer, from.id)) reports.region(peer);
    if (content.sleep && body.kind === "heartbeat") sleep.follow(peer);
    turn.markDirty(peer);
  }

  /** Creates the empty replica that the sender expects, or replies with what happened to the previous one. */
  #create(envelope: Envelope): Peer | undefined {
    const { runtime, replicas, outbox } = this.#uses;
    const { content, regionId, to } = envelope;
    const isNeeded = needsReplica(envelope);
    if (isNeeded && replicas.mayCreate(regionId, to.id)) return replicas.addEmpty(regionId, to.id);
    if (!isNeeded && content.kind !== "wake" && content.kind !== "began") return undefined;
    const state = regionStateIn(runtime.engine, regionId);
    if (state?.kind === "tombstone") for (const reply of repliesOfTombstone(state, envelope)) outbox.post(reply);
    return undefined;
  }

  /** A store gave up a member's replica: removing the member makes room for a new one. */
  #replaceGone(peer: Peer, peerId: number): void {
    const { runtime, orders } = this.#uses;
    const member = peerById(peer.region, peerId);
    if (member === undefined || !peer.isLeader || isJointRegion(peer.region)) return;
    const work = orders.changePeers(peer.regionId, [{ kind: "remove", peerId, storeId: member.storeId }]);
    runtime.background(work.catch(() => {})); // its store repeats it after the next heartbeat
  }
}
