import { expect, test } from "vitest";
import type { EnginePair } from "./sample-table.ts";

export function testCluster(engines: EnginePair): void {
  test("servers never get the same ids", async () => {
    const [here, there] = engines();
    const firsts = await Promise.all([here, there, here, there].map(({ cluster }) => cluster.allocateIds("ids", 10)));
    expect(new Set(firsts)).toEqual(new Set([1n, 11n, 21n, 31n]));
    expect(await here.cluster.allocateIds("ids", 0, 2n ** 63n)).toBe(2n ** 63n + 1n);
    expect(await there.cluster.allocateIds("ids", 1, 5n)).toBe(2n ** 63n + 1n);
    await here.cluster.dropCounter("ids");
    expect(await there.cluster.allocateIds("ids", 1)).toBe(1n);
    expect(here.cluster.serverId).not.toBe(there.cluster.serverId);
  });

  test("a notification reaches every server", async () => {
    using subscriptions = new DisposableStack();
    const reached = engines().map(
      ({ cluster }) => new Promise((resolve) => subscriptions.use(cluster.subscribe("news", async () => resolve(cluster.serverId)))),
    );
    await engines()[0].cluster.notify("news");
    expect(await Promise.all(reached)).toEqual(engines().map(({ cluster }) => cluster.serverId));
  });

  test("a role passes on only after its owner has lost it", async () => {
    const [here, there] = engines();
    const { signal } = new AbortController();
    const first = await here.cluster.campaign("role", signal);
    const succession = there.cluster.campaign("role", signal).then(async (second) => {
      await using _owned = second;
      return first.lost.aborted;
    });
    await there.cluster.allocateIds("a few round trips", 1);
    await first[Symbol.asyncDispose]();
    expect(await succession).toBe(true);
  });

  test("registered servers are listed", async () => {
    const [here, there] = engines();
    const info = { host: "127.0.0.1", port: 4000, statusPort: 10080, version: "1", startedAtMs: 1 };
    await here.cluster.register(info);
    expect(await there.cluster.servers()).toEqual([info]);
  });
}
