import { isLong, seeds } from "@skein/sim";
import { expect, test } from "vitest";
import { runChaos } from "./testing/chaos.ts";

test.each(seeds({ fixed: 1, fresh: isLong ? 5 : 0 }))("the whole cluster comes back with every commit, seed %i", async (seed) => {
  expect(await runChaos(seed)).toEqual([]);
});
