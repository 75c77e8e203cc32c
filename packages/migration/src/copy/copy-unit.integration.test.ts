import { nodeWorld } from "@skein/base";
import { currentPosition, openConnection } from "@skein/mysql";
import { type DatabaseServer, startMariadb, startMysql } from "@skein/servers";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { onDuplicate } from "../testing/subtask.ts";
import { loadCopyState } from "./copy-store.ts";
import { createCopyUnit } from "./copy-unit.ts";
import { endpoint, everyType, never, rowsOf, subtask, world } from "./testing/fixture.ts";

const settings = { "innodb-flush-log-at-trx-commit": "0", "sync-binlog": "0" };
const zeroDates = "SET SESSION sql_mode = 'ALLOW_INVALID_DATES', time_zone = '+00:00';";

async function copy(config: SubtaskConfig, options: Partial<Parameters<typeof createCopyUnit>[2]> = {}) {
  await using unit = createCopyUnit(world, config, { worker: "w1", ...options });
  await unit.run(never);
  return unit.status();
}

async function clean(...servers: DatabaseServer[]) {
  for (const server of servers)
    await server.sql("DROP DATABASE IF EXISTS dm_meta; DROP DATABASE IF EXISTS d; DROP DATABASE IF EXISTS `we``ird /日本 %`");
}

