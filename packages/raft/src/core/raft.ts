/**
 * Raft as a deterministic step function: inputs in, a Ready out, with no clock, randomness, disk or network of its own. SPEC.md lists the
 * invariants, and `types.ts` the order in which a Ready must be processed.
 *
 *                 election timeout            majority would vote          majority voted
 *   follower ───────────────────────▶ preCandidate ───────────▶ candidate ───────────▶ leader
 *      ▲                                   │                        │                    │
 *      └───────── a higher term, or a leader of this term ─────────┴── no quorum heard ─┘
 */
import { assert, assertNever } from "@skein/base";
import { Doubt, isUpToDate, type LogEnd } from "./doubt.ts";
import { countSurvivorVotes, type IsFailed, survivorsHaveQuorum } from "./forced-quorum.ts";
import { Leadership } from "./leadership.ts";
import { applyChange, countVotes, decodeChange, isVoter } from "./membership.ts";
import type { RaftOptions } from "./options.ts";
import type { Progress } from "./progress.ts";
import { RaftLog } from "./raft-log.ts";
import { Silence } from "./silence.ts";
import type {
  Entry,
  HardState,
  Membership,
  MembershipChange,
  Message,
  MessageBody,
  PeerId,
  ProposeResult,
  ReadState,
  Ready,
  Role,
} from "./types.ts";

/** Early elections after a restart of all: how often, and the ticks between them (up to twice as many). */
const soonTriesMax = 3;
const soonTicksAgain = 2;
const noProgress: ReadonlyMap<PeerId, Progress> = new Map();

/** One peer of one group. Methods take inputs, and `ready` returns the resulting work. It throws only on violations of SPEC.md. */
export class Raft {
  readonly id: PeerId;
  readonly #options: RaftOptions;
  readonly #log: RaftLog;
  #term: number;
  #vote: PeerId;
  #role: Role = "follower";
  #leader: PeerId = 0;
  #membership: Membership;
  #priority: number;

  #electionElapsed = 0;
  #electionTimeout = 0;
  readonly #answers = new Map<PeerId, boolean>();
  /** Set while it leads. */
  #leadership: Leadership | null = null;
  /** The last round of heartbeats of its earlier terms. */
  #pastRound = 0;
  /** The term is durable and may be announced. Otherwise the peer could lead the same term again after a crash. */
  #isTermOpen = true;
  readonly #silence: Silence;
  /** Ticks until an early campaign, and the attempts left; 0 means the normal election timeout. */
  #soonTicks = 0;
  #soonTries = 0;

  /** Set while its disk may have been rolled back. */
  #doubt: Doubt | null;
  #hasForgotten = false;
  #isContradicted = false;
  /** Set between `force` and `endForce`. */
  #isFailed: IsFailed | null = null;

  #messages: Message[] = [];
  #messagesAfterPersist: Message[] = [];
  #reads: ReadState[] = [];
  #saidHardState: HardState;

  constructor(options: RaftOptions) {
    this.id = options.id;
    this.#options = options;
    this.#log = new RaftLog(options.log, options.hardState.commit, options.applied, options.applyingMax ?? 16_384);
    this.#term = options.hardState.term;
    this.#vote = options.hardState.vote;
    this.#membership = options.membership;
    this.#priority = options.priority ?? 0;
    this.#saidHardState = options.hardState;
    this.#silence = new Silence(options.isRestarted === true ? options.electionTicks : 0, options.promiseTicks ?? 0);
    this.#doubt = options.mayBeRolledBack === true ? new Doubt(options) : null;
    this.#drawElectionTimeout();
  }

