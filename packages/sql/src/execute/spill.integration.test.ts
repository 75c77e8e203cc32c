import { type Disk, nodeWorld } from "@skein/base";
import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";
import { openDatabase, type TestDatabase, type TestSession } from "../testing/open-database.ts";
import { comparable } from "./testing/random-queries.ts";
import { times } from "./testing/random-tables.ts";

const world = nodeWorld();
const files = { opened: [] as string[], closedCount: 0, isDiskFull: false };

const open: Disk["open"] = async (path, options) => {
  const file = await world.disk.open(path, options);
  const [write, close] = [file.write.bind(file), file.close.bind(file)];
  files.opened.push(path);
  file.write = (offset, data) => (files.isDiskFull ? Promise.reject(new Error("no space left on device")) : write(offset, data));
  file.close = () => close().finally(() => files.closedCount++);
  return file;
};

let database: TestDatabase;
let roomy: TestSession;
let tight: TestSession;

beforeAll(async () => {
  database = await openDatabase({ world: { ...world, disk: { ...world.disk, open } } });
  [roomy, tight] = [await database.connect(), await database.connect()];
  const rows = times(3000, (id) => `(${id}, ${id % 50 === 0 ? "NULL" : (id * 7919) % 1500}, '${id % 2 ? "word" : "WORD"}${id % 701}')`);
  await roomy.execute(`CREATE TABLE t (id INT PRIMARY KEY, n INT, s VARCHAR(20), KEY (s)); INSERT INTO t VALUES ${rows.join()}`);
  await tight.execute("SET tidb_mem_quota_query = 20000");
});
afterAll(() => database[Symbol.asyncDispose]());
beforeEach(() => void Object.assign(files, { opened: [], closedCount: 0, isDiskFull: false }));

async function expectFilesUsedAndGone(): Promise<void> {
  expect(files.opened).not.toEqual([]);
  expect(files.closedCount).toBe(files.opened.length);
  for (const path of files.opened) expect(await world.disk.stat(path)).toBeNull();
}

test.each([
  "SELECT * FROM t ORDER BY n DESC, id",
  "SELECT * FROM t ORDER BY n, id LIMIT 400, 5",
  "SELECT (SELECT a.n + 1) AS m FROM t a ORDER BY m",
  "SELECT s, COUNT(*), AVG(n), MAX(id * 10000000000000) FROM t GROUP BY s",
  "SELECT s, COUNT(DISTINCT n % 3), GROUP_CONCAT(DISTINCT n ORDER BY n DESC), SUM(id) FROM t GROUP BY s",
  "SELECT n FROM t EXCEPT ALL SELECT id FROM t",
  "SELECT a.id, b.id FROM t a LEFT JOIN t b ON a.n = b.n AND a.id < b.id",
  "SELECT a.id, b.n FROM t a JOIN t b ON a.s = b.s WHERE a.id < 200",
  "SELECT a.id, b.id FROM t a LEFT JOIN t b ON a.id * 200 - b.id = 0 WHERE a.id < 20",
  "SELECT id FROM t a WHERE id < 20 AND NOT EXISTS (SELECT 1 FROM t b WHERE a.id * 200 - b.id = 0)",
  "SELECT id, id IN (SELECT n FROM t), n IN (SELECT id * 2 FROM t) FROM t",
  "SELECT id, SUM(n) OVER (PARTITION BY s ORDER BY id DESC) FROM t",
  "WITH RECURSIVE r (i) AS (SELECT id FROM t UNION ALL SELECT i + 3000 FROM r WHERE i < 5000) SELECT COUNT(*), SUM(i) FROM r",
  "SELECT * FROM t FOR UPDATE",
  "SELECT id FROM t WHERE id < 120 AND (n, s) NOT IN (SELECT n + 1, s FROM t)",
  "SELECT a.id, b.id FROM t a JOIN t b ON a.n <=> b.n WHERE a.id < 20",
])("gives the same rows from disk: %s", async (sql) => {
  const isOrdered = /ORDER BY [^)]*$/.test(sql);
  const expected = comparable(await roomy.query(sql), isOrdered);
  expect(files.opened).toEqual([]);
  expect(comparable(await tight.query(sql), isOrdered)).toEqual(expected);
  await expectFilesUsedAndGone();
});

test("a sort with a small limit needs no disk", async () => {
  expect(await tight.query("SELECT id FROM t ORDER BY -id LIMIT 2")).toEqual([["2999"], ["2998"]]);
  expect(files.opened).toEqual([]);
});

test("an index join keeps its order when the matches do not fit in memory", async () => {
  const sql = "SELECT a.id FROM t a JOIN t b ON a.s = b.s WHERE a.id < 200 ORDER BY a.id DESC";
  expect(await tight.query(sql)).toEqual(await roomy.query(sql));
});

test("a full disk fails the query and names the folder", async () => {
  files.isDiskFull = true;
  const failure = { errno: 1021, message: expect.stringMatching(/temporary file in \/.*no space left/) };
  await expect(tight.query("SELECT * FROM t ORDER BY n")).rejects.toMatchObject(failure);
  await expectFilesUsedAndGone();
});

test.each(["SELECT COUNT(*) OVER () FROM t", "WITH RECURSIVE r (i) AS (SELECT id FROM t UNION SELECT i FROM r) SELECT * FROM r"])(
  "refuses what cannot spill: %s",
  async (sql) => {
    await expect(tight.query(sql)).rejects.toMatchObject({ errno: 8175 });
  },
);

test("EXPLAIN ANALYZE reports rows and disk use", async () => {
  const [time, size] = [expect.stringMatching(/ms$/), expect.stringMatching(/B$/)];
  expect(await tight.query("EXPLAIN ANALYZE SELECT n FROM t WHERE id < 2000 ORDER BY n")).toEqual([
    ["Sort", "2000", "1", time, size, "t.n"],
    ["└─TableRangeScan", "2000", "1", time, "", expect.stringContaining("id < 2000")],
  ]);
});

test.each([
  "SELECT COUNT(*) FROM t a, t b, t c, t d",
  "SELECT 1 FROM t a, t b, t c WHERE a.n + b.n + c.n < 0",
  "SET cte_max_recursion_depth = 1000000; WITH RECURSIVE r (i) AS (SELECT id FROM t UNION ALL SELECT i FROM r) SELECT COUNT(*) FROM r",
])("a query that only computes can be interrupted: %s", async (sql) => {
  const session = await database.connect();
  await expect(session.query(`SET max_execution_time = 30; ${sql}`)).rejects.toMatchObject({ errno: 3024 });
});
