/** Tables whose structure in the source is not the one that the binlog accounts for. */
import { expect, test } from "vitest";
import { catchUp, doubtsOf, prepare } from "../testing/history.ts";
import { mariadb, other, useLeanServers } from "../testing/lean-servers.ts";
import { start, synced } from "../testing/running-unit.ts";

useLeanServers("mariadb", "other");

const columns = "id INT PRIMARY KEY, e ENUM('a', 'b'), x INT, y INT, s TEXT CHARSET latin1";
const reordering = "MODIFY e ENUM('new', 'a', 'b'), MODIFY y INT AFTER e";

test.each([
  ["Skip", [], `CREATE TABLE n (${columns}); ALTER TABLE n ${reordering}; RENAME TABLE t TO o, n TO t`],
  ["Replace", ["ALTER TABLE d.t COMMENT 'by hand'"], `ALTER TABLE t ${reordering}, ADD UNIQUE (x)`],
] as const)("reads rows as the source logs them after %s", async (op, sqls, statement) => {
  const logged = "INSERT t (id, x) VALUES (1, 1)";
  const usual = await prepare(mariadb, other, { copied: `CREATE TABLE t (${columns})`, logged });
  const config = { ...usual, blockAllowList: { ...usual.blockAllowList, ignoreTables: [{ schema: "d", table: "n" }] } };
  await catchUp(config);
  await mariadb.sql(`USE d; ${statement}; INSERT t (id, e, x, y) VALUES (2, 'a', 10, 20)`);
  await other.sql("INSERT d.t (id, x) VALUES (9, 1)");
  const stopped = start(config);
  expect((await stopped.ended).error).toMatchObject({ message: expect.stringMatching(/ADD UNIQUE|RENAME TABLE/) });
  await other.sql(`ALTER TABLE d.t ${reordering}`);
  await stopped.unit.handleError({ op, binlogPos: "", sqls });
  await catchUp(config);
  expect(await other.sql("SELECT e, x, y FROM d.t WHERE id = 2")).toEqual([{ e: "a", x: "10", y: "20" }]);
});

test("warns of a structure that an ALTER outside the binlog has outdated", async () => {
  const config = await prepare(mariadb, other, { copied: `CREATE TABLE t (${columns})`, logged: "INSERT t (id) VALUES (1)" });
  expect(await doubtsOf(config)).toEqual([]);
  for (const server of [mariadb, other])
    await server.sql(`SET sql_log_bin = 0; ALTER TABLE d.t ${reordering}, MODIFY s TEXT CHARSET utf8mb4`);
  expect(await doubtsOf(config)).toMatchObject([{ code: 36187, detail: expect.stringContaining("in e, y, x, s") }]);
});

test("warns of a member that was renamed outside the binlog", async () => {
  const config = await prepare(mariadb, other, {
    copied: "CREATE TABLE t (id INT PRIMARY KEY, e ENUM('a'))",
    logged: "INSERT t (id) VALUES (1)",
  });
  await catchUp(config);
  for (const server of [mariadb, other]) await server.sql("SET sql_log_bin = 0; ALTER TABLE d.t MODIFY e ENUM('b')");
  expect(await doubtsOf(config)).toMatchObject([{ code: 36187 }]);
});

test("a structure that is taken from the source comes with a warning while an ALTER that moves a column lies ahead", async () => {
  const config = await prepare(mariadb, other, { copied: "CREATE TABLE t (id INT PRIMARY KEY, x INT, y INT)", logged: "DO 0" });
  const running = start(config);
  await synced(running, config);
  await running.unit.stop(1000);
  const update = () =>
    running.unit.operateSchema({ op: "SetSchema", database: "d", table: "t", schema: "", fromSource: true, fromTarget: false });
  expect(await update()).toBe("");
  await mariadb.sql("INSERT d.t VALUES (1, 2, 3); ALTER TABLE d.t MODIFY y INT AFTER id");
  expect(await update()).toMatch(/^warning: .*use --from-target/);
});
