/** Data folders of earlier versions open completely and are upgraded automatically. */

import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { nodeWorld } from "@skein/base";
import { planTopology, startRegionCluster } from "@skein/cli";
import { metaSpace } from "@skein/expression";
import { createKvClient } from "@skein/kvclient";
import { createPdClient } from "@skein/kvproto/client";
import { openMetastore } from "@skein/metastore";
import { openSql } from "@skein/servers";
import { expect, test } from "vitest";
import { unpackOldData } from "./packed-folder.ts";

const world = nodeWorld();
const withHeartbeat = (interval: string) =>
  `[raftstore]\npd-store-heartbeat-tick-interval = "${interval}"\n[storage]\nreserve-space = "0B"\n`;

const startIn = (folder: string) =>
  startRegionCluster(world, folder, {
    topology: planTopology({ pds: 1, stores: 1, labels: [] }),
    network: "loopback",
    // The store has moved to another port, and this is how long it listens for one at the old port.
    storeConfig: withHeartbeat("1s"),
  });
const text = (bytes: Uint8Array | null) => Buffer.from(bytes ?? []).toString();

/** Version 0.1.0 wrote 20 raw keys and the transactional key `row`, split at the raw key `raw-5`, and wrote the raw keys again. */
test("a store and a placement driver of the first format open whole, and know the age of the folder from then on", async () => {
  const folder = await unpackOldData("region-store-1");
  await using cluster = await startIn(folder);
  await cluster.untilReady();
  await using client = createKvClient(world, { endpoints: cluster.pdEndpoints });
  const raw = client.raw();
  const pairs = await raw.scan({ start: Buffer.from("raw-"), end: Buffer.from("raw."), limit: 100 });
  const expected = Array.from({ length: 20 }, (_, i) => [`raw-${i}`, `second value ${i}`] as const).sort(([a], [b]) => (a < b ? -1 : 1));
  expect(pairs.map(({ key, value }) => [text(key), text(value)])).toEqual(expected);
  expect(text(await (await client.snapshot()).get(Buffer.from("row")))).toBe("v".repeat(1000));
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
      expect(text(await raw.get(Buffer.from("raw-0")))).toBe("third value");
      // A store answers as soon as its regions are open, and registers after that.
      await expect.poll(age, { timeout: 30_000 }).toBeGreaterThan(whenStopped);
      return await age();
    };
    const first = await ageAfterRestart();
    expect(await ageAfterRestart()).toBe(first + 2);
  } finally {
    pd.close();
  }
});

/** Version 0.2.0 filled, changed and altered `shop.items`, made an account, set a global variable, and wrote a key of each kind. */
test("a cluster with SQL of the second format opens whole, and each program refuses a newer one", async () => {
  const folder = await unpackOldData("region-store-2");
  await using cluster = await startIn(folder);
  await cluster.untilReady();
  const server = await cluster.addSqlServer();
  const endpoint = { host: "127.0.0.1", port: Number(server.address.split(":")[1]) };
  {
    await using root = await openSql({ ...endpoint, user: "root", password: "" });
    await root.query("INSERT INTO shop.items (name, price) VALUES ('milk', 1)");
    await expect(root.query("INSERT INTO shop.items (name) VALUES ('BREAD')")).rejects.toMatchObject({ errno: 1062 });
    await using clerk = await openSql({ ...endpoint, user: "clerk", password: "clerk password" });
    const rows = await clerk.query("SELECT name, price, LENGTH(note), stock, @@GLOBAL.time_zone FROM shop.items ORDER BY id");
    expect(rows.map((row) => Object.values(row).join())).toEqual([
      "Käse,4.50,1000,7,+02:00",
      "bread,2.25,,7,+02:00",
      "milk,1.00,,7,+02:00",
    ]);
    await expect(clerk.query("DELETE FROM shop.items")).rejects.toMatchObject({ errno: 1142 });
  }
  await using client = createKvClient(world, { endpoints: cluster.pdEndpoints });
  expect(text(await (await client.snapshot()).get(Buffer.from("a-long")))).toBe("v".repeat(1000));
  expect(text(await client.raw().get(Buffer.from("a-raw")))).toBe("raw value");

  const expectRefusal = async (name: string, message: string, change: () => Promise<unknown> = async () => {}) => {
    const member = cluster.find(name);
    await member.kill("SIGKILL");
    await change();
    await member.start();
    await expect.poll(() => member.hasEndedByItself, { timeout: 60_000 }).toBe(true);
    expect(await cluster.logs()).toContain(`${message} has format 99`);
  };
  const sqlMark = Buffer.from(`${metaSpace}format`, "latin1");
  expect(text(await (await client.snapshot()).get(sqlMark))).toBe("3");
  await client.transact(async (transaction) => transaction.put(sqlMark, Buffer.from("99")));
  await expectRefusal("sql-1", "the SQL database of this cluster");

  const pdFolder = join(folder, "pd-1");
  expect(await readFile(join(pdFolder, "FORMAT"), "utf8")).toBe("3\n");
  await expectRefusal("pd-1", `the cluster metadata in ${pdFolder}`, async () => {
    await using records = await openMetastore(world, { kind: "embedded", path: join(pdFolder, "metastore.sqlite") });
    expect(text((await records.get("/skein/format"))?.value ?? null)).toBe("3");
    await records.put("/skein/format", "99");
  });
  await expectRefusal("pd-1", `the metadata folder ${pdFolder}`, () => writeFile(join(pdFolder, "FORMAT"), "99\n"));
});
