/**
 * One region's replica on this store: its Raft state, what waits on it, and what is known of it. It decides nothing about other
 * regions and does no I/O.
 */
import { assert, TransientMap } from "@skein/base";
import { type CommitGroups, type Entry, type HardState, type LogView, Raft } from "@skein/raft";
import type { LogPosition, RegionLog } from "../../raftlog/region-log.ts";
import { RegionError, type RegionWrite } from "../../region-kv.ts";
import type { ApplyState } from "../core/codec.ts";
import { mayFollow, type Phase } from "../core/phase.ts";
import { membershipOf, type Region } from "../core/region.ts";
import type { RaftStoreOptions } from "../options.ts";
import { noReads, type ReadLoad } from "../read-load.ts";

export interface PendingWrite {
  readonly writes: readonly RegionWrite[];
  readonly bytes: number;
  /** The round of heartbeats that a majority must answer before it is proposed; 0: none. */
  readonly round: number;
  readonly term: number;
  readonly version: number;
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

export interface PendingRead {
  readonly version: number;
  /** The timestamp of a transactional replica read; 0 otherwise. */
  readonly readTs: bigint;
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
  readonly deadlineTick: number;
}

/** An entry that was proposed here. */
export interface Proposal {
  readonly term: number;
  readonly tick: number;
  readonly done: (outcome: "applied" | RegionError) => void;
}

/** The initial state of a replica. */
export interface PeerOrigin {
  readonly id: number;
  readonly region: Region;
  readonly phase: Phase;
  readonly applyState: ApplyState;
  readonly isRestarted: boolean;
  /** Inherited from the empty replica that it replaces. */
  readonly promiseTicks?: number;
}

interface PeerInit extends PeerOrigin {
  readonly log: RegionLog;
  readonly options: RaftStoreOptions;
  readonly draw: (limit: number) => number;
  readonly mayBeRolledBack: boolean;
  readonly silentStores: ReadonlySet<number>;
  readonly commitGroups: (peer: Peer) => CommitGroups | null;
}

/** How long to wait for the next leader's first message after voting for it. */
const heldTicks = 2;

export class Peer {
  readonly regionId: number;
  readonly id: number;
  readonly log: RegionLog;
  readonly raft: Raft;
  readonly #silentStores: ReadonlySet<number>;
  /** Without peers as long as this replica has no data (it waits for a snapshot). */
  region: Region;
  #phase: Phase;
  applied: number;
  appliedTerm: number;
  truncated: LogPosition;
  /** Stores of peers that messages came from, also of those that the region does not name (any more, or yet). */
  readonly storeOf = new Map<number, number>();

  // ── with the driver ──
  isDirty = false;
  /** Batches of the log that carry something of this peer and are not durable. */
  writesPending = 0;
  saidHardState: HardState;
  /** The replica's existence is durable, so after a crash the store knows that it may have made promises. */
  isRecorded: boolean;
  applyQueue: Entry[] = [];
  /** The head of `applyQueue` is in the batch that is being applied. */
  isApplying = false;
  /** The region that absorbed this one on other stores; 0 if none is known. */
  mergedInto = 0;

  // ── leadership ──
  leadTerm = 0;
  /** When rounds of heartbeats went out. */
  rounds: { readonly round: number; readonly ms: number }[] = [];
  roundsSeen = 0;
  leaseFromMs = Number.NEGATIVE_INFINITY;
  /** No lease before this index is applied: an entry up to it moves keys to another region. */
  leaseBlockedTo = 0;
  /** Peers that wait for a snapshot, as last reported. */
  pendingReported: readonly number[] = [];
  /** The tick of the last message from each peer. */
  heardAt: Map<number, number> | null = null;

  // ── clients ──
  queued: PendingWrite[] = [];
  queuedBytes = 0;
  /** Until this tick, writes wait to learn the new leader after a transfer. */
  #heldToTick = 0;
  readonly proposals = new TransientMap<number, Proposal[]>();
  readsNew: PendingRead[] = [];
  readonly readsAsked = new Map<string, PendingRead[]>();
  readsReady: { readonly index: number; readonly reads: readonly PendingRead[] }[] = [];

  // ── idleness ──
  isAsleep = false;
  quietTicks = 0;
  /** A leader with nothing to do: its heartbeats ask its peers to sleep. */
  wantsSleep = false;
  sleepers: Set<number> | null = null;
  leaderlessTicks = 0;

  /** Members that have confirmed since a restart that they are not the leader. Null if this peer is not asking. */
  notLeading: Set<number> | null = null;
  /** Another member has restarted, too. */
  othersBegan = false;
  /** The term at startup. This process can only lead in later ones. */
  readonly bornTerm: number;

