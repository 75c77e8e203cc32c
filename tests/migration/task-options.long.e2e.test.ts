/** Task options and source states that no other test covers with real processes. Each test has a task and a schema of the same name. */
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { type LiveFixture, patience, startLiveFixture } from "./live-fixture.ts";
import { untilApplied } from "./migrate.ts";

let live: LiveFixture;
const started: string[] = [];
beforeAll(async () => {
  live = await startLiveFixture();
}, 300_000);
afterAll(() => live[Symbol.asyncDispose]());
afterEach(async () => {
  for (const name of started.splice(0)) await live.dmctl("stop-task", name);
});

async function ok(...args: string[]): Promise<void> {
  const output = await live.dmctl(...args);
  expect(output, output).toContain('"result": true');
  expect(output, output).not.toContain('"result": false');
}

/** `instance` adds to the source's entry, and `more` to the task. */
async function start(name: string, instance: object = {}, more: Record<string, object | string> = {}): Promise<void> {
  started.push(name);
  const rules = { "filter-rules": Object.keys(more["filters"] ?? {}), "route-rules": Object.keys(more["routes"] ?? {}) };
  const instances = [{ "source-id": "src", "block-allow-list": "b", ...rules, ...instance }];
  await ok("start-task", await live.file(name, ["*"], { "mysql-instances": instances, ...more }));
}

const create = (name: string, sql: string) => `CREATE DATABASE ${name}; USE ${name}; ${sql}`;
const converged = (name: string) => live.applied(name).then(() => live.expectEqual(name));
const shows = (name: string, text: string) => expect.poll(() => live.dmctl("query-status", name), patience).toContain(text);
const incremental = { "task-mode": "incremental" };

async function sourceEnd(): Promise<{ readonly meta: object }> {
  const [row] = await live.from.query("SHOW MASTER STATUS");
  return { meta: { "binlog-name": row?.["File"], "binlog-pos": Number(row?.["Position"]) } };
}

test("a start by file and offset gets its GTIDs, also in a log with gaps and several domains", async () => {
  await live.from.query("SET gtid_domain_id = 7, gtid_seq_no = 500; CREATE DATABASE before_gaps; SET gtid_domain_id = 0");
  const position = await sourceEnd();
  await live.from.query(create("gaps", "CREATE TABLE t (id INT); SET gtid_seq_no = 90000; INSERT t VALUES (1)"));
  await start("gaps", position, incremental);
  await converged("gaps");
  expect(String((await live.cluster.subtask("gaps"))?.sync?.["syncerBinlogGtid"])).toMatch(/0-\d+-90000,7-\d+-500/);
});

test("hundreds of tables survive kill -9, with asynchronous checkpoints and an HTTP proxy setting that leads nowhere", async () => {
  const each = (sql: (table: string) => string) => Array.from({ length: 200 }, (_, at) => sql(`many.t${at}`)).join(";");
  await live.from.query(`CREATE DATABASE many; ${each((table) => `CREATE TABLE ${table} (id INT PRIMARY KEY) SELECT 1 id`)}`);
  await start("many", { syncer: { "checkpoint-flush-interval": 1 } }, { experimental: { "async-checkpoint-flush": true } });
  await untilApplied(live.cluster, live.source, "many", 300_000);
  await live.from.query(each((table) => `INSERT ${table} VALUES (2)`));
  await live.cluster.workers[0]?.kill("SIGKILL");
  await live.from.query(each((table) => `UPDATE ${table} SET id = id + 2`));
  // The port is that of the test's target database, which speaks no HTTP.
  process.env["http_proxy"] = `http://127.0.0.1:${live.target.port}`;
  live.cluster.workers[0]?.restart();
  delete process.env["http_proxy"];
  await converged("many");
}, 600_000);

