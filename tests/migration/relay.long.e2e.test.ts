import { truncate } from "node:fs/promises";
import { join } from "node:path";
import { startMariadb, startMysql } from "@skein/servers";
import { expect, test } from "vitest";
import { patience } from "./live-fixture.ts";
import { startRelayFixture } from "./relay-fixture.ts";

test.each([
  { name: "MariaDB by position", start: startMariadb, gtid: false, compression: "log_bin_compress" },
  { name: "MySQL by GTID", start: startMysql, gtid: true, compression: "binlog_transaction_compression" },
])("$name: two tasks stay exact through kill -9, a pause and a damaged file", async (options) => {
  await using relay = await startRelayFixture(options);
  const { cluster, must, from } = relay;
  await from.query(`SET GLOBAL ${options.compression} = ON`);
  await must("start-relay", "-s", "src");
  for (const task of ["a", "b"]) await relay.startTask(task);
  {
    await using _a = await relay.load("a");
    await using _b = await relay.load("b");
    for (let round = 0; round < 3; round++) {
      await cluster.workers[0]?.kill("SIGKILL");
      cluster.workers[0]?.restart();
      for (const task of ["a", "b"]) await relay.reads(task, "local");
    }
    await must("pause-relay", "-s", "src");
    expect((await cluster.dmctl("query-status")).stdout).toContain("Relay status is Paused");
    await must("resume-relay", "-s", "src");
  }
  await relay.expectSameBytes();
  for (const task of ["a", "b"]) await relay.converged(task);
  expect(await cluster.logs(5000)).not.toContain("code=301");

  // Cut between two transactions, so that every remaining event is valid.
  await must("pause-task", "a");
  await from.query("INSERT a.bag VALUES (1)");
  await relay.caughtUp();
  const [, file = "", offset] = /\((.*), (\d+)\)/.exec((await relay.status())?.relayBinlog ?? "") ?? [];
  await from.query("INSERT a.bag VALUES (2); FLUSH BINARY LOGS; INSERT a.bag VALUES (3)");
  await relay.applied("b");
  await truncate(join(await relay.folder(), file), Number(offset));
  await must("resume-task", "a");
  await relay.converged("a");
  await relay.reads("a", "local");
  expect(await (await fetch(`http://${cluster.workers[0]?.address}/metrics`)).text()).toContain(
    'dm_relay_data_corruption{source_id="src"} 1',
  );
});

test("a second relay worker takes over with files that the source has purged; another server starts a subfolder", async () => {
  await using relay = await startRelayFixture();
  const { cluster, must, from } = relay;
  await cluster.addWorker("worker-2");
  await cluster.ready();
  await relay.startTask("a");
  await cluster.dmctl("start-relay", "-s", "src", "worker-1", "worker-2");
  expect((await cluster.dmctl("start-relay", "-s", "src")).stdout).toContain("code=46028");
  await must("pause-task", "a");
  await from.query("INSERT a.bag VALUES (1), (1)");
  await relay.purgeSource();
  const caughtUp = { sourceStatus: { relayStatus: { relayCatchUpMaster: true } } };
  await expect
    .poll(async () => (await cluster.dmctl("query-status", "-s", "src")).json.sources, patience)
    .toMatchObject([caughtUp, caughtUp]);
  await cluster.workers[0]?.kill("SIGKILL");
  await must("resume-task", "a");
  await relay.converged("a");

  // The successor has the same GTIDs and file names, at other offsets.
  await using next = await startMariadb(cluster.world, { gtid: true });
  const [state] = await from.query("SELECT @@gtid_binlog_state AS gtids");
  await next.sql(`CREATE DATABASE a; CREATE TABLE a.bag (id INT); RESET MASTER; SET GLOBAL gtid_binlog_state = '${String(state?.["gtids"])}';
    INSERT a.bag VALUES (2); FLUSH BINARY LOGS; INSERT a.bag VALUES (3); INSERT a.bag VALUES (4)`);
  const { host, port, user, password } = next;
  const moved = JSON.stringify({ "source-id": "src", "enable-gtid": true, from: { host, port, user, password } });
  await must("operate-source", "update", await cluster.writeFile("next.yaml", moved));
  await expect.poll(relay.folder, patience).toMatch(/\.000002$/);
  await relay.reads("a", "local");
  await next.sql("INSERT a.bag VALUES (5)");
  await expect.poll(() => relay.ids("a.bag"), patience).toEqual([1, 1, 2, 3, 4, 5]);
});

test("the source restarts, crashes and resets its binlog", async () => {
  await using relay = await startRelayFixture({ gtid: false });
  const { source, must } = relay;
  await must("start-relay", "-s", "src");
  await relay.startTask("a", { accept: ["36197"] });
  for (const signal of ["SIGTERM", "SIGKILL"] as const) {
    await must("pause-task", "a");
    await source.sql("INSERT a.bag VALUES (1)");
    await source.kill(signal);
    await source.restart();
    await source.sql("USE a; INSERT bag VALUES (2); REPLACE t SELECT seq, REPEAT(UUID(), 30) FROM seq_1_to_9000");
    await relay.caughtUp();
    await must("resume-task", "a");
    await relay.converged("a");
    await relay.reads("a", "local");
  }
  expect(await relay.folder()).toMatch(/\.000001$/);
  await must("stop-task", "a");
  await must("pause-relay", "-s", "src");
  await source.sql("RESET MASTER; CREATE DATABASE b; CREATE TABLE b.bag (id INT)");
  await must("start-task", await relay.file("b", ["bag"]));
  await relay.reads("b", "remote");
  await source.sql("INSERT b.bag VALUES (1)");
  await relay.converged("b");
  await must("resume-relay", "-s", "src");
  await relay.reads("b", "local");
  expect(await relay.folder()).toMatch(/\.000002$/);
});
