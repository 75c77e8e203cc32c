import { type DatabaseServer, startMariadb, startMysql } from "@skein/servers";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { testSubtask } from "../../testing/subtask.ts";
import { expectEqual, start, synced, world } from "../testing/running-unit.ts";

describe.each([
  ["mariadb", startMariadb],
  ["mysql", startMysql],
] as const)("transaction outcomes on %s", (family, startSource) => {
  let source: DatabaseServer;
  let target: DatabaseServer;
  beforeAll(async () => {
    [source, target] = await Promise.all([startSource(world), startMariadb(world)]);
  });
  afterAll(async () => {
    await source?.[Symbol.asyncDispose]();
    await target?.[Symbol.asyncDispose]();
  });

  test("logged rows are not applied if they were rolled back, fully or to a savepoint", async () => {
    const config = testSubtask(source, target, { name: "rolled_back" });
    const running = start(config);
    try {
      await synced(running, config);
      // A temporary table cannot be undone, so MariaDB logs what was done beside it.
      await source.sql(`
        CREATE DATABASE r; CREATE TABLE r.stock (id INT PRIMARY KEY, qty INT); CREATE TABLE r.seen (id INT);
        INSERT INTO r.stock VALUES (1, 10), (2, 20);
        START TRANSACTION; CREATE TEMPORARY TABLE r.picked (id INT); UPDATE r.stock SET qty = 0; INSERT INTO r.seen VALUES (1); ROLLBACK;
        START TRANSACTION; UPDATE r.stock SET qty = 11 WHERE id = 1; SAVEPOINT a; CREATE TEMPORARY TABLE r.more (id INT);
        UPDATE r.stock SET qty = 0; INSERT INTO r.seen VALUES (2); ROLLBACK TO a; UPDATE r.stock SET qty = 21 WHERE id = 2; INSERT INTO r.seen VALUES (3); COMMIT`);
      // Repeat with transactions too large to buffer.
      const many =
        "INSERT INTO r.big SELECT a.n * 1000 + b.n * 100 + c.n * 10 + d.n, REPEAT('x', 900) FROM r.ten a, r.ten b, r.ten c, r.ten d";
      await source.sql(`
        CREATE TABLE r.ten (n INT); INSERT INTO r.ten VALUES (0), (1), (2), (3), (4), (5), (6), (7), (8), (9);
        CREATE TABLE r.big (id INT, t VARCHAR(900));
        START TRANSACTION; CREATE TEMPORARY TABLE r.x (id INT); ${many}; ROLLBACK;
        START TRANSACTION; CREATE TEMPORARY TABLE r.y (id INT); SAVEPOINT s; ${many}; ROLLBACK TO s; INSERT INTO r.big VALUES (1, 'one'); COMMIT`);
      await synced(running, config);
      expect(await expectEqual(source, target, "r")).toBe(2 + 1 + 10 + 1);
    } finally {
      await running.kill();
    }
  });

  test("rows of a prepared transaction wait for its outcome, even across a restart", async () => {
    const config = testSubtask(source, target, { name: `xa_${family}` });
    let running = start(config);
    try {
      await synced(running, config);
      const prepare = (xid: string, work: string) => `XA START ${xid}; ${work}; XA END ${xid}; XA PREPARE ${xid};`;
      await source.sql(`
        CREATE DATABASE x; CREATE TABLE x.t (id INT PRIMARY KEY); CREATE TABLE x.k (id INT);
        XA START 'now'; INSERT INTO x.t VALUES (1); XA END 'now'; XA COMMIT 'now' ONE PHASE;
        ${prepare("'soon'", "INSERT INTO x.t VALUES (2)")} XA COMMIT 'soon';
        ${prepare("'never'", "INSERT INTO x.t VALUES (3)")} XA ROLLBACK 'never'`);
      // Its session ends, and the transaction stays prepared.
      await source.sql(prepare("'later','b',7", "INSERT INTO x.t VALUES (4); INSERT INTO x.k VALUES (4), (4)"));
      await source.sql(prepare("'undone'", "INSERT INTO x.k VALUES (5)"));
      await source.sql("INSERT INTO x.t VALUES (6)");
      await synced(running, config);
      expect(await target.sql("SELECT id FROM x.t ORDER BY id")).toEqual([1, 2, 6].map((id) => ({ id: String(id) })));
      await running.unit.stop(10_000);
      running = start(config, "w2");
      await source.sql("FLUSH BINARY LOGS");
      await source.sql("XA COMMIT 'later','b',7");
      await source.sql("XA ROLLBACK 'undone'");
      await synced(running, config);
      expect(await expectEqual(source, target, "x")).toBe(4 + 2);
    } finally {
      await running.kill();
    }
  });
});