  // ── size and traffic ──
  approximateBytes = 0;
  approximateKeys = 0;
  bytesSinceCheck = 0;
  keysSinceCheck = 0;
  isMeasured = false;
  isChecking = false;
  bytesWritten = 0;
  keysWritten = 0;
  /** Since this store started. */
  readonly reads: ReadLoad = { bytes: 0, keys: 0, gets: 0, scans: 0 };
  /** How much of this has been reported in region heartbeats and in store heartbeats. */
  readsReported: ReadLoad = noReads;
  readsReportedByStore: ReadLoad = noReads;
  reportedAtS = 0;
  compactHeldTicks = 0;
  hash: { readonly index: number; readonly hash: number } | null = null;

  constructor(init: PeerInit) {
    const { region, log, applyState, options, commitGroups } = init;
    this.#silentStores = init.silentStores;
    this.#phase = init.phase;
    this.regionId = region.id;
    this.id = init.id;
    this.region = region;
    this.log = log;
    this.applied = applyState.applied;
    this.appliedTerm = applyState.appliedTerm;
    this.truncated = applyState.truncated;
    log.appliedIndex = applyState.applied;
    for (const peer of region.peers) this.storeOf.set(peer.id, peer.storeId);
    const view: LogView = {
      get firstIndex() {
        return log.firstIndex;
      },
      get lastIndex() {
        return log.lastIndex;
      },
      term: (index) => log.term(index),
      entries: (from, to, bytesMax) => log.entries(from, to, bytesMax),
      snapshot: () => ({ index: this.applied, term: this.appliedTerm, membership: membershipOf(this.region) }),
    };
    // The commit index is only persisted along with other state, so it may trail the applied index. It never precedes the log's start.
    const commit = Math.min(log.lastIndex, Math.max(log.hardState.commit, applyState.applied));
    this.saidHardState = { ...log.hardState, commit };
    this.bornTerm = log.hardState.term;
    this.isRecorded = region.peers.length > 0 || log.stateSegment !== 0;
    this.raft = new Raft({
      id: init.id,
      log: view,
      hardState: this.saidHardState,
      membership: membershipOf(region),
      applied: applyState.applied,
      electionTicks: options.electionTicks,
      heartbeatTicks: options.heartbeatTicks,
      draw: init.draw,
      appendBytesMax: options.appendBytesMax,
      inflightMax: options.inflightMax,
      uncommittedBytesMax: options.uncommittedBytesMax,
      applyBytesMax: 1024 * 1024,
      autoLeave: false,
      commitGroups: () => commitGroups(this),
      isRestarted: init.isRestarted,
      mayBeRolledBack: init.mayBeRolledBack,
      promiseTicks: init.promiseTicks ?? 0,
    });
  }

  get phase(): Phase {
    return this.#phase;
  }
  /** It knows its range and its members. */
  get isInitialized(): boolean {
    return this.region.peers.length > 0;
  }
  get hasData(): boolean {
    return this.#phase.kind === "normal" || this.#phase.kind === "merging";
  }
  get isInstalling(): boolean {
    return this.#phase.kind === "installing";
  }
  get isDestroyed(): boolean {
    return this.#phase.kind === "gone";
  }
  get isLeader(): boolean {
    return this.raft.role === "leader";
  }

