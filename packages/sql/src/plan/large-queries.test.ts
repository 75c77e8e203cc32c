import { afterAll, beforeAll, expect, test } from "vitest";
import { times } from "../execute/testing/random-tables.ts";
import { openDatabase, type TestDatabase, type TestSession } from "../testing/open-database.ts";

let database: TestDatabase;
let session: TestSession;

beforeAll(async () => {
  database = await openDatabase();
  session = await database.connect();
  await session.execute("CREATE TABLE t (id INT PRIMARY KEY, a INT, b INT, KEY (a, b)); INSERT INTO t VALUES (1, 1, 1), (2, 2, 2)");
});
afterAll(() => database[Symbol.asyncDispose]());

const numbers = (count: number) => times(count, String).join();
const nested = (depth: number, core: string, wrap: (inner: string) => string): string =>
  depth === 0 ? core : wrap(nested(depth - 1, core, wrap));
const joins = (count: number) => `t t0 ${times(count - 1, (at) => `JOIN t t${at + 1} ON t${at + 1}.id = t${at}.a`).join(" ")}`;

test.each([
  ["10,000 keys", `t WHERE id IN (${numbers(10_000)})`],
  ["lists that multiply", `t WHERE a IN (${numbers(3000)}) AND b IN (${numbers(3000)})`],
  [
    "lists that multiply with alternatives",
    `t WHERE a IN (${numbers(90)}) AND (${times(100, () => `b IN (${numbers(90)})`).join(" OR ")})`,
  ],
  ["3,000 pairs", `t WHERE (a, b) IN (${times(3000, (at) => `(${at}, ${at})`).join()})`],
  ["61 tables", joins(61)],
  ["400 united queries", `(${times(400, (at) => `SELECT ${at % 2}`).join(" UNION ")}) u`],
  ["30 nested subqueries", nested(30, "t", (inner) => `t WHERE id IN (SELECT a FROM ${inner})`)],
])("answers a query with %s", async (_, from) => {
  expect(await session.query(`SELECT COUNT(*) FROM ${from}`)).toEqual([["2"]]);
});

test.each(["(a, s) IN", "(a, s) NOT IN"])("a long list of rows for %s gives what its halves of four give", async (test) => {
  await session.execute(`DROP TABLE IF EXISTS pairs; CREATE TABLE pairs (a INT, s VARCHAR(5));
    INSERT INTO pairs VALUES (1, 'x'), (1, 'Y'), (2, 'é'), (3, NULL), (NULL, 'x'), (7, 'x'), (9, 'q'), (NULL, 'none')`);
  const first = "(1, 'y'), (2, 'E'), (3, 'a'), (4, 'b')";
  for (const second of ["(5, 'x'), (6, 'c'), (8, 'd')", "(5, 'x'), (7, NULL), (NULL, 'q'), ('1', 'x')"]) {
    const halves = `(${test} (${first})) + 0 ${test.includes("NOT") ? "AND" : "OR"} (${test} (${second})) + 0`;
    expect(await session.query(`SELECT ${test} (${first}, ${second}) FROM pairs`)).toEqual(
      await session.query(`SELECT ${halves} FROM pairs`),
    );
  }
});

const doubling = times(25, (at) => `c${at + 1} AS (SELECT 1 FROM c${at} x, c${at} y)`);
const chain = times(40, (at) => `c${at + 1} AS (SELECT 1 FROM c${at} WHERE ${times(200, () => "1 IN (SELECT 1)").join(" AND ")})`);

test.each([
  ["62 tables", `SELECT 1 FROM ${joins(62)}`, 1116],
  ["5,000 columns", `SELECT ${numbers(5000)}`, 1117],
  ["common tables that double", `WITH c0 AS (SELECT 1), ${doubling.join()} SELECT * FROM c25`, 1473],
  ["a plan thousands of steps deep", `WITH c0 AS (SELECT 1), ${chain.join()} SELECT * FROM c40`, 1473],
  ["CASE operands that double", `SELECT ${nested(40, "a", (inner) => `CASE ${inner} WHEN 1 THEN 2 WHEN 2 THEN 1 END`)} FROM t`, 1473],
])("refuses a query with %s", async (_, sql, errno) => {
  await expect(session.query(sql)).rejects.toMatchObject({ errno });
});
