import type { CommitGroups } from "./commit-groups.ts";
import type { HardState, LogView, Membership, PeerId } from "./types.ts";

/** The options of a peer. Sizes are in bytes and times in ticks, whose length the driver chooses. */
export interface RaftOptions {
  readonly id: PeerId;
  readonly log: LogView;
  readonly hardState: HardState;
  readonly membership: Membership;
  /** The index that the state machine has applied durably. */
  readonly applied: number;
  /** Ticks without a leader before an election; each peer draws from [electionTicks, 2 × electionTicks). */
  readonly electionTicks: number;
  readonly heartbeatTicks: number;
  /** Draws a whole number in [0, limit). */
  readonly draw: (limit: number) => number;
  /** Bytes of one append message. */
  readonly appendBytesMax: number;
  /** The maximum number of appends in flight to one peer. */
  readonly inflightMax: number;
  /** Bytes of proposals that are not committed yet; over it `propose` says "busy". */
  readonly uncommittedBytesMax: number;
  /** Bytes of committed entries in one Ready. */
  readonly applyBytesMax: number;
  /** A peer does not vote for one of lower priority while their logs are equal. Default 0. */
  readonly priority?: number;
  /** The leader leaves a joint configuration automatically. Default true. */
  readonly autoLeave?: boolean;
  /**
   * Set after a restart, when the peer may have forgotten a promise to a leader. It then withholds its vote for an election timeout, which
   * keeps leader leases safe (SPEC R9). Default false.
   */
  readonly isRestarted?: boolean;
  /** Set when the log may lack entries that this peer acknowledged, as in a copy of its disk (SPEC R13). Default false. */
  readonly mayBeRolledBack?: boolean;
  /** Ticks during which it must not vote, inherited from an earlier replica (`Raft.promiseTicks`). Default 0. */
  readonly promiseTicks?: number;
  /** Committed entries that are handed out and not reported as applied; over it no more are handed out. Default 16 384. */
  readonly applyingMax?: number;
  /** Asked before every commit; null means a plain majority. Call `commitGroupsChanged` when the answer changes. */
  readonly commitGroups?: () => CommitGroups | null;
}
