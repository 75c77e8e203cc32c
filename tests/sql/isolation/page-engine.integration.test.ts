import { openDatabase, type TestDatabase } from "@skein/sql/testing";
import { afterAll, beforeAll } from "vitest";
import { openEnginePair } from "../../../packages/shared-disk/src/engine/testing/engine-pair.ts";
import { testRangeLocks } from "./range-locks.ts";

const cleanup = new AsyncDisposableStack();
const servers: TestDatabase[] = [];

beforeAll(async () => {
  for (const engine of await openEnginePair(cleanup)) servers.push(cleanup.use(await openDatabase({ engine })));
});
afterAll(() => cleanup.disposeAsync());

testRangeLocks((server) => (servers[server] as TestDatabase).connect());
