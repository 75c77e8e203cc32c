import { freePort, nodeWorld, silentLogger, TaskGroup } from "@skein/base";
import { openMetastore } from "@skein/metastore";
import { expect, test, vi } from "vitest";
import { prefixes } from "../wire/keys.ts";
import { unseatLostLeaders } from "./unseat-leader.ts";

test("a dead leader is deposed although the first request is lost with etcd's leader", async () => {
  const world = nodeWorld();
  await using store = await openMetastore(world, { kind: "embedded", path: ":memory:" });
  const key = `${prefixes.leader}/1`;
  await store.put(key, JSON.stringify({ addr: `127.0.0.1:${await freePort(world)}` }));
  vi.spyOn(store, "txn").mockReturnValueOnce(new Promise(() => {}));
  await using standby = new TaskGroup();
  standby.spawn((signal) => unseatLostLeaders({ world, store, ownAddr: "standby:1", log: silentLogger }, signal));
  await expect.poll(() => store.get(key), { timeout: 30_000 }).toBeNull();
});
