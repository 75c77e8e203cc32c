import { freePort, nodeWorld } from "@skein/base";
import { openMetastore } from "@skein/metastore";
import { makePrivateFolder } from "@skein/servers";
import { expect, onTestFinished, test } from "vitest";
import { startTestMaster } from "../testing/master.ts";
import { encode, prefixes } from "../wire/keys.ts";

test("a restarted master does not queue behind its own earlier candidacy", async () => {
  const world = nodeWorld();
  const folder = await makePrivateFolder(world, "master");
  await world.disk.makeFolder(`${folder}/m1/member`); // makes a single master use etcd
  const flags = ["-peer-urls", `http://127.0.0.1:${await freePort(world)}`];
  const options = { name: "m1", folder, flags, address: `127.0.0.1:${await freePort(world)}` };
  {
    await using running = new AsyncDisposableStack();
    running.adopt(await startTestMaster(world, options), (first) => first.close());
    await using store = await openMetastore(world, { kind: "etcd", endpoints: [options.address] });
    await store.put(`${prefixes.leader}stale`, encode.leader({ id: options.name, addr: options.address }));
  }
  const master = await startTestMaster(world, options);
  onTestFinished(() => master.close());
  await expect.poll(() => master.service.ListMember({ worker: true }), { timeout: 120_000 }).toMatchObject({ result: true });
});
