import { nodeWorld } from "@skein/base";
import { expect, test } from "vitest";
import { createMemoryDatabase } from "../engine/memory/memory-engine.ts";
import { openDatabase } from "../testing/index.ts";

const table = "CREATE TABLE t (id INT PRIMARY KEY, n INT); INSERT INTO t VALUES (1, 0), (2, 0)";

test.each(["UPDATE t SET n = n + 1 WHERE n >= 0", "BEGIN; UPDATE t SET n = n + 1 WHERE n >= 0; COMMIT"])(
  "conflicts are retried without losing an update: %s",
  async (sql) => {
    await using database = await openDatabase();
    const root = await database.connect();
    await root.execute(table);
    const sessions = await Promise.all(Array.from({ length: 20 }, () => database.connect()));
    await Promise.all(sessions.map((session) => session.execute(sql)));
    expect(await root.query("SELECT n FROM t")).toEqual([["20"], ["20"]]);
    expect(database.service.statistics.retries).toBeGreaterThan(0);
  },
);

test("a deadlock rolls back the whole transaction of one side", async () => {
  await using database = await openDatabase();
  const [a, b] = [await database.connect(), await database.connect()];
  await a.execute(`${table}; BEGIN; UPDATE t SET n = n + 1 WHERE id = 1`);
  await b.execute("BEGIN; UPDATE t SET n = n + 1 WHERE id = 2");
  const outcomes = await Promise.allSettled([
    a.execute("UPDATE t SET n = n + 1 WHERE id = 2"),
    b.execute("UPDATE t SET n = n + 1 WHERE id = 1"),
  ]);
  expect(outcomes.filter(({ status }) => status === "rejected")).toMatchObject([{ reason: { errno: 1213 } }]);
  await b.execute("COMMIT");
  expect(await a.query("COMMIT; SELECT n FROM t")).toEqual([["1"], ["1"]]);
});

test("tidb_snapshot reads the data of a position, and never a table that was rebuilt since", async () => {
  await using database = await openDatabase();
  const [writer, reader] = [await database.connect(), await database.connect()];
  const [status] = await writer.query(`${table}; SHOW MASTER STATUS`);
  await writer.execute("UPDATE t SET n = 5");
  await expect(reader.execute("SET tidb_snapshot = '987654321'")).rejects.toMatchObject({ errno: 1231 });
  expect(await reader.query(`SET tidb_snapshot = '${status?.[1]}'; SELECT n FROM t WHERE id = 1`)).toEqual([["0"]]);
  await expect(reader.execute("DELETE FROM t")).rejects.toMatchObject({ errno: 1792 });
  await writer.execute("ALTER TABLE t MODIFY n TEXT");
  await expect(reader.execute("SELECT n FROM t")).rejects.toMatchObject({ errno: 1412 });
  expect(await reader.query("SET tidb_snapshot = ''; SELECT n FROM t WHERE id = 1")).toEqual([["5"]]);
});

test("named locks are counted, exclude other servers, and end with their session", async () => {
  const cluster = createMemoryDatabase(nodeWorld());
  await using first = await openDatabase({ engine: cluster.connect() });
  await using second = await openDatabase({ engine: cluster.connect() });
  const [a, b] = [await first.connect(), await second.connect()];
  expect(await a.query("DO GET_LOCK('é', 0), GET_LOCK('É', 0); COMMIT; SELECT RELEASE_LOCK('é'), RELEASE_LOCK('x')")).toEqual([
    ["1", null],
  ]);
  expect(await b.query("SELECT GET_LOCK('é', 0), GET_LOCK('é', 0.001), RELEASE_LOCK('é'), IS_FREE_LOCK('é')")).toEqual([
    ["0", "0", "0", "0"],
  ]);
  const waiting = b.query("SELECT GET_LOCK('é', -1)");
  await a[Symbol.asyncDispose]();
  expect(await waiting).toEqual([["1"]]);
  expect(await b.query("SELECT RELEASE_ALL_LOCKS()")).toEqual([["1"]]);
  await expect(b.query("SELECT GET_LOCK(NULL, 0)")).rejects.toMatchObject({ errno: 3057 });
});
