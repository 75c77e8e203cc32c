import { freePort, nodeWorld } from "@skein/base";
import { openMetastore } from "@skein/metastore";
import { makePrivateFolder } from "@skein/servers";
import { expect, onTestFinished, test } from "vitest";
import { startTestMaster } from "../testing/master.ts";
import { encode, prefixes } from "../wire/keys.ts";

test("a master does not queue behind its own earlier candidacy", async () => {
  const world = nodeWorld();
  const address = `127.0.0.1:${await freePort(world)}`;
  const master = await startTestMaster(world, { name: "m1", folder: await makePrivateFolder(world, "master"), address });
  onTestFinished(() => master.close());
  await using store = await openMetastore(world, { kind: "etcd", endpoints: [address] });
  const operate = async (op: string) => (await fetch(`http://${address}/apis/v1alpha1/leader/${op}`, { method: "PUT" })).json();
  const candidates = async () => (await store.range({ prefix: prefixes.leader })).items.map(({ key }) => key);
  const patiently = { timeout: 60_000 };

  await expect.poll(candidates, patiently).toHaveLength(1);
  expect(await operate("1")).toMatchObject({ result: true });
  await expect.poll(candidates, patiently).toEqual([]);
  await store.put(`${prefixes.leader}stale`, encode.leader({ id: "m1", addr: address }));
  expect(await operate("CancelEvictLeaderOp")).toMatchObject({ result: true });
  await expect.poll(candidates, patiently).toEqual([expect.not.stringContaining("stale")]);
});
