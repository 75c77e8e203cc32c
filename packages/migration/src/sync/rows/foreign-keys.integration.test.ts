/** Foreign keys whose parents or cascades the target does not get as the source had them. */
import { type DatabaseServer, startMariadb, startMysql } from "@skein/servers";
import { expect, test } from "vitest";
import { checkTask } from "../../check/check-task.ts";
import type { SubtaskConfig } from "../../config/subtask-config.ts";
import { testSubtask } from "../../testing/subtask.ts";
import { catchUp, doubtsOf, prepare, warningsOf } from "../testing/history.ts";
import { mariadb, mysql, mysql8, other, useLeanServers } from "../testing/lean-servers.ts";
import { expectEqual, world } from "../testing/running-unit.ts";

useLeanServers("mariadb", "other", "mysql", "mysql8");

test("repeats the cascades that a promoted replica got from an older primary, between those that it logs", async () => {
  await using replica = await startMysql(world, { settings: { "gtid-mode": "OFF_PERMISSIVE" } });
  const copied = `CREATE TABLE t (id INT PRIMARY KEY, p INT, FOREIGN KEY (p) REFERENCES t (id) ON DELETE CASCADE);
    INSERT t VALUES (1, NULL), (2, 1), (3, NULL), (4, 3), (5, NULL)`;
  const { meta } = await prepare(mysql8, other, { copied, logged: "DELETE FROM t WHERE id = 1" });
  const [end] = await mysql8.sql("SHOW MASTER STATUS");
  const logged = `INSERT t VALUES (6, 1);
    CHANGE REPLICATION SOURCE TO SOURCE_HOST = '127.0.0.1', SOURCE_PORT = ${mysql8.port}, SOURCE_USER = '${mysql8.user}',
      SOURCE_PASSWORD = '${mysql8.password}', GET_SOURCE_PUBLIC_KEY = 1, SOURCE_SSL = 0,
      SOURCE_LOG_FILE = '${meta?.binlogName}', SOURCE_LOG_POS = ${meta?.binlogPos}, SOURCE_AUTO_POSITION = 0;
    START REPLICA; DO SOURCE_POS_WAIT('${end?.["File"]}', ${end?.["Position"]}, 30); STOP REPLICA; RESET REPLICA ALL;
    DELETE FROM t WHERE id = 3`;
  await catchUp(await prepare(replica, other, { copied, logged }));
  expect(await other.sql("SELECT id FROM d.t")).toEqual([{ id: "5" }]);
});

test.each([
  ["PRIMARY KEY", []],
  ["UNIQUE", [36173]],
])("a deleted row that was its own parent by a %s gives the warnings %j", async (key, codes) => {
  const copied = `CREATE TABLE t (id INT ${key}, p INT, FOREIGN KEY (p) REFERENCES t (id) ON DELETE SET NULL); INSERT t VALUES (1, 1)`;
  const warnings = await doubtsOf(await prepare(mysql, mysql8, { copied, logged: "DELETE FROM t" }));
  expect(warnings.map(({ code }) => code)).toEqual(codes);
  expect(await mysql8.sql("SELECT id FROM d.t")).toHaveLength(codes.length);
});

test("an ALTER that copies a child table passes although the target lacks its rows' parents", async () => {
  const copied = `CREATE TABLE p (id INT PRIMARY KEY); CREATE TABLE c (p INT, n INT, FOREIGN KEY (p) REFERENCES p (id));
    SET foreign_key_checks = 0; INSERT c VALUES (9, 0)`;
  await catchUp(await prepare(mysql8, mysql, { copied, logged: "SET foreign_key_checks = 1; ALTER TABLE c MODIFY n BIGINT" }));
  expect(await expectEqual(mysql8, mysql, "d")).toBeGreaterThan(0);
});

const cartWithItems = (rule: string) => `CREATE TABLE u (id INT PRIMARY KEY); CREATE TABLE s LIKE u;
  CREATE TABLE cart (id INT PRIMARY KEY, u INT, s INT, FOREIGN KEY (u) REFERENCES u (id) ON DELETE CASCADE ON UPDATE CASCADE,
    FOREIGN KEY (s) REFERENCES s (id));
  CREATE TABLE item (cart INT, FOREIGN KEY (cart) REFERENCES cart (id) ${rule});
  INSERT u VALUES (1), (2); INSERT s VALUES (1), (2); INSERT cart VALUES (1, 1, 1), (2, 2, 1); INSERT item VALUES (1), (2)`;

