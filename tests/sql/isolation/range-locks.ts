/** What InnoDB's range locks promise an application, as tests for two SQL servers on any engine. */
import { seededRandom } from "@skein/base";
import { expect, test } from "vitest";
import { committedSteps, findPhantoms, numbers, predicateTables, runPredicates, type Session, type Step } from "./predicates.ts";

export type Connect = (server: number) => Promise<Session & AsyncDisposable>;

interface Case {
  /** Runs in a transaction that stays open. */
  readonly holds: string;
  /** Statements of another server. */
  readonly waits: readonly string[];
  readonly passes: readonly string[];
}

const tables = `
  CREATE TABLE t (id INT PRIMARY KEY, k INT, v INT, KEY (k));
  CREATE TABLE log (id INT PRIMARY KEY, t INT, FOREIGN KEY (t) REFERENCES t (id));
  INSERT INTO t VALUES (10, 1, 0), (20, 2, 0), (30, 3, 0), (40, 9, 0)`;
const insert = (id: number, k: number) => `INSERT INTO t VALUES (${id}, ${k}, 0)`;
const update = (id: number, change = "v = 1") => `UPDATE t SET ${change} WHERE id = ${id}`;

const cases: readonly Case[] = [
  {
    holds: "SELECT * FROM t WHERE k = 5 FOR UPDATE",
    waits: [insert(1, 5), `BEGIN; ${insert(2, 5)}`, update(10, "k = 5")],
    passes: [insert(3, 0), update(20), "SELECT * FROM t WHERE k = 5 FOR UPDATE"],
  },
  {
    holds: "SELECT * FROM t WHERE id BETWEEN 10 AND 20 LOCK IN SHARE MODE",
    waits: [insert(15, 0), update(10), "DELETE FROM t WHERE k = 2"],
    passes: ["SELECT * FROM t WHERE id < 25 FOR SHARE", "INSERT INTO log VALUES (1, 10)", insert(35, 0)],
  },
  { holds: "SELECT * FROM t WHERE id = 15 FOR SHARE", waits: [insert(15, 0)], passes: ["SELECT * FROM t WHERE id = 15 FOR SHARE"] },
  { holds: "SELECT MAX(id) FROM t FOR UPDATE", waits: [insert(50, 0)], passes: [insert(5, 0), update(10)] },
  { holds: "DELETE FROM t WHERE v = 0 ORDER BY id LIMIT 2", waits: [insert(15, 0)], passes: [insert(50, 0), update(40)] },
  { holds: "DELETE FROM t WHERE k > 0 AND v = 0 ORDER BY k LIMIT 1", waits: [update(10)], passes: [insert(50, 8), update(40)] },
  { holds: "UPDATE t SET v = 1 WHERE v = 7", waits: [insert(50, 0), update(10), "SELECT * FROM t WHERE k = 3 FOR SHARE"], passes: [] },
  { holds: "INSERT INTO log SELECT id, NULL FROM t WHERE k = 2", waits: [insert(1, 2), update(20, "k = 0")], passes: [update(40)] },
  { holds: "INSERT INTO log VALUES ((SELECT COUNT(*) FROM t), NULL)", waits: [insert(1, 0)], passes: ["SELECT * FROM t FOR SHARE"] },
  { holds: "INSERT INTO log SELECT 1, NULL FROM DUAL WHERE NOT EXISTS (SELECT 1 FROM t WHERE k = 5)", waits: [insert(1, 5)], passes: [] },
  { holds: "UPDATE t SET v = (SELECT COUNT(*) FROM log) WHERE id = 10", waits: ["INSERT INTO log VALUES (1, NULL)"], passes: [update(20)] },
  { holds: "INSERT INTO log VALUES (1, 10)", waits: ["DELETE FROM t WHERE id = 10"], passes: ["INSERT INTO log VALUES (2, 10)"] },
  {
    holds: insert(15, 0),
    waits: [
      "SELECT * FROM t WHERE id < 20 FOR SHARE",
      "SET transaction_isolation = 'READ-COMMITTED'; SELECT * FROM t WHERE id = 15 FOR SHARE",
      "CREATE TABLE copy AS SELECT * FROM t",
    ],
    passes: [],
  },
  { holds: insert(15, 5), waits: ["SELECT * FROM t WHERE k = 5 FOR UPDATE"], passes: ["SELECT * FROM t WHERE k = 1 FOR UPDATE"] },
  { holds: "DELETE FROM t WHERE id IN (10, 20)", waits: ["INSERT INTO log VALUES (1, 10)"], passes: ["INSERT INTO log VALUES (2, 40)"] },
  { holds: "SELECT * FROM t ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED", waits: [update(10)], passes: [update(20), insert(50, 0)] },
  { holds: "SERIALIZABLE: SELECT * FROM t WHERE k = 2", waits: [insert(1, 2), update(20)], passes: ["SELECT * FROM t FOR SHARE"] },
  { holds: "READ COMMITTED: UPDATE t SET v = 1 WHERE k = 2", waits: [update(20)], passes: [insert(21, 2), update(10, "k = 2")] },
  {
    holds: "READ COMMITTED: SELECT * FROM t WHERE v = 0 AND k < 3 FOR SHARE",
    waits: [update(10)],
    passes: ["SELECT * FROM t FOR SHARE", insert(15, 1), update(30)],
  },
];

