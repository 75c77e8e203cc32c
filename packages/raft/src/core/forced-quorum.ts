/** What replaces the majority under forced leadership: every voter that has not failed. */
import { countVotes, type VoteResult } from "./membership.ts";
import type { Membership, PeerId } from "./types.ts";

/** A predicate, because applying the rest of the log can add members. */
export type IsFailed = (peer: PeerId) => boolean;

export function survivorsHaveQuorum(membership: Membership, isFailed: IsFailed): boolean {
  return countVotes(membership, (peer) => !isFailed(peer)) === "won";
}

/** One refusal loses the election: that voter may hold the only copy of a committed entry. */
export function countSurvivorVotes(
  membership: Membership,
  isFailed: IsFailed,
  answerOf: (peer: PeerId) => boolean | undefined,
): VoteResult {
  const answers = survivors(membership, isFailed).map(answerOf);
  if (answers.includes(false)) return "lost";
  return answers.includes(undefined) ? "pending" : "won";
}

/** Infinite when no voter survives. */
export function survivorsIndex(membership: Membership, isFailed: IsFailed, indexOf: (peer: PeerId) => number): number {
  return Math.min(...survivors(membership, isFailed).map(indexOf));
}

function survivors({ voters, votersOutgoing }: Membership, isFailed: IsFailed): PeerId[] {
  return [...voters, ...votersOutgoing].filter((peer) => !isFailed(peer));
}
