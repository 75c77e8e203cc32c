import { Secret } from "@skein/base";
import { startMysql } from "@skein/servers";
import { describe, expect, test } from "vitest";
import { doubtsOf, prepare, warningsOf } from "../testing/history.ts";
import { useLeanServers } from "../testing/lean-servers.ts";
import { expectEqual, world } from "../testing/running-unit.ts";

const servers = useLeanServers("mysql", "mysql8", "other");

describe.each(["other", "mysql8"] as const)("MySQL's generated key stays the first column, to %s", (name) => {
  const generating = "SET sql_generate_invisible_primary_key = ON; CREATE TABLE t (x BIGINT, y BIGINT); INSERT t VALUES (5, 6)";
  const rows = "INSERT t (x, y) VALUES (7, 8); UPDATE t SET y = y + 10";

  test.each([
    { copied: generating, logged: `ALTER TABLE t ADD k BIGINT DEFAULT 77 FIRST; ${rows}` },
    { copied: "DO 0", logged: `${generating}; ALTER TABLE t ADD k INT FIRST, ADD l INT FIRST; ${rows}` },
    { copied: generating, logged: `ALTER TABLE t MODIFY y BIGINT FIRST; ${rows}` },
    { copied: generating, logged: `ALTER TABLE t DROP PRIMARY KEY, DROP my_row_id, MODIFY y BIGINT PRIMARY KEY FIRST; ${rows}` },
  ])("$logged", async (history) => {
    const [source, target] = [servers.mysql, servers[name]];
    expect(await warningsOf(await prepare(source, target, history))).toEqual([]);
    expect(await expectEqual(source, target, "d")).toBe(2);
  });
});

test("a key that the target generates for a new table is not taken for the source's", async () => {
  const source = servers.mysql;
  await using target = await startMysql(world);
  const config = await prepare(source, target, {
    copied: "",
    logged: "CREATE TABLE t (v INT); INSERT t VALUES (1), (2); ALTER TABLE t ADD w INT; RENAME TABLE t TO u; UPDATE u SET w = v",
  });
  await target.sql(`CREATE USER limited IDENTIFIED BY 'secret'; GRANT SELECT, INSERT, UPDATE, DELETE, CREATE, DROP, ALTER ON *.* TO limited;
    SET GLOBAL sql_generate_invisible_primary_key = ON`);
  const warnings = await doubtsOf({ ...config, to: { ...config.to, user: "limited", password: new Secret("secret") } });
  expect(warnings).toMatchObject([{ code: 26107, detail: expect.stringContaining("my_row_id") }]);
  expect(await expectEqual(source, target, "d")).toBe(2);
});