async function withoutSessions(copied: string, logged: string): Promise<SubtaskConfig> {
  const usual = await prepare(mariadb, other, { copied, logged });
  await other.sql("SET foreign_key_checks = 0; DROP TABLE d.s");
  return { ...usual, blockAllowList: { ...usual.blockAllowList, ignoreTables: [{ schema: "d", table: "s" }] } };
}

test("a key to a table that is left out can change in a table that takes part in cascades", async () => {
  const logged = "UPDATE cart SET s = 2; UPDATE u SET id = 3 WHERE id = 2; DELETE FROM u WHERE id = 1";
  expect(await doubtsOf(await withoutSessions(cartWithItems("ON DELETE CASCADE"), logged))).toMatchObject([{ code: 26135 }]);
  expect(await other.sql("SELECT CONCAT_WS(' ', id, u, s, (SELECT GROUP_CONCAT(cart) FROM d.item)) AS v FROM d.cart")).toEqual([
    { v: "2 3 2 2" },
  ]);
});

test("such a key is reported if the table's own updates cascade", async () => {
  const config = await withoutSessions(cartWithItems("ON UPDATE CASCADE"), "DO 0");
  expect(await doubtsOf(config)).toMatchObject([{ code: 26151, detail: expect.stringContaining("`d`.`cart`") }]);
});

test.each([
  ["ON UPDATE CASCADE", ["`computed`", "`hashed`"]],
  ["ON DELETE SET NULL", ["`computed`", "`hashed`"]],
  ["ON DELETE CASCADE", []],
])("indexes that MariaDB may corrupt with %s are reported", async (rule, indexes) => {
  const copied = `CREATE TABLE p (id INT PRIMARY KEY); CREATE TABLE c (p INT, n INT, v INT AS (n * 2), s INT AS (n * 3) STORED, url TEXT,
    KEY computed (v), KEY (s), UNIQUE hashed (url), FOREIGN KEY (p) REFERENCES p (id) ${rule})`;
  const warnings = await doubtsOf(await prepare(mariadb, other, { copied, logged: "DO 0" }));
  expect(warnings.map(({ detail }) => /corrupt index (\S+)/.exec(detail)?.[1] ?? detail).sort()).toEqual(indexes);
});

/** A row after each statement makes replication ask for the keys again. */
const changingKeys = [
  "SET foreign_key_checks = 0; CREATE TABLE `Kïnd` (id INT PRIMARY KEY, p INT, CONSTRAINT k FOREIGN KEY (p) REFERENCES p (id) ON DELETE CASCADE)",
  "CREATE TABLE p (id INT PRIMARY KEY); SET foreign_key_checks = 1",
  "INSERT p VALUES (1), (2), (3), (4); INSERT `Kïnd` VALUES (1, 1), (2, 2), (3, 3), (4, 4); DELETE FROM p WHERE id = 1",
  "RENAME TABLE p TO q",
  "DELETE FROM q WHERE id = 2",
  "ALTER TABLE `Kïnd` DROP FOREIGN KEY k",
  "ALTER TABLE `Kïnd` RENAME TO c",
  "ALTER TABLE c ADD FOREIGN KEY (id) REFERENCES q (id) ON UPDATE CASCADE",
  "UPDATE q SET id = 9 WHERE id = 3",
];

test("follows foreign keys that come, move and go", async () => {
  const logged = changingKeys.map((statement) => `${statement}; INSERT done VALUES (NULL)`).join(";");
  for (const [source, target] of [
    [mariadb, other],
    [mariadb, mysql],
    [mysql8, other],
    [mariadb, mysql8],
  ] as const) {
    const config = await prepare(source, target, { copied: "CREATE TABLE done (id INT AUTO_INCREMENT PRIMARY KEY)", logged });
    await catchUp(config);
    await expectEqual(source, target, "d");
    expect(await target.sql("SELECT id FROM d.c ORDER BY id")).toEqual([{ id: "4" }, { id: "9" }]);
  }
});

test("a versioned tree, whose deletes MariaDB cascades for one level only, is reported unless the target does the same", async () => {
  const copied = `CREATE TABLE t (id INT PRIMARY KEY, p INT, FOREIGN KEY (p) REFERENCES t (id) ON DELETE CASCADE) WITH SYSTEM VERSIONING;
    INSERT t VALUES (1, NULL), (2, 1), (3, 2)`;
  const outcome = async (target: DatabaseServer) => {
    const doubts = await doubtsOf(await prepare(mariadb, target, { copied, logged: "DELETE FROM t WHERE id = 1" }));
    return [await target.sql("SELECT id FROM d.t"), doubts.some(({ code }) => code === 26165)];
  };
  expect(await outcome(other)).toEqual([[{ id: "3" }], false]);
  expect(await outcome(mysql8)).toEqual([[], true]);
});

