import { expect, test } from "vitest";
import type { Region } from "../core/region.ts";
import { StoreCluster } from "../testing/cluster.ts";

const bytes = (text: string) => new TextEncoder().encode(text);

test("reports held back by a full queue are sent as soon as it drains", async () => {
  const cluster = new StoreCluster({ seed: 1, stores: 3, options: { regionHeartbeatTicks: 1_000_000 } });
  await cluster.start();
  const { id } = cluster.pd.firstRegion as Region;
  cluster.pd.takes = () => false;
  const keys = Array.from({ length: 9 }, (_, index) => bytes(`k${index}`));
  cluster.quietly(cluster.leader(id)?.store.split(id, keys) ?? Promise.reject(new Error("nobody leads")));
  await cluster.until("all ten have leaders", () => cluster.cover()?.length === 10);
  expect([...cluster.pd.regions.values()].map(({ region }) => region.endKey.length)).toEqual([0]);

  let room = 3;
  cluster.pd.takes = () => room-- > 0;
  await cluster.until("three are told of", () => room < 0);
  const versionsTold = () => [...cluster.pd.regions.values()].filter(({ region }) => region.version > 1).length;
  expect(versionsTold()).toBe(3);
  cluster.pd.takes = () => true;
  await cluster.until("all are told of", () => versionsTold() === 10, 1_000);
});

test("a restarted placement driver gets store and region reports immediately", async () => {
  const cluster = new StoreCluster({ seed: 2, stores: 3, options: { regionHeartbeatTicks: 1_000_000, storeHeartbeatTicks: 1_000_000 } });
  await cluster.start();
  await cluster.until("every store has told of itself", () => cluster.pd.stores.size === 3);
  await cluster.until("somebody leads", () => cluster.cover()?.length === 1);
  cluster.pd.restart();
  await cluster.until("all are told of again", () => cluster.pd.stores.size === 3 && cluster.pd.regions.size === 1, 100);
});

test.each([600, 0])("an idle region reports a dead follower, and no live one, with a store lease of %i ms", async (storeLeaseMs) => {
  const cluster = new StoreCluster({ seed: 3, stores: 3, options: { storeLeaseMs, peerDownTicks: 100 } });
  await cluster.start();
  const { id } = cluster.pd.firstRegion as Region;
  const reported = new Set<number>();
  cluster.pd.takes = ({ downPeers }) => {
    for (const { peerId } of downPeers) reported.add(peerId);
    return true;
  };
  await cluster.sim.pass(60_000);
  await cluster.until("all sleep", () => cluster.peersOf(id).every(({ isAsleep }) => isAsleep));
  expect(reported.size).toBe(0);
  const follower = cluster.up.find(({ store }) => store !== cluster.leader(id)?.store);
  const [{ id: peerId } = { id: 0 }] = (cluster.pd.regions.get(id)?.region.peers ?? []).filter(
    ({ storeId }) => storeId === follower?.store.storeId,
  );
  cluster.crash(follower?.machine as (typeof cluster.machines)[number]);
  await cluster.until("it is reported", () => reported.size > 0, 12_000);
  expect([...reported]).toEqual([peerId]);
});
