/** CREATE TABLE … LIKE a table that is not migrated. */
import { openConnection } from "@skein/mysql";
import { expect, test } from "vitest";
import { loadCopyState } from "../copy/copy-store.ts";
import { endpointOf } from "../endpoint.ts";
import { testSubtask } from "../testing/subtask.ts";
import { catchUp, doubtsOf, prepare } from "./testing/history.ts";
import { mariadb, other, useLeanServers } from "./testing/lean-servers.ts";
import { never, world } from "./testing/running-unit.ts";

useLeanServers("mariadb", "other");

test.each(["", "RENAME TABLE a TO o, n TO a; RENAME TABLE a TO n;"])(
  "a table LIKE one that differs in the target has the source's columns (%s)",
  async (rotation) => {
    const history = {
      prepared: "CREATE TABLE a (id INT PRIMARY KEY, u BIGINT, e VARCHAR(9))",
      copied: "CREATE TABLE a (id INT PRIMARY KEY, e ENUM('x', 'y'), u INT UNSIGNED)",
      logged: `CREATE TABLE n LIKE a; ${rotation} INSERT n VALUES (1, 'y', 4000000000)`,
    };
    await prepare(mariadb, other, history);
    const config = testSubtask(mariadb, other, { mode: "all" });
    await using connection = await openConnection(world, endpointOf(config.to), { mode: "bytes" });
    await catchUp(config, world, await loadCopyState(connection, config, "mariadb", never));
    expect(await other.sql("SELECT e, CONCAT(u) u FROM d.n")).toEqual([{ e: "y", u: "4000000000" }]);
  },
);

test("a table LIKE one that is not migrated has the source's columns, although the target has an older pattern", async () => {
  const config = await prepare(mariadb, other, {
    copied: "CREATE TABLE a (id INT PRIMARY KEY, u BIGINT)",
    logged: "ALTER TABLE a MODIFY u INT UNSIGNED; CREATE TABLE n LIKE a; INSERT n VALUES (1, 4000000000)",
  });
  await catchUp({ ...config, blockAllowList: { ...config.blockAllowList, ignoreTables: [{ schema: "d", table: "a" }] } });
  expect(await other.sql("SELECT CONCAT(u) u FROM d.n")).toEqual([{ u: "4000000000" }]);
});

test("a table LIKE one that only the source has gets its defaults and checks, whatever the session", async () => {
  const config = await prepare(mariadb, other, {
    copied: String.raw`CREATE TABLE a (id INT PRIMARY KEY, at TIMESTAMP NULL DEFAULT '2020-01-01 12:00', b VARBINARY(4) DEFAULT x'ff00',
      s VARCHAR(9) DEFAULT 'é\\x', CONSTRAINT c CHECK (s <> 'a\\b'))`,
    logged:
      "SET time_zone = '+09:00', sql_mode = 'NO_BACKSLASH_ESCAPES'; CREATE TABLE n LIKE a; SET time_zone = DEFAULT, sql_mode = DEFAULT",
  });
  await other.sql("DROP TABLE d.a");
  const blockAllowList = { ...config.blockAllowList, ignoreTables: [{ schema: "d", table: "a" }] };
  const warnings = await doubtsOf({ ...config, blockAllowList, timezone: "+05:00" });
  const probe = "INSERT d.n (id) VALUES (1); SELECT UNIX_TIMESTAMP(at), HEX(b), HEX(s) FROM d.n; SHOW CREATE TABLE d.n";
  for (const sql of probe.split("; ")) expect(await other.sql(sql)).toEqual(await mariadb.sql(sql));
  expect(warnings).toEqual([]);
});

test("if the source has changed that pattern again, the table's rows are in doubt", async () => {
  const config = await prepare(mariadb, other, {
    copied: "CREATE TABLE a (id INT PRIMARY KEY, u INT)",
    logged: "ALTER TABLE a MODIFY u INT UNSIGNED; CREATE TABLE n LIKE a; ALTER TABLE a ADD w INT",
  });
  const blockAllowList = { ...config.blockAllowList, ignoreTables: [{ schema: "d", table: "a" }] };
  expect((await doubtsOf({ ...config, blockAllowList })).map(({ code }) => code)).toContain(36173);
});
