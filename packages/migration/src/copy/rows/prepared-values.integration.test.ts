/** MySQL converts a parameter to its column's type by other rules than a literal, and prepares the statement anew if that fails. */
import { type DatabaseServer } from "@skein/servers";
import { beforeAll, expect, test } from "vitest";
import { useLeanServers } from "../../sync/testing/lean-servers.ts";
import { never, world } from "../../sync/testing/running-unit.ts";
import { testSubtask } from "../../testing/subtask.ts";
import { createCopyUnit } from "../copy-unit.ts";

const values: Readonly<Record<string, readonly string[]>> = {
  "BIT(1)": ["0", "1"],
  "BIT(8)": ["'1'", "'-'", "255"],
  "BIT(16)": ["'-1'", "'12'"],
  "BIT(32)": ["'1e99'", "'-1.5'"],
  "BIGINT UNSIGNED": ["18446744073709551615"],
  BIGINT: ["-9223372036854775808"],
  "INT(6) ZEROFILL": ["7"],
  "DECIMAL(65,30)": ["-99999999999999999999999999999999999.999999999999999999999999999999", "1e-30"],
  FLOAT: ["3.402823466e38", "1.4e-45", "-0e0"],
  DOUBLE: ["1.7976931348623157e308", "4.9e-324", "-0e0"],
  "DOUBLE(10,3)": ["1.0005"],
  YEAR: ["0", "2000", "1901"],
  DATE: ["'0000-00-00'", "'2020-00-05'", "'2021-02-30'", "'0001-01-01'", "'0069-01-01'"],
  "DATETIME(6)": ["'0000-00-00 00:00:01'", "'2020-05-00 01:02:03.5'", "'2021-02-30 01:00'", "'9999-12-31 23:59:59.999999'"],
  "TIMESTAMP(3) NULL": ["0", "'2038-01-18 03:14:07.999'"],
  "TIME(6)": ["'-838:59:59'", "'-00:00:00.000001'", "'100:00:00'"],
  "ENUM('2','-1','0','1')": ["'1'", "'0'", "'-1'", "'none'"],
  "SET('4','-1','1')": ["'1'", "'4,-1'", "''"],
  "BINARY(3)": ["'-1'"],
  "VARBINARY(4)": ["'1e9 '"],
  "VARCHAR(4)": ["'007 '"],
  "CHAR(2) CHARSET utf16": ["'a'"],
  GEOMETRY: ["POINT(-0e0, 1)"],
};

const all = useLeanServers("mysql", "mysql8", "mariadb");
// A table for each, since the first such value of a statement changes how the later ones are read.
const tables = Object.entries(values)
  .flatMap(([type, list]) => list.map((value) => ({ type, value })))
  .map((each, at) => ({ ...each, name: `t${at}` }));

beforeAll(async () => {
  const filled = tables.map(
    ({ name, type, value }) => `CREATE TABLE ${name} (id INT PRIMARY KEY, v ${type}); INSERT ${name} VALUES (1, ${value})`,
  );
  await all.mariadb.sql(`SET sql_mode = 'ALLOW_INVALID_DATES'; CREATE DATABASE d; USE d; ${filled.join(";")}`);
});

const exactly = (type: string) => (/^(?:FLOAT|DOUBLE)/.test(type) ? "v + 0e0" : /^(?:ENUM|SET)/.test(type) ? "v + 0" : "v");
const contentsOf = (server: DatabaseServer) =>
  server.sql(
    tables
      .map(({ name, type }) => `SELECT '${name} ${type.replace(/\W.*/, "")}' t, HEX(CAST(${exactly(type)} AS BINARY)) v FROM d.${name}`)
      .join(" UNION ALL "),
  );

test.each(["mysql", "mysql8"] as const)("values reach %s unchanged if each row fills a prepared statement", async (target) => {
  await using copy = createCopyUnit(world, testSubtask(all.mariadb, all[target], { mode: "full" }), { worker: "w1", statementBytes: 1 });
  await copy.run(never);
  expect(await contentsOf(all[target])).toEqual(await contentsOf(all.mariadb));
});
