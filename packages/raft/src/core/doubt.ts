/** How a peer whose disk may have been rolled back votes, until a leader has confirmed its log (SPEC R13). */
import type { Membership, PeerId } from "./types.ts";

export interface LogEnd {
  readonly lastIndex: number;
  readonly lastTerm: number;
}

export class Doubt {
  /** Without a leader every voter asks for votes sooner or later, which tells how far its log goes. */
  readonly #logEnds = new Map<PeerId, LogEnd>();

  heard(peer: PeerId, { lastIndex, lastTerm }: LogEnd): void {
    this.#logEnds.set(peer, { lastIndex, lastTerm });
  }

  /** An entry that this peer forgot may survive on any one other voter, so the candidate must be known to be behind none of them. */
  allowsVoteFor(candidate: LogEnd, own: PeerId, { voters, votersOutgoing }: Membership): boolean {
    if (voters.length === 0) return false;
    return [...voters, ...votersOutgoing].every((peer) => {
      const other = this.#logEnds.get(peer);
      return peer === own || (other !== undefined && isUpToDate(candidate, other));
    });
  }
}

/** Whether the first log has everything that the second has committed, or could have (paper §5.4.1). */
export function isUpToDate(one: LogEnd, other: LogEnd): boolean {
  return one.lastTerm > other.lastTerm || (one.lastTerm === other.lastTerm && one.lastIndex >= other.lastIndex);
}
