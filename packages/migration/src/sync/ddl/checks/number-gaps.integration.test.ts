import { type DatabaseServer, startMariadb, startMysql } from "@skein/servers";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { catchUp, check, prepare } from "../../testing/history.ts";
import { expectEqual, world } from "../../testing/running-unit.ts";

let mariadb: DatabaseServer;
let twin: DatabaseServer;
let mysql: DatabaseServer;
beforeAll(async () => {
  [mariadb, twin, mysql] = await Promise.all([startMariadb(world), startMariadb(world), startMysql(world, { release: "mysql-8" })]);
});
afterAll(() => Promise.all([mariadb, twin, mysql].map((server) => server[Symbol.asyncDispose]())));

const copied = "CREATE TABLE t (a INT PRIMARY KEY, b INT); INSERT t SELECT seq, 0 FROM seq_1_to_30000";
const numbered = "ALTER TABLE t ADD id BIGINT NOT NULL AUTO_INCREMENT UNIQUE";

test("a new AUTO_INCREMENT column stops the task if the target skips other numbers, and resumes once they are corrected", async () => {
  const config = await prepare(mariadb, mysql, { copied, logged: `${numbered}; UPDATE t SET b = 1 WHERE a % 1000 = 0` });
  await expect(catchUp(config)).rejects.toThrow(/36061.*skip other numbers/);
  await mysql.sql("UPDATE d.t SET id = a ORDER BY a");
  await catchUp(config);
  expect(await expectEqual(mariadb, mysql, "d")).toBe(30_000);
});

test.each(["DO 0", "UPDATE t SET id = id + 5 ORDER BY id DESC", "ALTER TABLE t DROP id"])(
  "servers that skip the same numbers go on, also after %s",
  (later) => check(mariadb, twin, { copied, logged: `${numbered}; ${later}` }),
);

test("a large table without a key is numbered in MySQL as it was in MariaDB", () =>
  check(mariadb, mysql, {
    copied: "CREATE TABLE t (a INT, b CHAR(100)); INSERT t SELECT seq, MD5(seq) FROM seq_1_to_60000",
    logged: "ALTER TABLE t ADD id BIGINT NOT NULL AUTO_INCREMENT PRIMARY KEY",
  }));

describe.each(["CHANGE id n INT AUTO_INCREMENT", "MODIFY id BIGINT AUTO_INCREMENT"])(
  "%s keeps the numbers of rows without a key",
  (clause) => {
    const history = {
      copied: "CREATE TABLE t (id INT AUTO_INCREMENT, a INT, KEY (id)); INSERT t (a) VALUES (1), (2); UPDATE t SET id = 0 WHERE a = 1",
      logged: `ALTER TABLE t ${clause}; UPDATE t SET a = 3 - a`,
    };
    test("as written", () => check(mariadb, twin, history));
    test("to MySQL", () => check(mariadb, mysql, history));
    test("from MySQL", () => check(mysql, mariadb, history));
  },
);
