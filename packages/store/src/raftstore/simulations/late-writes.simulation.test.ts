/** The fate of abandoned writes when another store has led in the meantime. */
import { expect, test } from "vitest";
import { RawKv } from "../../raw/raw-kv.ts";
import { RegionError, type RegionWrite } from "../../region-kv.ts";
import { ConcurrencyManager, Leads } from "../../txn/concurrency.ts";
import type { Region } from "../core/region.ts";
import type { RaftStore } from "../raft-store.ts";
import { StoreCluster } from "../testing/cluster.ts";
import { Slowness } from "../testing/slowness.ts";

const bytes = (text: string) => new TextEncoder().encode(text);
const key = bytes("k");

/** A store's raw keys, as its process serves them. */
function rawOf(store: RaftStore): RawKv {
  const leads = new Leads(new ConcurrencyManager(), { timestamp: () => new Promise(() => {}), signal: store.layers.runtime.signal });
  store.onLead(leads.began);
  for (const { region, raft, isLeader } of store.peers.values()) if (isLeader) leads.began(region, raft.term);
  return new RawKv({ kv: store, leads, clock: store.layers.runtime.world.clock, enableTtl: false });
}

test("S7: a write that another leader replaced does not come back when its store leads again", async () => {
  for (let seed = 1; seed <= 6; seed++) {
    const slow = new Slowness();
    const cluster = new StoreCluster({
      seed,
      stores: 3,
      options: { hibernate: false },
      mutate: { engine: slow.engine, world: slow.world },
    });
    slow.sleep = (ms) => new Promise((done) => void cluster.sim.clock.schedule(ms, done));
    await cluster.start(3);
    const { id } = cluster.pd.firstRegion as Region;
    const raws = new Map(cluster.up.map(({ store }) => [store, rawOf(store)]));
    const leading = () => cluster.leader(id) as NonNullable<ReturnType<typeof cluster.leader>>;
    const contextNow = () => {
      const { confVer, version } = leading().peer.region;
      return { regionId: id, confVer, version, peerId: 0, storeId: 0, replicaRead: false };
    };
    const put = (store: RaftStore, value: string) =>
      (raws.get(store) as RawKv).put({ cf: "", key, value: bytes(value), ttl: 0, for_cas: false } as never, contextNow());
    const get = async () => {
      const answer = await cluster.sim.complete((raws.get(leading().store) as RawKv).get({ cf: "", key } as never, contextNow()));
      return new TextDecoder().decode(answer.value);
    };
    await cluster.until("somebody leads", () => cluster.leader(id)?.peer.hasAppliedOwnTerm === true);
    const first = leading();
    await cluster.sim.complete(put(first.store, "first"));
    const others = cluster.machines.filter(({ store }) => store !== first.store);
    for (const { storeId } of others) cluster.messages.cut(first.store.storeId, storeId);
    // Its caller waits for a while, and then turns to whoever leads by then.
    put(first.store, "given up").catch(() => {});
    await cluster.until("another one leads", () => leading().store !== first.store && leading().peer.hasAppliedOwnTerm);
    for (let i = 0; i < 20; i++) await cluster.sim.complete(put(leading().store, `later ${i}`));
    // The first store catches up at once, applies slowly, and is made leader as soon as it has the entries.
    slow.engineMs = 20 + seed * 20;
    cluster.messages.heal();
    await cluster.until("the first one leads again", () => {
      const now = cluster.leader(id);
      if (now === null) return false;
      if (now.store !== first.store) now.store.transferLeader(id, first.peer.id);
      return now.store === first.store && now.peer.hasAppliedOwnTerm;
    });
    expect(await get()).toBe("later 19");
    await cluster.sim.pass(1_000);
    expect(await get()).toBe("later 19");
  }
});

test("S7: a write with a key of another region is refused", async () => {
  const cluster = new StoreCluster({ seed: 1, stores: 1 });
  await cluster.start(1);
  const { id } = cluster.pd.firstRegion as Region;
  await cluster.until("somebody leads", () => cluster.leader(id)?.peer.hasAppliedOwnTerm === true);
  const { store } = cluster.leader(id) as NonNullable<ReturnType<typeof cluster.leader>>;
  await cluster.sim.complete(store.split(id, [bytes("b"), bytes("d")]));
  await cluster.until("all parts have leaders", () => cluster.cover()?.length === 3);
  const { region, raft } = store.layers.replicas.ranges.at(bytes("c")) as NonNullable<ReturnType<typeof store.layers.replicas.ranges.at>>;
  const context = { regionId: region.id, confVer: region.confVer, version: region.version, peerId: 0, storeId: 0, replicaRead: false };
  const outcome = (write: RegionWrite) =>
    cluster.sim.complete(
      store.write(context, raft.term, [write]).then(
        () => "written",
        (error: unknown) => (error instanceof RegionError ? error.reason.kind : String(error)),
      ),
    );
  const family = "default";
  const put = (text: string) => outcome({ kind: "put", family, key: bytes(text), value: bytes("v") });
  const clear = (start: string, end: string) => outcome({ kind: "deleteRange", family, start: bytes(start), end: bytes(end) });
  expect([await put("a"), await put("b"), await put("cc"), await put("d")]).toEqual([
    "keyNotInRegion",
    "written",
    "written",
    "keyNotInRegion",
  ]);
  expect(await outcome({ kind: "delete", family, key: bytes("e") })).toBe("keyNotInRegion");
  expect([await clear("a", "c"), await clear("b", "d"), await clear("c", "e"), await clear("c", "")]).toEqual([
    "keyNotInRegion",
    "written",
    "keyNotInRegion",
    "keyNotInRegion",
  ]);
});
