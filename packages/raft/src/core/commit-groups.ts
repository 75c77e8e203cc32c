/** Commit groups: an entry commits only when a majority has it and voters of two different groups have it (SPEC R11). */
import { majorityIndex } from "./membership.ts";
import type { Membership, PeerId } from "./types.ts";

/** What a leader needs to know to commit by groups. */
export interface CommitGroups {
  /** Only equality matters. 0: the peer's group is unknown. */
  groupOf(peer: PeerId): number;
  /** The membership that a change entry will produce when it is applied; null if it will be refused. */
  membershipAfter(change: Uint8Array): Membership | null;
}

export interface GroupCommit {
  readonly index: number;
  /** Two groups hold everything up to `index`. False when the voters are not known to be in two groups. */
  readonly spansGroups: boolean;
}

/** The highest index that may commit. In a joint configuration each half must satisfy the rule by itself. */
export function groupCommit(membership: Membership, indexOf: (peer: PeerId) => number, groupOf: (peer: PeerId) => number): GroupCommit {
  const incoming = amongVoters(membership.voters, indexOf, groupOf);
  if (membership.votersOutgoing.length === 0) return incoming;
  const outgoing = amongVoters(membership.votersOutgoing, indexOf, groupOf);
  return { index: Math.min(incoming.index, outgoing.index), spansGroups: incoming.spansGroups && outgoing.spansGroups };
}

function amongVoters(voters: readonly PeerId[], indexOf: (peer: PeerId) => number, groupOf: (peer: PeerId) => number): GroupCommit {
  let shared = -1;
  for (const one of voters) {
    const group = groupOf(one);
    if (group === 0) continue;
    for (const other of voters) if (groupOf(other) > group) shared = Math.max(shared, Math.min(indexOf(one), indexOf(other)));
  }
  const majority = majorityIndex(voters, indexOf);
  if (shared >= 0) return { index: Math.min(majority, shared), spansGroups: true };
  // Any voter of an unknown group may be the only one of the second group, so all voters must have the entry.
  const hasUnknown = voters.some((voter) => groupOf(voter) === 0);
  return { index: hasUnknown ? Math.min(...voters.map(indexOf)) : majority, spansGroups: false };
}
