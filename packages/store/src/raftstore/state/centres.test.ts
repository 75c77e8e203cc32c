import { dr } from "@skein/kvproto";
import { expect, test } from "vitest";
import { Centres } from "./centres.ts";

test("D3: a DR store stays frozen after async until it hears from the primary centre", () => {
  const centres = new Centres();
  const order = { ...dr.majorityOrder, primary_stores: [1, 2], dr_stores: [3, 4] };
  centres.follow({ ...order, phase: "sync", state_id: 10 }, 3, 0);
  centres.heard(1);
  expect(centres.isFrozen(3)).toBe(false);
  centres.follow({ ...order, phase: "async", state_id: 11, paused_stores: [3, 4] }, 3, 0);
  expect(centres.isFrozen(3)).toBe(true);
  centres.follow({ ...order, phase: "catch_up", state_id: 12 }, 3, 0);
  centres.heard(4);
  expect(centres.isFrozen(3)).toBe(true);
  centres.heard(2);
  expect(centres.isFrozen(3)).toBe(false);
});

test.each([
  { phase: "sync", voters: [1, 2, 4], leader: 1, awaited: [4] },
  { phase: "sync", voters: [1, 2, 4], leader: 4, awaited: [1, 2] },
  { phase: "sync", voters: [1, 2, 3, 4], leader: 1, awaited: [2, 3, 4] },
  { phase: "sync", voters: [1, 2, 3], leader: 1, awaited: [2, 3] },
  { phase: "async", voters: [1, 2, 4], leader: 1, awaited: [2, 4] },
] as const)("in $phase, leader $leader of $voters and a learner waits for $awaited", ({ phase, voters, leader, awaited }) => {
  const centres = new Centres();
  centres.follow({ ...dr.majorityOrder, phase, primary_stores: [1, 2, 3], dr_stores: [4, 5] }, leader, 0);
  const ids = [...voters, 5];
  const peers = ids.map((id) => ({ id, storeId: id, role: id === 5 ? "learner" : "voter" }) as const);
  const region = { id: 1, startKey: new Uint8Array(), endKey: new Uint8Array(), confVer: 1, version: 1, peers };
  expect(ids.filter((id) => id !== leader && centres.isAwaited({ id: leader, region }, id))).toEqual(awaited);
});
