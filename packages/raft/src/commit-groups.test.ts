import { expect, test } from "vitest";
import { groupCommit } from "./core/commit-groups.ts";
import { applyChange, decodeChange, encodeChange } from "./core/membership.ts";
import type { Raft } from "./core/raft.ts";
import type { Entry, Membership, PeerId } from "./core/types.ts";
import { data, elect, nothing, peer, settle, voters } from "./testing/peer.ts";

const byPeer = (values: readonly number[]) => (id: PeerId) => values[id - 1] ?? 0;

test.each([
  [[100, 101, 99], [1, 1, 1], 100, false],
  [[100, 101, 99], [1, 1, 2], 99, true],
  [[100, 101, 99], [2, 1, 1], 100, true],
  [[100, 101, 99], [0, 1, 1], 99, false],
  [[100, 101, 99], [0, 1, 2], 99, true],
  [[100, 101, 99, 102, 98], [0, 0, 0, 0, 1], 98, false],
  [[99, 100, 101, 102, 103], [1, 1, 1, 1, 2], 101, true],
  [[9, 8, 7, 3, 5], [1, 1, 1, 2, 2], 5, true],
])("R11: logs %j in groups %j commit %i", (matched, groups, index, spansGroups) => {
  expect(groupCommit(voters(...matched.map((_, i) => i + 1)), byPeer(matched), byPeer(groups))).toEqual({ index, spansGroups });
});

test.each([
  [[1, 1, 2, 1, 2, 1], 100, true],
  [[1, 1, 2, 1, 1, 0], 99, false],
  [[1, 1, 2, 2, 1, 1], 99, true],
])("R11: a joint configuration in groups %j commits %i", (groups, index, spansGroups) => {
  const joint = { ...voters(1, 2, 3), votersOutgoing: [4, 5, 6] };
  expect(groupCommit(joint, byPeer([99, 100, 101, 99, 100, 101]), byPeer(groups))).toEqual({ index, spansGroups });
});

/** Peers 1 and 2 are in one group, 3 and 4 in the other. */
function leaderOf(membership: Membership, entries: readonly Entry[] = []) {
  const mode = { isGrouped: true };
  const groups = { groupOf: byPeer([1, 1, 2, 2]), membershipAfter: (change: Uint8Array) => applyChange(membership, decodeChange(change)) };
  const raft = peer(1, { membership, entries, term: 1, commitGroups: () => (mode.isGrouped ? groups : null) });
  if (membership.voters.length === 3) elect(raft, 2);
  else {
    raft.campaign();
    for (const kind of ["preVoteAnswer", "voteAnswer"] as const)
      for (const from of [2, 3]) raft.step({ from, to: 1, term: 2, kind, granted: true, ...nothing });
  }
  return { raft, mode };
}

function acknowledge(raft: Raft, ...peers: PeerId[]): number {
  settle(raft);
  for (const from of peers) raft.step({ from, to: 1, term: raft.term, kind: "appendAnswer", index: raft.lastIndex, rejected: false });
  settle(raft);
  return raft.committed;
}

test("R11: a learner does not count for its group", () => {
  const { raft } = leaderOf({ ...voters(1, 2, 3), learners: [4] });
  expect(acknowledge(raft, 2, 4)).toBe(0);
  expect(acknowledge(raft, 3)).toBe(1);
});

test("switching groups off commits what a majority has, and informs the followers", () => {
  const { raft, mode } = leaderOf(voters(1, 2, 3));
  expect(acknowledge(raft, 2)).toBe(0);
  mode.isGrouped = false;
  raft.commitGroupsChanged();
  expect(settle(raft)).toContainEqual(expect.objectContaining({ to: 2, kind: "append", commit: 1 }));
});

test("R11: reads and leases need only a majority while writes wait for the other group", () => {
  const { raft } = leaderOf(voters(1, 2, 3));
  acknowledge(raft, 3);
  raft.propose(data);
  raft.readIndex("read");
  expect(acknowledge(raft, 2)).toBe(1);
  raft.step({ from: 2, to: 1, term: raft.term, kind: "heartbeatAnswer", context: raft.round });
  expect(raft.takeReady().reads).toEqual([{ index: 1, context: "read" }]);
  expect(raft.mayLease).toBe(true);
});

const removal = { steps: [{ kind: "remove", peer: 3 }] } as const;

test("R11: a voter is not removed before another one of its group has the log", () => {
  const { raft } = leaderOf(voters(1, 2, 3, 4));
  acknowledge(raft, 2, 3);
  raft.propose(data);
  raft.proposeChange(removal);
  expect(acknowledge(raft, 2, 3)).toBe(2);
  expect(acknowledge(raft, 4)).toBe(3);
});

test("R11: the same holds for a removal that an earlier leader proposed", () => {
  const { raft } = leaderOf(voters(1, 2, 3, 4), [{ term: 1, index: 1, kind: "change", data: encodeChange(removal) }]);
  expect(acknowledge(raft, 2, 3)).toBe(0);
  expect(acknowledge(raft, 4)).toBe(2);
});
