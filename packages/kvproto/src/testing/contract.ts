/** The contract between a placement driver and its client; run against the real and the in-memory one. */
import type { Input } from "@skein/rpc";
import { expect, test } from "vitest";
import { pdClientErrors } from "../client/errors.ts";
import type { PdClient } from "../client/pd-client.ts";
import { type pdpb, peerMessage, regionMessage } from "../index.ts";
import type { RegionMeta, StoreMeta } from "../model.ts";

export interface PdBench extends AsyncDisposable {
  /** Another one each time. */
  newClient(): PdClient;
}

const key = (text: string) => new TextEncoder().encode(text);
const text = (bytes: Uint8Array) => new TextDecoder().decode(bytes);
const peer = (id: number, storeId: number) => ({ id, storeId, role: "voter" as const, isWitness: false });

const store: StoreMeta = {
  id: 1,
  address: "127.0.0.1:20160",
  peerAddress: "127.0.0.1:20160",
  statusAddress: "127.0.0.1:20180",
  state: "up",
  nodeState: "serving",
  labels: [],
  version: "7.5.6",
  gitHash: "",
  deployPath: "",
  startTimestampS: 1_700_000_000,
  lastHeartbeatMs: 0,
  isPhysicallyDestroyed: false,
};
const region = (id: number, startKey: string, endKey: string, version = 1): RegionMeta => ({
  id,
  startKey: key(startKey),
  endKey: key(endKey),
  epoch: { confVer: 1, version },
  peers: [peer(id + 1, 1)],
});

export function pdContract(open: () => Promise<PdBench>): void {
  const bootstrapped = async () => {
    const bench = await open();
    const client = bench.newClient();
    expect((await client.bootstrap(store, region(10, "", ""))).isFirst).toBe(true);
    return { bench, client };
  };

  test("timestamps are unique and increase across all clients", async () => {
    const { bench, client } = await bootstrapped();
    await using _ = bench;
    const other = bench.newClient();
    let last = await client.tso();
    for (let round = 0; round < 20; round++) {
      for (const each of [client, other]) {
        const [first, pack, next] = [await each.tso(), await each.tso(100), await each.tso()];
        expect([first > last, pack > first, next >= pack + 100n]).toEqual([true, true, true]);
        last = next;
      }
    }
    const many = await Promise.all(Array.from({ length: 400 }, (_each, at) => (at % 2 === 0 ? client : other).tso()));
    expect([new Set(many).size, many.every((ts) => ts > last)]).toEqual([400, true]);
  });

  test("only the first bootstrap succeeds; ids are unique", async () => {
    await using bench = await open();
    const [one, two] = [bench.newClient(), bench.newClient()];
    expect(await one.isBootstrapped()).toBe(false);
    await expect(one.getRegion(key("a"))).rejects.toMatchObject({ code: pdClientErrors.notBootstrapped.code });
    expect((await one.bootstrap(store, region(10, "", ""))).isFirst).toBe(true);
    expect((await two.bootstrap({ ...store, id: 2 }, region(20, "", ""))).isFirst).toBe(false);
    expect([await two.isBootstrapped(), (await two.getRegion(key("a")))?.meta.id]).toEqual([true, 10]);
    expect(await one.clusterId()).toBe(await two.clusterId());
    const ids = [await one.allocId(), await two.allocId(), await one.allocId()];
    const parts = await two.askBatchSplit(region(10, "", ""), 2);
    expect(parts.map(({ peerIds }) => peerIds.length)).toEqual([1, 1]);
    const all = [...ids, ...parts.flatMap(({ regionId, peerIds }) => [regionId, ...peerIds])];
    expect(new Set(all).size).toBe(all.length);
  });

  test("regions are found as their leaders reported them, by key, number and neighbour", async () => {
    const { bench, client } = await bootstrapped();
    await using _ = bench;
    const heartbeats = client.regionHeartbeats({ answer: () => {}, connected: () => {}, room: () => {} });
    const tell = (meta: RegionMeta) => {
      const leader = peerMessage(meta.peers[0] as RegionMeta["peers"][number]);
      const message: Omit<Input<pdpb.RegionHeartbeatRequest>, "header"> = {
        region: regionMessage(meta),
        leader,
        term: 6,
        approximate_size: 1,
      };
      heartbeats.send(message);
    };
    const parts = [region(10, "", "g", 2), region(20, "g", "p", 2), region(30, "p", "", 2)];
    // Poll until all are known, since the stream does not acknowledge reports.
    for (let known = 0; known < parts.length;) {
      for (const part of parts) tell(part);
      known = (await client.scanRegions(key(""), key(""), 0)).length;
    }
    const idsOf = (found: readonly { readonly meta: RegionMeta }[]) => found.map(({ meta }) => meta.id);
    const at = async (name: string) => (await client.getRegion(key(name)))?.meta.id;
    expect([await at(""), await at("f"), await at("g"), await at("o"), await at("p"), await at("zz")]).toEqual([10, 10, 20, 20, 30, 30]);
    expect((await client.getRegion(key("g")))?.leader?.id).toBe(21);
    expect([(await client.getPrevRegion(key("h")))?.meta.id, await client.getPrevRegion(key("a"))]).toEqual([10, null]);
    expect([text((await client.getRegionById(20))?.meta.endKey ?? key("")), await client.getRegionById(999)]).toEqual(["p", null]);
    expect(idsOf(await client.scanRegions(key("h"), key(""), 0))).toEqual([20, 30]);
    expect(idsOf(await client.scanRegions(key("h"), key(""), 1))).toEqual([20]);
    expect(idsOf(await client.scanRegions(key(""), key("p"), 0))).toEqual([10, 20]);
    heartbeats.close();
  });

  test("stores are found by id; safe points never decrease", async () => {
    const { bench, client } = await bootstrapped();
    await using _ = bench;
    await client.putStore({ ...store, id: 2, address: "127.0.0.1:20161", peerAddress: "127.0.0.1:20161" });
    expect([(await client.getStore(2))?.address, await client.getStore(77)]).toEqual(["127.0.0.1:20161", null]);
    expect((await client.getStores()).map(({ id }) => id).sort((a, b) => a - b)).toEqual([1, 2]);
    await expect(client.updateServiceGcSafePoint("gc_worker", 0, 0n)).rejects.toThrow("cannot remove service safe point");
    expect([await client.gcSafePoint(), await client.updateGcSafePoint(50n), await client.updateGcSafePoint(20n)]).toEqual([0n, 50n, 50n]);
    expect(await client.gcSafePoint()).toBe(50n);
  });
}
