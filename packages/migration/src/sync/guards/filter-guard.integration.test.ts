/** Row filters whose result is compared with the source's own. */
import { Secret, silentLogger } from "@skein/base";
import { parseCreateTable } from "@skein/mysql";
import { type DatabaseServer, startMariadb, startMysql } from "@skein/servers";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { endpointOf } from "../../endpoint.ts";
import { comparingRows, prepare, warningsOf } from "../testing/history.ts";
import { never, start, synced, world } from "../testing/running-unit.ts";
import { FilterGuard } from "./filter-guard.ts";
import { RowWarnings } from "./row-warnings.ts";

/** A type, its values, and conditions on which the worker and the sources agree. */
const columns: readonly (readonly [string, string, ...string[]])[] = [
  ["BIGINT UNSIGNED", "18446744073709551615|0", "x > -1", "x = '18446744073709551614'"],
  ["INT(5) ZEROFILL", "42|12345", "x LIKE '000%'"],
  ["TINYINT", "-1|3", "x - 5 < -3 -- a comment\n"],
  ["BIT(8)", "1|49", "x = b'1'", "x & 16"],
  ["YEAR", "2024|0", "x = 24"],
  ["DECIMAL(8,2)", "19.99|-0.10", "x LIKE '%.10'"],
  ["FLOAT", "19.99|1e30", "x = 19.99"],
  ["FLOAT(6,2)", "19.99|0", "x = 19.99"],
  ["DATE", "'2024-01-31'|'0000-00-00'", "x = '0000-00-00'", "x IS NULL", "x < NOW() - INTERVAL 1 DAY"],
  ["TIME(2)", "'-25:00:00.5'|'9:00'", "x > '08:00'"],
  ["TIMESTAMP NULL", "'2024-01-05 22:30'|'2024-07-05 22:30'", "DAY(x) = 5", "UNIX_TIMESTAMP(x) % 86400 = 81000"],
  ["ENUM('b','é','') CHARSET latin1", "1|2|3", "x = 2", "x = 'É'"],
  ["SET('r','w')", "'r,w'|''", "x & 2", "FIND_IN_SET('W', x)"],
  ["VARCHAR(9) COLLATE utf8mb4_bin", "'a''\\\\'|'A'|'😀'", "x = 'a'", "x COLLATE utf8mb4_general_ci = 'a'"],
  ["VARCHAR(9) COLLATE utf8mb4_unicode_ci", "'A'|'a'", "x = BINARY 'a'", "BINARY x <> LOWER(x)", "x = 'a' COLLATE utf8mb4_bin"],
  ["VARCHAR(9) COLLATE utf8mb4_bin", "'aalborg'|'Aalborg'", "x = town"],
  ["VARCHAR(9) CHARSET latin1", "'aalborg'|'é'", "x = town"],
  ["VARBINARY(9)", "'aalborg'|'Aalborg'", "x = town"],
  ["TEXT CHARSET utf16", "'é'|'b'", "x = 'B'"],
  ["BINARY(4)", "x'ff'|'a'", "x = x'ff000000'"],
  ["JSON", `'{"a": 1}'|'{"a": "x"}'`, "JSON_EXTRACT(x, '$.a') = 1"],
  ["POINT", "POINT(1, 2)", "x IS NULL"],
];
const cases = columns.flatMap(([type, values, ...conditions]) => conditions.map((condition) => ({ type, values, condition })));

describe.each([
  ["mariadb", startMariadb],
  ["mariadb-11", startMariadb],
  ["mysql-8", startMysql],
  ["mysql-9", startMysql],
] as const)("from %s", (release, startServer) => {
  let source: DatabaseServer;
  let target: DatabaseServer;
  beforeAll(async () => {
    [source, target] = await Promise.all([startServer(world, { release }), startServer(world, { release })]);
  });
  afterAll(() => Promise.all([source, target].map((server) => server[Symbol.asyncDispose]())));

  /** The rows are gone from the source by the time the filters see them. In Danish, `town` equals 'Ålborg'. */
  async function disagreements(filters: typeof cases, { pauses = false } = {}): Promise<string[]> {
    const town = "town VARCHAR(9) COLLATE utf8mb4_danish_ci DEFAULT 'Aalborg'";
    const tables = filters.map(
      ({ type, values }, at) =>
        `CREATE TABLE t${at} (id SERIAL, x ${type}, ${town}); INSERT INTO t${at} (x) VALUES (${values.replaceAll("|", "),(")}), (NULL);`,
    );
    const config = await prepare(source, target, {
      copied: `SET sql_mode = '', time_zone = '+00:00'; ${tables.join("")}`,
      logged: filters.map((_, at) => `DELETE FROM t${at}`).join(";"),
    });
    const rule = { schema: "d", insertValueExpr: "", updateOldValueExpr: "", updateNewValueExpr: "" };
    const expressionFilters = filters.map(({ condition }, at) => ({
      ...rule,
      name: `f${at}`,
      table: `t${at}`,
      deleteValueExpr: condition,
    }));
    const task = comparingRows({ ...config, expressionFilters, timezone: "Europe/Berlin" });
    if (pauses) {
      const running = start(task);
      await synced(running, task);
      await running.unit.stop(30_000);
    }
    const warnings = await warningsOf(task);
    return warnings.filter(({ code }) => code === 36190).map(({ detail }) => detail);
  }

  test("conditions on every type that agree with the source raise no warning", async () => {
    expect(await disagreements(cases)).toEqual([]);
  });

  test("the source evaluates each of them", async () => {
    const disputed = cases.map((each) => ({ ...each, condition: `((${each.condition}) IS TRUE) XOR town = 'Ålborg'` }));
    const reported = (await disagreements(disputed)).join();
    expect(cases.filter((_, at) => !reported.includes(`f${at} `))).toEqual([]);
  });

  test("the rows just before a pause are checked too", async () => {
    expect(await disagreements([{ type: "INT", values: "1", condition: "town = 'Ålborg'" }], { pauses: true })).toHaveLength(1);
  });

  test("a sample is kept while the source refuses logins", async () => {
    const config = await prepare(source, target, { copied: "CREATE USER locked IDENTIFIED BY '' ACCOUNT LOCK", logged: "DO 1" });
    const warnings = new RowWarnings(silentLogger, config);
    const endpoint = { ...endpointOf(config.from), user: "locked", password: new Secret("") };
    const guard = new FilterGuard({ world, log: silentLogger, source: endpoint, warnings });
    const table = parseCreateTable("CREATE TABLE t (x VARCHAR(9) CHARSET utf8mb4 COLLATE utf8mb4_danish_ci)", {
      schema: "d",
      flavor: "mariadb",
    });
    guard.judged.note({ rule: "f", text: "x = 'Ålborg'", table, columns: [0] }, ["Aalborg"]);
    await guard.finish("", never);
    expect(guard.waiting).toEqual([table]);
    await source.sql("ALTER USER locked ACCOUNT UNLOCK");
    await guard.finish("", never);
    expect(warnings.all.map(({ code }) => code)).toEqual([36190]);
  });

  test("a disagreement is reported with its values, after a filter that the source refuses", async () => {
    const filters = [
      { type: "INT", values: "1", condition: "elsewhere.x = 1" },
      { type: "VARCHAR(9) CHARSET cp1251", values: "'ab'|'ёж'", condition: "LENGTH(x) = 4" },
    ];
    expect(await disagreements(filters)).toEqual([
      'filter f1 has judged rows of `d`.`t1` differently from the source: for x="ёж" it is true only in the worker',
    ]);
  });
});
