import { nodeWorld } from "@skein/base";
import { openConnection } from "@skein/mysql";
import { startMariadb, startMysql } from "@skein/servers";
import { expect, test } from "vitest";
import { emptyTableFilter } from "../config/subtask-config.ts";
import { endpointOf } from "../endpoint.ts";
import { start as startUnit } from "../sync/testing/running-unit.ts";
import { testSubtask } from "../testing/subtask.ts";
import { replicatedChangeProblems } from "./replicated-changes.ts";

const world = nodeWorld();

// Only the applying thread is started, so nothing connects to the primary that is named.
test.each([
  ["MariaDB", startMariadb, "SET GLOBAL gtid_slave_pos = '0-9-1'; CHANGE MASTER TO MASTER_HOST = '127.0.0.1', MASTER_PORT ="],
  ["MySQL", startMysql, "CHANGE REPLICATION SOURCE TO SOURCE_HOST = '127.0.0.1', SOURCE_PORT ="],
])("a %s replica that does not log what it receives is refused, and a warning to a task that runs", async (_name, start, follow) => {
  await using server = await start(world, { settings: { "log-slave-updates": "0" } });
  await using connection = await openConnection(world, endpointOf(testSubtask(server, server).from), { mode: "text" });
  const severities = async () => (await replicatedChangeProblems(connection, new AbortController().signal)).map(({ severity }) => severity);
  expect(await severities()).toEqual([]);
  await server.sql(`${follow} ${server.port}`);
  expect(await severities()).toEqual(["warn"]);
  await server.sql("START REPLICA SQL_THREAD");
  expect(await severities()).toEqual(["fail"]);

  const blockAllowList = { ...emptyTableFilter, doDbs: ["none"] };
  const running = startUnit(testSubtask(server, server, { blockAllowList }));
  try {
    await expect.poll(() => running.unit.status(), { timeout: 30_000 }).toMatchObject({ sync: { warnings: [{ code: 36184 }] } });
  } finally {
    await running.kill();
  }
});
