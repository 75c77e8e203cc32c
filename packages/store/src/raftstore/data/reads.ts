/** Reads of clients: served at once under the leader's lease, else after a round of heartbeats (SPEC S8). */
import type { Ready } from "@skein/raft";
import type { EngineReader } from "../../engine/engine.ts";
import { type RegionContext, RegionError, type RegionSnapshot } from "../../region-kv.ts";
import { CountedReader } from "../read-load.ts";
import { busy, type Peer } from "../state/peer.ts";
import type { ReadSnapshots, SharedSnapshot } from "../state/read-snapshots.ts";
import type { Replicas } from "../state/replicas.ts";
import type { Runtime } from "../state/runtime.ts";
import type { Sleep } from "../turn/sleep.ts";
import type { Turn } from "../turn/turn.ts";
import type { ReplicaReads } from "./replica-reads.ts";

interface Uses {
  readonly runtime: Runtime;
  readonly replicas: Replicas;
  readonly readSnapshots: ReadSnapshots;
  readonly turn: Turn;
  readonly sleep: Sleep;
  readonly replicaReads: ReplicaReads;
}

export class Reads {
  readonly #life: string;
  readonly #leaseMs: number;
  #nextRead = 0;
  readonly #uses: Uses;

  constructor(uses: Uses) {
    this.#uses = uses;
    const { leaseMs, storeLeaseMs } = uses.runtime.options;
    // A third is left for the drift of clocks.
    this.#leaseMs = (Math.min(leaseMs, storeLeaseMs === 0 ? leaseMs : storeLeaseMs) * 2) / 3;
    this.#life = `${uses.runtime.world.clock.nowMs()}.${uses.runtime.life}`;
  }

  async snapshot(context: RegionContext): Promise<RegionSnapshot> {
    const { runtime, replicas, readSnapshots } = this.#uses;
    const peer = replicas.find(context);
    const { isLeader } = peer;
    if (!isLeader && !context.replicaRead) throw peer.notLeader();
    // If the client's epoch is ahead of this peer, wait to catch up: some clients treat an older epoch as an error.
    const isBehind = context.version > peer.region.version;
    if (!isBehind) replicas.checkVersion(peer, context.version);
    if (peer.phase.kind === "merging") throw peer.merging();
    if (isLeader && !isBehind && this.#useLease(peer)) runtime.stats.leaseReads++;
    else {
      await this.#awaitReadIndex(peer, context.version, context.readTs ?? 0n);
      if (peer.region.version !== context.version) replicas.checkVersion(peer, context.version);
      if (isLeader && !peer.isLeader) throw peer.notLeader();
    }
    const { region } = peer;
    const { term } = peer.raft;
    const shared = readSnapshots.take();
    let reader: EngineReader = shared.snapshot;
    if (context.reads !== undefined) {
      if (context.reads === "get") peer.reads.gets++;
      else peer.reads.scans++;
      reader = new CountedReader(reader, peer.reads);
    }
    return new HeldSnapshot(region, term, reader, shared);
  }

  /** The lease may be shorter than the interval of heartbeats, so a region that is read renews it halfway. */
  #useLease(peer: Peer): boolean {
    const { runtime, turn } = this.#uses;
    const nowMs = runtime.world.clock.monotonicMs();
    if (!peer.mayLeaseRead(nowMs, this.#leaseMs)) return false;
    if (nowMs > peer.leaseFromMs + this.#leaseMs / 2 && peer.rounds.length === 0 && !peer.isAsleep) {
      peer.raft.ping();
      turn.markDirty(peer);
    }
    return true;
  }

  #awaitReadIndex(peer: Peer, version: number, readTs: bigint): Promise<void> {
    const { runtime, turn, sleep } = this.#uses;
    runtime.stats.readIndexReads++;
    return new Promise((resolve, reject) => {
      peer.readsNew.push({ version, readTs, resolve, reject, deadlineTick: runtime.tick + runtime.options.electionTicks });
      sleep.wake(peer);
      turn.markDirty(peer);
    });
  }

  /** The reads of one turn share a read-index request. */
  askQueued(peer: Peer): void {
    if (peer.readsNew.length === 0) return;
    const reads = peer.readsNew;
    peer.readsNew = [];
    if (peer.raft.leader === 0) {
      for (const read of reads) read.reject(peer.isLeader ? busy("no leader") : peer.notLeader());
      return;
    }
    const context = `${peer.id}/${this.#life}/${++this.#nextRead}${this.#uses.replicaReads.mark(reads)}`;
    peer.readsAsked.set(context, reads);
    peer.raft.readIndex(context);
  }

  answered(peer: Peer, answers: Ready["reads"]): void {
    for (const { index, context } of answers) {
      const reads = peer.readsAsked.get(context);
      if (reads === undefined) continue;
      peer.readsAsked.delete(context);
      peer.readsReady.push({ index, reads });
    }
    this.serve(peer);
  }

  /** Releases the reads whose index is applied. */
  serve(peer: Peer): void {
    let done = 0;
    for (const { index, reads } of peer.readsReady) {
      if (index > peer.applied) break;
      for (const { resolve } of reads) resolve();
      done++;
    }
    if (done > 0) peer.readsReady.splice(0, done);
  }

  tick(peer: Peer): void {
    const { runtime } = this.#uses;
    for (const [context, reads] of peer.readsAsked) {
      const isLate = reads.some(({ deadlineTick }) => deadlineTick <= runtime.tick);
      if (isLate) {
        peer.readsAsked.delete(context);
        const error = new RegionError(
          { kind: "readIndexNotReady", regionId: peer.regionId, reason: "no response from the leader" },
          "no response from the leader",
        );
        for (const { reject } of reads) reject(error);
      } else if ((reads[0]?.deadlineTick ?? 0) - runtime.tick === runtime.options.electionTicks - 4) peer.raft.readIndex(context); // it may have been lost
    }
  }
}

/** A class, because a literal with a symbol key is slow to create, and every command needs one. */
class HeldSnapshot implements RegionSnapshot {
  readonly region: RegionSnapshot["region"];
  readonly term: number;
  readonly reader: EngineReader;
  #shared: SharedSnapshot | null;

  constructor(region: RegionSnapshot["region"], term: number, reader: EngineReader, shared: SharedSnapshot) {
    this.region = region;
    this.term = term;
    this.reader = reader;
    this.#shared = shared;
  }

  [Symbol.dispose](): void {
    this.#shared?.release();
    this.#shared = null;
  }
}
