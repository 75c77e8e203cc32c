import { currentPosition, openConnection, type Position, parseCreateTable } from "@skein/mysql";
import { type DatabaseServer, type DatabaseServerOptions, startMariadb, startMysql } from "@skein/servers";
import { describe, expect, test } from "vitest";
import { endpointOf } from "../endpoint.ts";
import { testSubtask } from "../testing/subtask.ts";
import type { CopyWatermarks } from "./tables.ts";
import { expectEqual, start, synced, world } from "./testing/running-unit.ts";

const families = [
  ["mariadb", startMariadb],
  ["mysql", startMysql],
] as const;

/** A primary and its replica, whose binlog file names sort before the primary's. */
async function startPair(start: typeof startMariadb, options: DatabaseServerOptions = {}) {
  const first = await start(world, { ...options, gtid: true, settings: { "log-bin": "second-half" } });
  const second = await start(world, { ...options, gtid: true, settings: { "log-bin": "first-half" } });
  const account = `='${first.user}', `;
  if (first.family === "mariadb") {
    await second.sql(
      `SET GLOBAL gtid_slave_pos = ''; CHANGE MASTER TO MASTER_HOST='127.0.0.1', MASTER_PORT=${first.port}, MASTER_USER${account}MASTER_PASSWORD='${first.password}', MASTER_USE_GTID=slave_pos; START SLAVE`,
    );
  } else {
    await second.sql(
      `CHANGE REPLICATION SOURCE TO SOURCE_HOST='127.0.0.1', SOURCE_PORT=${first.port}, SOURCE_USER${account}SOURCE_PASSWORD='${first.password}', SOURCE_AUTO_POSITION=1, GET_SOURCE_PUBLIC_KEY=1; START REPLICA`,
    );
  }
  return { first, second };
}

async function positionOf(server: DatabaseServer): Promise<Position> {
  await using connection = await openConnection(world, endpointOf(testSubtask(server, server).from), { mode: "text" });
  return await currentPosition(connection);
}

/** Waits for the replica to catch up, then promotes it. */
async function promote({ first, second }: { readonly first: DatabaseServer; readonly second: DatabaseServer }): Promise<void> {
  const { gtidSet } = await positionOf(first);
  const wait = first.family === "mariadb" ? "MASTER_GTID_WAIT" : "WAIT_FOR_EXECUTED_GTID_SET";
  const [answer] = await second.sql(`SELECT ${wait}('${gtidSet?.toString() ?? ""}', 60) a`);
  expect(answer?.["a"]).toBe("0");
  await second.sql(first.family === "mariadb" ? "STOP SLAVE; RESET SLAVE ALL" : "STOP REPLICA; RESET REPLICA ALL");
  await first.kill("SIGKILL");
}

describe.each(families)("%s: the source fails over to a replica with other file names", (_family, startServer) => {
  test("copied tables keep replicating, and synced is reported once the changes arrive", async () => {
    const pair = await startPair(startServer);
    await using _first = pair.first;
    await using _second = pair.second;
    await using target = await startMariadb(world);
    const table = "CREATE TABLE f.t (id INT PRIMARY KEY, v INT)";
    await pair.first.sql(`CREATE DATABASE f; ${table}; CREATE TABLE f.k (a INT, b INT); INSERT INTO f.t VALUES (1, 1), (2, 2)`);
    // Simulate a copy of both tables at this position.
    await target.sql(`CREATE DATABASE f; ${table}; CREATE TABLE f.k (a INT, b INT); INSERT INTO f.t VALUES (1, 1), (2, 2)`);
    const low = await positionOf(pair.first);
    const definitionOf = (name: string) =>
      parseCreateTable(name === "t" ? "CREATE TABLE t (id INT PRIMARY KEY, v INT)" : "CREATE TABLE k (a INT, b INT)", {
        flavor: pair.first.family,
        schema: "f",
      });
    const copy: CopyWatermarks = {
      lowest: low,
      end: low,
      table: (schema, name) => (schema === "f" ? { low, high: low, definition: definitionOf(name) } : null),
    };
    await pair.first.sql("INSERT INTO f.k VALUES (1, 1), (1, 1); UPDATE f.t SET v = 20 WHERE id = 2");
    const config = testSubtask(pair.first, target, { name: "failover", enableGtid: true });
    const before = start(config, "w1", world, copy);
    await synced(before, config);
    await before.kill(); // no last checkpoint: the next run begins where it may have been before
    await promote(pair);
    await pair.second.sql(
      "UPDATE f.t SET v = 10 WHERE id = 1; INSERT INTO f.t VALUES (3, 3); INSERT INTO f.k VALUES (1, 1); DELETE FROM f.k LIMIT 1",
    );
    const moved = { ...config, from: testSubtask(pair.second, target).from };
    const after = start(moved, "w2", world, copy);
    try {
      await synced(after, moved);
      expect(await expectEqual(pair.second, target, "f")).toBe(5);
      const status = after.unit.status();
      expect(status.kind === "Sync" && status.sync.syncerBinlog).toMatch(/first-half/);
    } finally {
      await after.kill();
    }
  });

  test("a task that counts by file and offset says that the files are another server's", async () => {
    const pair = await startPair(startServer);
    await using _first = pair.first;
    await using _second = pair.second;
    await using target = await startMariadb(world);
    const config = testSubtask(pair.first, target, { name: "by_file" });
    const before = start(config);
    await synced(before, config);
    await before.unit.stop(10_000);
    const moved = { ...config, from: testSubtask(pair.second, target).from };
    expect((await start(moved).ended).error).toMatchObject({ code: 36102 });
  });
});
