import { expect, test } from "vitest";
import type { TestSession } from "../testing/open-database.ts";
import { errnoOf, leaseMs, type SimulatedCluster, type SimulatedServer, simulate } from "./testing/simulated-servers.ts";

const rowCount = 300;

function withTwoServers(run: (cluster: SimulatedCluster & Record<"a" | "b", SimulatedServer>) => Promise<void>): Promise<void> {
  return simulate(1, async (cluster) => {
    const [a, b] = await Promise.all([cluster.start(), cluster.start()]);
    const rows = Array.from({ length: rowCount }, (_, at) => `(${at + 1}, ${at + 1})`).join();
    await a.session.execute(`CREATE TABLE t (id INT PRIMARY KEY, v INT); CREATE TABLE other (id INT); INSERT INTO t VALUES ${rows}`);
    await run({ ...cluster, a, b });
  });
}

/** Starts a statement and stops its job at a fault point. */
async function pausedAt(point: string, server: SimulatedServer, sql: string): Promise<{ resume(): Promise<number> }> {
  const [reached, resumed] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  server.link.onStep = (at) => {
    if (at !== point) return;
    reached.resolve();
    return resumed.promise;
  };
  const outcome = errnoOf(server.session.execute(sql));
  await reached.promise;
  return {
    resume() {
      resumed.resolve();
      return outcome;
    },
  };
}

async function latestJob(session: TestSession) {
  const [id, , , , state, rows, , , detail] = (await session.query("ADMIN SHOW DDL JOBS 1"))[0] ?? [];
  return { id, state, rows, detail };
}

const indexNames = async (session: TestSession) => (await session.query("SHOW INDEX FROM t")).map((row) => row[2]);

test("a change is on every server when it returns, without waiting for a lease", () =>
  withTwoServers(async ({ a, b, world, start }) => {
    await (await start()).database[Symbol.asyncDispose]();
    const startMs = world.clock.monotonicMs();
    await a.session.execute("ALTER TABLE t ADD w INT DEFAULT 7");
    expect(world.clock.monotonicMs() - startMs).toBeLessThan(leaseMs / 4);
    expect(await b.session.query("SELECT w FROM t WHERE id = 1")).toEqual([["7"]]);
  }));

test("an index waits for an open transaction on its table, says so, and holds up nothing else", () =>
  withTwoServers(async ({ a, b, world }) => {
    const bystander = await a.database.connect();
    await b.session.execute("BEGIN; INSERT INTO t VALUES (1000, 1000)");
    const building = a.session.execute("CREATE INDEX v ON t (v)");
    await world.clock.sleep(3 * leaseMs);
    expect(await latestJob(bystander)).toMatchObject({ state: "running", detail: expect.stringContaining("an open transaction on") });
    await bystander.execute("UPDATE t SET v = 0 WHERE id = 1; CREATE TABLE IF NOT EXISTS t (id INT); DROP TABLE other");
    await b.session.execute("DELETE FROM t WHERE id = 2; COMMIT");
    await building;
    await b.session.execute("ADMIN CHECK TABLE t");
  }));

test("a frozen server cannot commit a row that lacks the new index", () =>
  withTwoServers(async ({ a, b }) => {
    const second = await b.database.connect();
    await second.execute("BEGIN; INSERT INTO t VALUES (1001, 1001)");
    const thaw = b.link.freeze();
    const inFlight = errnoOf(b.session.execute("INSERT INTO t VALUES (1000, 1000)"));
    await a.session.execute("CREATE INDEX v ON t (v)");
    thaw();
    expect([0, 8028]).toContain(await inFlight);
    await b.session.execute("INSERT INTO t VALUES (1002, 1002)");
    expect(await errnoOf(second.execute("COMMIT"))).toBe(8028);
    await a.session.execute("ADMIN CHECK TABLE t");
  }));

test("a transaction survives an outage longer than the lease if no schema change skipped its server", () =>
  withTwoServers(async ({ b, world }) => {
    await b.session.execute("BEGIN; DELETE FROM t WHERE id = 1");
    const thaw = b.link.freeze();
    await world.clock.sleep(3 * leaseMs);
    thaw();
    expect(await errnoOf(b.session.execute("DELETE FROM t WHERE id = 2; COMMIT"))).toBe(0);
  }));

test.each(["CREATE INDEX v ON t (v)", "ALTER TABLE t MODIFY v CHAR(9)", "TRUNCATE t"])("a snapshot older than %s is refused", (sql) =>
  withTwoServers(async ({ a, b }) => {
    await b.session.execute("BEGIN; SELECT * FROM other");
    await a.session.execute(sql);
    expect(await errnoOf(b.session.execute("SELECT id FROM t WHERE v = 1"))).toBe(1412);
  }),
);