  enter(phase: Phase): void {
    assert(mayFollow(this.#phase, phase), `a replica of region ${this.regionId} went from ${this.#phase.kind} to ${phase.kind}`);
    this.#phase = phase;
  }

  /** Whether a split may replace it with the replica `peerId`. */
  yieldsToSplit(peerId: number): boolean {
    return this.#phase.kind === "empty" && this.id <= peerId;
  }

  beginLeading(tick: number): void {
    this.leadTerm = this.raft.term;
    this.rounds = [];
    this.leaseFromMs = Number.NEGATIVE_INFINITY;
    this.leaseBlockedTo = 0;
    this.heardAt = new Map(this.region.peers.map(({ id }) => [id, tick]));
    this.hash = null;
    this.leaderlessTicks = 0;
  }

  /** Proposals stay: the next leader decides them. */
  endLeading(tick: number): void {
    this.leadTerm = 0;
    if (!this.holdsWrites(tick)) this.failQueued(this.notLeader());
    this.failReads(this.notLeader());
  }

  setApplied({ index, term }: LogPosition): void {
    this.applied = index;
    this.appliedTerm = term;
    this.log.appliedIndex = index;
  }

  setRegion(region: Region): void {
    this.region = region;
    for (const peer of region.peers) this.storeOf.set(peer.id, peer.storeId);
  }

  // ── checks of requests ──────────────────────────────────────────────────────────────────────────────────────────────

  /**
   * A leader whose store is gone is not named, though no other one is known before an election: clients would go there, and Python's
   * (0.0.4) drops those parts of a transaction whose leader it cannot connect to, and commits the others.
   */
  notLeader(): RegionError {
    const { leader } = this.raft;
    const storeId = this.storeOf.get(leader);
    const isNobody = leader === 0 || leader === this.id || storeId === undefined || this.#silentStores.has(storeId);
    const known = isNobody ? null : { id: leader, storeId };
    return new RegionError(
      { kind: "notLeader", regionId: this.regionId, leader: known },
      `region ${this.regionId} is led by ${known === null ? "an unknown peer" : `store ${known.storeId}`}`,
    );
  }

  inRecovery(): RegionError {
    return new RegionError({ kind: "recoveryInProgress", regionId: this.regionId }, `region ${this.regionId} is in an unsafe recovery`);
  }

  merging(): RegionError {
    return new RegionError({ kind: "proposalInMergingMode", regionId: this.regionId }, `region ${this.regionId} is being merged`);
  }

  epochNotMatch(current: readonly Region[] = [this.region]): RegionError {
    return new RegionError({ kind: "epochNotMatch", current }, `the epoch of region ${this.regionId} has changed`);
  }

  /** Everything that was acknowledged is applied here, as long as nobody else leads. */
  get hasAppliedOwnTerm(): boolean {
    return this.appliedTerm === this.raft.term;
  }

  mayLeaseRead(nowMs: number, leaseMs: number): boolean {
    if (!this.isLeader || !this.hasAppliedOwnTerm || !this.raft.mayLease || this.applied < this.leaseBlockedTo) return false;
    const confirmed = this.rounds.length === 0 ? 0 : this.raft.confirmedRound;
    let done = 0;
    while (done < this.rounds.length && (this.rounds[done] as { round: number }).round <= confirmed) {
      this.leaseFromMs = (this.rounds[done] as { ms: number }).ms;
      done++;
    }
    if (done > 0) this.rounds.splice(0, done);
    return nowMs < this.leaseFromMs + leaseMs;
  }

  /** A round of heartbeats goes out with this turn. */
  noteRound(ms: number): void {
    const { round } = this.raft;
    if (round === this.roundsSeen) return;
    this.roundsSeen = round;
    this.rounds.push({ round, ms });
    if (this.rounds.length > 64) this.rounds.splice(0, 32);
  }

  /**
   * A leader transfer takes milliseconds, and at most an election timeout. Writes wait for it, and are then accepted or redirected, because
   * some clients give up when told that the store is busy.
   */
  holdsWrites(tick: number): boolean {
    if (!this.isLeader) return this.raft.leader === 0 && tick < this.#heldToTick;
    if (this.raft.isTransferring) this.#heldToTick = tick + heldTicks;
    return this.raft.isTransferring;
  }

  // ── what becomes of waiting requests ────────────────────────────────────────────────────────────────────────────────

  addProposal(index: number, proposal: Proposal): void {
    const there = this.proposals.get(index);
    if (there === undefined) this.proposals.set(index, [proposal]);
    else there.push(proposal);
  }

  /**
   * Settles the proposals at an applied index: each was either this entry or lost to another leader's. `refusal` means that it had no
   * effect. Lost proposals are not retried, since the caller may have written newer data through the other leader.
   */
  settle(entry: Entry, refusal: RegionError | null): void {
    const there = this.proposals.get(entry.index);
    if (there === undefined) return;
    this.proposals.delete(entry.index);
    for (const { term, done } of there) {
      if (term === entry.term) done(refusal ?? "applied");
      else done(this.notLeader());
    }
  }

  failProposals(message: string, isOld: (proposal: Proposal, index: number) => boolean = () => true): void {
    for (const [index, proposals] of this.proposals) {
      const kept = proposals.filter((proposal) => !isOld(proposal, index));
      for (const proposal of proposals)
        if (!kept.includes(proposal)) proposal.done(new RegionError({ kind: "undetermined", message }, message));
      if (kept.length === 0) this.proposals.delete(index);
      else this.proposals.set(index, kept);
    }
  }

  failAll(error: RegionError): void {
    this.failQueued(error);
    this.failReads(error);
    this.failProposals(error.message);
  }

  failQueued(error: RegionError): void {
    for (const write of this.queued.splice(0)) write.reject(error);
    this.queuedBytes = 0;
  }

  failReads(error: RegionError): void {
    for (const read of this.readsNew.splice(0)) read.reject(error);
    for (const reads of this.readsAsked.values()) for (const read of reads) read.reject(error);
    this.readsAsked.clear();
    for (const { reads } of this.readsReady.splice(0)) for (const read of reads) read.reject(error);
  }
}

export function busy(reason: string): RegionError {
  return new RegionError({ kind: "serverIsBusy", reason, backoffMs: 100 }, reason);
}
