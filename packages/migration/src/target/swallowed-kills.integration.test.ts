/** No test can aim a KILL at the moment in which MariaDB swallows it, so a sequence makes a DELETE miss on chosen tries. */
import { nodeWorld, Secret } from "@skein/base";
import { type DatabaseServer, startMariadb } from "@skein/servers";
import { afterAll, beforeAll, expect, test } from "vitest";
import { openTarget, type Target, type TransactionOptions } from "./target.ts";

const world = nodeWorld();
const never = new AbortController().signal;
let server: DatabaseServer;
beforeAll(async () => {
  server = await startMariadb(world);
});
afterAll(() => server[Symbol.asyncDispose]());

/** A target with an open connection, and a table with one row. */
async function opened(): Promise<Target> {
  await server.sql("CREATE OR REPLACE DATABASE d; CREATE TABLE d.t (id INT PRIMARY KEY); INSERT d.t VALUES (1); CREATE SEQUENCE d.tries");
  const endpoint = { host: server.host, port: server.port, user: server.user, password: new Secret(server.password) };
  const config = { endpoint, task: "t", sourceId: "s", metaSchema: "dm_meta", connectionsMax: 1 };
  const target = await openTarget(world, config, { role: "sync", worker: "w", signal: never });
  await target.takeOver();
  await target.transaction(["DO 0"]);
  return target;
}

const killAny = () => server.sql("KILL QUERY ID 999999999").catch(() => {});
const missingOnce = "DELETE FROM d.t WHERE NEXTVAL(d.tries) > 1";
const rowCount = async () => (await server.sql("SELECT * FROM d.t")).length;

test("a DELETE that finds nothing after a KILL runs again", async () => {
  await using target = await opened();
  await killAny();
  await target.transaction([missingOnce]);
  expect(await rowCount()).toBe(0);
});

test("so does one of a transaction that uses the connection itself", async () => {
  await using target = await opened();
  await killAny();
  await target.transactionWith(async (connection, onAnswers) => onAnswers([missingOnce], [await connection.execute(missingOnce)]));
  expect(await rowCount()).toBe(0);
});

test("without a KILL, the answer is believed", async () => {
  await using target = await opened();
  await target.transaction([missingOnce]);
  expect([await rowCount(), target.retries.count]).toEqual([1, 0]);
});

test("an empty answer is believed once a try has met no KILL", async () => {
  await using target = await opened();
  const sql = "DELETE FROM d.t WHERE id = 2";
  let tries = 0;
  await target.transactionWith(async (connection, onAnswers) => {
    if (++tries <= 3) await killAny();
    onAnswers([sql], [await connection.execute(sql)]);
  });
  expect(tries).toBe(4);
});

test.each<[string, TransactionOptions, number]>([
  ["with a safe form runs that", { outlastsRollback: true, repeat: () => ["DELETE FROM d.t"] }, 0],
  ["without one is not stopped", { outlastsRollback: true }, 1],
])("a transaction that cannot be rolled back %s", async (_, options, left) => {
  await using target = await opened();
  await killAny();
  await target.transaction([missingOnce], options);
  expect(await rowCount()).toBe(left);
});

test("the server's time limit for statements does not apply", async () => {
  await server.sql("SET GLOBAL max_statement_time = 600");
  await using target = await opened();
  const { rows } = await target.transactionWith((connection) => connection.query("SELECT @@max_statement_time = 0"));
  expect(rows).toEqual([["1"]]);
});
