import { currentPosition } from "@skein/mysql";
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
  expect(await problems(partial)).toMatchObject([
    { finding: { code: 26174 }, short_error: expect.stringContaining(`nothing of ${origin},`) },
  ]);
  expect(await problems(whole)).toEqual([]);
});

test("a start time among changes that the source got from a primary is warned of", async () => {
  await using server = await startMariadb(world);
  const subtask = testSubtask(server, server);
  await using connection = await open(world, subtask.from, "upstream", never);
  const source = await readSource(subtask, connection, never);
  await server.sql("SET timestamp = 2100000000; CREATE DATABASE a; SET server_id = 77, timestamp = 2100000060; CREATE DATABASE b");
  const problems = (seconds: number) => {
    const startTime = new Date(seconds * 1000).toISOString().replace(".000", "");
    return positionProblems(world, source, { meta: null, startTime }, never);
  };
  expect(await problems(2_100_000_000)).toEqual([]);
  expect(await problems(2_100_000_030)).toMatchObject([{ finding: { code: 26174 }, short_error: expect.stringContaining("by its lag") }]);
});

test("a start inside a transaction is warned of, and one inside an event is refused", async () => {
  await using server = await startMariadb(world);
  const subtask = testSubtask(server, server);
  await using connection = await open(world, subtask.from, "upstream", never);
  await server.sql("CREATE DATABASE a; CREATE TABLE a.t (id INT)");
  const { file, offset } = await currentPosition(connection);
  await server.sql("INSERT a.t VALUES (1)");
  const source = await readSource(subtask, connection, never);
  const severitiesAt = async (binlogPos: number) => {
    const meta = { binlogName: file, binlogPos, binlogGtid: "" };
    return (await positionProblems(world, source, { meta, startTime: "" }, never)).map(({ severity }) => severity);
  };
  const found: Record<string, string[]> = { within: await severitiesAt(offset + 3) };
  for (const [, start, type] of (await connection.query(`SHOW BINLOG EVENTS IN '${file}' FROM ${offset}`, never)).rows)
    found[String(type)] = await severitiesAt(Number(start));
  expect(found).toEqual({ within: ["fail"], Gtid: [], Annotate_rows: ["warn"], Table_map: ["warn"], Write_rows_v1: ["fail"], Xid: [] });
  expect(await severitiesAt((await currentPosition(connection)).offset)).toEqual([]);
});

test.each([
  ["MariaDB", startMariadb],
  ["MySQL", startMysql],
])("in %s, a start is warned of if the half of `meta` that is ignored comes earlier", async (_, startServer) => {
  await using server = await startServer(world, { gtid: true });
  await using connection = await open(world, testSubtask(server, server).from, "upstream", never);
  const after = async (sql: string) => {
    await server.sql(sql);
    return await endOfLog(connection, never);
  };
  const [early, late] = [await after("CREATE DATABASE a"), await after("CREATE DATABASE b")];
  const warnings = async (enableGtid: boolean, { file, offset }: typeof early, { gtidSet }: typeof early) => {
    const source = await readSource(testSubtask(server, server, { enableGtid }), connection, never);
    const meta = { binlogName: file, binlogPos: offset, binlogGtid: gtidSet?.toString() ?? "" };
    return (await positionProblems(world, source, { meta, startTime: "" }, never)).map(({ finding }) => finding?.detail.split(/: |,/)[1]);
  };
  expect(await warnings(true, early, late)).toEqual(["binlog-gtid is later than binlog-pos"]);
  expect(await warnings(false, late, early)).toEqual(["binlog-pos is later than binlog-gtid"]);
  expect([await warnings(true, late, early), await warnings(false, early, late), await warnings(true, late, late)].flat()).toEqual([]);
  expect(await warnings(true, { ...early, file: "gone.000001" }, late)).toEqual([]);
});
