import { nodeWorld } from "@skein/base";
import { createRpcClient, createServer } from "@skein/rpc";
import { describe, expect, test } from "vitest";
import { openEmbeddedMetastore } from "../embedded/embedded-metastore.ts";
import { describeMetastoreContract } from "../testing/contract.ts";
import { openEtcdMetastore } from "./etcd-metastore.ts";
import { etcdServices } from "./etcd-services.ts";
import { type WatchResponseMessage, watchService } from "./schema.ts";

const world = nodeWorld();

async function serve() {
  const embedded = await openEmbeddedMetastore(world, { path: ":memory:" });
  const services = etcdServices(world, embedded, { name: "m1", clientUrls: ["http://127.0.0.1:1"] });
  let server = await createServer(world, { host: "127.0.0.1", port: 0, services });
  const { port } = server;
  return {
    port,
    embedded,
    restart: async () => {
      await server.close();
      server = await createServer(world, { host: "127.0.0.1", port, services });
    },
    close: async () => {
      await server.close();
      await embedded.close();
    },
  };
}

describeMetastoreContract("embedded and served over etcd's protocol", async () => {
  const server = await serve();
  const endpoints = [`http://127.0.0.1:${server.port}`];
  const store = openEtcdMetastore(world, { endpoints });
  const other = openEtcdMetastore(world, { endpoints });
  return {
    world,
    store,
    other,
    interrupt: server.restart,
    close: async () => {
      await store.close();
      await other.close();
      await server.close();
    },
  };
});

describe("etcd's services", () => {
  test("deliver every event to two watches on one stream, at any volume", async () => {
    const server = await serve();
    using client = createRpcClient(world, `127.0.0.1:${server.port}`);
    try {
      const stream = client.stream(watchService, "Watch");
      const watched = ["a", "b"];
      const count = 20;
      for (const key of watched) stream.send({ create_request: { key: Buffer.from(key), start_revision: 1 } });
      for (let at = 0; at < count; at++)
        await server.embedded.txn({ success: watched.map((key) => ({ op: "put", key, value: new Uint8Array(200_000) })) });
      const told = new Map<string, number>();
      for await (const message of stream.messages as unknown as AsyncIterable<WatchResponseMessage & { watch_id: string }>) {
        told.set(message.watch_id, (told.get(message.watch_id) ?? 0) + message.events.length);
        if ([...told.values()].reduce((sum, each) => sum + each, 0) === watched.length * count) break;
      }
      expect([...told.values()]).toEqual([count, count]);
    } finally {
      await server.close();
    }
  });

  test.each(["before", "after"])("end a watch whose store went away %s its start, so that the client moves on", async (when) => {
    const [direct, hidden] = [await serve(), await serve()];
    await using behind = openEtcdMetastore(world, { endpoints: [`127.0.0.1:${hidden.port}`], deadlineMs: 2000 });
    const services = etcdServices(world, behind, { name: "m2", clientUrls: [] });
    const member = await createServer(world, { host: "127.0.0.1", port: 0, services });
    await using client = openEtcdMetastore(world, { endpoints: [member.port, direct.port].map((port) => `127.0.0.1:${port}`) });
    const ending = new AbortController();
    try {
      if (when === "before") await hidden.close();
      const ready = Promise.withResolvers<number>();
      const batches = client.watch({ key: "k" }, { fromRevision: 1, signal: ending.signal, onReady: ready.resolve });
      const first = batches[Symbol.asyncIterator]().next();
      await ready.promise;
      if (when === "after") await hidden.close();
      await direct.embedded.put("k", "order");
      expect((await first).value).toMatchObject({ events: [{ kind: "put", item: { key: "k" } }] });
    } finally {
      ending.abort();
      await member.close();
      await direct.close();
    }
  });

  test("serve etcdctl", async () => {
    const server = await serve();
    const etcdctl = async (...args: string[]) => {
      const { stdout, stderr, code } = await world.processes.run("etcdctl", [`--endpoints=127.0.0.1:${server.port}`, ...args], {
        env: { ETCDCTL_API: "3" },
      });
      expect([code, stderr]).toEqual([0, ""]);
      return stdout;
    };
    try {
      expect(await etcdctl("put", "/a/1", "one")).toBe("OK\n");
      expect(await etcdctl("put", "/a/2", "two")).toBe("OK\n");
      expect(await etcdctl("get", "--prefix", "/a/")).toBe("/a/1\none\n/a/2\ntwo\n");
      expect(await etcdctl("get", "/a/1", "/a/2", "--keys-only")).toBe("/a/1\n\n");
      expect(await etcdctl("get", "--prefix", "", "--sort-by=MODIFY", "--order=DESCEND", "--limit=1", "--keys-only")).toBe("/a/2\n\n");
      expect(await etcdctl("del", "--prefix", "/a", "--prev-kv")).toBe("2\n/a/1\none\n/a/2\ntwo\n");
      expect(await etcdctl("member", "list")).toContain("m1");
      const lease = /lease (\w+) granted/.exec(await etcdctl("lease", "grant", "100"))?.[1] as string;
      expect(await etcdctl("put", "/l", "x", `--lease=${lease}`)).toBe("OK\n");
      expect(await etcdctl("lease", "timetolive", lease, "--keys")).toContain("attached keys([/l])");
      expect(await etcdctl("lease", "revoke", lease)).toContain("revoked");
      expect(await etcdctl("get", "/l")).toBe("");
    } finally {
      await server.close();
    }
  });
});
