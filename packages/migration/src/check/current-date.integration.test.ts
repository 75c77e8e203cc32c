/** The servers say which generated columns take the current date: a row is written on three days. */
import { parseCreateTable } from "@skein/mysql";
import { openSql, startMariadb, startMysql } from "@skein/servers";
import { expect, test } from "vitest";
import { world } from "../sync/testing/running-unit.ts";
import { settingsOf } from "./core/dependencies.ts";

const times = [
  "t",
  "t + INTERVAL 8 HOUR",
  "t - INTERVAL 1 DAY",
  "ADDTIME(t, '01:00')",
  "TIME(d)",
  "CAST(d AS TIME)",
  "SEC_TO_TIME(n)",
  "MAKETIME(n, 0, 0)",
  "TIMEDIFF(t, u)",
  "COALESCE(t, u)",
  "CASE n WHEN 1 THEN t ELSE u END",
  "STR_TO_DATE('07:00', '%H:%i')",
];
const ofOne =
  `DATE TIMESTAMP YEAR YEARWEEK QUARTER MONTH WEEKOFYEAR WEEKDAY DAY DAYOFYEAR DAYOFWEEK LAST_DAY TO_DAYS TO_SECONDS UNIX_TIMESTAMP
  HOUR TIME TIME_TO_SEC HEX ABS`.split(/\s+/);
const ofTwo = "DATEDIFF TIMEDIFF ADDTIME SUBTIME TIMESTAMP GREATEST LEAST COALESCE IFNULL NULLIF CONCAT FIELD STRCMP".split(" ");
const asText = [
  ...ofOne.map((name) => `${name}(t)`),
  ...ofTwo.flatMap((name) => [`${name}(t, d)`, `${name}(d, t)`, `${name}(t, u)`, `${name}(t, '2021-06-01 10:00:00')`]),
  ...times.flatMap((time) => [time, `TIMESTAMPDIFF(MINUTE, ${time}, d)`]),
  ...["DATE", "DATETIME", "SIGNED", "CHAR"].map((type) => `CAST(t AS ${type})`),
  ...["YEAR", "WEEK", "DAY_HOUR", "HOUR_MINUTE"].map((unit) => `EXTRACT(${unit} FROM t)`),
  ...`t > d; t BETWEEN d AND u; t IN (d, u); t - d; IF(n, t, d); IF(t < d, 1, 2); CASE t WHEN d THEN 1 END; DATE_FORMAT(t, '%Y');
    CONVERT_TZ(t, '+00:00', '+01:00'); WEEK(t, 1); JSON_ARRAY(t)`.split(/;\s+/),
];
const harmless = [
  "INT AS (TIMESTAMPDIFF(MINUTE, t, u))",
  "INT AS (TIME_TO_SEC(t) - TIME_TO_SEC(u))",
  "INT AS (TIME(d) > t)",
  "INT AS (t BETWEEN '08:00' AND u)",
  "TIME AS (t + INTERVAL 8 HOUR)",
  "TIME AS (TIMEDIFF(u, t))",
  "DATETIME AS (TIMESTAMP(DATE(d), t))",
  "DATETIME AS (ADDTIME(d, t))",
  "VARCHAR(9) AS (TIME_FORMAT(t, '%H:%i'))",
];
const columns = [
  ...asText.map((expression) => `VARCHAR(99) AS (${expression})`),
  ...["DATETIME", "DATE", "YEAR", "BIGINT"].flatMap((type) => times.map((time) => `${type} AS (${time})`)),
  ...harmless,
];

test.each([
  ["MariaDB 10", () => startMariadb(world)],
  ["MariaDB 11", () => startMariadb(world, { release: "mariadb-11" })],
  ["MySQL 8", () => startMysql(world, { release: "mysql-8" })],
  ["MySQL 9", () => startMysql(world, { release: "mysql-9" })],
])("in %s, each one that differs is known to depend on the date", async (_name, start) => {
  await using server = await start();
  await using session = await openSql(server);
  await session.query("CREATE DATABASE d; USE d; SET sql_mode = ''");
  const write = (day: string) =>
    `SET timestamp = UNIX_TIMESTAMP('${day}'); INSERT t (t, u, d, n) VALUES ('07:00', '09:30', '2021-06-01 07:00', 1);`;
  const verdicts = [];
  for (const column of columns) {
    const table = `DROP TABLE IF EXISTS t; CREATE TABLE t (t TIME, u TIME, d DATETIME, n INT, g ${column} STORED) ENGINE=MyISAM`;
    // Each server refuses some functions in a generated column.
    if ((await session.query(table).catch(() => null)) === null) continue;
    await session.query(["2021-06-01", "2020-02-17", "2023-11-30"].map(write).join(""));
    const [shown] = await session.query("SHOW CREATE TABLE t");
    const [values] = await session.query("SELECT COUNT(DISTINCT COALESCE(g, 'none')) n FROM t");
    const definition = parseCreateTable(shown?.["Create Table"] ?? "", { schema: "d", flavor: server.family });
    const isKnown = definition.columns.some((each) => settingsOf(each, definition.columns).join().includes("the current date"));
    verdicts.push({ column, differs: values?.["n"] !== "1", isKnown });
  }
  expect(verdicts.filter(({ differs }) => differs).length).toBeGreaterThan(40);
  expect(verdicts.filter(({ differs, isKnown }) => differs && !isKnown)).toEqual([]);
  expect(verdicts.filter(({ column }) => harmless.includes(column))).toEqual(
    harmless.map((column) => ({ column, differs: false, isKnown: false })),
  );
});
