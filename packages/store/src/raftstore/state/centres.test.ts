import { dr } from "@skein/placement/wire";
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