test("a pause waits for the end of the transaction that is being applied", async () => {
  await live.from.query(create("whole", "CREATE TABLE t (id INT PRIMARY KEY, v TEXT)"));
  await start("whole");
  await live.applied("whole");
  // The last row waits for this lock, after the first batch is committed.
  await live.to.query("BEGIN; INSERT whole.t VALUES (9000, '')");
  await live.from.query("INSERT whole.t SELECT seq, REPEAT('x', 50) FROM whole.seq_1_to_9000");
  await expect.poll(() => live.target.sql("SELECT 1 FROM whole.t WHERE id = 8000"), patience).toHaveLength(1);
  const paused = ok("pause-task", "whole");
  await shows("whole", '"stage": "Pausing"');
  await live.to.query("ROLLBACK");
  await paused;
  expect(await live.to.query("SELECT COUNT(*) n FROM whole.t")).toEqual([{ n: "9000" }]);
});

test("a task that is waiting for a lock in the target can be stopped", async () => {
  await live.from.query(create("held", "CREATE TABLE t (id INT PRIMARY KEY) SELECT 1 id"));
  await start("held");
  await live.applied("held");
  await live.to.query("BEGIN; SELECT * FROM held.t FOR UPDATE");
  await live.from.query("DELETE FROM held.t");
  await expect
    .poll(() => live.to.query("SELECT 1 FROM information_schema.PROCESSLIST WHERE INFO LIKE 'DELETE%'"), patience)
    .toHaveLength(1);
  await live.dmctl("stop-task", "held");
  await expect.poll(async () => (await live.dmctl("query-status", "-s", "src")).includes('"held"'), patience).toBe(false);
  await live.to.query("ROLLBACK");
  await start("held");
  await converged("held");
});

test("rows are found by the target's keys, and its extra columns keep their values", async () => {
  await live.from.query(create("wider", "CREATE TABLE t (id INT PRIMARY KEY, code INT NOT NULL, v INT)"));
  await live.to.query(create("wider", "CREATE TABLE t (extra INT DEFAULT 9, id INT, code INT PRIMARY KEY, v INT)"));
  await start("wider", await sourceEnd(), { ...incremental, accept: ["26107:wider.t"] });
  await live.from.query("INSERT wider.t VALUES (1, 10, 0), (2, 20, 0), (3, 30, 0)");
  await live.applied("wider");
  await live.to.query("UPDATE wider.t SET extra = 5");
  await live.from.query("UPDATE wider.t SET id = 7, v = 1 WHERE id = 1; DELETE FROM wider.t WHERE id = 2");
  await live.applied("wider");
  expect(await live.to.query("SELECT CONCAT_WS(' ', extra, id, code, v) r FROM wider.t")).toEqual([{ r: "5 7 10 1" }, { r: "5 3 30 0" }]);
});

test("binlog-schema update supplies a structure that neither server has any more", async () => {
  await live.from.query(create("past", "CREATE TABLE t (id INT PRIMARY KEY, a INT)"));
  await live.to.query(create("past", "CREATE TABLE t (id INT PRIMARY KEY, extra INT, a INT)"));
  const position = await sourceEnd();
  await live.from.query(`SET GLOBAL binlog_row_metadata = NO_LOG; FLUSH TABLES; INSERT past.t VALUES (1, 2);
    SET GLOBAL binlog_row_metadata = FULL; SET sql_log_bin = 0; DROP TABLE past.t; SET sql_log_bin = 1`);
  await start("past", position, { ...incremental, accept: ["26107:past.t", "26173:past.*"] });
  await shows("past", '"stage": "Paused"');
  const file = await live.cluster.writeFile("past.sql", "CREATE TABLE t (id INT PRIMARY KEY, a INT)");
  await ok("binlog-schema", "update", "past", "past", "t", file, "-s", "src");
  await live.applied("past");
  expect(await live.to.query("SELECT * FROM past.t")).toEqual([{ id: "1", extra: null, a: "2" }]);
});