describe.each([
  ["MariaDB to MariaDB", startMariadb, startMariadb],
  ["MariaDB to MySQL", startMariadb, startMysql],
  ["MySQL to MariaDB", startMysql, startMariadb],
] as const)("a copy from %s", (_name, startSource, startTarget) => {
  let source: DatabaseServer;
  let target: DatabaseServer;
  beforeAll(async () => {
    [source, target] = await Promise.all([
      startSource(world, { settings: { ...settings, "log-bin": "mysql-bin" } }),
      startTarget(world, { settings: { ...settings, "local-infile": "1" } }),
    ]);
  });
  afterAll(() => Promise.all([source[Symbol.asyncDispose](), target[Symbol.asyncDispose]()]));

  test.each([
    ["auto", 512 * 1024],
    ["auto", 1], // each row is a prepared statement
    ["load", 512 * 1024],
    ["insert", 512 * 1024],
  ] as const)("copies every type exactly (writer %s, statements of %i bytes)", async (writer, statementBytes) => {
    await clean(source, target);
    await source.sql(`${zeroDates} CREATE DATABASE d CHARACTER SET utf8mb4; ${everyType}
      CREATE TABLE d.plain AS SELECT id, a, b, c, d, e, f, g, h, k, l, m, n, o, p, q, r, s, t, u, v, w, x, ucs, si FROM d.every_type;
      ALTER TABLE d.plain ADD PRIMARY KEY (id); CREATE TABLE d.raw AS SELECT id, i, j, t, u, v, z FROM d.every_type; ALTER TABLE d.raw ADD PRIMARY KEY (id);
      CREATE TABLE d.shapes (id INT PRIMARY KEY, geo GEOMETRY); INSERT INTO d.shapes SELECT id, geo FROM d.every_type;
      CREATE TABLE d.empty (a INT PRIMARY KEY); CREATE TABLE d.keyless (a INT, b TEXT);
      INSERT INTO d.keyless VALUES (1,'x'),(1,'x'),(NULL,NULL);
      CREATE TABLE d.names (\`a b\` VARCHAR(20), \`select\` INT, \`q\`\`q\` VARCHAR(9) COLLATE utf8mb4_bin, PRIMARY KEY (\`a b\`, \`select\`), UNIQUE KEY (\`q\`\`q\`));
      INSERT INTO d.names VALUES ('it''s',1,'a'),('it''s',2,'A'),('',1,NULL),('é',1,'b');
      CREATE DATABASE \`we\`\`ird /日本 %\`; CREATE TABLE \`we\`\`ird /日本 %\`.\`t.1\` (\`数\` DECIMAL(20,3) PRIMARY KEY); INSERT INTO \`we\`\`ird /日本 %\`.\`t.1\` VALUES (1.5),(-2)`);
    const status = await copy(subtask(source, target), { writer, statementBytes });
    for (const table of ["d.every_type", "d.plain", "d.raw", "d.shapes", "d.empty", "d.keyless", "d.names", "`we``ird /日本 %`.`t.1`"]) {
      expect(await rowsOf(target, table), table).toEqual(await rowsOf(source, table));
    }
    expect(await rowsOf(target, "d.every_type")).toHaveLength(6);
    expect(status).toMatchObject({ kind: "Load", load: { finishedRows: 4 * 6 + 3 + 4 + 2, totalRows: 33, movable: true } });
  });

  test("cuts tables of every kind of key into chunks, and each row is in one of them", async () => {
    await clean(source, target);
    const digits =
      "(SELECT 0 n UNION ALL SELECT 1 UNION ALL SELECT 2 UNION ALL SELECT 3 UNION ALL SELECT 4 UNION ALL SELECT 5 UNION ALL SELECT 6 UNION ALL SELECT 7 UNION ALL SELECT 8 UNION ALL SELECT 9)";
    const numbers = `(SELECT a.n + 10 * b.n + 100 * c.n AS n FROM ${digits} a, ${digits} b, ${digits} c)`;
    await source.sql("CREATE DATABASE d CHARACTER SET utf8mb4");
    await source.sql(
      `CREATE TABLE d.composite (a INT, b VARCHAR(20) CHARACTER SET latin1, c DATETIME, v INT, PRIMARY KEY (a, b, c));
      INSERT INTO d.composite SELECT n % 3, CONCAT('ü', n % 50), '2024-01-01' + INTERVAL n DAY, n FROM ${numbers} s;
      CREATE TABLE d.texts (k VARCHAR(40) PRIMARY KEY, v INT) COLLATE utf8mb4_unicode_ci; INSERT INTO d.texts SELECT LEFT(SHA2(n, 256), 32), n FROM ${numbers} s;
      CREATE TABLE d.decimals (k DECIMAL(20,5) NOT NULL, v INT, UNIQUE KEY (k)); INSERT INTO d.decimals SELECT n / 7 - 50, n FROM ${numbers} s;
      CREATE TABLE d.binaries (k BINARY(16) PRIMARY KEY, v INT); INSERT INTO d.binaries SELECT UNHEX(LEFT(SHA2(n, 256), 32)), n FROM ${numbers} s;
      CREATE TABLE d.enums (k ENUM('b','a'), n INT, PRIMARY KEY (k, n)); INSERT INTO d.enums SELECT 1 + n % 2, n FROM ${numbers} s;
      CREATE TABLE d.dense (id BIGINT PRIMARY KEY, v INT); INSERT INTO d.dense SELECT n - 500, n FROM ${numbers} s;
      CREATE TABLE d.gaps (id INT UNSIGNED PRIMARY KEY, v INT);
      INSERT INTO d.gaps SELECT IF(n < 300, n, IF(n < 400, n * 1000, IF(n < 700, n + 3000000000, 4294967295 - (1000 - n) * 50000))), n FROM ${numbers} s;
      CREATE TABLE d.mixed (n INT, k ENUM('b','a'), PRIMARY KEY (n, k)); INSERT INTO d.mixed SELECT n % 500, 1 + n DIV 500 FROM ${numbers} s`,
      { database: "d" },
    );
    await copy(subtask(source, target), { chunkBytes: 3000 });
    for (const table of ["composite", "texts", "decimals", "binaries", "enums", "mixed", "dense", "gaps"]) {
      expect(await rowsOf(target, `d.${table}`), table).toEqual(await rowsOf(source, `d.${table}`));
      const [count] = await target.sql(
        `SELECT COUNT(*) AS chunks, SUM(row_count) AS n FROM dm_meta.t_copy_chunk WHERE cp_table = '${table}'`,
      );
      expect(Number(count?.["n"]), table).toBe(1000);
      if (table !== "enums") expect(Number(count?.["chunks"]), table).toBeGreaterThan(3);
      if (table === "gaps") expect(Number(count?.["chunks"]), "a gap is not counted through").toBeLessThan(60);
    }
  });

  test("reads `where` as UTF-8 in the task's time zone, and keeps every value", async () => {
    await clean(source, target);
    // The zone's one summer ends on 25 October 2020 at 01:00 UTC.
    await source.sql(`USE mysql; INSERT INTO time_zone VALUES (1, 'N'); INSERT INTO time_zone_name VALUES ('Europe/Berlin', 1);
      INSERT INTO time_zone_transition_type VALUES (1, 0, 3600, 0, 'CET'), (1, 1, 7200, 1, 'CEST');
      INSERT INTO time_zone_transition VALUES (1, 1585443600, 1), (1, 1603587600, 0)`);
    await source.sql(`${zeroDates} CREATE DATABASE d CHARACTER SET utf8mb4; ${everyType} USE d;
      ALTER TABLE every_type ADD at TIMESTAMP NULL, ADD city VARCHAR(9);
      CREATE TABLE times (at TIMESTAMP(3) NOT NULL, n INT, zero TIMESTAMP NULL, city VARCHAR(9) CHARSET latin1, PRIMARY KEY (at, n));
      INSERT times WITH RECURSIVE s (n) AS (SELECT 0 UNION ALL SELECT n + 1 FROM s WHERE n < 599)
        SELECT FROM_UNIXTIME(1603573200.25 + n DIV 2 * 60), n, IF(n % 3, 0, NULL), IF(n % 5, 'München', 'Bonn') FROM s;
      CREATE TABLE keyless AS SELECT * FROM times`);
    const copyWhere = async (where: string, timezone: string) => {
      await clean(target);
      const usual = subtask(source, target);
      await copy({ ...usual, timezone, dumper: { ...usual.dumper, where } }, { chunkBytes: 1000 });
    };
    const counts = async () => await target.sql("SELECT COUNT(*) n FROM d.times UNION ALL SELECT COUNT(*) FROM d.keyless");
    await copyWhere("1", "Europe/Berlin");
    for (const table of ["d.every_type", "d.times", "d.keyless"])
      expect(await rowsOf(target, table), table).toEqual(await rowsOf(source, table));
    // The rows span five hours from 21:00 UTC, and four in five are of that city.
    await copyWhere("city = 'münchen' AND at >= '2020-10-25'", "Europe/Berlin");
    expect(await counts()).toEqual([{ n: "384" }, { n: "384" }]);
    await copyWhere("at < '2020-10-25 08:00' -- local time", "Asia/Tokyo");
    expect(await counts()).toEqual([{ n: "240" }, { n: "240" }]);
    await source.sql("SET GLOBAL time_zone = '-01:00'");
    await copyWhere("at < '2020-10-25'", "");
    await source.sql("SET GLOBAL time_zone = DEFAULT");
    expect(await counts()).toEqual([{ n: "480" }, { n: "480" }]);
  });

  test("resumes from the last committed chunk at another worker, whatever moment the first one is cut off at", async () => {
    await clean(source, target);
    await source.sql(
      `CREATE DATABASE d; CREATE TABLE d.big (id INT PRIMARY KEY AUTO_INCREMENT, v VARCHAR(100)) CHARACTER SET utf8mb4; INSERT INTO d.big (v) VALUES ('x'),('y'),('z'),('w')`,
    );
    for (let round = 0; round < 13; round++) await source.sql("INSERT INTO d.big (v) SELECT SHA2(id, 256) FROM d.big", { database: "d" });
    const config = subtask(source, target);
    let aborted = 0;
    for (let round = 1; round <= 6; round++) {
      const cut = new AbortController();
      await using unit = createCopyUnit(world, config, { worker: `w${round}`, chunkBytes: 40_000 });
      const running = unit.run(cut.signal);
      const wanted = round * 4000;
      let done = false;
      const watcher = (async () => {
        for (;;) {
          const status = unit.status();
          if (status.kind === "Load" && status.load.finishedRows >= wanted) return cut.abort(new DOMException("cut", "AbortError"));
          await world.clock.sleep(1, never);
          if (done) return;
        }
      })();
      await running.then(
        () => {},
        () => aborted++,
      );
      done = true;
      await watcher;
    }
    expect(aborted).toBeGreaterThan(2);
    await copy(config);
    expect(await rowsOf(target, "d.big")).toEqual(await rowsOf(source, "d.big"));
    const [sum] = await target.sql("SELECT SUM(row_count) AS n FROM dm_meta.t_copy_chunk");
    expect(Number(sum?.["n"])).toBe(32768);
  });

  test("copies the tables that stay in their schema while a rule takes another one out", async () => {
    await clean(source, target);
    await source.sql("CREATE DATABASE d; CREATE TABLE d.stays (id INT PRIMARY KEY); INSERT INTO d.stays VALUES (1)");
    const rule = { schemaPattern: "d", tablePattern: "leaves", targetSchema: "elsewhere", targetTable: "" };
    await copy(subtask(source, target, { routes: [{ ...rule, extractTable: null, extractSchema: null, extractSource: null }] }));
    expect(await target.sql("SELECT id FROM d.stays")).toEqual([{ id: "1" }]);
  });

  test("merges routed tables, adds their names, and records where replication starts", async () => {
    await clean(source, target);
    await source.sql(
      `CREATE DATABASE d CHARACTER SET utf8mb4; CREATE TABLE d.s_1 (id INT PRIMARY KEY, v INT); CREATE TABLE d.s_2 LIKE d.s_1; INSERT INTO d.s_1 VALUES (1,1),(2,2); INSERT INTO d.s_2 VALUES (3,3)`,
    );
    const config = subtask(source, target, {
      routes: [
        {
          schemaPattern: "d",
          tablePattern: "s_*",
          targetSchema: "d",
          targetTable: "merged",
          extractTable: { regexp: "s_(.*)", column: "part" },
          extractSchema: null,
          extractSource: null,
        },
      ],
    });
    await copy(config);
    expect(await target.sql("SELECT id, v, part FROM d.merged ORDER BY id")).toEqual([
      { id: "1", v: "1", part: "1" },
      { id: "2", v: "2", part: "1" },
      { id: "3", v: "3", part: "2" },
    ]);
    await using connection = await openConnection(world, endpoint(target), { mode: "bytes" });
    const state = await loadCopyState(connection, config, source.family);
    expect(state).toMatchObject({ unfinished: [], lowest: { file: expect.stringContaining("bin.0") } });
    expect(state?.table("d", "s_1")?.definition?.columns.map(({ name }) => name)).toEqual(["id", "v"]);
    expect(state?.table("d", "other")).toBeNull();
  });

  test("secondary indexes are built last, even after an interruption", async () => {
    await clean(source, target);
    await source.sql(`CREATE DATABASE d CHARACTER SET utf8mb4; CREATE TABLE d.i (id INT PRIMARY KEY, k INT, v VARCHAR(20), UNIQUE KEY u (v), KEY k (k), KEY kv (k, v(5)));
      INSERT INTO d.i VALUES (1,1,'a'),(2,1,'b'); CREATE TABLE d.counted (id INT AUTO_INCREMENT, k INT PRIMARY KEY, KEY (id), KEY k2 (k, id)); INSERT INTO d.counted VALUES (1,1)`);
    const config = subtask(source, target);
    await copy(config);
    const indexes =
      "SELECT TABLE_NAME t, INDEX_NAME i, COLUMN_NAME c FROM information_schema.STATISTICS WHERE TABLE_SCHEMA = 'd' ORDER BY 1, 2, 3";
    const complete = await source.sql(indexes);
    expect(await target.sql(indexes)).toEqual(complete);
    // Simulate a worker that died between the last chunk and the index build.
    await target.sql(
      "ALTER TABLE d.i DROP KEY k; UPDATE dm_meta.t_copy_table SET state = 'copying', high_file = NULL WHERE cp_table = 'i'",
    );
    await copy(config);
    expect(await target.sql(indexes)).toEqual(complete);
    expect(await rowsOf(target, "d.i")).toHaveLength(2);
  });

  test("many small tables do not wait for one another", async () => {
    await clean(source, target);
    await source.sql("CREATE DATABASE d");
    const names = Array.from({ length: 60 }, (_, index) => `t${index}`);
    await source.sql(names.map((name) => `CREATE TABLE d.${name} (id INT PRIMARY KEY); INSERT INTO d.${name} VALUES (1)`).join("; "));
    const startedMs = world.clock.monotonicMs();
    expect(await copy(subtask(source, target))).toMatchObject({ load: { finishedRows: 60 } });
    expect(world.clock.monotonicMs() - startedMs).toBeLessThan(30_000);
  });

  test.each(["full", "all"] as const)("begins a table again when its structure changes under the copy of task mode %s", async (mode) => {
    await clean(source, target);
    await source.sql(
      `CREATE DATABASE d; CREATE TABLE d.big (id INT PRIMARY KEY AUTO_INCREMENT, v VARCHAR(100)) CHARACTER SET utf8mb4; INSERT INTO d.big (v) VALUES ('x'),('y'),('z'),('w')`,
    );
    for (let round = 0; round < 11; round++) await source.sql("INSERT INTO d.big (v) SELECT SHA2(id, 256) FROM d.big", { database: "d" });
    let altering: Promise<unknown> | undefined;
    // Holding the copy between chunks keeps it from finishing before the ALTER.
    const pace = async (): Promise<void> => {
      const status = unit.status();
      if (status.kind !== "Load" || status.load.finishedRows <= 1000) return;
      altering ??= source.sql("ALTER TABLE d.big ADD COLUMN more INT NOT NULL DEFAULT 7");
      await altering;
    };
    await using unit = createCopyUnit(world, { ...subtask(source, target), mode }, { worker: "w1", chunkBytes: 20_000, pace });
    await unit.run(never);
    expect(altering).toBeDefined();
    expect(await rowsOf(target, "d.big")).toEqual(await rowsOf(source, "d.big"));
  });

  test("begins a table again that is converted in the target under the copy, and keeps that change", async () => {
    await clean(source, target);
    const rows = Array.from({ length: 3000 }, (_, id) => `(${id}, 'Müller')`);
    await source.sql(
      `CREATE DATABASE d; CREATE TABLE d.t (id INT PRIMARY KEY, v VARCHAR(9)) CHARSET latin1; INSERT d.t VALUES ${rows.join()}`,
    );
    let altering: Promise<unknown> | undefined;
    const pace = async (): Promise<void> => {
      const status = unit.status();
      if (status.kind === "Load" && status.load.finishedRows > 0)
        await (altering ??= target.sql("ALTER TABLE d.t CONVERT TO CHARACTER SET utf8mb4"));
    };
    const usual = subtask(source, target);
    const config = { ...usual, dumper: { ...usual.dumper, threads: 1 } };
    await using unit = createCopyUnit(world, config, { worker: "w1", chunkBytes: 5000, pace });
    await unit.run(never);
    expect(await target.sql("SELECT HEX(v) v, COUNT(*) n FROM d.t GROUP BY 1")).toEqual([{ v: "4DC3BC6C6C6572", n: "3000" }]);
  });

  describe("a full task on a source that is written to", () => {
    const total = async () =>
      (await target.sql("SELECT CONCAT(SUM(n)) n FROM (SELECT n FROM d.a UNION ALL SELECT n FROM d.b) s"))[0]?.["n"];
    /** Moves amounts between two tables before every step of the copy. */
    async function copyAmongTransfers(user: string, meanwhile: (finishedRows: number) => Promise<void> = async () => {}) {
      await clean(source, target);
      const rows = Array.from({ length: 3000 }, (_, id) => `(${id}, 1)`);
      await source.sql(`CREATE DATABASE d; CREATE TABLE d.a (id INT PRIMARY KEY, n INT); INSERT d.a VALUES ${rows.join()};
        SET timestamp = 1e9; CREATE TABLE d.b LIKE d.a; SET timestamp = DEFAULT; INSERT d.b SELECT * FROM d.a; CREATE TABLE d.keyless (n INT);
        CREATE USER IF NOT EXISTS reader IDENTIFIED BY '${source.password}'; GRANT SELECT, PROCESS, REPLICATION CLIENT ON *.* TO reader`);
      const pace = async (): Promise<void> => {
        // The isolation level tells the transfers, which may overlap, from the copy's snapshot.
        await source.sql(`SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
          BEGIN; UPDATE d.a SET n = n - 1 WHERE id = 0; UPDATE d.b SET n = n + 1 WHERE id = 2999; COMMIT`);
        const status = unit.status();
        if (status.kind === "Load") await meanwhile(status.load.finishedRows);
      };
      const usual = subtask(source, target);
      const blockAllowList = { ...usual.blockAllowList, ignoreTables: user === "reader" ? [{ schema: "d", table: "keyless" }] : [] };
      const config = { ...usual, blockAllowList, from: { ...usual.from, user }, dumper: { ...usual.dumper, threads: 1 } };
      await using unit = createCopyUnit(world, config, { worker: "w1", chunkBytes: 5000, pace });
      await unit.run(never);
      return unit.status();
    }

    test("copies one moment", async () => {
      expect(await copyAmongTransfers(source.user)).toMatchObject({ load: { finishedRows: 6000, warnings: [] } });
      expect(await total()).toBe("6000");
    });

    test("warns if the account cannot take a snapshot, which on MariaDB any account can", async () => {
      const warnings = source.family === "mariadb" ? [] : [{ code: 34033 }];
      expect(await copyAmongTransfers("reader")).toMatchObject({ load: { finishedRows: 6000, warnings } });
    });

    test("lets tables be swapped, and warns", async () => {
      let swapping: Promise<unknown> | undefined;
      const swap = async () => {
        // Servers tell creation times in whole seconds.
        const recent = "SELECT 1 FROM information_schema.TABLES WHERE TABLE_SCHEMA = 'd' AND CREATE_TIME >= SYSDATE()";
        await expect.poll(() => source.sql(recent), { timeout: 10_000 }).toEqual([]);
        await source.sql("RENAME TABLE d.a TO d.old, d.b TO d.a, d.old TO d.b");
      };
      const status = await copyAmongTransfers(source.user, async (rows) => {
        if (rows > 0) await (swapping ??= swap());
      });
      expect(status).toMatchObject({ load: { warnings: [{ code: 34033 }] } });
    });

    const exchange = "ALTER TABLE d.z EXCHANGE PARTITION p0 WITH TABLE d.a";
    test.each([
      ["exchanged", "root", exchange],
      ["exchanged", "blind", exchange],
      ["exchanged with a table that is not copied", "root", "ALTER TABLE d.z EXCHANGE PARTITION p0 WITH TABLE d.other"],
      ["swapped", "root", "RENAME TABLE d.a TO d.old, d.z TO d.a, d.old TO d.z"],
      ["swapped", "blind", "RENAME TABLE d.a TO d.old, d.z TO d.a, d.old TO d.z"],
      ["dropped", "root", "ALTER TABLE d.z DROP PARTITION p0"],
      ["dropped", "blind", "ALTER TABLE d.z DROP PARTITION p0"],
      ["truncated", "root", "ALTER TABLE d.z TRUNCATE PARTITION p0"],
      ["truncated", "blind", "TRUNCATE d.z"],
      ["reorganized", "root", "ALTER TABLE d.z REORGANIZE PARTITION p0, p1 INTO (PARTITION p VALUES LESS THAN MAXVALUE)"],
      ...(startSource === startMariadb ? [["converted", "root", "ALTER TABLE d.z CONVERT PARTITION p0 TO TABLE d.n"]] : []),
    ])("warns if partitions or tables are %s before their turn (%s account)", async (_what, account, sql) => {
      expect(await warningsAfter(account, sql)).toMatchObject([{ code: 34033, message: expect.stringMatching(/`d`.`[az]`/) }]);
    });

    test("does not warn of changes to tables that are not copied", async () => {
      expect(await warningsAfter("root", "ALTER TABLE d.other FORCE")).toEqual([]);
      expect(await warningsAfter("blind", "TRUNCATE d.other")).toEqual([]);
    });

    /** Runs the statement when `a` is copied and `z` is not. The blind account lacks PROCESS. */
    async function warningsAfter(account: string, sql: string) {
      await clean(source, target);
      await source.sql(`CREATE DATABASE d; SET timestamp = 1e9; CREATE TABLE d.a (id INT PRIMARY KEY); CREATE TABLE d.other LIKE d.a;
        CREATE TABLE d.z (id INT PRIMARY KEY) PARTITION BY RANGE (id) (PARTITION p0 VALUES LESS THAN (10), PARTITION p1 VALUES LESS THAN MAXVALUE);
        SET timestamp = DEFAULT; INSERT d.a VALUES (1); INSERT d.z VALUES (2), (12); CREATE USER IF NOT EXISTS blind IDENTIFIED BY '${source.password}';
        GRANT SELECT, RELOAD, REPLICATION CLIENT, ${source.family === "mariadb" ? "BINLOG ADMIN" : "SHOW VIEW"} ON *.* TO blind`);
      let begun = 0;
      const at = async (point: string) => {
        if (point === "copy:snapshot" && ++begun === 2) await source.sql(sql);
      };
      const usual = subtask(source, target);
      const config = {
        ...usual,
        from: { ...usual.from, user: account === "root" ? source.user : account },
        blockAllowList: { ...usual.blockAllowList, ignoreTables: [{ schema: "d", table: "other" }] },
        dumper: { ...usual.dumper, threads: 1 },
      };
      await using unit = createCopyUnit(nodeWorld({ faults: { at } }), config, { worker: "w1" });
      await unit.run(never);
      const status = unit.status();
      return status.kind === "Load" ? status.load.warnings : null;
    }

    test("keeps its chunks and warns if the snapshot is lost", async () => {
      const seen: number[] = [];
      let killing: Promise<void> | undefined;
      const kill = async () => {
        const snapshots = "SELECT trx_mysql_thread_id id FROM information_schema.innodb_trx WHERE trx_isolation_level = 'REPEATABLE READ'";
        for (const { id } of await source.sql(snapshots)) await source.sql(`KILL ${String(id)}`).catch(() => {});
      };
      const status = await copyAmongTransfers(source.user, async (rows) => {
        seen.push(rows);
        if (rows > 0) await (killing ??= kill());
      });
      expect(status).toMatchObject({ load: { finishedRows: 6000, warnings: [{ code: 34033 }] } });
      expect(seen).toEqual(seen.toSorted((a, b) => a - b));
    });
  });

  test("a consistent snapshot when it is asked for", async () => {
    await clean(source, target);
    await source.sql(
      `CREATE DATABASE d; CREATE TABLE d.a (id INT PRIMARY KEY); INSERT INTO d.a VALUES (1),(2); CREATE TABLE d.b LIKE d.a; INSERT INTO d.b VALUES (3)`,
    );
    const config = subtask(source, target);
    await copy({ ...config, dumper: { ...config.dumper, extraArgs: "--consistency flush" } });
    expect(await rowsOf(target, "d.a")).toHaveLength(2);
    await using connection = await openConnection(world, endpoint(target), { mode: "bytes" });
    const state = await loadCopyState(connection, config, source.family);
    expect(state?.table("d", "a")?.low).toEqual(state?.table("d", "b")?.high);
  });

  test.each(["it is gone", "it is there again"])("a table without a key is dropped since its snapshot was taken, and %s", async (what) => {
    await clean(source, target);
    await source.sql("CREATE DATABASE d; CREATE TABLE d.keyless (a INT); INSERT INTO d.keyless VALUES (1)");
    const config = subtask(source, target);
    let end = 0;
    const dropping = nodeWorld({
      faults: {
        at: async (point) => {
          if (point !== "copy:snapshot" || end > 0) return;
          await source.sql("INSERT INTO d.keyless VALUES (2)");
          await using connection = await openConnection(world, endpoint(source), { mode: "bytes" });
          end = (await currentPosition(connection)).offset;
          await source.sql(
            `DROP TABLE d.keyless${what === "it is gone" ? "" : "; CREATE TABLE d.keyless (a INT); INSERT INTO d.keyless VALUES (3)"}`,
          );
        },
      },
    });
    await using unit = createCopyUnit(dropping, config, { worker: "w1" });
    await unit.run(never);
    if (what === "it is there again") return expect(await rowsOf(target, "d.keyless")).toEqual(await rowsOf(source, "d.keyless"));
    await using connection = await openConnection(world, endpoint(target), { mode: "bytes" });
    const state = await loadCopyState(connection, config, source.family);
    // Replication must skip everything up to here, because the target has no such table.
    expect(state?.table("d", "keyless")?.low.offset).toBeGreaterThanOrEqual(end);
    expect(state?.unfinished).toEqual([]);
  });

  test("a table without a key whose engine knows no snapshots is locked while it is read", async () => {
    await clean(source, target);
    await source.sql("CREATE DATABASE d; CREATE TABLE d.t (a INT) ENGINE=MyISAM; INSERT INTO d.t VALUES (1)");
    let inserting: Promise<unknown> = Promise.resolve();
    const writing = nodeWorld({
      faults: {
        at: async (point) => {
          if (point !== "copy:snapshot") return;
          const inserted = new AbortController();
          inserting = source.sql("INSERT INTO d.t VALUES (2)").finally(() => inserted.abort());
          const waits = "SELECT 1 FROM information_schema.PROCESSLIST WHERE INFO LIKE 'INSERT INTO d.t%' AND STATE LIKE 'Waiting%'";
          while (!inserted.signal.aborted && (await source.sql(waits)).length === 0) await world.clock.sleep(5);
        },
      },
    });
    await using unit = createCopyUnit(writing, subtask(source, target), { worker: "w1" });
    await unit.run(never);
    await inserting;
    // The second row is after the snapshot, so it is left to replication.
    expect(await target.sql("SELECT * FROM d.t")).toEqual([{ a: "1" }]);
  });

  test("restarting a merged table keeps the rows of other sources", async () => {
    await clean(source, target);
    await source.sql("CREATE DATABASE d; CREATE TABLE d.t (id INT PRIMARY KEY, v INT); INSERT INTO d.t VALUES (1, 1)");
    const config = subtask(source, target);
    await copy(config);
    await copy(onDuplicate({ ...config, sourceId: "src-2" }, "replace"));
    // Simulate a worker that died during the copy, then change the table.
    await target.sql("UPDATE dm_meta.t_copy_table SET state = 'copying', high_file = NULL WHERE cp_table = 't' AND id = 'src-1'");
    await source.sql("ALTER TABLE d.t ADD COLUMN w INT");
    await expect(copy(config)).rejects.toMatchObject({
      code: 34019,
      rawCause: expect.stringContaining("cannot be distinguished from those"),
    });
    expect(await target.sql("SELECT * FROM d.t")).toEqual([{ id: "1", v: "1" }]);
  });

  test("a table that is copied again is not dropped with the rows of another task", async () => {
    await clean(source, target);
    await source.sql("CREATE DATABASE d; CREATE TABLE d.log (v INT); INSERT d.log VALUES (1), (2)");
    const config = subtask(source, target);
    const interrupt = "UPDATE dm_meta.t_copy_table SET state = 'copying', high_file = NULL WHERE cp_table = 'log'";
    await copy(config);
    await target.sql(interrupt);
    await copy(config);
    await target.sql(`${interrupt}; INSERT d.log VALUES (3)`);
    await expect(copy(config)).rejects.toMatchObject({ code: 34032 });
    expect(await target.sql("SELECT SUM(v) n FROM d.log")).toEqual([{ n: "6" }]);
  });

  test("a table without a key that was interrupted between its commits is copied again", async () => {
    await clean(source, target);
    const values = Array.from({ length: 3000 }, (_, at) => `(${at})`).join();
    await source.sql(`CREATE DATABASE d; CREATE TABLE d.log (v INT); INSERT d.log VALUES ${values}`);
    const config = subtask(source, target);
    const limits = { statementBytes: 500, chunkBytes: 2000 };
    await target.sql("CREATE DATABASE d; CREATE TABLE d.log (v INT)");
    await target.sql(
      "CREATE TRIGGER d.stop BEFORE INSERT ON d.log FOR EACH ROW SET @none = IF(NEW.v = 1500, (SELECT 1 UNION SELECT 2), 0)",
    );
    await expect(copy(config, limits)).rejects.toThrow(/more than 1 row/);
    const [{ n: committed } = {}] = await target.sql("SELECT COUNT(*) n FROM d.log");
    expect(Number(committed)).toBeGreaterThan(1000);
    expect(await target.sql("SELECT SUM(row_count) n FROM dm_meta.t_copy_chunk")).toEqual([{ n: committed }]);
    await target.sql("DROP TRIGGER d.stop");
    await copy(config, limits);
    expect(await target.sql("SELECT COUNT(*) n, COUNT(DISTINCT v) v FROM d.log")).toEqual([{ n: "3000", v: "3000" }]);
  });

  test.each([1, 512 * 1024])("`ignore` passes over duplicates, and nothing else (statements of %i bytes)", async (statementBytes) => {
    await clean(source, target);
    await source.sql("CREATE DATABASE d; CREATE TABLE d.t (id INT PRIMARY KEY, v VARCHAR(9)); INSERT d.t VALUES (1, 'a'), (2, 'abcdefg')");
    await target.sql("CREATE DATABASE d; CREATE TABLE d.t (id INT PRIMARY KEY, v VARCHAR(3)); INSERT d.t VALUES (1, 'own')");
    const usual = subtask(source, target);
    const config = { ...usual, loader: { ...usual.loader, onDuplicateLogical: "ignore" as const } };
    await expect(copy(config, { statementBytes })).rejects.toThrow(/too long/);
    await source.sql("UPDATE d.t SET v = 'b'");
    await target.sql("DROP DATABASE dm_meta");
    await copy(config, { statementBytes });
    expect(await target.sql("SELECT v FROM d.t ORDER BY id")).toEqual([{ v: "own" }, { v: "b" }]);
  });

  describe.each(["all", "full"] as const)("a column that is widened after it has stopped a copy in mode %s", (mode) => {
    const prepareWith = async (value: string) => {
      await clean(source, target);
      await source.sql(`CREATE DATABASE d; CREATE TABLE d.t (id INT PRIMARY KEY, v DECIMAL(9,4)); INSERT d.t VALUES (1, ${value})`);
      await target.sql("CREATE DATABASE d; CREATE TABLE d.t (id INT PRIMARY KEY, v DECIMAL(9,2))");
      return subtask(source, target, { mode });
    };
    const narrow = { code: 34019, rawCause: expect.stringContaining("too narrow") };
    const warnings = () => target.sql("SELECT warning FROM dm_meta.t_row_warning WHERE warning LIKE '%36173%'");

    test("gets all digits", async () => {
      const config = await prepareWith("1.2345");
      for (const _ of ["begun", "resumed"]) await expect(copy(config)).rejects.toMatchObject(narrow);
      await target.sql("ALTER TABLE d.t MODIFY v DECIMAL(9,4)");
      await copy(config);
      expect(await target.sql("SELECT v FROM d.t")).toEqual([{ v: "1.2345" }]);
    });

    test("keeps a warning if rows were copied before", async () => {
      const config = await prepareWith("1.23");
      await copy(config);
      await target.sql("UPDATE dm_meta.t_copy_table SET state = 'copying', high_file = NULL");
      await source.sql("UPDATE d.t SET v = 1.2345");
      await expect(copy(config)).rejects.toMatchObject(narrow);
      await target.sql("ALTER TABLE d.t MODIFY v DECIMAL(9,4)");
      await copy(config);
      expect(await warnings()).toHaveLength(1);
    });
  });

  test("only the rows that `where` selects have to fit a narrower column, with their times in UTC", async () => {
    await clean(source, target);
    await source.sql(`CREATE DATABASE d; CREATE TABLE d.t (id INT PRIMARY KEY, v DECIMAL(9,4), at TIMESTAMP NULL);
      INSERT d.t VALUES (1, 1.23, FROM_UNIXTIME(86400)), (2, 1.2345, NULL), (3, 1, FROM_UNIXTIME(15 * 3600))`);
    await target.sql("CREATE DATABASE d; CREATE TABLE d.t (id INT PRIMARY KEY, v DECIMAL(9,2), at DATE)");
    const usual = subtask(source, target, { mode: "full", timezone: "+09:00" });
    const copyWhere = async (where: string) => {
      await target.sql("DROP DATABASE IF EXISTS dm_meta; TRUNCATE d.t");
      await copy({ ...usual, dumper: { ...usual.dumper, where } });
    };
    for (const where of ["id = 2", "id = 3"]) await expect(copyWhere(where)).rejects.toThrow("too narrow");
    await copyWhere("id = 1 OR id > 3");
    expect(await target.sql("SELECT v, at FROM d.t")).toEqual([{ v: "1.23", at: "1970-01-02" }]);
  });

  test("a shard notices lost digits although it set out to create the table itself", async () => {
    await clean(source, target);
    await source.sql("CREATE DATABASE d; CREATE TABLE d.s1 (v DECIMAL(5,1)); CREATE TABLE d.s2 (v DECIMAL(6,3))");
    await target.sql("CREATE DATABASE d; CREATE TABLE d.s (v DECIMAL(5,1))");
    const rule = { schemaPattern: "d", tablePattern: "s?", targetSchema: "d", targetTable: "s" };
    const config = subtask(source, target, { routes: [{ ...rule, extractTable: null, extractSchema: null, extractSource: null }] });
    await copy(config);
    // As when the other shard's CREATE came a moment earlier.
    await target.sql("UPDATE dm_meta.t_copy_table SET state = 'waiting', target_is_ours = 1 WHERE cp_table = 's2'");
    await source.sql("INSERT d.s2 VALUES (1.234)");
    await expect(copy(config)).rejects.toMatchObject({ code: 34019, rawCause: expect.stringContaining("too narrow") });
  });

  test("a table in the target that lacks a column is refused by name", async () => {
    await clean(source, target);
    await source.sql("CREATE DATABASE d; CREATE TABLE d.a (id INT PRIMARY KEY, v INT)");
    await target.sql("CREATE DATABASE d; CREATE TABLE d.a (id INT PRIMARY KEY)");
    await expect(copy(subtask(source, target))).rejects.toMatchObject({ code: 34019, rawCause: expect.stringContaining("no column v") });
  });
});
