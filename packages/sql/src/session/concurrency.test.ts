import { nodeWorld } from "@skein/base";
import { expect, onTestFinished, test } from "vitest";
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
    await Promise.all(sessions.map((session) => session.execute(`SET transaction_isolation = 'READ-COMMITTED'; ${sql}`)));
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

async function openTwoServers() {
  const cluster = createMemoryDatabase(nodeWorld());
  const open = async (host: string) => {
    const engine = cluster.connect();
    await engine.cluster.register({ host, port: 0, statusPort: 0, version: "", startedAtMs: 0 });
    const server = await openDatabase({ engine });
    onTestFinished(async () => await server[Symbol.asyncDispose]());
    return server;
  };
  return [await open("first"), await open("second")] as const;
}

test("KILL reaches the sessions of other servers, with the same privileges", async () => {
  const [first, second] = await openTwoServers();
  const [root, target] = [await first.connect(), await second.connect()];
  await root.execute("CREATE USER ann");
  const ann = await first.connect({ user: "ann", database: null });
  const sleeping = target.execute("DO SLEEP(600)").catch((error: unknown) => error);
  await expect(ann.execute(`KILL ${target.id}`)).rejects.toMatchObject({ errno: 1095 });
  await expect(root.execute(`KILL ${target.id + 1}`)).rejects.toMatchObject({ errno: 1094 });
  await root.execute(`KILL QUERY ${target.id}`);
  expect(await sleeping).toMatchObject({ errno: 1317 });
  expect(await target.query("SELECT 1")).toEqual([["1"]]);
  await root.execute(`KILL ${target.id}`);
  await expect(target.query("SELECT 1")).rejects.toMatchObject({ errno: 1158 });
});

test.each(["UNLOCK TABLES", "BEGIN", "LOCK TABLES u READ"])("write locks on a table exclude each other until %s", async (release) => {
  const [first, second] = await openTwoServers();
  const root = await first.connect();
  await root.execute(`${table}; CREATE TABLE u (n INT); LOCK TABLES t WRITE`);
  const increment = `LOCK TABLES T WRITE; SELECT MAX(n) INTO @n FROM t; UPDATE t SET n = @n + 1; ${release}`;
  const increments = [first, second, first, second].map(async (server) => (await server.connect()).execute(increment));
  await Promise.all([root[Symbol.asyncDispose](), ...increments]);
  expect(await (await first.connect()).query("SELECT MAX(n) FROM t")).toEqual([["4"]]);
});

test("named locks are counted, exclude other servers, and end with their session", async () => {
  const [first, second] = await openTwoServers();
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
