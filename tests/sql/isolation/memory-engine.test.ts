import { nodeWorld } from "@skein/base";
import { openDatabase, type TestDatabase } from "@skein/sql/testing";
import { afterAll, beforeAll, expect, test } from "vitest";
import { createMemoryDatabase, createMemoryEngine } from "../../../packages/sql/src/engine/memory/memory-engine.ts";
import { predicateTables } from "./predicates.ts";
import { phantomsOf, testRangeLocks } from "./range-locks.ts";

const servers: TestDatabase[] = [];

beforeAll(async () => {
  const database = createMemoryDatabase(nodeWorld());
  for (const engine of [database.connect(), database.connect()]) servers.push(await openDatabase({ engine }));
});
afterAll(async () => {
  for (const server of servers) await server[Symbol.asyncDispose]();
});

testRangeLocks((server) => (servers[server] as TestDatabase).connect());

test("the checker finds phantoms if writes and locking reads lock only their rows", async () => {
  await using engine = createMemoryEngine(nodeWorld());
  const { storage } = engine;
  const begin: typeof storage.begin = (options) => storage.begin({ ...options, isReadCommitted: true });
  await using database = await openDatabase({ engine: { ...engine, storage: { ...storage, begin } } });
  const sessions = await Promise.all([0, 1, 2, 3].map(() => database.connect()));
  await sessions[0]?.execute(predicateTables);
  expect(await phantomsOf(sessions)).not.toEqual([]);
});
