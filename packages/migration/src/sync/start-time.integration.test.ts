import { comparePositions, currentPosition, openConnection } from "@skein/mysql";
import { startMysql } from "@skein/servers";
import { expect, test } from "vitest";
import { endpointOf } from "../endpoint.ts";
import { testSubtask } from "../testing/subtask.ts";
import { positionAtTime } from "./start-time.ts";
import { never, world } from "./testing/running-unit.ts";

test("a statement that began before the time and committed after it is included", async () => {
  await using source = await startMysql(world);
  await source.sql("CREATE DATABASE d; CREATE TABLE d.t (a INT)");
  const endpoint = endpointOf(testSubtask(source, source).from);
  await using connection = await openConnection(world, endpoint, { mode: "text" });
  const before = await currentPosition(connection);
  const seconds = Math.floor(world.clock.nowMs() / 1000) + 3600;
  await source.sql(`SET original_commit_timestamp = ${(seconds + 1) * 1_000_000}; INSERT d.t VALUES (1)`);
  const time = new Date(seconds * 1000).toISOString().replace(".000", "");
  const { position } = await positionAtTime(world, time, { connection, endpoint, serverId: 0 }, never);
  expect(comparePositions(position, before)).toBe(0);
});