test.each([
  ["ALTER TABLE t ADD w INT DEFAULT 1, ADD UNIQUE vw (v, w)", ["PRIMARY", "vw", "vw"]],
  ["ALTER TABLE t DROP PRIMARY KEY, ADD KEY (v)", ["v"]],
])("another server finishes %s, at whichever step its owner dies", async (sql, expected) => {
  let deaths = 0;
  for (let survived = 0; deaths === survived; survived++) {
    await withTwoServers(async ({ a, b, until }) => {
      const died = Promise.withResolvers<void>();
      let steps = 0;
      a.link.onStep = async () => {
        if (steps++ !== survived) return;
        deaths += 1;
        died.resolve(a.link.kill());
      };
      await Promise.race([a.session.execute(sql), died.promise]);
      await b.session.execute("UPDATE t SET v = -v WHERE id IN (1, 299)");
      await until(async () => (await latestJob(b.session)).state !== "running");
      expect(await latestJob(b.session)).toMatchObject({ state: "synced", rows: String(rowCount) });
      expect(await indexNames(b.session)).toEqual(expected);
      expect(await b.session.query("ADMIN CHECK TABLE t; SELECT COUNT(*), SUM(v < 0) FROM t")).toEqual([[String(rowCount), "2"]]);
    });
  }
  expect(deaths).toBeGreaterThan(10);
});

test("an owner that thaws after its successor has finished changes nothing, and reports success", () =>
  withTwoServers(async ({ a, b, until }) => {
    const job = await pausedAt("ddl:batch", a, "ALTER TABLE t DROP PRIMARY KEY");
    const thaw = a.link.freeze();
    const outcome = job.resume();
    await until(async () => (await latestJob(b.session)).state === "synced");
    thaw();
    expect(await outcome).toBe(0);
    expect(await a.session.query("SELECT COUNT(*) FROM t")).toEqual([[String(rowCount)]]);
  }));

test("commits with unknown outcomes copy no row twice", () =>
  withTwoServers(async ({ a, b, until }) => {
    const job = await pausedAt("ddl:allocate", a, "ALTER TABLE t DROP PRIMARY KEY");
    a.link.lostAnswerChance = 0.3;
    void job.resume();
    await until(async () => (await latestJob(b.session)).state === "synced");
    expect(await b.session.query("SELECT COUNT(*) FROM t")).toEqual([[String(rowCount)]]);
  }));

test.each([
  ["INSERT INTO t VALUES (0, 300)", 1062],
  ["INSERT INTO t VALUES (0, 300); DELETE FROM t WHERE id = 300", 0],
  ["INSERT INTO t VALUES (0, 300); UPDATE t SET v = 301 WHERE id = 300", 0],
])("a half-built unique index meets %s", (sql, errno) =>
  withTwoServers(async ({ a, b }) => {
    const job = await pausedAt("ddl:batch", a, "ALTER TABLE t ADD UNIQUE (v)");
    await b.session.execute(sql);
    expect(await job.resume()).toBe(errno);
    await b.session.execute("ADMIN CHECK TABLE t");
    expect(await errnoOf(b.session.execute("INSERT INTO t VALUES (-1, 300)"))).toBe(1062 - errno);
  }),
);

test("no row is skipped or replaced for a unique index that may yet be rolled back", () =>
  withTwoServers(async ({ a, b }) => {
    const job = await pausedAt("ddl:batch", a, "ALTER TABLE t ADD UNIQUE (v)");
    await b.session.execute("INSERT INTO t VALUES (0, 300), (-1, -1)");
    for (const sql of [
      "INSERT IGNORE INTO t VALUES (-2, -1)",
      "INSERT IGNORE INTO t VALUES (-2, -1) ON DUPLICATE KEY UPDATE v = 7",
      "UPDATE IGNORE t SET v = -1 WHERE id = 0",
      "REPLACE INTO t VALUES (-2, -1)",
    ])
      expect(await errnoOf(b.session.execute(sql)), sql).toBe(1062);
    await b.session.execute("INSERT IGNORE INTO t VALUES (0, -1)");
    expect(await job.resume()).toBe(1062);
    expect(await b.session.query("SELECT v FROM t WHERE id <= 0 ORDER BY id")).toEqual([["-1"], ["300"]]);
  }));

test("during a copy reads continue, and a write waits and lands in the new table", () =>
  withTwoServers(async ({ a, b }) => {
    const job = await pausedAt("ddl:batch", a, "ALTER TABLE t MODIFY v DECIMAL(9, 1)");
    expect(await b.session.query("BEGIN; SELECT v FROM t WHERE id = 1")).toEqual([["1"]]);
    // The job will wait for this transaction, which therefore cannot wait for the job.
    expect(await errnoOf(b.session.execute("DELETE FROM t"))).toBe(1213);
    const write = b.session.execute("UPDATE t SET v = 0.5 WHERE id = 1");
    expect(await job.resume()).toBe(0);
    await write;
    expect(await a.session.query("SELECT v FROM t WHERE id = 1")).toEqual([["0.5"]]);
  }));

