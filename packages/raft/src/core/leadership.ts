/** One term as leader: replicates the log, commits, confirms reads and transfers leadership. `Raft` documents the calls that it forwards. */
import { assert } from "@skein/base";
import { groupCommit } from "./commit-groups.ts";
import { type IsFailed, survivorsIndex } from "./forced-quorum.ts";
import { applyChange, committedIndex, countVotes, encodeChange, isJoint, isVoter, peersOf } from "./membership.ts";
import type { RaftOptions } from "./options.ts";
import { Progress } from "./progress.ts";
import type { RaftLog } from "./raft-log.ts";
import type { Entry, Membership, MembershipChange, Message, MessageBody, PeerId, ProposeResult, ReadState, SnapshotMeta } from "./types.ts";

/** The parts of the peer that outlast the term. */
interface Host {
  readonly membership: () => Membership;
  readonly isFailed: () => IsFailed | null;
  readonly send: (to: PeerId, body: MessageBody) => void;
  readonly onRead: (read: ReadState) => void;
}

export class Leadership {
  readonly progress: Map<PeerId, Progress>;
  readonly #id: PeerId;
  readonly #options: RaftOptions;
  readonly #log: RaftLog;
  readonly #term: number;
  readonly #host: Host;

  #heartbeatElapsed = 0;
  #uncommittedBytes = 0;
  /** No second membership change is proposed before this index is applied. */
  #pendingChangeIndex: number;
  #transferee: PeerId = 0;
  #transferElapsed = 0;
  /** A peer was told to campaign at once, so this term has no more leases. */
  #leaseBroken = false;

  /** Reads that wait for a round of heartbeats, oldest first. */
  readonly #pendingReads: { readonly round: number; readonly index: number; readonly context: string; readonly from: PeerId }[] = [];
  /** Reads that came before an entry of this term was committed. */
  readonly #earlyReads: { readonly context: string; readonly from: PeerId }[] = [];
  /** The last round of heartbeats. */
  #round: number;
  /** Pending work for the next Ready, so that the messages of one turn are batched. */
  #appendDue = true;
  #commitDue = false;
  #roundDue = false;

