/** Raw keys with one writer each, while leaders move, regions split and connections break: no read is older than what was acknowledged. */
import { Simulation, seeds } from "@skein/sim";
import { expect, test } from "vitest";
import { createSimulatedCluster } from "../testing/simulated-cluster.ts";
import type { KeyValue } from "./raw-client.ts";

const bytes = (text: string) => new Uint8Array(Buffer.from(text));
const text = (value: Uint8Array) => Buffer.from(value).toString();
const keys = ["a", "b", "c", "d", "e", "f"];
const all = { start: bytes(""), end: bytes("") };

async function run(seed: number): Promise<string[]> {
  const simulation = new Simulation({ seed, timeMaxMs: 1e9 });
  const random = simulation.random.fork("workload");
  const network = simulation.random.fork("network");
  const { clock } = simulation.world("workload");
  const storeIds = [1, 2, 3];
  using cluster = createSimulatedCluster(simulation, {
    regions: { storeIds, random: simulation.random.fork("regions"), pause: () => clock.sleep(network.float() * 5) },
    pause: () => clock.sleep(network.chance(0.1) ? network.float() * 300 : network.float() * 3),
    breaks: () => network.chance(0.03),
  });
  await cluster.regions.split(["c", "e"].map(bytes));
  const acknowledged = new Map(keys.map((key) => [key, 0]));
  const begun = new Map(acknowledged);
  const wrong: string[] = [];
  const over = new AbortController();

  const writer = async (own: readonly string[]) => {
    const raw = cluster.client().raw();
    for (let n = 1; n <= 25; n++) {
      const written = own.filter(() => random.chance(0.7));
      for (const key of written) begun.set(key, n);
      if (written.length === 1) await raw.put(bytes(written[0] as string), bytes(String(n)));
      else await raw.batchPut(written.map((key) => ({ key: bytes(key), value: bytes(String(n)) })));
      for (const key of written) acknowledged.set(key, n);
      await clock.sleep(random.float() * 20);
    }
  };
  const reader = async () => {
    const raw = cluster.client().raw();
    while (!over.signal.aborted) {
      const least = new Map(acknowledged);
      const how = random.pick(["get", "batch", "scan", "reverse"] as const);
      const asked = how === "get" ? [random.pick(keys)] : keys;
      let pairs: readonly KeyValue[];
      if (how === "get") {
        const value = await raw.get(bytes(asked[0] as string));
        pairs = value === null ? [] : [{ key: bytes(asked[0] as string), value }];
      } else if (how === "batch") pairs = await raw.batchGet(keys.map(bytes));
      else pairs = await raw.scan({ ...all, limit: 100, reverse: how === "reverse" });
      const found = new Map(pairs.map(({ key, value }) => [text(key), Number(text(value))]));
      for (const key of asked) {
        const [from, to, value] = [least.get(key) ?? 0, begun.get(key) ?? 0, found.get(key) ?? 0];
        if (value < from || value > to) wrong.push(`${how} of ${key} gave ${value}: ${from} was acknowledged before, ${to} begun`);
      }
      await clock.sleep(random.float() * 10);
    }
  };
  const trouble = async () => {
    while (!over.signal.aborted) {
      await clock.sleep(random.float() * 60);
      const { regions } = cluster;
      if (random.chance(0.8)) await regions.transferLeader(random.pick(regions.regions()).id, random.pick(storeIds));
      else await regions.split([bytes(`${random.pick(keys)}${random.chance(0.5) ? "" : "0"}`)]);
    }
  };
  const writers = Promise.all([writer(["a", "d"]), writer(["b", "e"]), writer(["c", "f"])]).then(() => over.abort());
  await simulation.complete(Promise.all([writers, reader(), reader(), trouble()]));
  return wrong;
}

test.each(seeds({ fixed: 30, fresh: 10 }))("no read is older than what was acknowledged, seed %i", async (seed) => {
  expect(await run(seed)).toEqual([]);
});

test("the last value of a duplicate key wins, even if the batch spans several requests", async () => {
  const simulation = new Simulation({ seed: 1 });
  const { clock } = simulation.world("network");
  using cluster = createSimulatedCluster(simulation, { pause: () => clock.sleep(simulation.random.float() * 10) });
  const raw = cluster.client().raw();
  const others = Array.from({ length: 1500 }, (_, at) => ({ key: bytes(`k${at}`), value: bytes("") }));
  for (let round = 0; round < 10; round++) {
    const pairs = [{ key: bytes("twice"), value: bytes("old") }, ...others, { key: bytes("twice"), value: bytes(`new ${round}`) }];
    await simulation.complete(raw.batchPut(pairs));
    expect(text((await simulation.complete(raw.get(bytes("twice")))) as Uint8Array)).toBe(`new ${round}`);
  }
});
