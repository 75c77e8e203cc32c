import { nodeWorld } from "@skein/base";
import { openConnection } from "@skein/mysql";
import { startMariadb, startMysql } from "@skein/servers";
import { expect, test } from "vitest";
import { endpointOf } from "../endpoint.ts";
import { testSubtask } from "../testing/subtask.ts";
import { replicatedChangeProblems } from "./replicated-changes.ts";

const world = nodeWorld();

// Only the applying thread is started, so nothing connects to the primary that is named.
test.each([
  ["MariaDB", startMariadb, "SET GLOBAL gtid_slave_pos = '0-9-1'; CHANGE MASTER TO MASTER_HOST = '127.0.0.1', MASTER_PORT ="],
  ["MySQL", startMysql, "CHANGE REPLICATION SOURCE TO SOURCE_HOST = '127.0.0.1', SOURCE_PORT ="],
])("a %s replica that does not log what it receives is refused", async (_name, start, follow) => {
  await using server = await start(world, { settings: { "log-slave-updates": "0" } });
  await using connection = await openConnection(world, endpointOf(testSubtask(server, server).from), { mode: "text" });
  const severities = async () => (await replicatedChangeProblems(connection, new AbortController().signal)).map(({ severity }) => severity);
  expect(await severities()).toEqual([]);
  await server.sql(`${follow} ${server.port}`);
  expect(await severities()).toEqual(["warn"]);
  await server.sql("START REPLICA SQL_THREAD");
  expect(await severities()).toEqual(["fail"]);
});
