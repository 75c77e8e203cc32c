import { isLong, seeds } from "@skein/sim";
import { expect, test } from "vitest";
import { runChaos } from "./testing/chaos.ts";

test.each(seeds({ fixed: 5, fresh: isLong ? 100 : 0 }))("rows equal a model through crashes, freezes and cuts, seed %i", async (seed) => {
  const fates = (await runChaos(seed)).map(({ fate }) => fate);
  expect(fates).toContain("committed");
  expect(fates).not.toContain("open");
});
