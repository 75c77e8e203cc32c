import { nodeWorld } from "@skein/base";
import { expect, test } from "vitest";
import { openKvClient } from "./npm.ts";
import { startTestCluster } from "./testing/cluster.ts";

test("keys and values that are not bytes are refused, and nothing is written", async () => {
  await using cluster = await startTestCluster(nodeWorld());
  const { client } = cluster;
  const [raw, transaction, snapshot] = [client.raw(), await client.begin({ isPessimistic: true }), await client.snapshot()];
  const key = Buffer.from("key");
  for (const wrong of ["hello", "3", 3, undefined, null, { a: 1 }, new Uint16Array([300])] as never[]) {
    const range = { start: key, end: wrong, limit: 1 };
    const calls = [
      async () => transaction.put(key, wrong),
      async () => transaction.insert(key, wrong),
      async () => transaction.delete(wrong),
      () => transaction.lock([wrong]),
      ...[raw, transaction, snapshot].flatMap((reader) => [() => reader.get(wrong), () => reader.batchGet([key, wrong])]),
      ...[transaction, snapshot].map((reader) => () => reader.scan(range)[Symbol.asyncIterator]().next()),
      () => raw.put(key, wrong),
      () => raw.batchPut([{ key, value: wrong }]),
      () => raw.compareAndSwap(key, null, wrong),
      () => raw.batchDelete([wrong]),
      () => raw.deleteRange(range),
      () => raw.scan(range),
      () => raw.checksum(range),
      () => client.split([wrong]),
    ];
    for (const call of calls) await expect(call()).rejects.toThrow("must be Uint8Array or Buffer");
  }
  expect(await transaction.commit()).toBeNull();
  expect(await raw.get(key)).toBeNull();
});

test.each([undefined, "host:2379", { endpoint: ["host:2379"] }, { endpoints: "host:2379" }])("options %j get an example", (options) => {
  expect(() => openKvClient(options as never)).toThrow('openKvClient({ endpoints: ["127.0.0.1:2379"] })');
});
