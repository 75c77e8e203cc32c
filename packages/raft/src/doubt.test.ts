/** R13: the votes of a peer whose disk may have been rolled back. */
import { expect, test } from "vitest";
import type { Raft } from "./core/raft.ts";
import type { Membership, PeerId } from "./core/types.ts";
import { nothing, peer, settle, voters } from "./testing/peer.ts";

const copied = (membership: Membership = voters(1, 2, 3)) => peer(1, { terms: [1, 1], term: 1, membership, mayBeRolledBack: true });

function grants(raft: Raft, from: PeerId, lastIndex: number, { lastTerm = 1, isTransfer = false } = {}): boolean {
  raft.step({ from, to: 1, term: raft.term + 1, kind: "preVote", lastIndex, lastTerm, isTransfer, priority: 0 });
  return settle(raft).some((message) => message.kind === "preVoteAnswer" && message.granted);
}

function standsWith(raft: Raft, ...supporters: readonly PeerId[]): boolean {
  raft.campaign();
  const term = raft.term + 1;
  for (const from of supporters) raft.step({ from, to: 1, term, kind: "preVoteAnswer", granted: true, ...nothing });
  return raft.role === "candidate";
}

test("it votes only when it knows every other log, and only for the most complete one", () => {
  const raft = copied();
  expect([grants(raft, 3, 2), grants(raft, 2, 5), grants(raft, 3, 4), grants(raft, 3, 5)]).toEqual([false, true, false, true]);
  expect([grants(raft, 2, 3, { lastTerm: 2 }), grants(raft, 3, 9)]).toEqual([true, false]);
});

test("both halves of a joint configuration count, and learners do not", () => {
  const raft = copied({ voters: [1, 2], votersOutgoing: [1, 2, 3], learners: [4], learnersNext: [] });
  expect([grants(raft, 2, 2), grants(raft, 3, 2)]).toEqual([false, true]);
});

test("it does not vote without knowing the members", () => {
  expect(grants(copied(voters()), 2, 9)).toBe(false);
});

test("its own vote follows the same rule", () => {
  expect([standsWith(copied(), 3), standsWith(copied(), 2, 3)]).toEqual([false, true]);
  for (const [lastIndex, stands] of [
    [2, true],
    [3, false],
  ] as const) {
    const raft = copied();
    grants(raft, 2, lastIndex);
    grants(raft, 3, 2);
    expect(standsWith(raft, 3)).toBe(stands);
  }
});

test("as the only voter it leads at once", () => {
  const raft = copied(voters(1));
  raft.campaign();
  expect([raft.role, raft.mayBeRolledBack]).toEqual(["leader", false]);
});

test("it takes part in a transfer, and in forced leadership", () => {
  expect(grants(copied(), 2, 2, { isTransfer: true })).toBe(true);
  const survivor = copied();
  survivor.force((id) => id !== 1);
  expect(survivor.role).toBe("leader");
});

function answers(raft: Raft, term = 1): boolean {
  raft.step({ from: 2, to: 1, term, kind: "heartbeat", commit: 0, context: 1 });
  raft.step({ from: 2, to: 1, term, kind: "append", prevIndex: 2, prevTerm: 1, entries: [], commit: 0 });
  return settle(raft).some(({ kind }) => kind === "heartbeatAnswer" || kind === "appendAnswer");
}

/** The number of heartbeats until it answers. */
function heartbeatsUntilAnswer(raft: Raft, { term = 1, ticksBetween = 2, countMax = 100 } = {}): number | null {
  for (let count = 1; count <= countMax; count++) {
    if (answers(raft, term)) return count;
    for (let tick = 0; tick < ticksBetween; tick++) raft.tick();
  }
  return null;
}

test("it answers a leader that has lasted three election timeouts without it", () => {
  expect(heartbeatsUntilAnswer(copied())).toBe(16);
});

test("time in which the leader stands still proves nothing, and neither does an earlier leader's", () => {
  expect(heartbeatsUntilAnswer(copied(), { ticksBetween: 9 })).toBe(16);
  const raft = copied();
  expect([heartbeatsUntilAnswer(raft, { countMax: 10 }), heartbeatsUntilAnswer(raft, { term: 2 })]).toEqual([null, 16]);
});

test("it answers at once when all other voters have been without a leader", () => {
  const raft = copied();
  grants(raft, 2, 2);
  expect(answers(raft)).toBe(false);
  grants(raft, 3, 2);
  expect(answers(raft, 2)).toBe(true);
});

test("the doubt ends with a heartbeat that commits an entry of the leader's term", () => {
  const raft = copied();
  for (const from of [2, 3]) grants(raft, from, 2);
  const heartbeat = (commit: number) => {
    raft.step({ from: 2, to: 1, term: 2, kind: "heartbeat", commit, context: 1 });
    return raft.mayBeRolledBack;
  };
  expect([heartbeat(0), heartbeat(2)]).toEqual([true, true]);
  const entries = [{ term: 2, index: 3, kind: "normal", data: new Uint8Array(0) }] as const;
  raft.step({ from: 2, to: 1, term: 2, kind: "append", prevIndex: 2, prevTerm: 1, entries, commit: 2 });
  expect(heartbeat(3)).toBe(false);
});