test.each([
  ["RENAME TO q, MODIFY n BIGINT", true],
  ["RENAME COLUMN id TO uid, MODIFY n INT NOT NULL", true],
  ["CHANGE id uid INT NOT NULL, CHANGE n n INT NOT NULL", true],
  ["CHANGE id uid INT NOT NULL", false],
  ["RENAME COLUMN id TO uid, ADD KEY (n)", false],
  ["RENAME COLUMN n TO m, FORCE", false],
])("MySQL 8 may lose a parent's cascades with %s: %s", async (clauses, isReported) => {
  const copied = `CREATE TABLE p (id INT PRIMARY KEY, n INT);
    CREATE TABLE c (id INT PRIMARY KEY, p INT, FOREIGN KEY (p) REFERENCES p (id) ON DELETE CASCADE)`;
  const doubts = await doubtsOf(await prepare(mysql8, other, { copied, logged: `ALTER TABLE p ${clauses}` }));
  const expected = [expect.stringMatching(/`d`.`c`.*may no longer cascade/)];
  expect(doubts.filter(({ code }) => code === 36173).map(({ detail }) => detail)).toEqual(isReported ? expected : []);
});

test.each([
  ["RENAME TO q, MODIFY n BIGINT", "q"],
  ["DROP CHECK positive, RENAME COLUMN id TO uid, MODIFY n INT NOT NULL", "p"],
])("a MySQL 8 target keeps a parent's key working after %s", async (clauses, parent) => {
  const copied = `CREATE TABLE p (id INT PRIMARY KEY, n INT, CONSTRAINT positive CHECK (id > 0)); INSERT p VALUES (1, 1), (2, 2);
    CREATE TABLE c (id INT PRIMARY KEY, p INT, FOREIGN KEY (p) REFERENCES p (id) ON DELETE CASCADE)`;
  expect(await doubtsOf(await prepare(mysql, mysql8, { copied, logged: `ALTER TABLE p ${clauses}` }))).toEqual([]);
  await mysql8.sql(`INSERT d.c VALUES (1, 1), (2, 2); DELETE FROM d.${parent} WHERE n = 1`);
  expect(await mysql8.sql("SELECT id FROM d.c")).toEqual([{ id: "2" }]);
});

test("reports the rows that MySQL 8 fails to cascade to in a database with a capital İ", async () => {
  await using source = await startMysql(world, { release: "mysql-8", settings: { "lower-case-table-names": "1" } });
  await using target = await startMariadb(world);
  const logged = `CREATE DATABASE İl; USE İl; CREATE TABLE p (id INT PRIMARY KEY); INSERT p VALUES (1);
    CREATE TABLE c (id INT PRIMARY KEY, p INT, FOREIGN KEY (p) REFERENCES p (id) ON DELETE CASCADE); INSERT c VALUES (7, 1);
    ALTER TABLE p ADD n INT, ALGORITHM=COPY; DELETE FROM p`;
  const warnings = await warningsOf(await prepare(source, target, { copied: "DO 0", logged }));
  expect(warnings.find(({ code }) => code === 36174)?.detail).toMatch(/`il`.`c`.*id="7": missing in the target/);
});

test("foreign keys whose order decides a delete are reported if a server does not go by their names", async () => {
  const copied = `CREATE TABLE users (id INT PRIMARY KEY);
    CREATE TABLE posts (id INT PRIMARY KEY, u INT, CONSTRAINT a FOREIGN KEY (u) REFERENCES users (id) ON DELETE CASCADE);
    CREATE TABLE comments (id INT PRIMARY KEY, u INT, p INT, CONSTRAINT b FOREIGN KEY (u) REFERENCES users (id),
      CONSTRAINT c FOREIGN KEY (p) REFERENCES posts (id) ON DELETE CASCADE)`;
  const reports = async (...pair: [typeof mysql, typeof mysql]) =>
    (await warningsOf(await prepare(...pair, { copied, logged: "DO 0" }))).filter(({ detail }) => detail.includes("another order"));
  expect(await reports(mysql, other)).toMatchObject([{ code: 26166 }]);
  expect((await checkTask(world, [testSubtask(mysql, other, { mode: "full" })], {})).text).toContain("code=26166");
  expect(await reports(mariadb, other)).toEqual([]);
  expect((await checkTask(world, [testSubtask(mariadb, other, { mode: "full" })], {})).text).not.toContain("code=26166");
});
