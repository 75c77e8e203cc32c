import { expect, test } from "vitest";
import { StoreLeases } from "./store-leases.ts";

/** The beats of 250 ms at which store 7 expires, when it talks before the first `talking` of them. */
function expiries(leaseMs: number | null, talking: number): number[] {
  const leases = new StoreLeases();
  if (leaseMs !== null) leases.announced(7, leaseMs);
  return Array.from({ length: 60 }, (_, index) => index + 1).filter((beat) => {
    if (beat <= talking) leases.heard(7);
    return leases.pass(250).includes(7);
  });
}

test.each([
  ["after the whole lease, once", 2_000, 0, [9]],
  ["by the length that its store announced", 5_000, 0, [21]],
  ["counted from the last message of any kind", 2_000, 3, [11]],
  ["never if none was announced", null, 3, []],
  ["never if its store has stopped announcing it", 2_000, 6, []],
])("S15: a lease runs out %s", (_name, leaseMs, talking, beats) => {
  expect(expiries(leaseMs, talking)).toEqual(beats);
});
