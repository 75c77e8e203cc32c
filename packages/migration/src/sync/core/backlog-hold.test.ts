import { expect, test } from "vitest";
import { BacklogHold } from "./backlog-hold.ts";

test.each([
  [[5, 100, 100], false],
  [[5, 900], true],
  [[900, 5], false],
  [[20_000, 20_000], false],
])("after arrivals of %j events, a batch is held: %s", (counts, isOn) => {
  const hold = new BacklogHold();
  for (const count of counts) hold.noteArrival(count);
  expect(hold.isOn).toBe(isOn);
});
