import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { nodeWorld, seededRandom } from "@skein/base";
import { openSql, startMariadb, startMysql } from "@skein/servers";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { parseSource } from "../../packages/migration/src/config/source-yaml.ts";
import type { SubtaskConfig } from "../../packages/migration/src/config/subtask-config.ts";
import { makeSubtasks, parseTask } from "../../packages/migration/src/config/task-yaml.ts";
import { openUnit } from "../../packages/migration/src/worker/open-unit.ts";
import { endpointOf, openSqlCluster } from "../support/sql-cluster.ts";
import { type LiveFixture, patience, startLiveFixture } from "./live-fixture.ts";

describe.each([
  { name: "MariaDB by position", start: startMariadb, gtid: false },
  { name: "MySQL by GTID", start: startMysql, gtid: true },
])("$name", (options) => {
  let live: LiveFixture;
  beforeAll(async () => {
    live = await startLiveFixture(options);
  });
  afterAll(() => live[Symbol.asyncDispose]());

  async function begin(name: string, statements = "DO 0") {
    await live.from.query(
      `CREATE DATABASE ${name}; USE ${name}; CREATE TABLE a (id INT PRIMARY KEY); INSERT INTO a VALUES (1); ${statements}`,
    );
    await live.must("start-task", await live.file(name, ["a"]));
    await live.applied(name);
  }

  test("additions under writes and DDL survive kills and stop-task at random moments", async () => {
    const { must, file, cluster } = live;
    const tables = ["t1", "t2", "t3", "t4", "t5"];
    await begin("grow", tables.map((table, at) => `CREATE TABLE ${table} (id INT ${at % 2 ? "PRIMARY KEY" : ""})`).join(";"));
    const random = seededRandom(1, "kills");
    {
      await using _ = await live.write((n) =>
        n % 97 === 0
          ? `ALTER TABLE grow.${tables[n % 5]} ADD c${n} INT DEFAULT ${n}`
          : `BEGIN; ${["a", ...tables].map((t) => `INSERT INTO grow.${t} (id) VALUES (${n}); DELETE FROM grow.${t} WHERE id = ${n - 300};`).join("")} COMMIT`,
      );
      for (let count = 1; count <= tables.length; count++) {
        const path = await file("grow", ["a", ...tables.slice(0, count)]);
        await must("update-task", path);
        if (count === 3) {
          await must("stop-task", "grow");
          await must("start-task", path);
        } else {
          await cluster.world.clock.sleep(random.float() * 900);
          await cluster.workers[0]?.kill("SIGKILL");
          cluster.workers[0]?.restart();
        }
        await expect.poll(() => live.why("grow"), patience).toMatch(/Running, Sync \(lag.*nothing blocks it/s);
        await expect.poll(() => live.to.query("SELECT id FROM dm_meta.grow_former_scope"), patience).toEqual([]);
      }
    }
    await live.applied("grow");
    await live.expectEqual("grow");
  });

  test("a crash at each step of an addition loses and repeats nothing", async () => {
    await begin("steps", "CREATE TABLE b (id INT); INSERT INTO b VALUES (1), (1)");
    await live.must("pause-task", "steps");
    const path = await live.file("steps", ["a", "b"]);
    await live.must("update-task", path);
    const source = parseSource(`flavor: ${live.source.family}\n${await readFile(join(live.cluster.folder, "src.yaml"), "utf8")}`);
    const config = makeSubtasks(parseTask(await readFile(path, "utf8")), new Map([["src", source]]))[0] as SubtaskConfig;
    const start = { startTime: "", safeModeDurationMs: null, waitTimeOnStopMs: 0 };
    {
      await using _ = await live.write((n) => `INSERT INTO steps.a VALUES (${n}); INSERT INTO steps.b VALUES (${n % 3})`);
      for (const point of ["live:copied", "live:level", "live:joined"]) {
        const crash = new AbortController();
        const { signal } = crash;
        const at = async (name: string) => {
          if (name === point) crash.abort(new Error(point));
          signal.throwIfAborted();
        };
        const real = nodeWorld();
        const world = { ...real, faults: { ...real.faults, at } };
        await using unit = await openUnit("sync", {
          world,
          config,
          start,
          signal,
          worker: point,
          flagsUsed: async () => {},
          streamId: async () => 99,
        });
        await expect(unit.run(signal)).rejects.toThrow(point);
      }
    }
    await live.must("resume-task", "steps");
    await live.applied("steps");
    await live.expectEqual("steps");
  });

  test("an addition can be taken back, and a table that was removed is copied afresh", async () => {
    const { must, file, from, to } = live;
    await begin("undo_it", "CREATE TABLE b LIKE a; INSERT INTO b VALUES (1), (2)");
    const update = async (...tables: string[]) => must("update-task", await file("undo_it", tables, { accept: ["26112:undo_it.b"] }));
    await to.query(
      "CREATE TABLE undo_it.b (id INT PRIMARY KEY); CREATE TRIGGER undo_it.no BEFORE INSERT ON undo_it.b FOR EACH ROW SIGNAL SQLSTATE '45000'",
    );
    await update("a", "b");
    await expect.poll(() => live.why("undo_it"), patience).toMatch(/Running.*added tables failed/s);
    expect(await live.dmctl("query-status", "undo_it")).toMatch(/"warnings".*1644/s);
    for (const column of ["x", "y"]) {
      await update("a");
      await from.query(`ALTER TABLE undo_it.b ADD ${column} INT FIRST; DELETE FROM undo_it.b WHERE id = 1`);
      await live.applied("undo_it");
      await to.query("DROP TABLE undo_it.b");
      await update("a", "b");
      await live.applied("undo_it");
      await from.query(`UPDATE undo_it.b SET ${column} = 5`);
      await live.applied("undo_it");
      await live.expectEqual("undo_it");
    }
  });

  test("routes and filters change in place; a dry run and a refused update change nothing", async () => {
    const { must, file, from, ids } = live;
    await begin(
      "move",
      "CREATE TABLE b LIKE a; INSERT INTO b VALUES (9); CREATE TABLE c (id INT, FOREIGN KEY (id) REFERENCES a (id) ON DELETE CASCADE)",
    );
    await expect(must("update-task", await file("move", ["a", "c"]))).rejects.toThrow("code=38152");
    const routes = { r: { "schema-pattern": "move", "table-pattern": "*", "target-schema": "move", "target-table": "moved" } };
    expect(await must("update-task", await file("move", ["a"], { routes }), "--dry-run")).toContain("stop replicating `move`.`a`");
    await from.query("INSERT INTO move.a VALUES (2)");
    await live.applied("move");
    await must("update-task", await file("move", ["a"], { routes }));
    await live.applied("move");
    const filters = { f: { "schema-pattern": "move", "table-pattern": "a", events: ["delete"], action: "Ignore" } };
    await must("update-task", await file("move", ["a", "b"], { routes, filters }));
    await from.query("DELETE FROM move.a; INSERT INTO move.a VALUES (3)");
    await live.applied("move");
    expect(await ids("move.a")).toEqual([1, 2]);
    expect(await ids("move.moved")).toEqual([1, 2, 3, 9]);
  });

  test("--until takes a position and the source's local time, and reports an end that was passed", async () => {
    const { must, from, ids, why } = live;
    await begin("ends");
    const path = await live.file("ends", ["a"]);
    const endsWith = async (until: string, outcome: string) => {
      await must("update-task", path, "--until", until);
      await must("resume-task", "ends");
      await expect.poll(() => why("ends"), patience).toContain(outcome);
      return ids("ends.a");
    };
    const time = async (seconds: number) => (await from.query(`SELECT NOW() + INTERVAL ${seconds} SECOND AS t`))[0]?.["t"] ?? "";
    await must("pause-task", "ends");
    await from.query("INSERT INTO ends.a VALUES (2)");
    const [end] = await from.query("SHOW MASTER STATUS").catch(() => from.query("SHOW BINARY LOG STATUS"));
    const position = `${end?.["File"]}:${end?.["Position"]}`;
    await from.query("INSERT INTO ends.a VALUES (3); FLUSH BINARY LOGS; DO SLEEP(1.1)");
    const between = await time(0);
    await from.query("INSERT INTO ends.a VALUES (4)");
    expect(await endsWith(position, "Finished")).toEqual([1, 2]);
    expect(await endsWith(between, "Finished")).toEqual([1, 2, 3]);
    expect(await endsWith(await time(2), "Finished")).toEqual([1, 2, 3, 4]);
    await endsWith(position, "error 38155");
    await endsWith(between, "error 38155");
    await endsWith("none", "nothing blocks it");
  });

  test("a copy that waits for a lock in the target or the source names the table, and is not at 100 %", async () => {
    const rows = Array.from({ length: 500 }, (_, at) => `(${at + 1})`);
    const table = "CREATE DATABASE stuck; USE stuck; CREATE TABLE a (id INT PRIMARY KEY)";
    await live.from.query(`${table}; INSERT a VALUES ${rows.join()}; CREATE TABLE b LIKE a; INSERT b VALUES (1)`);
    await live.to.query(table);
    await using inTarget = await openSql(live.target);
    await using inSource = await openSql(live.source);
    await inTarget.query("BEGIN; INSERT stuck.a VALUES (500)");
    await live.must("start-task", await live.file("stuck", ["a"], { "task-mode": "full" }));
    await expect.poll(() => live.why("stuck"), patience).toMatch(/Load \(0\.00 %.*end time unknown.*holds a row lock in `stuck`.`a`/s);
    await expect.poll(() => live.cluster.logs(50), patience).toMatch(/progress.*task=stuck.*finishedRows=0\].*holds a row lock/);
    await inTarget.query("ROLLBACK");
    await expect.poll(() => live.why("stuck"), patience).toContain("Finished, Load (100.00 %");
    await live.must("stop-task", "stuck");

    await live.to.query("TRUNCATE stuck.a");
    await inSource.query("LOCK TABLES stuck.b WRITE");
    await live.must("start-task", await live.file("stuck", ["a", "b"]), "--remove-meta");
    const waits = /Load \(99\.\d\d %.*table `stuck`.`b`: copying.*`stuck`.`b` is locked in the source/s;
    await expect.poll(() => live.why("stuck"), patience).toMatch(waits);
    await inSource.query("UNLOCK TABLES");
    await live.applied("stuck");
    await live.expectEqual("stuck");
    await live.must("stop-task", "stuck");

    await live.to.query("TRUNCATE stuck.a; TRUNCATE stuck.b");
    await inSource.query("XA START 'x'; INSERT stuck.b VALUES (2); XA END 'x'; XA PREPARE 'x'");
    await live.must("start-task", await live.file("stuck", ["a", "b"]), "--remove-meta");
    await expect.poll(() => live.why("stuck"), patience).toContain("prepared XA transactions in the source: 1");
    await inSource.query("XA COMMIT 'x'");
    await live.applied("stuck");
    await live.expectEqual("stuck");
  });

  test("status names a locked table with the backlog, and a busy source holds a copy back", async () => {
    await begin("waits");
    await using locker = await openSql(live.target);
    await locker.query("LOCK TABLES waits.a READ");
    await live.from.query("INSERT INTO waits.a VALUES (2)");
    await expect.poll(() => live.why("waits"), patience).toMatch(/of binlog to go, end time unknown.*on `waits`.`a`.*lock/s);
    await locker.query("UNLOCK TABLES");

    await live.from.query("CREATE DATABASE slow; CREATE TABLE slow.a SELECT 1 AS id; DO GET_LOCK('busy', 0)");
    await using waiter = await openSql(live.source);
    const waiting = waiter.query("DO GET_LOCK('busy', 600)");
    await live.must("start-task", await live.file("slow", ["a"], { throttle: { "source-threads-running": 1 } }));
    await expect.poll(() => live.why("slow"), patience).toContain("throttled: the source's Threads_running is");
    await expect(live.ids("slow.a")).rejects.toThrow(/slow/);
    await live.must("update-task", await live.file("slow", ["a"]));
    await live.applied("slow");
    await live.expectEqual("slow");
    await Promise.all([waiting, live.from.query("DO RELEASE_LOCK('busy')")]);
  });
});

test("after a failover a source moves to the replica, once that has everything", async () => {
  await using live = await startLiveFixture();
  await using replica = await startMariadb(live.cluster.world, { gtid: true, serverId: 77, settings: { "log-slave-updates": "ON" } });
  await using session = await openSql(replica);
  const gtids = async () => (await live.from.query("SELECT @@gtid_binlog_pos AS g"))[0]?.["g"];
  // The replica never logs a transaction of this domain.
  await live.from.query("SET gtid_domain_id = 7; DROP DATABASE IF EXISTS idle; SET gtid_domain_id = 0");
  await session.query(`RESET MASTER; SET GLOBAL gtid_slave_pos = '${await gtids()}'`);
  await live.from.query("CREATE DATABASE ha; CREATE TABLE ha.a (id INT PRIMARY KEY); INSERT INTO ha.a VALUES (1)");
  await live.must("start-task", await live.file("ha", ["a"]));
  await live.applied("ha");
  const from = { host: replica.host, port: replica.port, user: replica.user, password: replica.password };
  const moved = await live.cluster.writeFile("moved.yaml", JSON.stringify({ "source-id": "src", "enable-gtid": true, from }));
  await expect(live.must("operate-source", "update", moved)).rejects.toThrow("code=38157");

  const { host, port, user, password } = live.source;
  await session.query(`CHANGE MASTER TO MASTER_HOST = '${host}', MASTER_PORT = ${port}, MASTER_USER = '${user}', MASTER_PASSWORD = '${password}',
    MASTER_USE_GTID = slave_pos; START SLAVE; DO MASTER_GTID_WAIT('${await gtids()}', 60); STOP SLAVE; INSERT INTO ha.a VALUES (2)`);
  await live.must("operate-source", "update", moved);
  await expect.poll(() => live.ids("ha.a"), patience).toEqual([1, 2]);
});

test("tables can be added when the target is Skein's SQL server", async () => {
  await using live = await startLiveFixture();
  await using sql = await openSqlCluster(nodeWorld(), "live");
  const more = { "target-database": endpointOf(sql.cluster.find("sql-1")) };
  await live.from.query(
    "CREATE DATABASE own; USE own; CREATE TABLE a (id INT PRIMARY KEY); CREATE TABLE b LIKE a; INSERT INTO b VALUES (1)",
  );
  await live.must("start-task", await live.file("own", ["a"], more));
  await live.applied("own");
  await live.must("update-task", await live.file("own", ["a", "b"], more));
  await live.from.query("INSERT INTO b VALUES (2)");
  await live.applied("own");
  await using session = await sql.connect();
  expect(await session.query("SELECT id FROM own.b ORDER BY id")).toEqual([{ id: "1" }, { id: "2" }]);
});

test("a task that is throttled until the source drops its stream still catches up", async () => {
  await using live = await startLiveFixture();
  await live.from.query("CREATE DATABASE hold; USE hold; CREATE TABLE a (id INT AUTO_INCREMENT PRIMARY KEY, t TEXT)");
  await live.to.query("CREATE DATABASE ops; CREATE TABLE ops.busy SELECT 0 AS n");
  await live.must("start-task", await live.file("hold", ["a"], { throttle: { "target-query": "SELECT n FROM ops.busy" } }));
  await live.applied("hold");
  await live.to.query("UPDATE ops.busy SET n = 1");
  await expect.poll(() => live.why("hold"), patience).toContain("throttled");
  for (let turn = 0; turn < 40; turn++) await live.from.query("INSERT INTO a (t) SELECT REPEAT('x', 10000) FROM seq_1_to_100");
  const [stream] = await live.from.query("SELECT ID FROM information_schema.PROCESSLIST WHERE COMMAND LIKE 'Binlog Dump%'");
  await live.from.query(`KILL ${stream?.["ID"]}`);
  await live.to.query("UPDATE ops.busy SET n = 0");
  await live.applied("hold");
  await live.expectEqual("hold");
});

test("a task that catches up over several binlog files tells the time left", async () => {
  await using live = await startLiveFixture();
  await live.from.query("CREATE DATABASE late; USE late; CREATE TABLE a (id INT AUTO_INCREMENT PRIMARY KEY)");
  await live.must("start-task", await live.file("late", ["a"]));
  await live.applied("late");
  await live.to.query("CREATE TRIGGER late.slow BEFORE INSERT ON late.a FOR EACH ROW DO IF(NEW.id % 4000 = 0, SLEEP(0.2), 0)");
  await live.must("pause-task", "late");
  await live.from.query(`${"INSERT INTO a SELECT NULL FROM seq_1_to_4000;".repeat(100)} FLUSH BINARY LOGS;`.repeat(3));
  await live.must("resume-task", "late");
  await expect.poll(() => live.why("late"), patience).toMatch(/of binlog to go, \d+ s left/);
});

test("--start-time without a zone is the source's local time", async () => {
  await using live = await startLiveFixture();
  for (const side of [live.from, live.to]) await side.query("CREATE DATABASE zone; CREATE TABLE zone.a (id INT PRIMARY KEY)");
  await live.from.query("INSERT INTO zone.a VALUES (1); DO SLEEP(1.1)");
  const [now] = await live.from.query("SELECT NOW() AS t");
  await live.from.query("INSERT INTO zone.a VALUES (2)");
  await live.must(
    "start-task",
    await live.file("zone", ["a"], { "task-mode": "incremental", accept: ["36174:zone.a", "36188:zone.a"] }),
    "--start-time",
    now?.["t"] ?? "",
  );
  await live.applied("zone");
  expect(await live.ids("zone.a")).toEqual([2]);
});

test("tables that come in with `stop-task` and `start-task` are copied, or get a warning if the target has rows", async () => {
  await using live = await startLiveFixture();
  const { from, to, file, must, why } = live;
  const restart = async (tables: readonly string[], accept: readonly string[] = []) => {
    await must("stop-task", "edit");
    await must("start-task", await file("edit", tables, { accept }));
    await live.applied("edit");
  };
  await from.query("CREATE DATABASE edit; USE edit; CREATE TABLE a (id INT PRIMARY KEY); CREATE TABLE b LIKE a; INSERT INTO b VALUES (1)");
  await must("start-task", await file("edit", ["a"]));
  await live.applied("edit");
  await restart(["a", "b"]);
  await live.expectEqual("edit");
  await restart(["a"]);
  await from.query("INSERT INTO edit.b VALUES (2)");
  await live.applied("edit");
  const uncopied = ["26115:edit.b", "36174:edit.b", "36188:edit.b"];
  await restart(["a", "b"], uncopied);
  expect(await why("edit")).toContain("`edit`.`b` came into the task after replication began");
  await must("pause-task", "edit");
  await to.query("TRUNCATE edit.b");
  await must("resume-task", "edit");
  await live.applied("edit");
  await live.expectEqual("edit");
  await restart(["a"]);
  await restart(["a", "b"], uncopied);
  await must("update-task", await file("edit", ["a", "b"]), "--no-history");
  await live.applied("edit");
  expect(await why("edit")).not.toContain("came into the task");
});
