/** The replicas of a store, by region id and by range, and the ids and ranges that are not free yet (SPEC S10). */
import { assert } from "@skein/base";
import { type RegionContext, RegionError } from "../../region-kv.ts";
import type { Region } from "../core/region.ts";
import { raftstoreErrors } from "../errors.ts";
import type { Centres } from "./centres.ts";
import { ComingSplits } from "./coming-splits.ts";
import type { CopiedReplicas } from "./copied-replicas.ts";
import { Peer, type PeerOrigin } from "./peer.ts";
import { regionStateIn } from "./records.ts";
import { RegionIndex } from "./region-index.ts";
import type { Runtime } from "./runtime.ts";

/** Neighbours that an epoch error lists; each takes some hundred bytes. */
const siblingsMax = 128;

interface Events {
  readonly onGone: (peer: Peer) => void;
}

export class Replicas {
  readonly peers = new Map<number, Peer>();
  /** Replicas with data, in key order. */
  readonly ranges = new RegionIndex<Peer>();
  /** Replicas that receive ticks. */
  readonly awake = new Set<Peer>();
  readonly coming = new ComingSplits();
  /** Regions whose local replica was discarded. */
  readonly damaged = new Set<number>();
  /** Regions whose last replica is still on the disk: a successor would find its log, and lose its own files. */
  readonly leaving = new Set<number>();
  /** Stores whose connection broke, and from which nothing has come since. */
  readonly silentStores = new Set<number>();
  /** Regions that had a log, with or without data, when this process started. */
  readonly loggedAtStart = new Set<number>();
  readonly #reserved = new RegionIndex<{ readonly region: Region }>();
  readonly #runtime: Runtime;
  readonly #copied: CopiedReplicas;
  readonly #events: Events;
  readonly #commitGroups: Centres["commitGroups"];

  constructor(runtime: Runtime, centres: Centres, copied: CopiedReplicas, events: Events) {
    this.#commitGroups = (peer) => centres.commitGroups(peer);
    this.#runtime = runtime;
    this.#copied = copied;
    this.#events = events;
  }

  /** The replica that a client's request is for. Throws a `RegionError`. */
  find({ storeId, regionId, peerId }: RegionContext): Peer {
    const actualStoreId = this.#runtime.storeId;
    if (storeId !== 0 && storeId !== actualStoreId)
      throw new RegionError(
        { kind: "storeNotMatch", requestStoreId: storeId, actualStoreId },
        `the request is for store ${storeId}, this is store ${actualStoreId}`,
      );
    const peer = this.peers.get(regionId);
    if (peer === undefined || this.#runtime.isClosed) throw notHere(regionId);
    if (peerId !== 0 && peerId !== peer.id)
      throw new RegionError(
        { kind: "mismatchPeerId", requestPeerId: peerId, storePeerId: peer.id },
        `the request is for peer ${peerId} of region ${regionId}, this is peer ${peer.id}`,
      );
    if (!peer.hasData) throw new RegionError({ kind: "regionNotInitialized", regionId }, `region ${regionId} has no data here yet`);
    if (peer.raft.isForced) throw peer.inRecovery();
    return peer;
  }

  /** Throws a `RegionError` unless this store leads the region. */
  leading(regionId: number): Peer {
    const peer = this.peers.get(regionId);
    if (peer === undefined) throw notHere(regionId);
    if (!peer.isLeader) throw peer.notLeader();
    return peer;
  }

  checkVersion(peer: Peer, version: number): void {
    if (version === peer.region.version) return;
    // A client that missed splits learns of all parts: the split region keeps the last one, and each raises the version by one.
    const missed = Math.min(Math.max(peer.region.version - version, 1), siblingsMax);
    throw peer.epochNotMatch(this.ranges.around(peer, missed, 1).map(({ region }) => region));
  }

  mayCreate(regionId: number, peerId: number): boolean {
    if (this.leaving.has(regionId)) return false;
    const state = regionStateIn(this.#runtime.engine, regionId);
    return state === null || state.peerId < peerId;
  }

  /** A replica that had a log before this process started may have promised a leader something that no log records. */
  mayHaveForgotten(regionId: number): boolean {
    const { tick, options } = this.#runtime;
    return tick < options.electionTicks && this.loggedAtStart.has(regionId);
  }

  add(origin: PeerOrigin, { isLoaded = false } = {}): Peer {
    const { log: logs, options, world } = this.#runtime;
    const { region } = origin;
    const { truncated, applied } = origin.applyState;
    const log = logs.ensure(region.id, truncated);
    if (!logs.begin(log, truncated) || log.lastIndex < applied) throw raftstoreErrors.folderInParts([region.id]);
    if (log.hardState.term < truncated.term) log.hardState = { term: truncated.term, vote: 0, commit: truncated.index };
    const peer = new Peer({
      ...origin,
      log,
      options,
      draw: (limit) => world.random.below(limit),
      mayBeRolledBack: this.#copied.mayBeRolledBack(origin.id, isLoaded),
      silentStores: this.silentStores,
      commitGroups: this.#commitGroups,
    });
    this.peers.set(region.id, peer);
    this.awake.add(peer);
    this.#copied.add(peer);
    if (peer.isInitialized) this.#occupy(peer);
    return peer;
  }

  addEmpty(regionId: number, peerId: number): Peer {
    const none = new Uint8Array(0);
    return this.add({
      id: peerId,
      region: { id: regionId, startKey: none, endKey: none, confVer: 0, version: 0, peers: [] },
      phase: { kind: "empty" },
      applyState: { applied: 0, appliedTerm: 0, truncated: { index: 0, term: 0 } },
      isRestarted: this.mayHaveForgotten(regionId),
    });
  }

  /** Gives a replica another range. */
  resize(peer: Peer, region: Region): void {
    this.ranges.remove(peer);
    peer.setRegion(region);
    this.#occupy(peer);
  }

  /** Takes a replica out of memory: nothing reaches it any more. */
  remove(peer: Peer): void {
    const { regionId } = peer;
    peer.enter({ kind: "gone" });
    this.peers.delete(regionId);
    this.ranges.remove(peer);
    this.awake.delete(peer);
    this.#events.onGone(peer);
    peer.failAll(new RegionError({ kind: "regionNotFound", regionId }, `region ${regionId} is no longer on this store`));
  }

  /** Keeps other regions out of a range while its data is cleared. Returns the function that frees it. */
  reserve(region: Region): () => void {
    const reservation = { region };
    this.#reserved.add(reservation);
    return () => this.#reserved.remove(reservation);
  }

  reservedIn(region: Region): Region | undefined {
    return this.#reserved.overlapping(region)[0]?.region;
  }

  #occupy(peer: Peer): void {
    assert(this.reservedIn(peer.region) === undefined, `region ${peer.regionId} overlaps a range that is being cleared`);
    this.ranges.add(peer);
  }
}

function notHere(regionId: number): RegionError {
  return new RegionError({ kind: "regionNotFound", regionId }, `region ${regionId} is not on this store`);
}