  get term(): number {
    return this.#term;
  }
  get role(): Role {
    return this.#role;
  }
  /** 0 when unknown. */
  get leader(): PeerId {
    return this.#leader;
  }
  get membership(): Membership {
    return this.#membership;
  }
  get committed(): number {
    return this.#log.committed;
  }
  get applied(): number {
    return this.#log.applied;
  }
  get lastIndex(): number {
    return this.#log.lastIndex;
  }
  /** The leader's view of its peers; empty on followers. */
  get progress(): ReadonlyMap<PeerId, Progress> {
    return this.#leadership?.progress ?? noProgress;
  }
  /** It leads, or tries to, without a quorum. */
  get isForced(): boolean {
    return this.#isFailed !== null;
  }
  get lastTerm(): number {
    return this.#log.lastTerm;
  }
  get isTransferring(): boolean {
    return this.#leadership?.isTransferring === true;
  }
  /** The number of the last round of heartbeats that went out; a Ready's heartbeats carry it. */
  get round(): number {
    return this.#leadership?.round ?? this.#pastRound;
  }
  /** The last round that a majority answered. Only a leader's means something. */
  get confirmedRound(): number {
    return this.#leadership?.confirmedRound ?? 0;
  }
  /** Whether lease reads are safe: it knows all earlier commits and is not transferring leadership. */
  get mayLease(): boolean {
    return this.#leadership?.mayLease === true;
  }
  /** It withholds its vote because of promises it may have made before restarting, and has seen no leader since. */
  get isSilentOfRestart(): boolean {
    return this.#silence.isOfRestart && this.#leader === 0 && this.#role !== "leader";
  }
  /** It began with the option of that name, and no leader has confirmed its log since. */
  get mayBeRolledBack(): boolean {
    return this.#doubt !== null;
  }
  /**
   * The log lacks entries that this peer has acknowledged, so its disk was rolled back. The peer stops participating and must be replaced
   * (SPEC P7).
   */
  get hasForgotten(): boolean {
    return this.#hasForgotten;
  }
  /** A leader has other entries than this peer has committed, so it was elected by a peer whose disk was rolled back (SPEC P8). */
  get isContradicted(): boolean {
    return this.#isContradicted;
  }
  /** Such a peer neither answers nor campaigns until its driver deals with it. */
  get #isUnfit(): boolean {
    return this.#hasForgotten || this.#isContradicted;
  }
  /** Ticks during which it must not vote, because a leader's lease may depend on it (SPEC R9). */
  get promiseTicks(): number {
    const ofLeader = this.#role === "follower" && this.#leader !== 0 ? this.#options.electionTicks - this.#electionElapsed : 0;
    return Math.max(this.#silence.ticks, ofLeader, 0);
  }
  /** Nothing is in flight: every peer has all entries and knows that they are committed. */
  get isQuiet(): boolean {
    return this.#leadership?.isQuiet === true;
  }
  setPriority(priority: number): void {
    this.#priority = priority;
  }

  // ── inputs ──────────────────────────────────────────────────────────────────────────────────────────────────────────

  /** Time has passed: elections, heartbeats, the check of the quorum. */
  tick(): void {
    this.#electionElapsed++;
    this.#silence.tick();
    if (this.#leader !== 0 && this.#electionElapsed <= this.#options.heartbeatTicks) this.#doubt?.tickLed(this.#term);
    if (this.#leadership !== null) this.#tickLeader(this.#leadership);
    else if (this.#electionElapsed >= this.#electionTimeout && this.#mayCampaign()) this.#campaign("preVote", false);
    else if (this.#soonTicks > 0) this.#tickSoon();
  }

  #tickSoon(): void {
    if (this.#leader !== 0 || this.#soonTries === 0) this.#soonTicks = 0;
    else if (--this.#soonTicks === 0 && this.#mayCampaign()) {
      this.#soonTries--;
      // Retry, since the others may not be ready to vote yet, or another peer may be ahead.
      this.#soonTicks = soonTicksAgain + this.#options.draw(soonTicksAgain);
      this.#campaign("preVote", false);
    }
  }

  /**
   * Call after a restart, once every member has confirmed that it does not lead and knows no other membership. No lease can then depend on
   * a forgotten promise, so the peer votes again and campaigns in `ticks`.
   */
  endSilence(ticks: number): void {
    if (!this.isSilentOfRestart) return;
    this.#silence.end();
    this.standSoon(ticks);
  }

  /** Campaigns in `ticks`, well before the election timeout, and retries a few times until there is a leader. */
  standSoon(ticks: number): void {
    this.#soonTicks = Math.max(1, ticks);
    this.#soonTries = soonTriesMax;
  }

  /**
   * No lease of the leader of `term` rests on this peer's promise any more: its process ended, or the lease is known to have run out.
   * News about another term is ignored, so late news unseats nobody.
   */
  leaderGone(leader: PeerId, term: number): void {
    if (this.#role !== "follower" || this.#leader !== leader || this.#term !== term) return;
    this.#leader = 0;
    this.#silence.releasePromise();
  }

  /** Unsafe: takes its log for complete, since the voters that could tell are gone for good (SPEC R13). */
  endDoubt(): void {
    this.#doubt = null;
  }

  /** Stands for election now. */
  campaign(): void {
    if (this.#role !== "leader" && this.#mayCampaign()) this.#campaign("preVote", false);
  }

  /**
   * Unsafe: seeks to lead a group whose quorum is gone for good, even as a learner. Until `endForce`, all surviving voters together
   * stand in for the quorum (SPEC R12). False when the group can help itself.
   */
  force(isFailed: IsFailed): boolean {
    // A learner without a leader cannot judge that: its log may hold the change that cost the others their quorum.
    const canJudge = isVoter(this.#membership, this.id) || this.promiseTicks > 0;
    if (canJudge && survivorsHaveQuorum(this.#membership, isFailed)) return false;
    if (this.#role === "leader" && !this.isForced) this.#becomeFollower(this.#term, 0);
    this.#isFailed = isFailed;
    this.campaign();
    return true;
  }

  /** A leader whose surviving voters are a quorum by now stays leader: they all accepted it. */
  endForce(): void {
    const isFailed = this.#isFailed;
    if (isFailed === null) return;
    this.#isFailed = null;
    const mayStay = this.#role === "leader" && isVoter(this.#membership, this.id) && survivorsHaveQuorum(this.#membership, isFailed);
    if (mayStay) this.#electionElapsed = 0;
    else if (this.#role !== "follower") this.#becomeFollower(this.#term, 0);
  }

  /** A command for the state machine. It is done once the entry is applied, in the term that the result names. */
  propose(data: Uint8Array): ProposeResult {
    return this.#leadership?.propose(data) ?? "notLeader";
  }

  /** One change at a time; "busy" while one is not applied. An empty list of steps leaves a joint configuration. */
  proposeChange(change: MembershipChange): ProposeResult | "impossible" {
    return this.#leadership?.proposeChange(change) ?? "notLeader";
  }

  /** Like `proposeChange`, for a state machine that keeps the membership itself: `next` is what `data` makes of it (`setMembership`). */
  proposeMembership(next: Membership, data: Uint8Array): ProposeResult {
    return this.#leadership?.proposeMembership(next, data) ?? "notLeader";
  }

  /**
   * Accepts entries that are known from another source to be committed. The caller guarantees that the local log before them matches the
   * committed one. Returns false if there is a gap before them.
   */
  learnCommitted(entries: readonly Entry[]): boolean {
    const last = entries.at(-1);
    if (last === undefined || last.index <= this.#log.committed) return true;
    if (!this.#log.matches(last.index, last.term)) {
      const agreed = entries.findLastIndex(({ index, term }) => this.#log.matches(index, term));
      const missing = entries.slice(agreed + 1).filter(({ index }) => index > this.#log.committed);
      const previous = (missing[0] as Entry).index - 1;
      const previousTerm = this.#log.term(previous);
      if (previousTerm === undefined) return false;
      if (this.#role !== "follower") this.#becomeFollower(Math.max(this.#term, last.term), 0);
      else if (last.term > this.#term) {
        this.#keepPromise();
        this.#becomeFollower(last.term, 0);
      }
      if (this.#log.appendFrom(previous, previousTerm, missing) === false) return false;
    }
    this.#log.commitTo(last.index);
    return true;
  }

  /** A committed change is applied: from now on this membership counts. */
  setMembership(membership: Membership): void {
    this.#membership = membership;
    this.#leadership?.membershipChanged();
  }

  /** Asks for a point from which a read sees all that was acknowledged before. Answered in `Ready.reads`; lost when the leader changes. */
  readIndex(context: string): void {
    if (this.#leadership !== null) this.#leadership.readIndex(context, this.id);
    else if (this.#leader !== 0) this.#send(this.#leader, { kind: "readIndex", context });
  }

  /** Hands leadership to a voter that has caught up, or will soon; given up after an election timeout. */
  transferLeader(to: PeerId): boolean {
    return this.#leadership?.transferLeader(to) === true;
  }

  /** Entries of a Ready are durable. `index` and `term` are those of its last entry. */
  persisted(index: number, term: number): void {
    this.#log.persisted(index, term);
    if (this.#leadership === null) return;
    if (term === this.#term) this.#isTermOpen = true;
    this.#leadership.persisted();
  }

  /** The snapshot of a Ready, log and state machine, is durable. */
  snapshotPersisted(index: number): void {
    this.#log.snapshotPersisted(index);
  }

  reportApplied(index: number): void {
    assert(index <= this.#log.committed, "only what is committed is applied");
    this.#log.applied = Math.max(this.#log.applied, index);
    this.#leadership?.leaveJoint();
  }

  /** A committed change entry is applied: from now on its membership counts. Gives the new one, or null when it was refused. */
  applyChange(data: Uint8Array): Membership | null {
    const next = applyChange(this.#membership, decodeChange(data));
    if (next === null) return null;
    this.setMembership(next);
    return next;
  }

  /** The transport lost a peer, so messages in flight may not arrive. */
  reportUnreachable(peer: PeerId): void {
    const progress = this.progress.get(peer);
    if (progress?.state.kind === "replicate") progress.becomeProbe();
  }

  /** Reports whether a requested snapshot was delivered. */
  reportSnapshot(peer: PeerId, isInstalled: boolean): void {
    const progress = this.progress.get(peer);
    if (progress === undefined || progress.state.kind !== "snapshot") return;
    if (!isInstalled) progress.state = { kind: "snapshot", index: 0 };
    progress.becomeProbe();
    progress.state = { kind: "probe", paused: true }; // until it responds: it is installing the snapshot
  }

  /** Commits the entries that only the previous commit groups held back. */
  commitGroupsChanged(): void {
    this.#leadership?.commitGroupsChanged();
  }

  /** Starts a round of heartbeats now. */
  ping(): void {
    this.#leadership?.ping();
  }

  /** Handles a message. Stale and duplicate ones are answered or dropped. */
  step(message: Message): void {
    // A leader sends a commit index only up to what this peer has durably acknowledged in that term.
    if (message.kind === "heartbeat" && message.commit > 0 && message.term >= this.#term)
      this.#hasForgotten ||= message.term > this.#term || message.commit > this.#log.lastIndex;
    if (message.kind === "append" && message.term >= this.#term) this.#isContradicted ||= this.#contradictsCommitted(message);
    if (this.#isUnfit) return;
    if (message.kind === "vote" || message.kind === "preVote") this.#doubt?.heard(message.from, message);
    if (this.#silence.ticks > 0 && (message.kind === "vote" || message.kind === "preVote") && !message.isTransfer) return;
    if (message.term > this.#term) {
      const isVoteRequest = message.kind === "vote" || message.kind === "preVote";
      // A peer in contact with a leader does not help to unseat it (check-quorum), except in a transfer.
      if (isVoteRequest && !message.isTransfer && this.#leader !== 0 && this.#electionElapsed < this.#options.electionTicks) return;
      const keepsTerm = message.kind === "preVote" || (message.kind === "preVoteAnswer" && message.granted);
      if (!keepsTerm) {
        const fromLeader = message.kind === "append" || message.kind === "heartbeat" || message.kind === "snapshot";
        if (!fromLeader && !isVoteRequest) this.#keepPromise();
        this.#becomeFollower(message.term, fromLeader ? message.from : 0);
      }
    } else if (message.term < this.#term) {
      this.#answerOldTerm(message);
      return;
    }
    if ((message.kind === "append" || message.kind === "heartbeat") && this.#doubt?.allowsAnswerTo(this.#term, this.#membership) === false)
      return this.#followLeader(message.from);
    switch (message.kind) {
      case "vote":
      case "preVote":
        return this.#onVoteRequest(message);
      case "voteAnswer":
      case "preVoteAnswer":
        return this.#onVoteAnswer(message);
      case "append":
        this.#followLeader(message.from);
        return this.#onAppend(message);
      case "heartbeat":
        this.#followLeader(message.from);
        this.#log.commitTo(message.commit);
        // It has all commits of earlier terms, and those of this term that the leader counted it for.
        if (this.#doubt !== null && this.#log.term(message.commit) === this.#term) this.#doubt = null;
        return this.#send(message.from, { kind: "heartbeatAnswer", context: message.context });
      case "snapshot":
        this.#followLeader(message.from);
        return this.#onSnapshot(message);
      case "appendAnswer":
        return this.#leadership?.onAppendAnswer(message);
      case "heartbeatAnswer":
        return this.#leadership?.onHeartbeatAnswer(message);
      case "timeoutNow":
        if (this.#role === "follower" && this.#mayCampaign()) this.#campaign("vote", true);
        return;
      case "readIndex":
        return this.#leadership?.readIndex(message.context, message.from);
      case "readIndexAnswer":
        this.#reads.push({ index: message.index, context: message.context });
        return;
      default:
        return assertNever(message);
    }
  }

  // ── output ──────────────────────────────────────────────────────────────────────────────────────────────────────────

  get hasReady(): boolean {
    return (
      this.#leadership?.hasWork === true ||
      this.#messages.length > 0 ||
      this.#messagesAfterPersist.length > 0 ||
      this.#reads.length > 0 ||
      this.#log.hasWork ||
      !sameHardState(this.#hardState(), this.#saidHardState)
    );
  }

  takeReady(): Ready {
    this.#leadership?.flush();
    const hardState = this.#hardState();
    const changed = !sameHardState(hardState, this.#saidHardState);
    this.#saidHardState = hardState;
    const { entries, snapshot } = this.#log.takeUnstable();
    if (this.#role === "leader" && !this.#isTermOpen) {
      this.#messagesAfterPersist.push(...this.#messages);
      this.#messages = [];
    }
    const ready: Ready = {
      messages: this.#messages,
      hardState: changed ? hardState : undefined,
      entries,
      snapshot,
      messagesAfterPersist: this.#messagesAfterPersist,
      committed: this.#log.takeCommitted(this.#options.applyBytesMax),
      reads: this.#reads,
    };
    this.#messages = [];
    this.#messagesAfterPersist = [];
    this.#reads = [];
    return ready;
  }

  #hardState(): HardState {
    return { term: this.#term, vote: this.#vote, commit: this.#log.committed };
  }

  // ── roles ───────────────────────────────────────────────────────────────────────────────────────────────────────────

  #becomeFollower(term: number, leader: PeerId): void {
    if (term !== this.#term) {
      assert(term > this.#term, "terms never go back");
      this.#term = term;
      this.#vote = 0;
    }
    this.#role = "follower";
    this.#leader = leader;
    this.#leaveLeadership();
    this.#electionElapsed = 0;
    this.#drawElectionTimeout();
  }

  /** A newer term without a leader ends no lease: the previous leader may serve reads for a while (SPEC R9). */
  #keepPromise(): void {
    if (this.#role === "follower" && this.#leader !== 0) this.#silence.promise(this.#options.electionTicks - this.#electionElapsed);
  }

  #followLeader(leader: PeerId): void {
    assert(this.#role !== "leader", `two leaders in term ${this.#term}: ${this.id} and ${leader}`); // invariant R1
    if (this.#role !== "follower") this.#becomeFollower(this.#term, leader);
    this.#leader = leader;
    this.#electionElapsed = 0;
  }

  /**
   * Only a voter stands for election, and only with all committed membership changes applied: a peer that counts votes by an
   * old membership could be elected beside one that counts by the new (SPEC R7).
   */
  #mayCampaign(): boolean {
    if (this.#isUnfit || !(this.isForced || isVoter(this.#membership, this.id))) return false;
    if (this.#log.applied >= this.#log.committed) return true;
    const unapplied = this.#log.entries(this.#log.applied + 1, Number.POSITIVE_INFINITY, this.#log.committed + 1);
    return unapplied?.every(({ kind }) => kind !== "change") === true;
  }

  #campaign(kind: "preVote" | "vote", isTransfer: boolean): void {
    this.#leaveLeadership();
    this.#leader = 0;
    this.#electionElapsed = 0;
    this.#drawElectionTimeout();
    if (kind === "preVote") this.#role = "preCandidate";
    else {
      this.#role = "candidate";
      this.#term++;
      this.#vote = this.id;
    }
    this.#answers.clear();
    if (this.#maySupport(this.#log, isTransfer || this.isForced)) this.#answers.set(this.id, true);
    const body = {
      kind,
      lastIndex: this.#log.lastIndex,
      lastTerm: this.#log.lastTerm,
      // No lease needs waiting for: a surviving leader must vote too, and a failed one serves nobody.
      isTransfer: isTransfer || this.isForced,
      priority: this.#priority,
    } as const;
    const term = kind === "preVote" ? this.#term + 1 : this.#term;
    for (const peer of [...new Set([...this.#membership.voters, ...this.#membership.votersOutgoing])].sort((a, b) => a - b)) {
      if (peer === this.id) continue;
      const message = { from: this.id, to: peer, term, ...body };
      if (kind === "preVote") this.#messages.push(message);
      else this.#messagesAfterPersist.push(message); // its own vote must be durable before it is counted anywhere
    }
    this.#countVotes();
  }

  #countVotes(): void {
    const answerOf = (peer: PeerId) => this.#answers.get(peer);
    const result =
      this.#isFailed === null ? countVotes(this.#membership, answerOf) : countSurvivorVotes(this.#membership, this.#isFailed, answerOf);
    if (result === "lost") this.#becomeFollower(this.#term, 0);
    else if (result === "won") {
      if (this.#role === "preCandidate") this.#campaign("vote", false);
      else this.#becomeLeader();
    }
  }

  #becomeLeader(): void {
    this.#role = "leader";
    this.#leader = this.id;
    this.#doubt = null;
    this.#answers.clear();
    this.#electionElapsed = 0;
    // A peer that asked for votes has stored its term by now; a sole voter has not.
    this.#isTermOpen = this.#saidHardState.term === this.#term;
    this.#leadership = new Leadership(this.#options, this.#log, this.#term, this.#pastRound, {
      membership: () => this.#membership,
      isFailed: () => this.#isFailed,
      send: (to, body) => this.#send(to, body),
      onRead: (read) => this.#reads.push(read),
    });
  }

  #leaveLeadership(): void {
    this.#pastRound = this.round;
    this.#leadership = null;
    this.#answers.clear();
  }

  #tickLeader(leadership: Leadership): void {
    if (this.#electionElapsed >= this.#options.electionTicks && !this.isForced) {
      this.#electionElapsed = 0;
      if (!leadership.checkQuorum()) return this.#becomeFollower(this.#term, 0); // an isolated leader must not serve reads
      if (!isVoter(this.#membership, this.id)) leadership.handOver();
    }
    leadership.tick();
  }

  #drawElectionTimeout(): void {
    this.#electionTimeout = this.#options.electionTicks + this.#options.draw(this.#options.electionTicks);
  }

  // ── elections ───────────────────────────────────────────────────────────────────────────────────────────────────────

  #onVoteRequest(message: Extract<Message, { kind: "vote" | "preVote" }>): void {
    const canVote =
      message.kind === "preVote"
        ? message.term > this.#term || (this.#vote === 0 && this.#leader === 0) || this.#vote === message.from
        : this.#vote === message.from || (this.#vote === 0 && this.#leader === 0);
    const isBehind = !isUpToDate(message, this.#log);
    const isEqual = message.lastIndex === this.#log.lastIndex && message.lastTerm === this.#log.lastTerm;
    const isOutranked = isEqual && message.priority < this.#priority && !message.isTransfer;
    const granted = canVote && !isBehind && !isOutranked && this.#maySupport(message, message.isTransfer);
    if (message.kind === "preVote") {
      // A grant carries the requested term, so that it is not mistaken for a stale response.
      this.#messages.push({
        from: this.id,
        to: message.from,
        term: granted ? message.term : this.#term,
        ...this.#answer("preVoteAnswer", granted),
      });
      return;
    }
    if (granted) {
      this.#vote = message.from;
      this.#electionElapsed = 0;
    }
    this.#sendAfterPersist(message.from, this.#answer("voteAnswer", granted));
  }

  /** A transfer needs no doubt: its candidate has the leader's whole log or, if forced, needs the vote of every survivor. */
  #maySupport(candidate: LogEnd, isTransfer: boolean): boolean {
    return isTransfer || this.#doubt?.allowsVoteFor(candidate, this.#membership) !== false;
  }

  #answer(kind: "voteAnswer" | "preVoteAnswer", granted: boolean): MessageBody {
    const commit = this.#log.committed;
    return { kind, granted, commit, commitTerm: this.#log.term(commit) ?? 0 };
  }

  #onVoteAnswer(message: Extract<Message, { kind: "voteAnswer" | "preVoteAnswer" }>): void {
    const role = message.kind === "voteAnswer" ? "candidate" : "preCandidate";
    if (this.#role !== role || this.#answers.has(message.from)) return;
    this.#answers.set(message.from, message.granted);
    // The committed entries may change the membership. If so, it campaigns again after applying them.
    if (message.commitTerm > 0 && this.#log.matches(message.commit, message.commitTerm) && this.#log.commitTo(message.commit)) {
      if (!this.#mayCampaign()) return this.#becomeFollower(this.#term, 0);
    }
    this.#countVotes();
  }

  /** The sender of a stale message must learn the new term, or it stays stuck after a partition. */
  #answerOldTerm(message: Message): void {
    if (message.kind === "append" || message.kind === "heartbeat" || message.kind === "snapshot")
      this.#sendAfterPersist(message.from, { kind: "appendAnswer", index: this.#log.committed, rejected: false });
    else if (message.kind === "preVote") this.#send(message.from, this.#answer("preVoteAnswer", false));
    else if (message.kind === "vote") this.#sendAfterPersist(message.from, this.#answer("voteAnswer", false));
  }

  // ── the follower's log ──────────────────────────────────────────────────────────────────────────────────────────────

  #contradictsCommitted({ prevIndex, prevTerm, entries }: Extract<Message, { kind: "append" }>): boolean {
    const { committed } = this.#log;
    if (prevIndex > committed) return false;
    // Logs that agree in one entry agree in all before it.
    const count = Math.min(entries.length, committed - prevIndex);
    const own = this.#log.term(prevIndex + count);
    return own !== undefined && own !== (count === 0 ? prevTerm : entries[count - 1]?.term);
  }

  #onAppend(message: Extract<Message, { kind: "append" }>): void {
    if (message.prevIndex < this.#log.committed) {
      // These entries are already committed. Just report this peer's position to the leader.
      return this.#sendAfterPersist(message.from, { kind: "appendAnswer", index: this.#log.committed, rejected: false });
    }
    const agreed = this.#log.appendFrom(message.prevIndex, message.prevTerm, message.entries);
    if (agreed === false) {
      const hint = this.#log.conflictHint(message.prevIndex, message.prevTerm);
      return this.#sendAfterPersist(message.from, {
        kind: "appendAnswer",
        index: message.prevIndex,
        rejected: true,
        hintIndex: hint.index,
        hintTerm: hint.term,
      });
    }
    this.#log.commitTo(Math.min(message.commit, agreed));
    this.#sendAfterPersist(message.from, { kind: "appendAnswer", index: agreed, rejected: false });
  }

  #onSnapshot(message: Extract<Message, { kind: "snapshot" }>): void {
    const { snapshot } = message;
    if (snapshot.index > this.#log.committed) {
      if (this.#log.matches(snapshot.index, snapshot.term)) this.#log.commitTo(snapshot.index);
      else {
        this.#log.restore(snapshot);
        this.setMembership(snapshot.membership);
      }
    }
    this.#sendAfterPersist(message.from, { kind: "appendAnswer", index: this.#log.committed, rejected: false });
  }

  #send(to: PeerId, body: MessageBody): void {
    this.#messages.push({ from: this.id, to, term: this.#term, ...body });
  }
  #sendAfterPersist(to: PeerId, body: MessageBody): void {
    this.#messagesAfterPersist.push({ from: this.id, to, term: this.#term, ...body });
  }
}

function sameHardState(a: HardState, b: HardState): boolean {
  return a.term === b.term && a.vote === b.vote && a.commit === b.commit;
}