test("GBK text, odd SQL modes, strict collations and dropped indexed columns", async () => {
  await live.from.query(create("modes", "CREATE TABLE g (id VARCHAR(9) CHARSET gbk PRIMARY KEY) SELECT _gbk x'815c' id"));
  await start("modes", {}, { collation_compatible: "strict" });
  await live.applied("modes");
  await live.from.query(String.raw`INSERT modes.g VALUES (_gbk x'b0a1955c'); UPDATE modes.g SET id = CONCAT(id, _gbk x'd6d0');
    SET sql_mode = 'ANSI_QUOTES,NO_BACKSLASH_ESCAPES,NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES'`);
  await live.from.query(String.raw`CREATE TABLE "modes"."t" (id INT AUTO_INCREMENT KEY, d DATE, v CHAR(3) CHARSET latin1 DEFAULT '\', k INT, KEY (k), KEY (d, k));
    INSERT modes.t (id, d) VALUES (0, '2024-02-31'); ALTER TABLE modes.t DROP k; INSERT modes.t (d) VALUES (0); SET sql_mode = DEFAULT`);
  await converged("modes");
  expect(await live.to.query("SHOW CREATE TABLE modes.t")).toEqual(await live.from.query("SHOW CREATE TABLE modes.t"));
});

test("all four kinds of expression filter, in the task's time zone", async () => {
  await live.from.query(create("sieve", "CREATE TABLE t (id INT PRIMARY KEY, v TEXT, seen TIMESTAMP DEFAULT '2024-01-01 05:00:00')"));
  const table = { schema: "sieve", table: "t" };
  const filters = {
    a: { ...table, "insert-value-expr": "SHA1(v) = SHA1('no') AND EXTRACT(HOUR FROM seen) = 8" },
    b: { ...table, "update-old-value-expr": "v = 'old'", "update-new-value-expr": "(id, v) IN ((2, 'new'))" },
    c: { ...table, "delete-value-expr": "seen < NOW() AND id = 3" },
  };
  await start("sieve", { "expression-filters": Object.keys(filters) }, { timezone: "+08:00", "expression-filter": filters });
  await live.applied("sieve");
  await live.from.query(`INSERT sieve.t (id, v) VALUES (1, 'no'), (2, 'old'), (3, 'old'), (4, 'old');
    UPDATE sieve.t SET v = 'new' WHERE id > 1; DELETE FROM sieve.t WHERE id > 2`);
  await live.applied("sieve");
  expect(await live.to.query("SELECT CONCAT(id, v) r FROM sieve.t")).toEqual([{ r: "2old" }, { r: "3new" }]);
});

test("ignored DDL leaves the structure usable, and an incompatible one stops the task until it is skipped", async () => {
  await live.from.query(create("guard", "CREATE TABLE t (id INT PRIMARY KEY, v INT)"));
  const filters = {
    index: { "schema-pattern": "guard", events: ["create index"], action: "Ignore" },
    loss: { "schema-pattern": "guard", events: ["incompatible ddl changes"], action: "Error" },
  };
  await start("guard", {}, { filters });
  await live.applied("guard");
  await live.from.query("CREATE INDEX k ON guard.t (v); INSERT guard.t VALUES (1, 1); TRUNCATE guard.t; INSERT guard.t VALUES (2, 2)");
  await shows("guard", "TRUNCATE");
  await ok("binlog", "skip", "guard");
  await live.applied("guard");
  expect(await live.ids("guard.t")).toEqual([1, 2]);
  expect(await live.to.query("SHOW INDEX FROM guard.t")).toHaveLength(1);
});

test("case-sensitive routes tell apart tables that differ only in case", async () => {
  await live.from.query(create("cases", "CREATE TABLE t (id INT KEY) SELECT 1 id; CREATE TABLE T (id INT KEY) SELECT 2 id"));
  const routes = { r: { "schema-pattern": "cases", "table-pattern": "T", "target-schema": "cases", "target-table": "upper" } };
  await start("cases", {}, { routes, "case-sensitive": "true" });
  await live.from.query("INSERT cases.t VALUES (3); INSERT cases.T VALUES (4)");
  await live.applied("cases");
  expect([await live.ids("cases.t"), await live.ids("cases.upper")]).toEqual([
    [1, 3],
    [2, 4],
  ]);
});

