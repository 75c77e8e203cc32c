/** Virtual columns between versions, which may compute other values from the same expression. */
import { startMariadb, startMysql } from "@skein/servers";
import { expect, test } from "vitest";
import { prepare, warningsOf } from "../sync/testing/history.ts";
import { world } from "../sync/testing/running-unit.ts";

test("a value that the target's version computes differently is reported", async () => {
  await using source = await startMysql(world, { release: "mysql-8" });
  await using target = await startMysql(world, { release: "mysql-9" });
  const copied = "CREATE TABLE t (id INT PRIMARY KEY, s VARCHAR(9) COLLATE utf8mb4_0900_ai_ci, place INT AS (LOCATE('e', s)))";
  const warnings = await warningsOf(await prepare(source, target, { copied, logged: "INSERT INTO t (id, s) VALUES (1, 'e'), (2, 'é')" }));
  expect(warnings.find(({ code }) => code === 36174)?.detail).toContain(
    'id="2": different: place is "0" in the source and "1" in the target, which computes it, so a repair cannot set it',
  );
});

test("values of the clock, the session or the server's own history are not compared", async () => {
  await using source = await startMariadb(world);
  await using target = await startMariadb(world, { release: "mariadb-11" });
  const calls = [
    "NOW(6)",
    "CURTIME(6)",
    "UTC_TIMESTAMP(6)",
    "SYSDATE(6)",
    "RAND()",
    "UUID()",
    "UUID_SHORT()",
    "CONNECTION_ID()",
    "UPPER(v0)",
  ];
  const copied = `CREATE TABLE t (id INT PRIMARY KEY, ${calls.map((call, at) => `v${at} VARCHAR(40) AS (${call})`).join()});
    CREATE TABLE h (id INT PRIMARY KEY, s TIMESTAMP(6) AS ROW START, e TIMESTAMP(6) AS ROW END, PERIOD FOR SYSTEM_TIME (s, e),
      last INT AS (YEAR(e))) WITH SYSTEM VERSIONING`;
  const logged = "INSERT INTO t (id) VALUES (1); INSERT INTO h (id) VALUES (1)";
  const warnings = await warningsOf(await prepare(source, target, { copied, logged }));
  expect(warnings.filter(({ code }) => code > 36000)).toEqual([]);
});
