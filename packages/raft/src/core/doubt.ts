/** What a peer whose disk may have been rolled back can be counted for, until a leader has confirmed its log (SPEC R13). */
import type { RaftOptions } from "./options.ts";
import type { Membership, PeerId } from "./types.ts";

export interface LogEnd {
  readonly lastIndex: number;
  readonly lastTerm: number;
}

/** A leader without a quorum steps down within two election timeouts. The third allows for clocks that differ. */
const provingTimeouts = 3;

export class Doubt {
  readonly #options: Pick<RaftOptions, "id" | "electionTicks">;
  /** Without a leader every voter asks for votes sooner or later, which tells how far its log goes. */
  readonly #logEnds = new Map<PeerId, LogEnd>();
  #led = { term: 0, ticks: 0 };

  constructor(options: Pick<RaftOptions, "id" | "electionTicks">) {
    this.#options = options;
  }

  heard(peer: PeerId, { lastIndex, lastTerm }: LogEnd): void {
    this.#logEnds.set(peer, { lastIndex, lastTerm });
  }

  /** A tick has passed in which the leader of this term was seen to run. */
  tickLed(term: number): void {
    this.#led = { term, ticks: term === this.#led.term ? this.#led.ticks + 1 : 1 };
  }

  /** An entry that this peer forgot may survive on any one other voter, so the candidate must be known to be behind none of them. */
  allowsVoteFor(candidate: LogEnd, membership: Membership): boolean {
    return this.#holdsForOthers(membership, (other) => isUpToDate(candidate, other));
  }

  /**
   * This peer may have forgotten electing the leader's successor. That is ruled out once the leader has kept a quorum without it, or
   * every other voter has been without a leader since.
   */
  allowsAnswerTo(term: number, membership: Membership): boolean {
    const hasLasted = term === this.#led.term && this.#led.ticks >= provingTimeouts * this.#options.electionTicks;
    return hasLasted || this.#holdsForOthers(membership, () => true);
  }

  #holdsForOthers({ voters, votersOutgoing }: Membership, holds: (other: LogEnd) => boolean): boolean {
    if (voters.length === 0) return false;
    return [...voters, ...votersOutgoing].every((peer) => {
      const other = this.#logEnds.get(peer);
      return peer === this.#options.id || (other !== undefined && holds(other));
    });
  }
}

/** Whether the first log has everything that the second has committed, or could have (paper §5.4.1). */
export function isUpToDate(one: LogEnd, other: LogEnd): boolean {
  return one.lastTerm > other.lastTerm || (one.lastTerm === other.lastTerm && one.lastIndex >= other.lastIndex);
}