test.each([
  ["replace", "logical", "1"],
  ["ignore", "physical", "0"],
])("on-duplicate-logical %s with import-mode %s", async (name, mode, kept) => {
  const schema = `twice_${name}`;
  await live.from.query(create(schema, "CREATE TABLE t (id INT KEY, v INT); INSERT t VALUES (1, 1), (2, 1)"));
  await live.to.query(create(schema, "CREATE TABLE t (id INT KEY, v INT); INSERT t VALUES (1, 0)"));
  await start(
    schema,
    { loader: { "on-duplicate-logical": name, "import-mode": mode } },
    { "task-mode": "full", accept: ["26113", "34035"] },
  );
  await shows(schema, '"stage": "Finished"');
  expect(await live.to.query(`SELECT v FROM ${schema}.t`)).toEqual([{ v: kept }, { v: "1" }]);
});

test("import-mode import-into runs as the usual copy, and needs no shared folder", async () => {
  await live.from.query(create("imported", "CREATE TABLE t (id INT KEY); INSERT t VALUES (1)"));
  const instance = { loader: { "import-mode": "import-into" } };
  const instances = [{ "source-id": "src", "block-allow-list": "b", ...instance }];
  const checked = await live.dmctl("check-task", await live.file("imported", ["*"], { "mysql-instances": instances }));
  expect(checked).toContain("import-mode import-into runs as the usual copy");
  await start("imported", instance);
  await converged("imported");
});

test.each([false, true])(
  "a target that compares keys by their bytes follows a source that ignores case (safe mode: %s)",
  async (isSafe) => {
    const name = `bytes_${isSafe}`;
    const table = (collation: string) => `CREATE TABLE t (k VARCHAR(9) COLLATE ${collation} KEY, v INT)`;
    await live.from.query(create(name, `${table("utf8mb4_general_ci")}; INSERT t VALUES ('a', 1), ('b', 1), ('c', 1)`));
    await live.to.query(create(name, table("utf8mb4_bin")));
    await start(name, { syncer: { "safe-mode": isSafe } }, { accept: [`26107:${name}.t`] });
    await live.applied(name);
    await live.from.query("UPDATE t SET k = 'A' WHERE k = 'a'; REPLACE t VALUES ('B', 2); DELETE FROM t WHERE k = 'C'");
    await live.applied(name);
    expect((await live.to.query(`SELECT CONCAT(k, v) r FROM ${name}.t ORDER BY k`)).map(({ r }) => r)).toEqual(["A1", "B2"]);
  },
);

test("a unit that cannot be opened pauses with the reason, and starts by itself once it can", async () => {
  await live.from.query(create("opened", "CREATE TABLE t (id INT KEY)"));
  await live.to.query("CREATE USER opener IDENTIFIED BY 'pw'; GRANT ALL ON *.* TO opener");
  await start("opened", {}, { "target-database": { host: live.target.host, port: live.target.port, user: "opener", password: "pw" } });
  await live.applied("opened");
  await ok("pause-task", "opened");
  await live.to.query("ALTER USER opener ACCOUNT LOCK");
  await live.dmctl("resume-task", "opened");
  await expect.poll(() => live.why("opened"), patience).toMatch(/Paused.*error 10006.*account is locked/s);
  expect(await live.why("opened")).not.toMatch(/blocked: .code=/);
  await live.to.query("ALTER USER opener ACCOUNT UNLOCK");
  await live.from.query("INSERT opened.t VALUES (1)");
  await expect.poll(() => live.ids("opened.t"), patience).toEqual([1]);
});

