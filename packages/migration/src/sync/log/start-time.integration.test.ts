import type { CodedError } from "@skein/base";
import { comparePositions, currentPosition, openConnection } from "@skein/mysql";
import { startMariadb, startMysql } from "@skein/servers";
import { expect, test } from "vitest";
import { endpointOf } from "../../endpoint.ts";
import { plainStart, testSubtask } from "../../testing/subtask.ts";
import { openUnit } from "../../worker/open-unit.ts";
import { catchUp, prepare } from "../testing/history.ts";
import { expectEqual, never, world } from "../testing/running-unit.ts";
import { positionAtTime } from "./start-time.ts";

const seconds = Math.floor(world.clock.nowMs() / 1000) + 86_400;
const insert = "INSERT d.t VALUES (1)";
const rotate = "FLUSH BINARY LOGS";
const committed = `SET original_commit_timestamp = ${(seconds + 1) * 1_000_000}; ${insert}`;
const stamped = `SET timestamp = ${seconds}; ${insert}`;

test.each([
  ["a statement that began before it and committed after it", startMysql, "DO 0", committed],
  ["a commit before files whose own time is older", startMysql, "DO 0", `${committed}; ${rotate}; ${rotate}; ${committed}`],
  ["the first later commit, whatever time a session has set before", startMysql, stamped, committed],
  ["a transaction before a rotation in the same second", startMariadb, "DO 0", `${stamped}; ${rotate}; ${insert}`],
  ["a transaction after older files", startMysql, `${rotate}; ${insert}; ${rotate}; ${insert}`, committed],
])("a time is found at %s", async (_what, startServer, earlier, later) => {
  await using source = await startServer(world);
  await source.sql(`CREATE DATABASE d; CREATE TABLE d.t (a INT); ${earlier}`);
  const endpoint = endpointOf(testSubtask(source, source).from);
  await using connection = await openConnection(world, endpoint, { mode: "text" });
  const before = await currentPosition(connection);
  await source.sql(later);
  const time = new Date(seconds * 1000).toISOString().replace(".000", "");
  const { position } = await positionAtTime(world, time, { connection, endpoint, serverId: 0 }, never);
  expect(comparePositions(position, before)).toBe(0);
});

test.each([
  ["MODIFY y INT AFTER id", 36195],
  ["MODIFY e ENUM('a', 'b', 'c')", 36195],
  ["DROP x, CHANGE y x INT", 36195],
  ["MODIFY y BIGINT, ADD KEY (x)", null],
])("going back before ALTER TABLE t %s, which the target has, leaves its rows as they are", async (clauses, code) => {
  await using source = await startMariadb(world);
  await using target = await startMariadb(world);
  const copied = "CREATE TABLE t (id INT PRIMARY KEY, x INT, y INT, e ENUM('a', 'c'))";
  const logged = `SET timestamp = ${seconds}; INSERT t VALUES (1, 1, 2, 'c'); ALTER TABLE t ${clauses}`;
  const config = await prepare(source, target, { copied, logged });
  await catchUp(config);
  await source.sql(`SET timestamp = ${seconds}; INSERT d.t (id) VALUES (2); DELETE FROM d.t WHERE id = 2`);
  const startTime = new Date(seconds * 1000).toISOString().replace(".000", "");
  const context = { world, config, worker: "w1", signal: never, flagsUsed: async () => {}, streamId: async () => 7 };
  await using unit = await openUnit("sync", { ...context, start: { ...plainStart, startTime } });
  const ended = unit.run(never);
  if (code === null) {
    await expect.poll(() => unit.status(), { timeout: 30_000 }).toMatchObject({ sync: { synced: true } });
    await unit.stop(10_000);
  }
  expect(
    await ended.then(
      () => null,
      (error: CodedError) => error.code,
    ),
  ).toBe(code);
  expect(await expectEqual(source, target, "d")).toBe(1);
});
