import { nodeWorld } from "@skein/base";
import { expect, test } from "vitest";
import { createMemoryEngine } from "../engine/memory/memory-engine.ts";
import { IdRange } from "./id-ranges.ts";

function twoServers() {
  const { cluster } = createMemoryEngine(nodeWorld());
  const state = { nowMs: 0, requestCount: 0 };
  const allocateIds: typeof cluster.allocateIds = (...args) => {
    state.requestCount++;
    return cluster.allocateIds(...args);
  };
  const open = () => new IdRange({ allocateIds }, { monotonicMs: () => state.nowMs }, "ids");
  return { state, one: open(), other: open() };
}

test("a single server gives consecutive ids with few requests, also after a pause", async () => {
  const { one, state } = twoServers();
  for (let id = 1n; id <= 5000n; id++) expect(await one.take(1)).toBe(id);
  expect(state.requestCount).toBeLessThan(200);
  state.nowMs += 5000;
  expect(await one.take(1)).toBe(5001n);
});

test("concurrent statements on two servers get disjoint blocks", async () => {
  const { one, other } = twoServers();
  const firsts = await Promise.all(Array.from({ length: 200 }, (_, at) => (at % 3 === 0 ? one : other).take(3)));
  expect(new Set(firsts.flatMap((first) => [first, first + 1n, first + 2n])).size).toBe(600);
});

test("an explicit id from another server's range is avoided after a second", async () => {
  const { one, other, state } = twoServers();
  await one.take(1000);
  const explicit = (await one.take(1)) + 1n;
  await other.skipPast(explicit);
  state.nowMs += 1001;
  expect(await one.take(1)).toBeGreaterThan(explicit);
});
