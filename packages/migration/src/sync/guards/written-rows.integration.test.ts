/** Rows that replication has written are compared at once, wherever they lie in a large table. */
import { type DatabaseServer, startMariadb, startMysql } from "@skein/servers";
import { afterAll, beforeAll, expect, test } from "vitest";
import { largeTable } from "../testing/corner-histories.ts";
import { prepare, warningsOf } from "../testing/history.ts";
import { world } from "../testing/running-unit.ts";

const started = new AsyncDisposableStack();
let source: DatabaseServer;
let target: DatabaseServer;
beforeAll(async () => {
  const own = (server: DatabaseServer) => started.use(server);
  [source, target] = await Promise.all([startMariadb(world).then(own), startMysql(world).then(own)]);
});
afterAll(() => started.disposeAsync());

const middle = (key: string) => `(SELECT id FROM (SELECT id FROM t ORDER BY ${key} LIMIT 1 OFFSET 22000) one)`;

test.each([
  ["id INT PRIMARY KEY", `UPDATE t SET v = 7 WHERE id = ${middle("id")}`],
  ["id INT PRIMARY KEY", `SET binlog_row_image = MINIMAL; UPDATE t SET v = 7 WHERE id = ${middle("id")}`],
  ["id INT PRIMARY KEY", "UPDATE t SET v = IF(id BETWEEN 21000 AND 23000, 7, 1)"],
  ["id DECIMAL(9, 1) PRIMARY KEY", "INSERT t (id, v) VALUES (22000.5, 7)"],
  ["id VARCHAR(9) CHARSET latin1 PRIMARY KEY", `UPDATE t SET id = CONCAT(id, 'é'), v = 7 WHERE id = ${middle("id")}`],
  ["k TIMESTAMP(3) DEFAULT '2020-01-01 00:00:00.120', id INT, UNIQUE (id), PRIMARY KEY (id, k)", "UPDATE t SET v = 7 WHERE id = 22000"],
])("with %s, a value that the target changes in %s is reported", async (key, logged) => {
  const config = await prepare(source, target, { copied: largeTable(`${key}, v INT`), logged });
  for (const action of ["INSERT", "UPDATE"])
    await target.sql(`CREATE TRIGGER d.on_${action} BEFORE ${action} ON d.t FOR EACH ROW SET NEW.v = IF(NEW.v = 7, 8, NEW.v)`);
  const warnings = await warningsOf(config);
  expect(warnings.find(({ code }) => code === 36174)?.detail).toContain('v is "7" in the source and "8" in the target');
});
