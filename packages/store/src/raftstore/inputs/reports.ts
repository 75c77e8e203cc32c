/** Heartbeats to the placement driver: for each region that is led here, and for the store. */

import { raftstoreErrors } from "../errors.ts";
import type { PdLink, PeerReads, StoreReport } from "../pd-link.ts";
import { noReads, readsSince } from "../read-load.ts";
import type { UnsafeRecovery } from "../recovery/unsafe-recovery.ts";
import type { Installer } from "../snapshots/installer.ts";
import type { SnapshotReceiver } from "../snapshots/snapshot-receiver.ts";
import type { SnapshotSender } from "../snapshots/snapshot-sender.ts";
import type { Centres } from "../state/centres.ts";
import type { Peer } from "../state/peer.ts";
import type { Replicas } from "../state/replicas.ts";
import type { Runtime } from "../state/runtime.ts";
import type { Sleep } from "../turn/sleep.ts";

/** Consecutive failed reports are logged at this interval. */
const saidEvery = 6;
/** How many regions a store reports reads for; the placement driver uses far fewer. */
const peerReadsMax = 1000;

interface Uses {
  readonly runtime: Runtime;
  readonly replicas: Replicas;
  readonly centres: Centres;
  readonly pd: PdLink;
  readonly sleep: Sleep;
  readonly snapshotSender: SnapshotSender;
  readonly snapshotReceiver: SnapshotReceiver;
  readonly installer: Installer;
  readonly unsafeRecovery: UnsafeRecovery;
}

/** Snapshots in progress. */
export interface SnapshotCounts {
  readonly sending: number;
  readonly receiving: number;
  readonly installing: number;
}

export class Reports {
  /** Replicas that have not reported in this round. */
  #reportQueue: Iterator<Peer, undefined> = ([] as Peer[]).values();
  #nextReport = 0;
  /** Replicas with a change to report, oldest first. */
  readonly #waiting = new Set<Peer>();
  readonly #traffic = { bytesWritten: 0, keysWritten: 0 };
  #startS = 0;
  #reportedAtS = 0;
  #failedInRow = 0;
  readonly #uses: Uses;

  constructor(uses: Uses) {
    this.#uses = uses;
  }

  get snapshots(): SnapshotCounts {
    const { snapshotSender, snapshotReceiver, installer } = this.#uses;
    return { sending: snapshotSender.sending, receiving: snapshotReceiver.receiving, installing: installer.installing };
  }

  /** For a placement driver that has just taken the lead: it counts stores as disconnected until they report. */
  all(): void {
    const { runtime, replicas } = this.#uses;
    for (const peer of replicas.peers.values()) if (peer.isLeader) this.region(peer);
    if (runtime.tick > 1) runtime.background(this.store()); // the first tick sends the first report
  }

