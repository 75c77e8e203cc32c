import { comparePositions, currentPosition, openConnection } from "@skein/mysql";
import { startMariadb, startMysql } from "@skein/servers";
import { expect, test } from "vitest";
import { endpointOf } from "../endpoint.ts";
import { testSubtask } from "../testing/subtask.ts";
import { positionAtTime } from "./start-time.ts";
import { never, world } from "./testing/running-unit.ts";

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
