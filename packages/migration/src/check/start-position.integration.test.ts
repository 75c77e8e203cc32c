import { startMariadb, startMysql } from "@skein/servers";
import { expect, test } from "vitest";
import { endOfLog } from "../relay/source-log.ts";
import { never, world } from "../sync/testing/running-unit.ts";
import { testSubtask } from "../testing/subtask.ts";
import { open, readSource } from "./source-facts.ts";
import { positionProblems } from "./start-position.ts";

const other = "11111111-1111-1111-1111-111111111111";

test.each([
  ["domain 7", startMariadb, "SET gtid_domain_id = 7"],
  [`server ${other}`, startMysql, `SET gtid_next = '${other}:1'`],
])("a start by GTIDs that omit %s is warned of", async (origin, startServer, asOther) => {
  await using server = await startServer(world, { gtid: true });
  const subtask = testSubtask(server, server, { enableGtid: true });
  await using connection = await open(world, subtask.from, "upstream", never);
  const logged = async (sql: string) => {
    await server.sql(sql);
    return (await endOfLog(connection, never)).gtidSet?.toString() ?? "";
  };
  const [partial, whole] = [await logged("CREATE DATABASE a"), await logged(`${asOther}; CREATE DATABASE b`)];
  const source = await readSource(subtask, connection, never);
  const problems = (binlogGtid: string) =>
    positionProblems(world, source, { meta: { binlogName: "", binlogPos: 0, binlogGtid }, startTime: "" }, never);
  expect(await problems(partial)).toEqual([{ severity: "warn", short_error: expect.stringContaining(`nothing of ${origin},`) }]);
  expect(await problems(whole)).toEqual([]);
});
