/** A store releases all its resources, however it ends. */
import type { World } from "@skein/base";
import { expect, test } from "vitest";
import type { Engine } from "../../engine/engine.ts";
import type { Region } from "../core/region.ts";
import { StoreCluster } from "../testing/cluster.ts";
import { bound } from "../testing/slowness.ts";

test.each(["in order", "by a full disk"])("a store that ends %s closes its log and its connections", async (how) => {
  const open = new Set<object>();
  let isFull = false;
  const world = (plain: World): World => {
    const openFile: World["disk"]["open"] = async (path, options) => {
      const file = await plain.disk.open(path, options);
      open.add(file);
      const close = async () => {
        open.delete(file);
        await file.close();
      };
      return bound(file, { close, [Symbol.asyncDispose]: close });
    };
    return { ...plain, disk: bound(plain.disk, { open: openFile }) };
  };
  const engine = (plain: Engine): Engine => {
    const write: Engine["write"] = async (...args) => {
      if (isFull) throw new Error("IO error: 000012.log", { cause: new Error("No space left on device") });
      await plain.write(...args);
    };
    return bound(plain, { write });
  };
  const ends: Error[] = [];
  const cluster = new StoreCluster({ seed: 1, stores: 1, store: { onFatal: (error) => void ends.push(error) }, mutate: { world, engine } });
  await cluster.start(1);
  const { id } = cluster.pd.firstRegion as Region;
  await cluster.until("it leads", () => cluster.leader(id)?.peer.hasAppliedOwnTerm === true);
  const { store, peer } = cluster.leader(id) as NonNullable<ReturnType<typeof cluster.leader>>;
  expect(open.size).toBeGreaterThan(0);
  let isConnected = true;
  Object.assign(store.layers.transport, { [Symbol.asyncDispose]: async () => void (isConnected = false) });
  if (how !== "in order") {
    isFull = true;
    const context = { regionId: id, confVer: 1, version: 1, peerId: 0, storeId: 0, replicaRead: false };
    const key = new Uint8Array([1]);
    const write = store.write(context, peer.raft.term, [{ kind: "put", family: "default", key, value: key }]);
    await expect(cluster.sim.complete(write)).rejects.toThrow("the store failed");
    expect(ends).toMatchObject([{ code: 72102 }]);
  } else cluster.quietly(store.layers.lifecycle.destroy(peer).catch(() => {}));
  await cluster.sim.complete(store[Symbol.asyncDispose]());
  expect([open.size, isConnected]).toEqual([0, false]);
});
