import { expect, test } from "vitest";
import { dataFindings, isCurrent, withOwnFailures } from "./plan.ts";
import { type Evidence, newRecord, storesToRemove } from "./record.ts";
import { timestampFloorMs } from "./roster.ts";

const inSync: Evidence = { primary: "east", state: "sync", since: "01:00", isConsistent: true, cutOff: null, takenAtMs: 1000 };
const cutOff = { lastContact: "02:00", syncUntil: "02:01" };

test.each<[Partial<Evidence>, number[], string]>([
  [{}, [], "COMPLETE. west has"],
  [{ state: "async_wait" }, [], "COMPLETE. west has"],
  [{ cutOff }, [], "COMPLETE IF east stopped before 02:01."],
  [{ cutOff, primary: "west" }, [], "COMPLETE IF west, the primary,"],
  [{ state: "async" }, [], "INCOMPLETE. west has a consistent copy as of 01:00."],
  [{ state: "async", cutOff }, [], "INCOMPLETE. west has a consistent copy as of 01:00. Later writes are lost. If its stores began"],
  [{ state: "async", isConsistent: false }, [], "INCOMPLETE AND POSSIBLY INCONSISTENT."],
  [{ state: "sync_recover", isConsistent: false }, [], "INCOMPLETE AND POSSIBLY INCONSISTENT."],
  [{}, [4], "NOT PROVEN."],
])("evidence %j with other failed stores %j: %s", (change, alsoFailed, verdict) => {
  const record = newRecord("promote", { centre: "west", alsoFailed, asPrimary: false }, { ...inSync, ...change }, 0);
  expect(dataFindings(record, "east")[1]).toContain(`Data: ${verdict}`);
});

test("stores of the lost centre are no further failures, and unknown ones are refused", () => {
  const stores = ["east", "west"].map((centre, at) => ({ id: at + 1, centre }));
  const own = (alsoFailed: number[]) => withOwnFailures(stores, "east", { centre: "west", alsoFailed, asPrimary: false }).alsoFailed;
  expect([own([1]), own([1, 2])]).toEqual([[], [2]]);
  expect(() => own([3])).toThrow("the cluster has no store 3");
});

test("a later heartbeat voids the evidence, but not one that a lost leader with a fast clock recorded", () => {
  expect([isCurrent(inSync, 1000), isCurrent(inSync, 1001)]).toEqual([true, false]);
  expect(isCurrent({ ...inSync, cutOff: { ...cutOff, lastContact: new Date(60_000).toISOString() } }, 60_500)).toBe(true);
});

test.each([
  ["in step", 100_000, 160_000, 170_000],
  ["ahead", 900_000, 160_000, 970_000],
  ["behind", 10_000, 160_000, 170_000],
  ["in step, and the local clock was set back", 100_000, 50_000, 110_000],
])("timestamps resume above those of a lost leader that was %s", (_, leaderMs, nowMs, floorMs) => {
  expect(timestampFloorMs(leaderMs, 100_000, nowMs)).toBe(floorMs);
});

test("a second promotion does not remove the stores of the first again", () => {
  const first = { state: "finished", startedMs: 10, failedStores: [1, 3] };
  expect(storesToRemove([1, 3, 5, 6], [first], 20)).toEqual([5, 6]);
  // It resumes with the same stores after its own recovery.
  expect(storesToRemove([1, 3, 5, 6], [first, { ...first, startedMs: 21, failedStores: [5, 6] }], 20)).toEqual([5, 6]);
  expect(storesToRemove([1, 3, 5], [{ ...first, state: "failed" }], 20)).toEqual([1, 3, 5]);
  expect(storesToRemove([1, 3], [first], 20)).toEqual([1, 3]);
});
