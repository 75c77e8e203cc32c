/** Data folders of earlier versions open completely and are upgraded automatically. */
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { nodeWorld } from "@skein/base";
import { planTopology, startRegionCluster } from "@skein/cli";
import { createKvClient } from "@skein/kvclient";
import { createPdClient } from "@skein/placement/client";
import { expect, test } from "vitest";
import { unpackFolders } from "./packed-folder.ts";

const world = nodeWorld();
const withHeartbeat = (interval: string) =>
  `[raftstore]\npd-store-heartbeat-tick-interval = "${interval}"\n[storage]\nreserve-space = "0B"\n`;

/**
 * `format-1.br`: a placement driver and a store of the first version, which knew of no age of folders: 20 raw keys that were written,
 * split at `raw-5`, and written again.
 */
test("a store and a placement driver of the first format open whole, and know the age of the folder from then on", async () => {
  const folder = await mkdtemp(join(tmpdir(), "skein-old-data-"));
  try {
    await unpackFolders(await readFile(new URL("testdata/format-1.br", import.meta.url)), folder);
    await using cluster = await startRegionCluster(world, folder, {
      topology: planTopology({ pds: 1, stores: 1, labels: [] }),
      network: "loopback",
      // It has moved to another port: how long it listens for a store at the old one.
      storeConfig: withHeartbeat("1s"),
    });
    await cluster.untilReady();
    await using client = createKvClient(world, { endpoints: cluster.pdEndpoints });
    const raw = client.raw();
    const pairs = await raw.scan({ start: Buffer.from("raw-"), end: Buffer.from("raw."), limit: 100 });
    const expected = Array.from({ length: 20 }, (_, i) => [`raw-${i}`, `second value ${i}`] as const).sort(([a], [b]) => (a < b ? -1 : 1));
    expect(pairs.map(({ key, value }) => [Buffer.from(key).toString(), Buffer.from(value).toString()])).toEqual(expected);
    await raw.put(Buffer.from("raw-0"), Buffer.from("third value"));
    const pd = createPdClient(world, { endpoints: cluster.pdEndpoints });
    // It grows with every heartbeat, so its value depends on the time that has passed.
    const age = async () => (await pd.getStores())[0]?.folderAge ?? 0;
    try {
      expect(await pd.getStores()).toHaveLength(1);
      await expect.poll(age, { timeout: 30_000 }).toBeGreaterThan(0);
      const [store] = cluster.stores;
      // Without heartbeats, only a start raises it.
      await writeFile(join(folder, "tikv.toml"), withHeartbeat("1h"));
      const ageAfterRestart = async () => {
        await store?.kill("SIGTERM");
        const whenStopped = await age();
        await store?.start();
        expect(Buffer.from((await raw.get(Buffer.from("raw-0"))) ?? []).toString()).toBe("third value");
        // A store answers as soon as its regions are open, and registers after that.
        await expect.poll(age, { timeout: 30_000 }).toBeGreaterThan(whenStopped);
        return await age();
      };
      const first = await ageAfterRestart();
      expect(await ageAfterRestart()).toBe(first + 2);
    } finally {
      pd.close();
    }
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
});
