/** The contract of a store's link to the placement driver; run against the real link and the simulated one. */
import { expect, test } from "vitest";
import type { Region } from "../raftstore/core/region.ts";
import type { PdLink, RegionAction, RegionReport } from "../raftstore/pd-link.ts";

export interface PdLinkBench extends AsyncDisposable {
  readonly link: PdLink;
  /** The link of another store. */
  readonly other: PdLink;
  /** Has the leader of the region move to a peer, as an operator would. */
  transferLeader(region: Region, peerId: number): void;
}

const noReads = { bytes: 0, keys: 0, gets: 0, scans: 0 };
const regionOf = (id: number, version = 1): Region => ({
  id,
  startKey: new Uint8Array(0),
  endKey: new Uint8Array(0),
  confVer: 1,
  version,
  peers: [
    { id: id + 1, storeId: 1, role: "voter" },
    { id: id + 2, storeId: 2, role: "voter" },
  ],
});
const reportOf = (region: Region, term = 6): RegionReport => ({
  region,
  leaderPeerId: region.id + 1,
  term,
  committedIndex: 0,
  downPeers: [],
  replication: null,
  pendingPeers: [],
  approximateBytes: 1,
  approximateKeys: 1,
  bytesWritten: 0,
  keysWritten: 0,
  reads: noReads,
  intervalStartS: 0,
  intervalEndS: 1,
});

export function pdLinkContract(open: () => Promise<PdLinkBench>): void {
  /** Reports until the placement driver knows the version. */
  const tell = async (link: PdLink, region: Region): Promise<void> => {
    do link.regionHeartbeat(reportOf(region));
    while ((await link.regionById(region.id))?.version !== region.version);
  };

  test("one store founds the cluster; ids are given once", async () => {
    await using bench = await open();
    const { link, other } = bench;
    expect([await link.isBootstrapped(), await link.clusterId()]).toEqual([false, await other.clusterId()]);
    const id = await link.allocId();
    expect([await link.bootstrap(1, regionOf(id)), await other.bootstrap(2, regionOf(id + 50))]).toEqual([true, false]);
    expect([await other.isBootstrapped(), (await other.regionById(id))?.peers.length, await link.regionById(99_999)]).toEqual([
      true,
      2,
      null,
    ]);
    const parts = await link.askBatchSplit(regionOf(id), 3);
    expect(parts.map(({ peerIds }) => peerIds.length)).toEqual([2, 2, 2]);
    const ids = [id, await other.allocId(), ...parts.flatMap(({ regionId, peerIds }) => [regionId, ...peerIds]), await link.allocId()];
    expect(new Set(ids).size).toBe(ids.length);
  });

  test("a region reflects its leader's last report, and orders go to that leader", async () => {
    await using bench = await open();
    const { link, other } = bench;
    const id = await link.allocId();
    await link.bootstrap(1, regionOf(id));
    const orders: RegionAction[] = [];
    const came = Promise.withResolvers<void>();
    link.onRegionAction((action) => {
      orders.push(action);
      came.resolve();
    });
    other.onRegionAction(() => {});
    const region = regionOf(id, 3);
    await tell(link, region);
    expect((await other.regionById(id))?.version).toBe(3);
    bench.transferLeader(region, id + 2);
    await came.promise;
    expect(orders).toEqual([{ kind: "transferLeader", regionId: id, epoch: { confVer: 1, version: 3 }, peerId: id + 2 }]);
  });

  test("an unknown store has no address", async () => {
    await using bench = await open();
    await bench.link.bootstrap(1, regionOf(await bench.link.allocId()));
    expect(await bench.link.storeAddress(77)).toBeNull();
  });
}
