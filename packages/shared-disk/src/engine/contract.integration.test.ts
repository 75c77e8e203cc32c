import type { Engine } from "@skein/sql";
import { describeEngineContract } from "@skein/sql/testing";
import { afterAll, beforeAll } from "vitest";
import { openEnginePair } from "./testing/engine-pair.ts";

const cleanup = new AsyncDisposableStack();
let engines: readonly [Engine, Engine];

beforeAll(async () => {
  engines = await openEnginePair(cleanup);
});
afterAll(() => cleanup.disposeAsync());

describeEngineContract(() => engines);
