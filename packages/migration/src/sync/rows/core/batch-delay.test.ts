import { expect, test } from "vitest";
import { BatchDelay } from "./batch-delay.ts";

test.each([
  [[5, 100, 100], false],
  [[5, 900], true],
  [[900, 5], false],
  [[20_000, 20_000], false],
])("after arrivals of %j events, a batch is held: %s", (counts, isOn) => {
  const delay = new BatchDelay();
  for (const count of counts) delay.noteArrival(count);
  expect(delay.isOn).toBe(isOn);
});
