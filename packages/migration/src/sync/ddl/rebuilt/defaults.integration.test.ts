/** What rows get from a default, or in place of a NULL, between the families. */
import { type DatabaseServer, startMariadb, startMysql } from "@skein/servers";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { catchUp, check, doubtsOf, prepare, warningsOf } from "../../testing/history.ts";
import { expectEqual, world } from "../../testing/running-unit.ts";

const servers = new AsyncDisposableStack();
let mariadb: DatabaseServer;
let mysql: DatabaseServer;
beforeAll(async () => {
  const own = (server: DatabaseServer) => servers.use(server);
  [mariadb, mysql] = await Promise.all([startMariadb(world).then(own), startMysql(world).then(own)]);
});
afterAll(() => servers.disposeAsync());

describe.each([
  ["to MySQL", () => [mariadb, mysql] as const],
  ["to MariaDB", () => [mysql, mariadb] as const],
])("%s", (_name, pair) => {
  test.each([
    "a ENUM('m', 'M') COLLATE utf8mb4_bin DEFAULT 'M', b SET('r', 'R') COLLATE utf8mb4_bin DEFAULT 'R', c ENUM('x', '', '\t') DEFAULT '\t'",
    "a ENUM('x', 'café') DEFAULT 'CAFE', c INT DEFAULT (-1)",
    "a VARCHAR(9) DEFAULT 00000, b VARCHAR(9) DEFAULT .50, c VARCHAR(9) DEFAULT 1e3",
    "a FLOAT DEFAULT 19999.99, b FLOAT DEFAULT 0.9999999, c FLOAT DEFAULT (52.520008)",
    "a DATETIME DEFAULT '00-00-00 00:00:00', b BINARY(3) DEFAULT 'é', c CHAR(2) CHARSET utf16 DEFAULT 0x0041",
  ])("copied and new tables keep %s", async (columns) => {
    const create = (name: string) => `SET sql_mode = ''; CREATE TABLE ${name} (id INT PRIMARY KEY, ${columns}) CHARSET utf8mb4`;
    const insert = (id: number) =>
      `SET sql_mode = '', binlog_row_image = MINIMAL; INSERT d.t (id) VALUES (${id}); INSERT d.u (id) VALUES (${id})`;
    await catchUp(await prepare(...pair(), { copied: create("t"), logged: `${create("u")}; ${insert(1)}` }));
    for (const server of pair()) await server.sql(insert(2));
    expect(await expectEqual(...pair(), "d")).toBe(4);
    const digits = await Promise.all(pair().map((server) => server.sql("SELECT a + 0e0 a FROM d.t UNION ALL SELECT c + 0e0 FROM d.u")));
    expect(digits[1]).toEqual(digits[0]);
  });

  test.each([
    ["UNIX_TIMESTAMP(d)", "1965-05-05", [36173], [36174]],
    ["UNIX_TIMESTAMP(d)", "2020-05-05", [36173], []],
    ["d + INTERVAL 1 MONTH", "2020-05-05 01:02:03.9", [36173], [36174]],
    ["YEAR(d)", "1965-05-05", [], []],
  ])("a new column with %s of %s gets the warnings %j, and %j once it is compared", async (expression, value, doubts, compared) => {
    const history = {
      copied: `CREATE TABLE t (d DATETIME(3)); INSERT t VALUES ('${value}')`,
      logged: `SET sql_mode = '', time_zone = '+00:00'; ALTER TABLE t ADD n BIGINT DEFAULT (${expression})`,
    };
    const aboutRows = async (run: typeof doubtsOf) =>
      (await run(await prepare(...pair(), history))).map(({ code }) => code).filter((code) => code > 36_000);
    expect([await aboutRows(doubtsOf), await aboutRows(warningsOf)]).toEqual([doubts, compared]);
  });

  test.each([
    ["INT DEFAULT 5", "NULL", "MODIFY n INT NOT NULL DEFAULT 5", true],
    ["CHAR(3) DEFAULT '0'", "NULL", "ADD PRIMARY KEY (n)", true],
    ["ENUM('', 'a') DEFAULT ''", "NULL", "MODIFY n ENUM('', 'a') NOT NULL", true],
    ["VARBINARY(3) DEFAULT '0'", "NULL", "MODIFY n VARBINARY(3) NOT NULL", true],
    ["INT DEFAULT 0", "NULL", "MODIFY n INT NOT NULL", false],
    ["INT", "NULL", "MODIFY n INT NOT NULL DEFAULT 5", false],
    ["INT DEFAULT 5", "1", "MODIFY n INT NOT NULL", false],
    ["CHAR(5) CHARSET latin1", "'a'", "MODIFY n BINARY(5)", true],
    ["VARBINARY(5)", "0x41E9", "MODIFY n VARCHAR(5) CHARSET ascii", true],
    ["VARBINARY(5)", "0x4949", "MODIFY n VARCHAR(5) CHARSET ascii", false],
  ])("a %s with %s stops a lenient %s: %s", (type, value, change, stops) =>
    check(...pair(), {
      copied: `CREATE TABLE t (n ${type}); INSERT t VALUES (${value})`,
      logged: `SET sql_mode = ''; ALTER TABLE t ${change}`,
      ...(stops ? { stopsWith: 36061 } : {}),
    }),
  );
});