test("a source that comes back with another server id neither repeats nor loses rows of its relay log", async () => {
  await live.from.query(create("turned", "CREATE TABLE t (id INT)"));
  await ok("start-relay", "-s", "src");
  await start("turned", {}, { accept: ["36193"] });
  await live.from.query("INSERT turned.t VALUES (1)");
  await converged("turned");
  await ok("pause-relay", "-s", "src");
  await live.from.query("SET GLOBAL server_id = 4711; SET SESSION server_id = 4711; INSERT turned.t VALUES (2); FLUSH BINARY LOGS");
  await ok("resume-relay", "-s", "src");
  await live.from.query("INSERT turned.t VALUES (3)");
  await live.applied("turned");
  expect(await live.ids("turned.t")).toEqual([1, 2, 3]);
  await ok("stop-relay", "-s", "src");
});

test("safe mode replays changes that the target has, and deletes no children of a row that it rewrites", async () => {
  const tables = create(
    "again",
    "CREATE TABLE p (id INT KEY, v INT); CREATE TABLE c (id INT KEY, p INT, FOREIGN KEY (p) REFERENCES p (id) ON DELETE CASCADE)",
  );
  const both = (sql: string) => Promise.all([live.from.query(sql), live.to.query(sql)]);
  await both(`${tables}; INSERT p VALUES (1, 0); INSERT c VALUES (1, 1)`);
  const position = await sourceEnd();
  await both("UPDATE again.p SET v = 1; INSERT again.p VALUES (2, 0); INSERT again.c VALUES (2, 2); UPDATE again.p SET v = 2");
  await start("again", { ...position, syncer: { "safe-mode": true } }, { ...incremental, accept: ["36173:again.p"] });
  await converged("again");
});

test("a worker's metrics follow its task, and the target's session variables apply", async () => {
  await live.from.query(create("shown", "CREATE TABLE t (id INT KEY, wait INT)"));
  await live.to.query(
    create(
      "shown",
      "CREATE TABLE t (id INT KEY, wait INT); CREATE TRIGGER w BEFORE INSERT ON t FOR EACH ROW SET NEW.wait = @@lock_wait_timeout",
    ),
  );
  const { host, port, user, password } = live.target;
  await start(
    "shown",
    {},
    { "target-database": { host, port, user, password, session: { lock_wait_timeout: "77" } }, accept: ["26112:shown.t", "36174:shown.t"] },
  );
  await live.from.query("INSERT shown.t VALUES (1, 0)");
  await live.applied("shown");
  expect(await live.to.query("SELECT wait FROM shown.t")).toEqual([{ wait: "77" }]);
  const metrics = async () => (await fetch(`http://${live.cluster.workers[0]?.address}/metrics`)).text();
  expect(await metrics()).toMatch(/^dm_worker_task_state\{.*task="shown".*\} 2$/m);
  await ok("pause-task", "shown");
  expect(await metrics()).toMatch(/^dm_worker_task_state\{.*task="shown".*\} 3$/m);
});

test("the binlog's file number passes 999999, with and without a relay log", async () => {
  await live.from.query(`RESET MASTER TO 999999; ${create("far", "CREATE TABLE t (id INT)")}`);
  await start("far");
  await live.applied("far");
  await ok("start-relay", "-s", "src");
  for (const id of [1, 2]) {
    await live.from.query(`INSERT far.t VALUES (${id}); FLUSH BINARY LOGS; INSERT far.t VALUES (${id})`);
    await converged("far");
    await ok("pause-task", "far");
    await ok("resume-task", "far");
  }
  await expect.poll(async () => (await live.cluster.subtask("far"))?.sync, patience).toMatchObject({ binlogType: "local" });
  await ok("purge-relay", "-s", "src", "-f", String((await live.from.query("SHOW MASTER STATUS"))[0]?.["File"]));
  await ok("stop-relay", "-s", "src");
  await live.from.query("INSERT far.t VALUES (3)");
  await converged("far");
});