  tick(): void {
    const { runtime, replicas, sleep } = this.#uses;
    // Each tick reports a share of the leaders, so that all are reported within an interval, even those asleep.
    this.sendWaiting();
    const leaders = replicas.peers.size;
    if (leaders === 0) return;
    this.#nextReport += leaders / runtime.options.regionHeartbeatTicks;
    const count = Math.floor(this.#nextReport);
    this.#nextReport -= count;
    for (let i = 0; i < count; i++) {
      let next = this.#reportQueue.next();
      if (next.done === true) {
        this.#reportQueue = [...replicas.peers.values()].values();
        next = this.#reportQueue.next();
      }
      if (next.done === true) return;
      if (next.value.isDestroyed || !next.value.isLeader) continue;
      this.region(next.value);
      sleep.checkFollowers(next.value);
    }
  }

  /** Resend a rejected report as soon as possible: until it arrives, clients cannot find a new region. */
  region(peer: Peer): void {
    this.#waiting.add(peer);
    this.sendWaiting();
  }

  sendWaiting(): void {
    for (const peer of this.#waiting) {
      if (!peer.isDestroyed && peer.isLeader && !peer.raft.isForced && !this.#send(peer)) return;
      this.#waiting.delete(peer);
    }
  }

  #send(peer: Peer): boolean {
    const { runtime, pd } = this.#uses;
    const nowS = Math.floor(runtime.world.clock.nowMs() / 1000);
    const { options } = runtime;
    const downPeers: { peerId: number; downSeconds: number }[] = [];
    const pendingPeers: number[] = [];
    for (const { id } of peer.region.peers) {
      if (id === peer.id) continue;
      const silent = peer.isAsleep ? 0 : runtime.tick - (peer.heardAt?.get(id) ?? runtime.tick);
      if (silent >= options.peerDownTicks) downPeers.push({ peerId: id, downSeconds: Math.floor((silent * options.tickMs) / 1000) });
      if (isPending(peer, id)) pendingPeers.push(id);
    }
    const isTaken = pd.regionHeartbeat({
      region: peer.region,
      leaderPeerId: peer.id,
      term: peer.raft.term,
      committedIndex: peer.raft.committed,
      downPeers,
      pendingPeers,
      replication: this.#uses.centres.statusOf(peer),
      approximateBytes: peer.isMeasured ? peer.approximateBytes + peer.bytesSinceCheck : 0,
      approximateKeys: peer.approximateKeys,
      bytesWritten: peer.bytesWritten,
      keysWritten: peer.keysWritten,
      reads: readsSince(peer.reads, peer.readsReported),
      intervalStartS: peer.reportedAtS === 0 ? nowS : peer.reportedAtS,
      intervalEndS: nowS,
    });
    if (!isTaken) return false;
    peer.pendingReported = pendingPeers;
    peer.reportedAtS = nowS;
    this.#traffic.bytesWritten += peer.bytesWritten;
    this.#traffic.keysWritten += peer.keysWritten;
    peer.bytesWritten = 0;
    peer.keysWritten = 0;
    peer.readsReported = { ...peer.reads };
    return true;
  }

  async store(): Promise<void> {
    const { runtime, replicas, pd } = this.#uses;
    const nowS = Math.floor(runtime.world.clock.nowMs() / 1000);
    if (this.#startS === 0) this.#startS = this.#reportedAtS = nowS;
    const { sending, receiving, installing } = this.snapshots;
    const report = {
      storeId: runtime.storeId,
      startTimeS: this.#startS,
      regionCount: replicas.peers.size,
      sendingSnapCount: sending,
      receivingSnapCount: receiving,
      applyingSnapCount: installing,
      // It should then receive no more leaders.
      isBusy: !runtime.hasRoom,
      bytesWritten: this.#traffic.bytesWritten,
      keysWritten: this.#traffic.keysWritten,
      ...this.#reads(),
      intervalStartS: this.#reportedAtS,
      intervalEndS: nowS,
      damagedRegionIds: [...replicas.damaged],
    };
    this.#traffic.bytesWritten = 0;
    this.#traffic.keysWritten = 0;
    this.#reportedAtS = nowS;
    // A placement driver that cannot be reached gets the next one.
    const { log } = runtime.world;
    try {
      const { isRecovering } = await pd.storeHeartbeat(report);
      if (isRecovering) this.#uses.unsafeRecovery.join();
      if (this.#failedInRow > 0) log.info("the placement driver receives heartbeats from this store again");
      this.#failedInRow = 0;
    } catch (error) {
      if (runtime.isClosed) return;
      // Its regions continue without it. With others like it, it could still acknowledge writes that nobody will ever read.
      if (raftstoreErrors.storeTombstone.is(error) && replicas.peers.size > 0) return runtime.fatal(error);
      if (this.#failedInRow++ % saidEvery === 0)
        log.warn("the placement driver receives no heartbeats from this store, which keeps serving", { error });
    }
  }

  /** Since the last time. Reads at followers are reported only here. */
  #reads(): Pick<StoreReport, "reads" | "peerReads"> {
    const reads = { ...noReads };
    let peerReads: PeerReads[] = [];
    for (const peer of this.#uses.replicas.peers.values()) {
      const since = readsSince(peer.reads, peer.readsReportedByStore);
      if (since.gets === 0 && since.scans === 0 && since.keys === 0) continue;
      peer.readsReportedByStore = { ...peer.reads };
      for (const what of ["bytes", "keys", "gets", "scans"] as const) reads[what] += since[what];
      peerReads.push({ regionId: peer.regionId, ...since });
    }
    if (peerReads.length > peerReadsMax) peerReads = peerReads.sort((a, b) => b.bytes + b.keys - a.bytes - a.keys).slice(0, peerReadsMax);
    return { reads, peerReads };
  }
}

/** The log alone cannot bring it up to date: it is waiting for a snapshot, or receiving one. */
export function isPending(leader: Peer, id: number): boolean {
  const progress = leader.raft.progress.get(id);
  return progress !== undefined && (progress.match < leader.truncated.index || progress.state.kind === "snapshot");
}
