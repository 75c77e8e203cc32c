import { nodeWorld } from "@skein/base";
import { createPdClient, type PdClient } from "@skein/kvproto/client";
import { type PdBench, pdContract, startMemoryPd } from "@skein/kvproto/testing";
import { describe } from "vitest";
import { startTestPd } from "./testing/pd-harness.ts";

const world = nodeWorld();

function benchOf(endpoints: readonly string[], server: AsyncDisposable): PdBench {
  const clients: PdClient[] = [];
  return {
    newClient: () => {
      const client = createPdClient(world, { endpoints });
      clients.push(client);
      return client;
    },
    [Symbol.asyncDispose]: async () => {
      for (const client of clients) client.close();
      await server[Symbol.asyncDispose]();
    },
  };
}

describe("the placement driver", () => {
  pdContract(async () => {
    const pd = await startTestPd();
    return benchOf([pd.url], pd);
  });
});

describe("the one in memory", () => {
  pdContract(async () => {
    const pd = await startMemoryPd(world);
    return benchOf(pd.endpoints, pd);
  });
});
