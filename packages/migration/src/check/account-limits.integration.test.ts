import { Secret } from "@skein/base";
import { startMysql } from "@skein/servers";
import { expect, test } from "vitest";
import { world } from "../sync/testing/running-unit.ts";
import { testSubtask } from "../testing/subtask.ts";
import { checkTask } from "./check-task.ts";

test("the prechecks name what an account's limits would stop later", async () => {
  await using server = await startMysql(world, { settings: { "sql-generate-invisible-primary-key": "ON" } });
  await server.sql("CREATE USER few IDENTIFIED BY 'p' WITH MAX_USER_CONNECTIONS 3; GRANT SELECT ON *.* TO few");
  const usual = testSubtask(server, server, { mode: "full" });
  const few = { ...usual.from, user: "few", password: new Secret("p") };
  const report = async (change: object) => (await checkTask(world, [{ ...usual, ...change }])).text;
  const limit = /needs \d+ connections, and the account's max_user_connections is 3/;
  expect(await report({})).not.toMatch(/max_user_connections|SESSION_VARIABLES_ADMIN/);
  expect(await report({ from: few })).toMatch(limit);
  const inTarget = await report({ to: few });
  expect(inTarget).toMatch(limit);
  expect(inTarget).toMatch(/SESSION_VARIABLES_ADMIN.*sql_generate_invisible_primary_key/);
});
