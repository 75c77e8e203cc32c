/** The protocol's types. Indexes and terms are numbers: at a million entries per second, 2^53 lasts 285 years. */

/** A member of one Raft group. */
export type PeerId = number;

/** A log entry. */
export interface Entry {
  readonly term: number;
  readonly index: number;
  /** `change` carries an encoded membership change; `normal` is the state machine's. An empty normal entry opens a term. */
  readonly kind: "normal" | "change";
  readonly data: Uint8Array;
}

/** Must be durable before any message that depends on it is sent (SPEC P1). */
export interface HardState {
  readonly term: number;
  /** 0 if it has not voted in this term. */
  readonly vote: PeerId;
  readonly commit: number;
}

/**
 * Membership. While `votersOutgoing` is not empty the configuration is joint: a decision needs a majority of both.
 * `learnersNext` are voters of the outgoing half that become learners once the joint phase ends.
 */
export interface Membership {
  readonly voters: readonly PeerId[];
  readonly votersOutgoing: readonly PeerId[];
  readonly learners: readonly PeerId[];
  readonly learnersNext: readonly PeerId[];
}

/** The steps of a change. Without steps, it leaves a joint configuration. */
export interface MembershipChange {
  readonly steps: readonly { readonly kind: "addVoter" | "addLearner" | "remove"; readonly peer: PeerId }[];
}

/** A snapshot holds the state machine after the entry at `index` and `term`. */
export interface SnapshotMeta {
  readonly index: number;
  readonly term: number;
  readonly membership: Membership;
}

/** From one peer to another of its group; `term` is the sender's, or for a pre-vote the one that it would stand in. */
export type Message = { readonly from: PeerId; readonly to: PeerId; readonly term: number } & MessageBody;

export type MessageBody =
  | {
      readonly kind: "append";
      readonly prevIndex: number;
      readonly prevTerm: number;
      readonly entries: readonly Entry[];
      readonly commit: number;
    }
  | { readonly kind: "appendAnswer"; readonly index: number; readonly rejected: false }
  /** `hintIndex`/`hintTerm`: the last position at which the follower may agree, so that a conflict costs a round trip a term at most. */
  | {
      readonly kind: "appendAnswer";
      readonly index: number;
      readonly rejected: true;
      readonly hintIndex: number;
      readonly hintTerm: number;
    }
  | { readonly kind: "heartbeat"; readonly commit: number; readonly context: number }
  | { readonly kind: "heartbeatAnswer"; readonly context: number }
  | {
      readonly kind: "vote" | "preVote";
      readonly lastIndex: number;
      readonly lastTerm: number;
      readonly isTransfer: boolean;
      readonly priority: number;
    }
  /** Carries the voter's commit point: the candidate may have those entries without knowing that they are committed (SPEC R10). */
  | { readonly kind: "voteAnswer" | "preVoteAnswer"; readonly granted: boolean; readonly commit: number; readonly commitTerm: number }
  | { readonly kind: "snapshot"; readonly snapshot: SnapshotMeta }
  | { readonly kind: "timeoutNow" }
  | { readonly kind: "readIndex"; readonly context: string }
  | { readonly kind: "readIndexAnswer"; readonly index: number; readonly context: string };

/** A read may be served once `index` is applied: it then sees everything that was acknowledged before it was asked. */
export interface ReadState {
  readonly index: number;
  readonly context: string;
}

/**
 * Work for the driver. It must keep this order (SPEC P1–P4):
 *
 *   1. send `messages`                     – none of them depends on anything that is not durable yet
 *   2. persist `snapshot`, `entries`, `hardState` in one write, then `core.persisted(…)`
 *   3. send `messagesAfterPersist`         – votes and acknowledgements: a promise must be durable before it is sent
 *   4. apply `committed`, then `core.reportApplied(…)`; then serve `reads` whose index is applied
 *
 * 2 and 4 may run side by side, and the next Ready may be taken before an earlier one is persisted, as long as persisted()
 * calls come in order.
 */
export interface Ready {
  readonly messages: readonly Message[];
  readonly hardState: HardState | undefined;
  readonly entries: readonly Entry[];
  /** Replaces log and state machine; its content is fetched by the driver. */
  readonly snapshot: SnapshotMeta | undefined;
  readonly messagesAfterPersist: readonly Message[];
  readonly committed: readonly Entry[];
  readonly reads: readonly ReadState[];
}

export type Role = "follower" | "preCandidate" | "candidate" | "leader";

/** The durable log. Reads are synchronous, so implementations keep recent entries in memory. */
export interface LogView {
  /** The first index that can be read; everything before is in the snapshot. */
  readonly firstIndex: number;
  readonly lastIndex: number;
  /** Term of `firstIndex - 1` … `lastIndex`; undefined when it is compacted away or not there. */
  term(index: number): number | undefined;
  /**
   * Entries in `[from, to)`, limited to `bytesMax` except for the first. May stop early at entries that are not in memory; the leader
   * retries with the next heartbeat. Unapplied entries must always be available.
   */
  entries(from: number, to: number, bytesMax: number): readonly Entry[];
  snapshot(): SnapshotMeta;
}

/**
 * The proposal's position in the log, or why it was rejected: this peer is not the leader, `uncommittedBytesMax` is exceeded, or leadership
 * is being transferred.
 */
export type ProposeResult = { readonly index: number; readonly term: number } | "notLeader" | "busy" | "transferring";
