/** Counters, sequences and defaults, which the target continues or fills in by itself. */
import { expect, test } from "vitest";
import { catchUp, doubtsOf, prepare } from "./testing/history.ts";
import { mariadb, other, useLeanServers } from "./testing/lean-servers.ts";

useLeanServers("mariadb", "other");

test("a short-lived row raises its counter in a batch that also writes to Aria", async () => {
  const copied = "CREATE TABLE log (v INT) ENGINE Aria; CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY)";
  const usual = await prepare(mariadb, other, { copied, logged: "INSERT log VALUES (1); INSERT t VALUES (NULL); DELETE FROM t" });
  await catchUp({ ...usual, syncer: { ...usual.syncer, safeModeDurationMs: 0 } });
  await other.sql("INSERT d.t VALUES (NULL)");
  expect(await other.sql("SELECT id, v FROM d.t, d.log")).toEqual([{ id: "2", v: "1" }]);
});

test.each([
  { later: -5, state: "11, 1, 99999", next: "31" },
  { later: 1, state: "11, 1, 99999", next: "11" },
  { later: 0, state: "11, 1, 99999", next: "31" },
  { later: 0, state: "15, 1, 99999", next: "15" },
  { later: 0, state: "1, 1, 99999", next: "1" },
  { later: 0, state: "11, 1, 500", next: "11" },
])("a sequence's older state $state, logged by a statement that began $later s later, leaves $next", async ({ later, state, next }) => {
  const refills = "SET timestamp = UNIX_TIMESTAMP(); DO SETVAL(s, 20); DO NEXTVAL(s)";
  const logged = `${refills}; SET timestamp = @@timestamp + ${later}; INSERT s VALUES (${state}, 1, 1, 10, 0, 0)`;
  await catchUp(await prepare(mariadb, other, { copied: "CREATE SEQUENCE s CACHE 10 MAXVALUE 99999", logged }));
  expect(await other.sql("SELECT next_not_cached_value n FROM d.s")).toEqual([{ n: next }]);
});

test("a default follows its sequence's route, and is reported only if it names another one", async () => {
  const logged = "CREATE SEQUENCE s; CREATE TABLE t (id INT PRIMARY KEY DEFAULT NEXT VALUE FOR s)";
  const usual = await prepare(mariadb, other, { copied: "DO 0", logged });
  const noExtracts = { extractTable: null, extractSchema: null, extractSource: null };
  const config = { ...usual, routes: [{ schemaPattern: "d", tablePattern: "s", targetSchema: "d", targetTable: "ids", ...noExtracts }] };
  expect(await doubtsOf(config)).toEqual([]);
  await other.sql("CREATE SEQUENCE d.s; ALTER TABLE d.t ALTER id SET DEFAULT NEXTVAL(d.s)");
  expect(await doubtsOf(config)).toMatchObject([{ code: 26107 }]);
});

test("a FLOAT's default that a partial row image omits keeps its value in a DOUBLE", async () => {
  const table = (type: string) => `CREATE TABLE t (id INT PRIMARY KEY, f ${type} DEFAULT 1.1)`;
  const logged = "SET binlog_row_image = MINIMAL; INSERT t (id) VALUES (1)";
  await catchUp(await prepare(mariadb, other, { prepared: table("DOUBLE"), copied: table("FLOAT"), logged }));
  expect(await other.sql("SELECT f FROM d.t")).toEqual([{ f: "1.100000023841858" }]);
});
