import { expect, test } from "vitest";
import { errnoOf, leaseMs, simulate } from "../ddl/testing/simulated-servers.ts";

const tables = "CREATE TABLE t (id INT PRIMARY KEY, n INT); CREATE TABLE u (n INT); INSERT INTO t VALUES (1, 0)";

test.each([1, 2, 3])("no session on any server sees or disturbs the steps between LOCK and UNLOCK, seed %i", (seed) =>
  simulate(seed, async ({ start }) => {
    const [first, second] = [await start(), await start()];
    await first.session.execute(tables);
    const work = [
      "LOCK TABLES t WRITE; SELECT n INTO @n FROM t; UPDATE t SET n = -1; UPDATE t SET n = @n + 1; UNLOCK TABLES",
      "UPDATE t SET n = n + 1",
      "BEGIN; UPDATE t SET n = n + 1; DO SLEEP(0.05); COMMIT",
      "INSERT INTO u SELECT n FROM t WHERE n < 0",
    ];
    const repeat = async (server: typeof first, sql: string) => {
      const session = await server.database.connect();
      for (let round = 0; round < 5; round++) await session.execute(sql);
    };
    await Promise.all([first, second].flatMap((server) => work.map((sql) => repeat(server, sql))));
    expect(await first.session.query("SELECT n, (SELECT COUNT(*) FROM u) FROM t")).toEqual([["30", "0"]]);
  }),
);

test("a waiting lock lets an older transaction finish, and keeps new ones out", () =>
  simulate(1, async ({ start, world }) => {
    const [first, second] = [await start(), await start()];
    await first.session.execute(`${tables}; BEGIN; SELECT * FROM t`);
    const locking = second.session.query("LOCK TABLES t WRITE, u WRITE; SELECT COUNT(*) FROM u");
    await world.clock.sleep(leaseMs);
    const late = await first.database.connect();
    expect(await errnoOf(late.execute("SET lock_wait_timeout = 1; SELECT * FROM u"))).toBe(1205);
    await first.session.execute("INSERT INTO u VALUES (1); COMMIT");
    expect(await locking).toEqual([["1"]]);
  }));

test("a transaction that one lock waits for does not wait for another", () =>
  simulate(1, async ({ start, world }) => {
    const [first, second] = [await start(), await start()];
    await first.session.execute(`${tables}; BEGIN; SELECT * FROM t`);
    await (await second.database.connect()).execute("LOCK TABLES u WRITE");
    const locking = second.session.execute("LOCK TABLES t WRITE");
    await world.clock.sleep(leaseMs);
    expect(await errnoOf(first.session.execute("SELECT * FROM u"))).toBe(1213);
    await locking;
  }));

test("a lock that times out leaves nothing behind, and a new server honors an old lock", () =>
  simulate(1, async ({ start }) => {
    const [first, second] = [await start(), await start()];
    await first.session.execute(`${tables}; BEGIN; DELETE FROM t`);
    expect(await errnoOf(second.session.execute("SET lock_wait_timeout = 1; LOCK TABLES t READ, u READ"))).toBe(1205);
    await first.session.execute("LOCK TABLES u WRITE");
    const third = await start();
    await third.session.execute("SET lock_wait_timeout = 1; INSERT INTO t VALUES (2, 0)");
    expect(await errnoOf(third.session.execute("SELECT * FROM u"))).toBe(1205);
  }));

test("the locks of a frozen server end with its lease, and their holder is disconnected", () =>
  simulate(1, async ({ start, until }) => {
    const [first, second] = [await start(), await start()];
    await first.session.execute(`${tables}; LOCK TABLES t WRITE`);
    const thaw = first.link.freeze();
    await second.session.execute("UPDATE t SET n = 1; LOCK TABLES t READ");
    thaw();
    await until(() => !first.database.service.sessions.has(first.session.id));
    expect(await (await first.database.connect()).query("SELECT n FROM t")).toEqual([["1"]]);
  }));

test.each([
  ["parent READ", "other", "INSERT INTO t SELECT id, 0 FROM parent", 0],
  ["parent READ", "other", "LOCK TABLES parent READ", 0],
  ["parent READ", "other", "UPDATE parent SET id = 2", 1205],
  ["parent READ", "other", "ALTER TABLE parent ADD n INT", 1205],
  ["parent READ", "holder", "DELETE FROM parent", 1099],
  ["child WRITE", "holder", "INSERT INTO child VALUES (2); ALTER TABLE child ADD n INT", 0],
  ["child WRITE", "other", "DELETE FROM parent", 1205],
  ["child WRITE", "other", "LOCK TABLES t WRITE; SELECT * FROM child", 1100],
  ["seen WRITE", "other", "LOCK TABLES u READ", 1205],
  ["u WRITE; TRUNCATE u; COMMIT", "other", "SELECT * FROM seen", 1205],
] as const)("after LOCK TABLES %s, the %s session's %s gives %i", (locks, who, sql, errno) =>
  simulate(1, async ({ start }) => {
    const [holder, other] = [(await start()).session, (await start()).session];
    await other.execute(`${tables}; CREATE VIEW seen AS SELECT n FROM u; CREATE TABLE parent (id INT PRIMARY KEY);
      CREATE TABLE child (id INT REFERENCES parent (id) ON DELETE CASCADE); INSERT INTO parent VALUES (2); SET lock_wait_timeout = 1`);
    const state = await holder.query(`LOCK TABLES ${locks}; SELECT state FROM information_schema.processlist`);
    expect(state).toEqual([["locking tables"]]);
    expect(await errnoOf({ holder, other }[who].execute(sql))).toBe(errno);
  }),
);
