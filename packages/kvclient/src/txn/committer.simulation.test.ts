import { keyText } from "@skein/base";
import { Simulation } from "@skein/sim";
import { encodeKey } from "@skein/store/wire";
import { expect, test } from "vitest";
import { createSimulatedCluster } from "../testing/simulated-cluster.ts";

test("a one-phase commit stays atomic when its region splits twice", async () => {
  const simulation = new Simulation({ seed: 1 });
  // One step for each message: the first request meets a split, and one of its two successors meets another.
  const splits = ["m", null, "n"];
  using cluster = createSimulatedCluster(simulation, {
    pause: async () => {
      const key = splits.shift();
      if (typeof key === "string") await cluster.regions.split([encodeKey(Buffer.from(key))]);
      await simulation.world("network").clock.sleep(1);
    },
  });
  const keys = [Buffer.from("a"), Buffer.from("z")];
  const writeAndRead = async () => {
    const transaction = await cluster.client().begin({ asyncCommit: false });
    for (const key of keys) transaction.put(key, key);
    await transaction.commit();
    const snapshot = await cluster.client().snapshot();
    return (await snapshot.batchGet(keys)).map(({ value }) => keyText(value));
  };
  expect(await simulation.complete(writeAndRead())).toEqual(["a", "z"]);
});
