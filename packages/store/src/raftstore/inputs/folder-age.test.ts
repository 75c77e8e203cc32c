import { expect, test } from "vitest";
import { createMemoryEngine } from "../../engine/memory-engine.ts";
import { FolderAge } from "./folder-age.ts";

test("a store that takes over is ahead of whatever its frozen predecessor has not reported yet", async () => {
  const predecessor = new FolderAge(createMemoryEngine());
  await predecessor.overtake(0);
  const reported = predecessor.now;
  for (let lostReports = 0; lostReports < 3; lostReports++) await predecessor.grow(reported);
  expect(predecessor.now).toBe(reported + 1);

  const engine = createMemoryEngine();
  await new FolderAge(engine).overtake(reported);
  expect(new FolderAge(engine).now).toBeGreaterThan(predecessor.now);
});

test("a start raises the age even if the placement driver has forgotten it", async () => {
  const age = new FolderAge(createMemoryEngine());
  await age.grow(40);
  await age.overtake(0);
  expect(age.now).toBe(42);
});