  constructor(options: RaftOptions, log: RaftLog, term: number, round: number, host: Host) {
    this.#id = options.id;
    this.#options = options;
    this.#log = log;
    this.#term = term;
    this.#round = round;
    this.#host = host;
    this.progress = new Map(peersOf(this.#membership).map((peer) => [peer, new Progress(peer, log.lastIndex + 1)]));
    const self = this.progress.get(this.#id);
    if (self !== undefined) {
      self.match = log.durableIndex;
      self.state = { kind: "replicate", inflight: [] };
    }
    // A change may be among the entries that are not applied yet: none is proposed before they are.
    this.#pendingChangeIndex = log.lastIndex;
    this.#appendOwn({ kind: "normal", data: new Uint8Array(0) }); // opens the term: only entries of this term commit by count (R5)
  }

  get #membership(): Membership {
    return this.#host.membership();
  }

  get #isForced(): boolean {
    return this.#host.isFailed() !== null;
  }

  get isTransferring(): boolean {
    return this.#transferee !== 0;
  }

  get round(): number {
    return this.#round;
  }

  get confirmedRound(): number {
    const round = committedIndex(this.#membership, (peer) =>
      peer === this.#id ? this.#round : (this.progress.get(peer)?.heardRound ?? 0),
    );
    return Number.isFinite(round) ? round : 0;
  }

  get mayLease(): boolean {
    if (this.#leaseBroken || this.#isForced || this.#transferee !== 0) return false;
    // Restarted members ask each other whether anyone leads (`endSilence`), so a leader unknown to them must not rely on their promises.
    if (this.#pendingChangeIndex > this.#log.applied || !isVoter(this.#membership, this.#id)) return false;
    return this.#log.term(this.#log.committed) === this.#term;
  }

  get isQuiet(): boolean {
    if (this.#transferee !== 0 || this.#pendingReads.length > 0 || this.#earlyReads.length > 0) return false;
    const last = this.#log.lastIndex;
    if (this.#log.committed !== last || this.#log.applied !== last || this.#log.term(last) !== this.#term) return false;
    for (const progress of this.progress.values()) {
      if (progress.peer === this.#id) continue;
      if (progress.match !== last || progress.sentCommit !== last || progress.state.kind !== "replicate") return false;
    }
    return !isJoint(this.#membership) && !this.#isForced;
  }

  get hasWork(): boolean {
    return this.#appendDue || this.#commitDue || this.#roundDue;
  }

  tick(): void {
    if (this.#transferee !== 0 && ++this.#transferElapsed >= this.#options.electionTicks) this.#transferee = 0;
    if (++this.#heartbeatElapsed >= this.#options.heartbeatTicks) {
      this.#heartbeatElapsed = 0;
      this.ping();
    }
    this.leaveJoint();
  }

  ping(): void {
    this.#roundDue = true;
  }

  propose(data: Uint8Array): ProposeResult {
    return this.#propose({ kind: "normal", data });
  }

  proposeChange(change: MembershipChange): ProposeResult | "impossible" {
    if (this.#pendingChangeIndex > this.#log.applied) return "busy";
    const next = applyChange(this.#membership, change);
    // A leader transfers leadership before its own removal: the remaining voters could not learn that the removal is committed.
    if (next === null || !next.voters.includes(this.#id)) return "impossible";
    return this.proposeMembership(next, encodeChange(change));
  }

  proposeMembership(next: Membership, data: Uint8Array): ProposeResult {
    if (this.#pendingChangeIndex > this.#log.applied || next.voters.length === 0) return "busy";
    const result = this.#propose({ kind: "change", data });
    if (typeof result === "object") this.#pendingChangeIndex = result.index;
    return result;
  }

  /** The leader leaves a joint configuration automatically once its entry is applied and proposals are allowed. */
  leaveJoint(): void {
    if (this.#options.autoLeave === false || !isJoint(this.#membership) || this.#transferee !== 0) return;
    if (this.#pendingChangeIndex > this.#log.applied) return;
    const result = this.#propose({ kind: "change", data: encodeChange({ steps: [] }) });
    if (typeof result === "object") this.#pendingChangeIndex = result.index;
  }

  transferLeader(to: PeerId): boolean {
    if (this.#isForced || !isVoter(this.#membership, to)) return false;
    if (to === this.#id) {
      this.#transferee = 0;
      return true;
    }
    const progress = this.progress.get(to);
    if (progress === undefined) return false;
    this.#transferee = to;
    this.#transferElapsed = 0;
    if (progress.match === this.#log.lastIndex) this.#tellToCampaign(to);
    else this.#sendAppend(progress, true);
    return true;
  }

  #tellToCampaign(peer: PeerId): void {
    this.#leaseBroken = true; // it may be elected at any moment, however late the message arrives
    this.#host.send(peer, { kind: "timeoutNow" });
  }

  /**
   * A leader whose removal was proposed by its predecessor keeps leading until an up-to-date voter takes over. Otherwise the remaining
   * voters might never learn that the removal is committed.
   */
  handOver(): void {
    for (const { peer, match } of this.progress.values()) {
      if (this.#membership.voters.includes(peer) && match === this.#log.lastIndex) return this.#tellToCampaign(peer);
    }
  }

  /** Whether a majority has answered since the last check. */
  checkQuorum(): boolean {
    const heard = countVotes(this.#membership, (peer) => peer === this.#id || this.progress.get(peer)?.isActive === true);
    for (const progress of this.progress.values()) progress.isActive = false;
    return heard === "won";
  }

  persisted(): void {
    if (this.progress.get(this.#id)?.agreed(this.#log.durableIndex) === true && this.#advanceCommit()) this.#commitDue = true;
  }

  commitGroupsChanged(): void {
    if (this.#advanceCommit()) this.#broadcastCommit();
  }

  /** Sends this turn's appends, commit updates and heartbeats, in one message per peer where possible. */
  flush(): void {
    if (this.#appendDue || this.#commitDue) {
      // While later entries are in flight, the commit travels with the next append, commit or heartbeat. A membership change cannot
      // wait: once it is applied, a removed peer receives nothing more.
      const mustAnnounce = this.#commitDue && (this.#log.committed === this.#log.lastIndex || this.#pendingChangeIndex > this.#log.applied);
      for (const progress of this.progress.values()) {
        if (progress.peer === this.#id) continue;
        if (this.#appendDue) this.#sendAppend(progress, false);
        if (mustAnnounce && progress.sentCommit < this.#log.committed) this.#sendAppend(progress, true);
      }
    }
    if (this.#roundDue) {
      this.#round++;
      this.#broadcastHeartbeat();
      this.#releaseReads(); // alone it is its own majority
    }
    this.#appendDue = false;
    this.#commitDue = false;
    this.#roundDue = false;
  }

  #propose(body: Pick<Entry, "kind" | "data">): ProposeResult {
    if (!this.progress.has(this.#id)) return "notLeader";
    if (this.#transferee !== 0) return "transferring";
    if (this.#uncommittedBytes > 0 && this.#uncommittedBytes + body.data.length > this.#options.uncommittedBytesMax) return "busy";
    const entry = this.#appendOwn(body);
    this.#appendDue = true;
    return { index: entry.index, term: entry.term };
  }

  #appendOwn(body: Pick<Entry, "kind" | "data">): Entry {
    const entry: Entry = { term: this.#term, index: this.#log.lastIndex + 1, ...body };
    this.#log.append([entry]);
    this.#uncommittedBytes += body.data.length;
    return entry;
  }

  /** Sends what the peer lacks, as far as its window allows. With `evenIfEmpty` one message goes out even if there is nothing new. */
  #sendAppend(progress: Progress, evenIfEmpty: boolean): void {
    let mustSend = evenIfEmpty;
    while (!progress.isPaused(this.#options.inflightMax)) {
      const prevIndex = progress.next - 1;
      const prevTerm = this.#log.term(prevIndex);
      const entries = this.#log.entries(progress.next, this.#options.appendBytesMax);
      if (prevTerm === undefined || entries === null) return this.#sendSnapshot(progress);
      if (entries.length === 0 && !mustSend) return; // it has everything, or what it lacks is not in memory now (`LogView.entries`)
      this.#host.send(progress.peer, { kind: "append", prevIndex, prevTerm, entries, commit: this.#log.committed });
      progress.sentCommit = Math.min(this.#log.committed, prevIndex + entries.length);
      progress.sent(prevIndex + entries.length, entries.length);
      mustSend = false;
      if (entries.length === 0) return;
    }
  }

  #sendSnapshot(progress: Progress): void {
    if (!progress.isActive) return; // the peer is unreachable; its next response triggers another attempt
    const snapshot: SnapshotMeta = this.#options.log.snapshot();
    assert(snapshot.index > 0, "a compacted log has a snapshot");
    this.#host.send(progress.peer, { kind: "snapshot", snapshot });
    progress.sentSnapshot(snapshot.index);
  }

  onAppendAnswer(message: Extract<Message, { kind: "appendAnswer" }>): void {
    const progress = this.progress.get(message.from);
    if (progress === undefined) return;
    progress.isActive = true;
    if (message.rejected) {
      // Skip the whole of a term that the peer does not have (the paper's §5.3 optimisation).
      const { index } = this.#log.conflictHint(message.hintIndex, message.hintTerm);
      if (progress.rejected(message.index, index)) this.#sendAppend(progress, true);
      return;
    }
    if (message.index > this.#log.lastIndex) return; // from an earlier incarnation of this log, not from anything this leader sent
    const wasPaused = progress.isPaused(this.#options.inflightMax);
    const isNews = progress.agreed(message.index);
    if (isNews && this.#advanceCommit()) this.#broadcastCommit();
    else if (wasPaused || progress.next <= this.#log.lastIndex) this.#sendAppend(progress, false);
    if (this.#transferee === message.from && progress.match === this.#log.lastIndex) this.#tellToCampaign(message.from);
  }

  /** Commits what a majority has, if it is of this term (paper §5.4.2; SPEC R5). True when the commit index moved. */
  #advanceCommit(): boolean {
    const index = this.#replicatedIndex();
    if (!Number.isFinite(index) || index <= this.#log.committed || this.#log.term(index) !== this.#term) return false;
    const before = this.#log.committed;
    this.#log.commitTo(index);
    if (this.#uncommittedBytes > 0) {
      const settled = this.#log.entries(before + 1, Number.POSITIVE_INFINITY, index + 1) ?? [];
      this.#uncommittedBytes = Math.max(0, this.#uncommittedBytes - settled.reduce((bytes, entry) => bytes + entry.data.length, 0));
    }
    this.#releaseEarlyReads();
    return true;
  }

  /** The highest index that enough voters have (SPEC R11). */
  #replicatedIndex(): number {
    const matchOf = (peer: PeerId) => this.progress.get(peer)?.match ?? 0;
    const isFailed = this.#host.isFailed();
    if (isFailed !== null) return Math.min(this.#log.durableIndex, survivorsIndex(this.#membership, isFailed, matchOf));
    const groups = this.#options.commitGroups?.() ?? null;
    if (groups === null) return committedIndex(this.#membership, matchOf);
    const indexIn = (membership: Membership) => groupCommit(membership, matchOf, (peer) => groups.groupOf(peer)).index;
    let index = indexIn(this.#membership);
    if (this.#pendingChangeIndex <= this.#log.applied) return index;
    // A removed voter deletes its data, so from its removal on it must not be the only one of its group with an entry.
    for (const entry of this.#log.entries(this.#log.applied + 1, Number.POSITIVE_INFINITY, this.#pendingChangeIndex + 1) ?? []) {
      const next = entry.kind === "change" ? groups.membershipAfter(entry.data) : null;
      if (next === null || this.#membership.voters.every((voter) => isVoter(next, voter))) continue;
      index = Math.min(index, Math.max(entry.index - 1, indexIn(next)));
    }
    return index;
  }

  #broadcastCommit(): void {
    this.#commitDue = true;
    this.#appendDue = true;
  }

  #broadcastHeartbeat(): void {
    for (const progress of this.progress.values()) {
      if (progress.peer === this.#id) continue;
      // Never beyond what the peer is known to have: its log may disagree there.
      const commit = Math.min(progress.match, this.#log.committed);
      progress.sentCommit = Math.max(progress.sentCommit, commit);
      this.#host.send(progress.peer, { kind: "heartbeat", commit, context: this.#round });
    }
  }

  onHeartbeatAnswer(message: Extract<Message, { kind: "heartbeatAnswer" }>): void {
    const progress = this.progress.get(message.from);
    if (progress === undefined) return;
    progress.heardOf(this.#options.inflightMax);
    // Send even if there is nothing new: a lost final append is detected only when a later one is rejected.
    if (progress.match < this.#log.lastIndex) this.#sendAppend(progress, true);
    progress.heardRound = Math.max(progress.heardRound, message.context);
    if (this.#pendingReads.length > 0) this.#releaseReads();
  }

  readIndex(context: string, from: PeerId): void {
    if (this.#log.term(this.#log.committed) !== this.#term) {
      this.#earlyReads.push({ context, from }); // it does not know yet what earlier leaders committed (dissertation §6.4)
      return;
    }
    // All reads of a turn share the round that the next Ready sends.
    this.#pendingReads.push({ round: this.#round + 1, index: this.#log.committed, context, from });
    this.#roundDue = true;
  }

  #releaseEarlyReads(): void {
    if (this.#earlyReads.length === 0 || this.#log.term(this.#log.committed) !== this.#term) return;
    for (const { context, from } of this.#earlyReads.splice(0)) this.readIndex(context, from);
  }

  /** A read is safe once a majority has confirmed the leader after it was requested, and so are all earlier reads. */
  #releaseReads(): void {
    const confirmed = this.confirmedRound;
    let done = 0;
    while (done < this.#pendingReads.length && (this.#pendingReads[done] as { round: number }).round <= confirmed) done++;
    for (const { index, context, from } of this.#pendingReads.splice(0, done)) {
      if (from === this.#id) this.#host.onRead({ index, context });
      else this.#host.send(from, { kind: "readIndexAnswer", index, context });
    }
  }

  membershipChanged(): void {
    const membership = this.#membership;
    const peers = new Set(peersOf(membership));
    if (this.#isForced) peers.add(this.#id); // removed by its own log, it must be able to propose its return
    for (const peer of this.progress.keys()) if (!peers.has(peer)) this.progress.delete(peer);
    for (const peer of peers) if (!this.progress.has(peer)) this.progress.set(peer, new Progress(peer, this.#log.lastIndex + 1));
    if (this.#transferee !== 0 && !isVoter(membership, this.#transferee)) this.#transferee = 0;
    if (this.#advanceCommit())
      this.#broadcastCommit(); // a smaller majority may have what is needed
    else this.#appendDue = true;
  }
}
