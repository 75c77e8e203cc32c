import { expect, test } from "vitest";
import type { Raft } from "./core/raft.ts";
import { data, elect, peer, settle, voters } from "./testing/peer.ts";

const above = (last: number) => (id: number) => id > last;
const ofFive = (id: number, terms: readonly number[]) => peer(id, { terms, term: 3, membership: voters(1, 2, 3, 4, 5) });

function exchange(...peers: Raft[]): void {
  for (let sent = peers.flatMap(settle); sent.length > 0; sent = peers.flatMap(settle))
    for (const message of sent) peers.find(({ id }) => id === message.to)?.step(message);
}

test("R12: the last voter commits its whole log once durable, has no lease, and outlasts the quorum check", () => {
  const raft = peer(1, { terms: [1, 1], term: 1 });
  expect(raft.force(above(1))).toBe(true);
  expect(raft.committed).toBe(0);
  for (let tick = 0; tick < 30; tick++) raft.tick();
  settle(raft);
  expect(raft).toMatchObject({ role: "leader", term: 2, committed: 3, mayLease: false });
  expect(raft.transferLeader(2)).toBe(false);
  raft.endForce();
  expect(raft.role).toBe("follower");
});

test("R12: it stays leader once the failed voters are demoted", () => {
  const raft = peer(1);
  raft.force(above(1));
  settle(raft);
  raft.setMembership({ ...voters(1), learners: [2, 3] });
  raft.endForce();
  expect(raft).toMatchObject({ role: "leader", term: 1, mayLease: true });
});

test("R12: a group with a quorum refuses, unless only one half of a joint configuration has it", () => {
  expect(peer(1).force(above(2))).toBe(false);
  expect(peer(1, { membership: { ...voters(1, 2, 3), votersOutgoing: [1, 3, 4] } }).force(above(2))).toBe(true);
});

test("R12: every surviving voter must vote, and must store an entry before it commits", () => {
  const [one, two] = [ofFive(1, [1, 1]), ofFive(2, [1])];
  one.force(above(2));
  exchange(one);
  expect(one.role).toBe("preCandidate");
  one.force(above(2));
  exchange(one, two);
  expect([one.role, one.committed, two.committed]).toEqual(["leader", 3, 3]);
  one.propose(data);
  exchange(one);
  expect(one.committed).toBe(3);
});

test("R12: a survivor with a longer but older log cannot lead", () => {
  const [one, two] = [ofFive(1, [1, 1, 1]), ofFive(2, [1, 2])];
  one.force(above(2));
  exchange(one, two);
  expect(one).toMatchObject({ role: "follower", term: 3 });
});

test("R12: two forced survivors never lead together", () => {
  const [one, two] = [ofFive(1, [1]), ofFive(2, [1])];
  one.force(above(2));
  two.force(above(2));
  exchange(one, two);
  expect([one.role, two.role]).not.toContain("leader");
  two.force(above(2));
  exchange(one, two);
  expect([one.role, two.role]).toEqual(["follower", "leader"]);
});

test("R12: a learner leads when no voter is left, and waits for no other learner", () => {
  const raft = peer(1, { terms: [1], term: 1, membership: { ...voters(3, 4, 5), learners: [1, 2] } });
  raft.force(above(2));
  settle(raft);
  expect(raft).toMatchObject({ role: "leader", committed: 2 });
});

test("R12: a leader that lost its followers is forced in a new term, and ignores commit groups", () => {
  const raft = peer(1, { commitGroups: () => ({ groupOf: (id) => (id === 1 ? 1 : 2), membershipAfter: () => null }) });
  elect(raft, 2);
  raft.force(above(1));
  settle(raft);
  expect(raft).toMatchObject({ role: "leader", term: 2, committed: 2 });
});