test.each(["DROP TABLE t", "CREATE INDEX v ON t (v)", "ALTER TABLE t MODIFY v TEXT"])("%s gives up after lock_wait_timeout", (sql) =>
  withTwoServers(async ({ a, b }) => {
    await b.session.execute("BEGIN; SELECT * FROM t");
    expect(await errnoOf(a.session.execute(`SET lock_wait_timeout = 3; ${sql}`))).toBe(1205);
    await a.session.execute("DELETE FROM t WHERE id = 1");
    await b.session.execute("DELETE FROM t WHERE id = 2; COMMIT");
    await a.session.execute(sql);
  }),
);

test.each([
  ["ADMIN CANCEL DDL JOBS", 8214],
  ["KILL QUERY", 1317],
])("%s rolls back a running job", (command, errno) =>
  withTwoServers(async ({ a, b, until }) => {
    const job = await pausedAt("ddl:batch", a, "ALTER TABLE t ADD w INT, ADD KEY (v)");
    const operator = await a.database.connect();
    await operator.execute(`${command} ${command === "KILL QUERY" ? a.session.id : (await latestJob(operator)).id}`);
    await until(async () => (await latestJob(b.session)).state === "rollingback");
    expect(await job.resume()).toBe(errno);
    await until(async () => (await latestJob(b.session)).state === "cancelled");
    await b.session.execute("UPDATE t SET v = -v; ALTER TABLE t ADD w INT DEFAULT 3, ADD KEY (v); ADMIN CHECK TABLE t");
    expect(await b.session.query("SELECT DISTINCT w FROM t")).toEqual([["3"]]);
  }),
);

test("a transaction that holds up a rename may still use the rename's other table", () =>
  withTwoServers(async ({ a, b, world }) => {
    await b.session.execute("BEGIN; DELETE FROM t");
    const swap = a.session.execute("RENAME TABLE t TO spare, other TO t, spare TO other");
    await world.clock.sleep(leaseMs);
    await b.session.execute("INSERT INTO other VALUES (5); COMMIT");
    await swap;
    expect(await b.session.query("SELECT * FROM t")).toEqual([["5"]]);
  }));

test("a new foreign key waits for writers of the parent", () =>
  withTwoServers(async ({ a, b, world }) => {
    await b.session.execute("INSERT INTO other VALUES (1); BEGIN; DELETE FROM t WHERE id = 1");
    const adding = errnoOf(a.session.execute("ALTER TABLE other ADD FOREIGN KEY (id) REFERENCES t (id)"));
    await world.clock.sleep(leaseMs);
    await b.session.execute("COMMIT");
    expect(await adding).toBe(1452);
  }));

test("of two servers that make the same change at once, exactly one succeeds", () =>
  withTwoServers(async ({ a, b }) => {
    const race = async (sql: string) => new Set(await Promise.all([a, b].map(({ session }) => errnoOf(session.execute(sql)))));
    expect(await race("CREATE DATABASE shop")).toEqual(new Set([0, 1007]));
    expect(await race("CREATE TABLE shop.t (id INT)")).toEqual(new Set([0, 1050]));
    expect(await race("ALTER TABLE t ADD w INT")).toEqual(new Set([0, 1060]));
    expect(await race("DROP DATABASE shop")).toEqual(new Set([0, 1008]));
  }));

test("CREATE TABLE … SELECT shows its table only when complete, and never to an older snapshot", () =>
  withTwoServers(async ({ a, b }) => {
    await b.session.execute("BEGIN; SELECT * FROM other");
    const job = await pausedAt("ddl:batch", a, "CREATE TABLE u SELECT * FROM t");
    expect(await errnoOf(b.session.execute("SELECT * FROM u"))).toBe(1146);
    expect(await job.resume()).toBe(0);
    expect(await errnoOf(b.session.execute("SELECT * FROM u"))).toBe(1412);
    expect(await b.session.query("ROLLBACK; SELECT COUNT(*) FROM u")).toEqual([[String(rowCount)]]);
  }));

test("CREATE TABLE … SELECT leaves nothing behind when its owner dies", () =>
  withTwoServers(async ({ a, b, until }) => {
    await pausedAt("ddl:batch", a, "CREATE TABLE u SELECT * FROM t");
    await a.link.kill();
    await until(async () => (await latestJob(b.session)).state === "rollback done");
    expect(await b.session.execute("CREATE TABLE u SELECT * FROM t")).toMatchObject({ affectedRows: rowCount });
  }));

test("a lowered AUTO_INCREMENT stays above the rows of a transaction that was still open", () =>
  withTwoServers(async ({ a, b, world }) => {
    await b.session.execute("CREATE TABLE u (id SERIAL) AUTO_INCREMENT 900; BEGIN; INSERT INTO u VALUES (40)");
    const lowering = a.session.execute("ALTER TABLE u AUTO_INCREMENT 1");
    await world.clock.sleep(leaseMs);
    await b.session.execute("COMMIT");
    await lowering;
    expect(await b.session.execute("INSERT INTO u VALUES ()")).toMatchObject({ insertId: 41 });
  }));
