import { openConnection } from "@skein/mysql";
import { startMysql } from "@skein/servers";
import { expect, test } from "vitest";
import { endpointOf } from "../endpoint.ts";
import { never, world } from "../sync/testing/running-unit.ts";
import { testSubtask } from "../testing/subtask.ts";
import { Control } from "./control.ts";

test("ends a session whose statement has an emoji", async () => {
  await using server = await startMysql(world);
  const endpoint = endpointOf(testSubtask(server, server).to);
  await using busy = await openConnection(world, endpoint, { mode: "text" });
  const { rows } = await busy.query("SELECT CONNECTION_ID()");
  const ended = busy.query("SELECT '😀' face, GET_LOCK('busy', 0), SLEEP(60)").catch(() => "killed");
  await expect.poll(() => server.sql("SELECT IS_FREE_LOCK('busy') free"), { timeout: 15_000 }).toEqual([{ free: "0" }]);
  const control = new Control(world, endpoint, null);
  await control.endSessions([Number(rows[0]?.[0])], () => "", never).finally(() => control.close());
  expect(await ended).toBe("killed");
});