/** The error number, or 0. */
const outcomeOf = (work: Promise<unknown>) =>
  work.then(
    () => 0,
    (error: unknown) => (error as { errno?: number }).errno ?? error,
  );

export function testRangeLocks(connect: Connect): void {
  let databaseCount = 0;
  /** Sessions in a new database, on the two servers in turn. */
  const open = async (setUp: string) => {
    const name = `ranges${++databaseCount}`;
    const sessions = new AsyncDisposableStack();
    const first = sessions.use(await connect(0));
    await first.query(`CREATE DATABASE ${name}; USE ${name}; ${setUp}`);
    const another = async (server = 1) => {
      const session = sessions.use(await connect(server));
      await session.query(`USE ${name}`);
      return session;
    };
    return { first, another, [Symbol.asyncDispose]: () => sessions.disposeAsync() };
  };

  test.concurrent.each(cases)("$holds", async ({ holds, waits, passes }) => {
    await using database = await open(tables);
    const [statement, level = "REPEATABLE READ"] = holds.split(": ").reverse();
    await database.first.query(`SET TRANSACTION ISOLATION LEVEL ${level}; BEGIN; ${statement}`);
    const other = await database.another();
    for (const sql of passes) await other.query(`BEGIN; ${sql}; ROLLBACK`);
    const tries = waits.map(async (sql) => outcomeOf((await database.another()).query(`SET innodb_lock_wait_timeout = 1; ${sql}`)));
    expect(await Promise.all(tries)).toEqual(waits.map(() => 1205));
  });

  test.each([
    ["SELECT * FROM t WHERE k = 5 FOR UPDATE", "INSERT INTO t VALUES (?, 5, 0)"],
    ["SELECT * FROM t WHERE k = 5 FOR SHARE", "INSERT INTO t SELECT ?, 5, 0 FROM DUAL WHERE NOT EXISTS (SELECT 1 FROM t WHERE k = 5)"],
  ])("two that find nothing with %s do not both insert", async (check, write) => {
    await using database = await open(tables);
    const sessions = [database.first, await database.another()];
    for (const session of sessions) await session.query(`BEGIN; ${check}`);
    const outcomes = await Promise.all(sessions.map((session, id) => outcomeOf(session.query(`${write.replace("?", `${id}`)}; COMMIT`))));
    expect(new Set(outcomes)).toEqual(new Set([0, 1213]));
    expect(await numbers(database.first, "SELECT COUNT(*) FROM t WHERE k = 5")).toEqual([1]);
  });

  test.each([
    { server: 0, write: insert(1, 2) },
    { server: 0, write: `BEGIN; ${insert(1, 2)}; COMMIT` },
    { server: 1, write: `BEGIN; ${insert(1, 2)}; COMMIT` },
  ])("rows are copied and then deleted, while $write waits on server $server", async ({ server, write }) => {
    await using database = await open(tables);
    const [writer, observer] = [await database.another(server), await database.another()];
    await database.first.query("BEGIN; INSERT INTO log SELECT id, NULL FROM t WHERE k = 2");
    const written = writer.query(write);
    await expect.poll(() => outcomeOf(observer.query("SELECT * FROM t WHERE k = 2 FOR SHARE NOWAIT")), { timeout: 30_000 }).toBe(3572);
    await database.first.query("DELETE FROM t WHERE k = 2; COMMIT");
    await written;
    expect(await numbers(observer, "SELECT id FROM t WHERE k = 2 UNION ALL SELECT id FROM log")).toEqual([1, 20]);
  });

  test("autocommit statements that insert unless there is a row insert one, without an error", async () => {
    await using database = await open(tables);
    const sessions = await Promise.all([0, 1, 0, 1, 0, 1].map(database.another));
    const write = (id: number) => `INSERT INTO t SELECT ${id}, 5, 0 FROM DUAL WHERE NOT EXISTS (SELECT 1 FROM t WHERE k = 5)`;
    await Promise.all(sessions.map((session, id) => session.query(write(id))));
    expect(await numbers(database.first, "SELECT COUNT(*) FROM t WHERE k = 5")).toEqual([1]);
  });

  test("a read through an index waits for a row that is about to leave the range, without a deadlock", async () => {
    await using database = await open(tables);
    const reader = await database.another();
    await database.first.query(`BEGIN; ${update(20, "k = 7")}`);
    await reader.query("BEGIN");
    const ids = numbers(reader, "SELECT id FROM t WHERE k <= 2 FOR UPDATE");
    await database.first.query(`${update(20)}; COMMIT`);
    expect(await ids).toEqual([10]);
  });

  test("a read through an index waits for a row that a transaction of its server has moved into the range", async () => {
    await using database = await open(tables);
    await database.first.query(`BEGIN; ${update(20, "k = 5")}`);
    expect(await outcomeOf((await database.another(0)).query("SELECT * FROM t WHERE k = 5 FOR UPDATE NOWAIT"))).toBe(3572);
  });

  test.each(["id > 0", "k > 0"])("neither a transaction over all rows with %s nor a stream of small ones starves", async (where) => {
    const rows = Array.from({ length: 200 }, (_, at) => `(${100 + at}, 1, 0)`);
    await using database = await open(`${tables}, ${rows.join()}`);
    const writers = await Promise.all([0, 1, 0, 1].map(database.another));
    const counts = [0, ...writers.map(() => 0)];
    const repeat = async (session: Session, at: number, sql: (count: number) => string) => {
      for (let count = 0; counts.some((each) => each < 4); counts[at] = ++count) await session.query(sql(count));
    };
    await Promise.all([
      repeat(database.first, 0, () => `BEGIN; UPDATE t SET v = v + 1 WHERE ${where}; COMMIT`),
      ...writers.map((writer, at) => repeat(writer, at + 1, (count) => update(100 + ((at * 50 + count) % 200), "k = k + 1"))),
    ]);
    const [rounds = 0, ...updates] = counts;
    expect(await numbers(database.first, "SELECT DISTINCT v FROM t")).toEqual([rounds]);
    expect(await numbers(database.first, "SELECT SUM(k - 1) FROM t WHERE id >= 100")).toEqual([updates.reduce((a, b) => a + b)]);
  });

  test("transactions that read by predicates are serializable", async () => {
    await using database = await open(predicateTables);
    expect(await phantomsOf(await Promise.all([0, 1, 0, 1].map(database.another)))).toEqual([]);
  });
}

export async function phantomsOf(sessions: readonly Session[], commitsEach = 25): Promise<string[]> {
  const history: Step[][] = [];
  const work = async (session: Session, seed: number) => {
    const random = seededRandom(seed + 1);
    for (let commits = 0; commits < commitsEach;) {
      const outcome = await outcomeOf(runPredicates(session, random, history));
      expect([0, 1213]).toContain(outcome);
      if (outcome === 0) commits++;
    }
  };
  await Promise.all(sessions.map(work));
  return findPhantoms(await committedSteps(sessions[0] as Session, history));
}
