import { mkdir, mkdtemp, readdir, readFile, rename, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { openConnection } from "@skein/mysql";
import { type DatabaseServer, startMariadb, startMysql } from "@skein/servers";
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from "vitest";
import type { SubtaskConfig } from "../../config/subtask-config.ts";
import { catchUp } from "../../sync/testing/history.ts";
import { loadCopyState } from "../copy-store.ts";
import { expectEarlierClaimRefused } from "../testing/claim-contract.ts";
import { endpoint, everyType, never, rowsOf, subtask, world } from "../testing/fixture.ts";
import { createDumpUnit } from "./dump-unit.ts";
import { createLoadUnit } from "./load-unit.ts";
import { openDumpFolder } from "./open-dump-folder.ts";

const settings = { "innodb-flush-log-at-trx-commit": "0", "sync-binlog": "0" };

describe.each([
  ["MariaDB to MySQL", startMariadb, startMysql],
  ["MySQL to MariaDB", startMysql, startMariadb],
] as const)("dump files from %s", (_name, startSource, startTarget) => {
  let source: DatabaseServer;
  let target: DatabaseServer;
  let folder: string;
  /** MariaDB has no equal of MySQL's default collation. */
  const ofCollations = startSource === startMysql ? [{ code: 26144 }] : [];
  beforeAll(async () => {
    [source, target] = await Promise.all([startSource(world, { settings }), startTarget(world, { settings })]);
    folder = await mkdtemp("/tmp/skein-dump-");
    await source.sql(`SET SESSION sql_mode = 'ALLOW_INVALID_DATES', time_zone = '+00:00'; CREATE DATABASE d CHARACTER SET utf8mb4; ${everyType}
      CREATE TABLE d.keyless (a INT, b TEXT); INSERT INTO d.keyless VALUES (1,'x;y'),(1,'x)'),(NULL,'(''"\`-- # /*');
      CREATE TABLE d.\`o/d.d %\` (id INT PRIMARY KEY, v VARCHAR(50)); CREATE TABLE d.empty (a INT PRIMARY KEY)`);
    const values = Array.from({ length: 3000 }, (_, index) => `(${index},'value ;( ${index}')`).join(",");
    await source.sql(`INSERT INTO d.\`o/d.d %\` VALUES ${values}`);
  });
  afterAll(async () => {
    await Promise.all([source[Symbol.asyncDispose](), target[Symbol.asyncDispose](), rm(folder, { recursive: true })]);
  });

  const config = (change: Partial<SubtaskConfig>, extraArgs = ""): SubtaskConfig => {
    const base = subtask(source, target);
    return {
      ...base,
      loader: { ...base.loader, dir: join(folder, "dump"), poolSize: 4 },
      dumper: { ...base.dumper, extraArgs: `-s 20000 ${extraArgs}`, rows: 1000 },
      ...change,
    };
  };

  test("have the documented layout, and restore every row when they are loaded", async () => {
    await using dump = createDumpUnit(world, config({ mode: "dump" }));
    await dump.run(never);
    expect(dump.status()).toMatchObject({ kind: "Dump", dump: { totalTables: 4, completedTables: 4, finishedRows: 3009 } });
    const files = await readdir(join(folder, "dump"));
    expect(files.sort()).toEqual(
      expect.arrayContaining([
        "d-schema-create.sql",
        "d.every_type-schema.sql",
        "d.every_type.0000000000000.sql",
        "d.o%2Fd%2Ed %25.0000000010000.sql",
        "metadata",
      ]),
    );
    expect(await readFile(join(folder, "dump", "metadata"), "utf8")).toMatch(
      /^Started dump at: \d{4}-\d\d-\d\d \d\d:\d\d:\d\d\nSHOW MASTER STATUS:\n\tLog: \S+\n\tPos: \d+\n\tGTID:.*\n\nFinished dump at: /,
    );

    await using load = createLoadUnit(world, config({ mode: "load" }), { worker: "w1" });
    await load.run(never);
    for (const table of ["d.every_type", "d.keyless", "d.`o/d.d %`", "d.empty"]) {
      expect(await rowsOf(target, table), table).toEqual(await rowsOf(source, table));
    }
    await using connection = await openConnection(world, endpoint(target), { mode: "bytes" });
    const state = await loadCopyState(connection, config({}), source.family);
    expect(state).toMatchObject({ unfinished: [] });
    expect(state?.table("d", "keyless")?.low).toEqual(state?.table("d", "keyless")?.high);
  });

  test("are loaded from the offset that was reached, not twice", async () => {
    await using first = createDumpUnit(world, config({ mode: "dump" }, "-T d.keyless"));
    await first.run(never);
    await target.sql("DROP DATABASE d; DROP DATABASE dm_meta");
    for (let run = 0; run < 2; run++) {
      await using load = createLoadUnit(world, config({ mode: "load" }), { worker: `w${run}` });
      await load.run(never);
    }
    expect(await rowsOf(target, "d.keyless")).toHaveLength(3);
  });

  const loadAll = async () => {
    await using unit = createLoadUnit(world, config({ mode: "load" }), { worker: "w" });
    await unit.run(never);
    return unit.status();
  };
  const dumpAnew = async () => {
    await using unit = createDumpUnit(world, config({ mode: "dump" }, "-T d.keyless"));
    await unit.run(never);
    await target.sql("DROP DATABASE IF EXISTS d; DROP DATABASE IF EXISTS dm_meta");
  };

  test("record that rows of an engine without snapshots may be newer than the others", async () => {
    await source.sql("CREATE DATABASE m; CREATE TABLE m.plain (a INT) ENGINE=MyISAM; CREATE TABLE m.t (a INT)");
    const write = async () => void (await source.sql("INSERT m.plain VALUES (1)"));
    await using dump = createDumpUnit(world, config({ mode: "dump" }, "-T m.plain,m.t"), write);
    await dump.run(never);
    await source.sql("DROP DATABASE m");
    await target.sql("DROP DATABASE IF EXISTS dm_meta");
    expect(await loadAll()).toMatchObject({
      load: { warnings: [{ code: 34034, detail: expect.stringContaining("read `m`.`plain` without") }, ...ofCollations] },
    });
    const later = "SELECT cp_table FROM dm_meta.t_copy_table WHERE high_pos > low_pos";
    expect(await target.sql(later)).toEqual([{ cp_table: "plain" }]);
  });

  test("can be run by another client in its own time zone, with children before their parents", async () => {
    await source.sql(`SET time_zone = '+00:00'; CREATE DATABASE o COLLATE utf8mb4_bin; USE o; CREATE TABLE parent (id INT PRIMARY KEY);
      CREATE TABLE child (id INT, at TIMESTAMP NULL DEFAULT '2020-01-01 00:00:00', FOREIGN KEY (id) REFERENCES parent (id));
      INSERT parent VALUES (1); INSERT child VALUES (1, '2021-01-01 00:00:00')`);
    await using dump = createDumpUnit(world, config({ mode: "dump" }, "-B o"));
    await dump.run(never);
    await source.sql("DROP DATABASE o");
    await target.sql("CREATE DATABASE o");
    for (const file of ["parent-schema", "child-schema", "child.0000000000000", "parent.0000000000000"])
      await target.sql(`USE o; SET time_zone = '+09:00'; ${await readFile(join(folder, "dump", `o.${file}.sql`), "utf8")}`);
    await target.sql("INSERT o.child (id) VALUES (1)");
    const times = await target.sql("SELECT CAST(UNIX_TIMESTAMP(at) AS CHAR) AS at FROM o.child ORDER BY 1");
    await target.sql("DROP DATABASE o");
    expect(times).toEqual([{ at: "1577836800" }, { at: "1609459200" }]);
  });

  test("are not written if tables change their names before they are read", async () => {
    await source.sql("CREATE DATABASE w; CREATE TABLE w.a (a INT); CREATE TABLE w.b (a INT)");
    let swapped: Promise<unknown> | undefined;
    const swap = async () => void (await (swapped ??= source.sql("RENAME TABLE w.a TO w.x, w.b TO w.a, w.x TO w.b")));
    await using dump = createDumpUnit(world, config({ mode: "dump" }, "-T w.a,w.b"), swap);
    await expect(dump.run(never)).rejects.toMatchObject({ code: 32001, detail: expect.stringContaining("`w`.`a` was renamed") });
    const comment = async () => void (await source.sql("ALTER TABLE w.a COMMENT 'drop it'"));
    await using harmless = createDumpUnit(world, config({ mode: "dump" }, "-T w.a"), comment);
    await harmless.run(never);
    const move = async () => void (await source.sql("ALTER TABLE w.a ENGINE = MyISAM"));
    await using moved = createDumpUnit(world, config({ mode: "dump" }, "-T w.a"), move);
    await expect(moved.run(never)).rejects.toMatchObject({ code: 32001, detail: expect.stringContaining("another engine") });
    await source.sql("DROP DATABASE w");
  });

  test("leave to replication what was added to a table between the snapshot and its turn", async () => {
    await source.sql("CREATE DATABASE w; CREATE TABLE w.a (a INT, v INT); INSERT w.a VALUES (1, 1)");
    // MySQL refuses to read a table that has a newer stored column than the snapshot.
    const column = source.family === "mysql" ? "b INT AS (a + 1)" : "b INT DEFAULT 7";
    const later = `INSERT w.a VALUES (2, 2); ALTER TABLE w.a ADD ${column}; CREATE INDEX k ON w.a (a); INSERT w.a (a) VALUES (3)`;
    await using dump = createDumpUnit(world, config({ mode: "dump" }, "-T w.a"), async () => void (await source.sql(later)));
    await dump.run(never);
    await target.sql("DROP DATABASE IF EXISTS dm_meta");
    await loadAll();
    expect(await target.sql("SELECT * FROM w.a")).toEqual([{ a: "1", v: "1" }]);
    const task = config({ mode: "load&sync" });
    await using connection = await openConnection(world, endpoint(target), { mode: "bytes" });
    await catchUp(task, world, await loadCopyState(connection, task, source.family));
    expect(await rowsOf(target, "w.a")).toEqual(await rowsOf(source, "w.a"));
    for (const server of [source, target]) await server.sql("DROP DATABASE w; DROP DATABASE skein_mark");
  });

  test.each([
    ["DROP TABLE w.a", "DO 0", null],
    ["INSERT w.a VALUES (1); DROP TABLE w.a", "DO 0", "`w`.`a` was dropped"],
    ["DROP TABLE w.a", "CREATE TABLE w.a (a INT)", "`w`.`a` was dropped"],
    ["DROP DATABASE w", "DO 0", null],
    ["INSERT w.a VALUES (1); DROP DATABASE w", "DO 0", "`w`.`a` was dropped"],
  ])("lack a table only if nothing needs it: %s, and after its turn %s", async (before, after, refusal) => {
    await source.sql("CREATE DATABASE w; CREATE TABLE w.a (a INT); CREATE TABLE w.b (a INT)");
    const steps = [before, after];
    const step = async () => void (await source.sql(steps.shift() ?? "DO 0"));
    await using dump = createDumpUnit(world, config({ mode: "dump" }, "-t 1 -T w.a,w.b"), step);
    const outcome = await dump.run(never).then(() => null, String);
    await source.sql("DROP DATABASE IF EXISTS w");
    expect(outcome).toEqual(refusal === null ? null : expect.stringContaining(refusal));
  });

  test("have a table that is created while the snapshot waits for its lock", async () => {
    await using writer = await openConnection(world, endpoint(source), { mode: "text" });
    await writer.execute("LOCK TABLES d.keyless WRITE");
    await using dump = createDumpUnit(world, config({ mode: "dump" }, "--consistency lock -T d.keyless,late.t"));
    const dumped = dump.run(never);
    await expect
      .poll(() => source.sql("SELECT 1 FROM information_schema.PROCESSLIST WHERE INFO LIKE 'LOCK TABLES%'"), { timeout: 15_000 })
      .toHaveLength(1);
    await source.sql("CREATE DATABASE late; CREATE TABLE late.t (a INT)");
    await writer.execute("UNLOCK TABLES");
    await dumped;
    await source.sql("DROP DATABASE late");
    expect(await readdir(join(folder, "dump"))).toContain("late.t-schema.sql");
  });

  test("are not overwritten or loaded by another source, nor loaded by a task that has none of their tables", async () => {
    await dumpAnew();
    await using dump = createDumpUnit(world, config({ mode: "dump", sourceId: "other" }));
    await expect(dump.run(never)).rejects.toMatchObject({ code: 32030 });
    const subtasks = async () => [config({})];
    await using others = createLoadUnit(world, config({ mode: "load", sourceId: "other" }), { worker: "w", subtasks });
    await expect(others.run(never)).rejects.toMatchObject({ code: 32030 });
    const blockAllowList = { ...config({}).blockAllowList, doDbs: ["none"] };
    await using load = createLoadUnit(world, config({ mode: "load", blockAllowList }), { worker: "w" });
    await expect(load.run(never)).rejects.toMatchObject({ code: 34019, rawCause: expect.stringContaining("none of the tables") });
  });

  test("hold the rows that `where` selects as UTF-8 in the task's time zone, with their times in UTC", async () => {
    await source.sql(`SET time_zone = '+00:00'; CREATE DATABASE w; CREATE TABLE w.t (at TIMESTAMP NULL, city VARCHAR(9) CHARSET latin1);
      INSERT w.t VALUES ('2024-12-31 15:00:00', 'München'), ('2024-12-31 19:00:00', 'München'), ('2024-12-31 20:00:00', 'Bonn')`);
    const usual = config({ mode: "dump", timezone: "+08:00" }, `-T w.t --where "city = 'München' AND at >= '2025-01-01'"`);
    const dir = join(folder, "where");
    await using dump = createDumpUnit(world, { ...usual, loader: { ...usual.loader, dir } });
    await dump.run(never);
    await source.sql("DROP DATABASE w");
    const text = await readFile(join(dir, "w.t.0000000000000.sql"), "latin1");
    await rm(dir, { recursive: true });
    expect(text.match(/\d+-\d+-\d+ [\d:.]+/g)).toEqual(["2024-12-31 19:00:00"]);
    expect(dump.status()).toMatchObject({ dump: { finishedRows: 1, estimateTotalRows: 1, etaSeconds: 0 } });
  });

  test("are refused by the name of their setting if the folder cannot be made", async () => {
    const usual = config({ mode: "dump" });
    await using dump = createDumpUnit(world, { ...usual, loader: { ...usual.loader, dir: join(import.meta.filename, "x") } });
    await expect(dump.run(never)).rejects.toMatchObject({ code: 20058, rawCause: expect.stringContaining("ENOTDIR") });
  });

  test("have one owner at most if two sources claim a folder at once", async () => {
    const usual = config({});
    using shared = await openDumpFolder(world, { ...usual, loader: { ...usual.loader, dir: join(folder, "shared") } }, never);
    const claims = await Promise.allSettled([shared.claim("a"), shared.claim("b")]);
    await shared.remove(() => true);
    expect(claims).toContainEqual({ status: "rejected", reason: expect.objectContaining({ code: 32030 }) });
  });

  test("stay as they are when a worker wakes that was frozen in an earlier dump", async () => {
    const [usual, dir] = [config({}), join(folder, "frozen")];
    using shared = await openDumpFolder(world, { ...usual, loader: { ...usual.loader, dir } }, never);
    await expectEarlierClaimRefused(shared);
    expect(await readdir(dir)).toEqual([...((await shared.list())?.keys() ?? [])]);
    await shared.remove(() => true);
  });

  test("are loaded with `ignore` past duplicates, but not past a value that is too long", async () => {
    await using dump = createDumpUnit(world, config({ mode: "dump" }, "-T 'd.keyless,d.o/d.d %'"));
    await dump.run(never);
    const usual = config({ mode: "load" });
    const loadInto = async (type: string) => {
      await target.sql(`DROP DATABASE IF EXISTS dm_meta; DROP DATABASE IF EXISTS d; CREATE DATABASE d CHARACTER SET utf8mb4;
        CREATE TABLE d.keyless (a INT, b ${type}); CREATE TABLE d.\`o/d.d %\` (id INT PRIMARY KEY, v VARCHAR(50)) SELECT 1 id, 'own' v`);
      const loader = { ...usual.loader, onDuplicateLogical: "ignore" as const };
      await using load = createLoadUnit(world, { ...usual, loader }, { worker: "w" });
      await load.run(never);
    };
    await expect(loadInto("VARCHAR(2)")).rejects.toThrow(/too long/);
    await loadInto("TEXT");
    expect(await target.sql("SELECT COUNT(*) n, MIN(v) v FROM d.`o/d.d %`")).toEqual([{ n: "3000", v: "own" }]);
    await target.sql("DROP DATABASE dm_meta; DROP DATABASE d");
  });

  test("are loaded again into a table that has lost its rows", async () => {
    await dumpAnew();
    await loadAll();
    await target.sql("DROP DATABASE d");
    await loadAll();
    expect(await rowsOf(target, "d.keyless")).toHaveLength(3);
  });

  test.each([
    ["missing", (file: string) => rm(file), "Data files: 0"],
    ["empty", (file: string) => writeFile(file, ""), "with 0 bytes"],
    ["compressed", (file: string) => rename(file, `${file}.xz`), "uncompressed"],
  ])("are refused if one is %s", async (_name, spoil, cause) => {
    await dumpAnew();
    await spoil(join(folder, "dump", "d.keyless.0000000000000.sql"));
    await expect(loadAll()).rejects.toMatchObject({ code: 34019, rawCause: expect.stringContaining(cause) });
  });

  test("are reported if the definition of an empty table is missing", async () => {
    await using dump = createDumpUnit(world, config({ mode: "dump" }, "-T d.empty,d.keyless"));
    await dump.run(never);
    await target.sql("DROP DATABASE IF EXISTS dm_meta; DROP DATABASE IF EXISTS d");
    await rm(join(folder, "dump", "d.empty-schema.sql"));
    expect(JSON.stringify(await loadAll())).toMatch(/34034.*counts 1 more tables or databases/);
  });

  test("give a database its collation whatever its name is", async () => {
    const drop = "DROP DATABASE IF EXISTS dm_meta; DROP DATABASE IF EXISTS collateral";
    await source.sql("CREATE DATABASE collateral CHARSET latin1 COLLATE latin1_german1_ci");
    onTestFinished(async () => void (await Promise.all([source.sql(drop), target.sql(drop)])));
    await using dump = createDumpUnit(world, config({ mode: "dump" }, "-B collateral"));
    await dump.run(never);
    await target.sql(drop);
    await loadAll();
    const collation = "SELECT DEFAULT_COLLATION_NAME name FROM information_schema.SCHEMATA WHERE SCHEMA_NAME = 'collateral'";
    expect(await target.sql(collation)).toEqual([{ name: "latin1_german1_ci" }]);
  });

  test.each([
    ["latin1_german1_ci", true],
    ["latin1_bin", false],
  ])("raise a warning if %s takes two members of an ENUM for one: %s", async (collation, isWarned) => {
    const create = `SET sql_mode = ''; CREATE TABLE d.twins (size ENUM('m', 'M') CHARSET latin1 COLLATE ${collation})`;
    await source.sql(create);
    onTestFinished(async () => void (await source.sql("DROP TABLE d.twins")));
    await using dump = createDumpUnit(world, config({ mode: "dump" }, "-T d.twins"));
    await dump.run(never);
    await target.sql(`DROP DATABASE IF EXISTS dm_meta; DROP DATABASE IF EXISTS d; CREATE DATABASE d; ${create}`);
    expect(JSON.stringify(await loadAll()).includes("`twins` may differ in the target: a dump names the members")).toBe(isWarned);
  });

  test.each([
    ["is gone before its turn", 0, null, /34034.*1 went missing/],
    ["is shorter than its loaded part", 30, "", /34019.*shorter than the 30 bytes/],
    [
      "has grown",
      30,
      "/*!40101 SET NAMES binary*/;\n\nINSERT INTO keyless VALUES (1, 'a');".padEnd(999),
      /34034.*edited after its first 30 bytes/,
    ],
  ])("are reported at a resume if one %s", async (_name, offset, text, expected) => {
    await dumpAnew();
    await loadAll();
    const [name, checkpoint] = ["d.keyless.0000000000000.sql", `dm_meta.\`${config({}).name}_loader_checkpoint\``];
    const own = `WHERE filename = '${name}'`;
    await target.sql(offset === 0 ? `DELETE FROM ${checkpoint} ${own}` : `UPDATE ${checkpoint} SET \`offset\` = ${offset} ${own}`);
    await (text === null ? rm(join(folder, "dump", name)) : writeFile(join(folder, "dump", name), text));
    expect(await loadAll().then((status) => JSON.stringify(status), String)).toMatch(expected);
  });

  test("that were written on a replica raise a warning if replication follows", async () => {
    await dumpAnew();
    await writeFile(join(folder, "dump", "metadata"), "SHOW SLAVE STATUS:\n\tLog: bin.000009\n\tPos: 4\n", { flag: "a" });
    await using unit = createLoadUnit(world, config({ mode: "load&sync" }), { worker: "w" });
    await unit.run(never);
    expect(await target.sql("SELECT warning FROM dm_meta.t_row_warning")).toEqual([{ warning: expect.stringContaining("on a replica") }]);
  });

  test("raise a warning if they lack a database that the task names", async () => {
    await dumpAnew();
    const blockAllowList = { ...config({}).blockAllowList, doDbs: ["d", "shop"] };
    await using unit = createLoadUnit(world, config({ mode: "load", blockAllowList }), { worker: "w" });
    await unit.run(never);
    expect(unit.status()).toMatchObject({
      load: { warnings: [{ code: 34034, detail: expect.stringContaining('"shop" matches no') }, ...ofCollations] },
    });
  });

  test("raise a warning if a database is created without its own defaults", async () => {
    await dumpAnew();
    await rm(join(folder, "dump", "d-schema-create.sql"));
    expect(await loadAll()).toMatchObject({
      load: {
        warnings: [
          { code: 34034, detail: expect.stringContaining("d-schema-create.sql is missing") },
          { code: 34034, detail: expect.stringContaining("counts 1 more") },
          ...ofCollations,
        ],
      },
    });
  });

  test("raise a warning if a table without key and transactions has kept the rows of a lost commit", async () => {
    await dumpAnew();
    await target.sql("CREATE DATABASE d; CREATE TABLE d.keyless (a INT, b TEXT) ENGINE=MyISAM CHARSET utf8mb4");
    const doubled = { load: { warnings: expect.arrayContaining([expect.objectContaining({ code: 34036 })]) } };
    for (const _ of ["first", "resumed"]) expect(await loadAll()).not.toMatchObject(doubled);
    await target.sql("DELETE FROM dm_meta.t_loader_checkpoint WHERE filename <> 'metadata'");
    expect(await loadAll()).toMatchObject(doubled);
  });

  test("are loaded into a server whose default row format allows only short keys", async () => {
    await dumpAnew();
    await target.sql("SET GLOBAL innodb_default_row_format = compact");
    await using restore = new AsyncDisposableStack();
    restore.defer(async () => void (await target.sql("SET GLOBAL innodb_default_row_format = dynamic")));
    await loadAll();
    expect(await rowsOf(target, "d.keyless")).toHaveLength(3);
  });

  test("raise a warning if they print two values of an ENUM alike", async () => {
    await source.sql("CREATE DATABASE e; CREATE TABLE e.t (a ENUM('a', '')); CREATE TABLE e.plain (a ENUM('a'))");
    await using dump = createDumpUnit(world, config({ mode: "dump" }, "-T e.t,e.plain"));
    await dump.run(never);
    await source.sql("DROP DATABASE e");
    await target.sql("DROP DATABASE IF EXISTS dm_meta");
    const status = await loadAll();
    await target.sql("DROP DATABASE e");
    expect(status).toMatchObject({ load: { warnings: [{ code: 36173, detail: expect.stringContaining("`e`.`t`") }, ...ofCollations] } });
  });

  test("are refused once another dump has replaced them, during a load and when it resumes", async () => {
    const dump = async () => {
      await using unit = createDumpUnit(world, config({ mode: "dump" }, "-T d.keyless"));
      await unit.run(never);
    };
    const load = async (pace?: () => Promise<void>) => {
      await using unit = createLoadUnit(world, config({ mode: "load&sync", cleanDumpFile: false }), { worker: "w" }, pace);
      await unit.run(never);
    };
    const [dir, first] = [join(folder, "dump"), join(folder, "first")];
    const refusal = { code: 34030 };
    await dump();
    await target.sql("DROP DATABASE IF EXISTS d; DROP DATABASE IF EXISTS dm_meta");
    const rows = await rowsOf(source, "d.keyless");
    const replace = async () => {
      await rename(dir, first);
      await source.sql("UPDATE d.keyless SET a = 2 WHERE a = 1");
      await dump();
    };
    await expect(load(replace)).rejects.toMatchObject(refusal);
    await expect(load()).rejects.toMatchObject(refusal);
    expect(await rowsOf(target, "d.keyless")).toEqual([]);

    await rm(dir, { recursive: true });
    await rename(first, dir);
    await load();
    // Progress without the dump's hash is accepted while the sizes fit.
    const forgetHash = () => target.sql("DELETE FROM dm_meta.t_loader_checkpoint WHERE filename = 'metadata'");
    await forgetHash();
    await load();
    expect(await rowsOf(target, "d.keyless")).toEqual(rows);
    await forgetHash();
    await source.sql("UPDATE d.keyless SET a = 22 WHERE a = 2");
    await dump();
    await expect(load()).rejects.toMatchObject(refusal);
  });

  test("are not needed again once `clean-dump-file` has removed them", async () => {
    await using dump = createDumpUnit(world, config({ mode: "dump" }, "-T d.keyless"));
    await dump.run(never);
    await target.sql("DROP DATABASE IF EXISTS d; DROP DATABASE IF EXISTS dm_meta");
    for (const worker of ["w1", "w2"]) {
      await using load = createLoadUnit(world, config({ mode: "load&sync" }), { worker });
      await load.run(never);
      expect(await readdir(folder)).toEqual([]);
    }
    expect(await rowsOf(target, "d.keyless")).toEqual(await rowsOf(source, "d.keyless"));
  });

  describe("beside the user's own", () => {
    const own = ["backup.sql", "last year", "notes.txt"];
    const dumpAndList = async () => {
      await using dump = createDumpUnit(world, config({ mode: "dump" }, "-T 'd.keyless,d.o/d.d %'"));
      await dump.run(never);
      return await readdir(join(folder, "dump"));
    };
    const loadAndList = async (change: Partial<SubtaskConfig> = {}) => {
      await target.sql("DROP DATABASE IF EXISTS d; DROP DATABASE IF EXISTS dm_meta");
      await using load = createLoadUnit(world, config({ mode: "load&sync", ...change }), { worker: "w" });
      await load.run(never);
      return await readdir(join(folder, "dump"));
    };
    const put = (name: string) => writeFile(join(folder, "dump", name), "DO 0;");
    beforeEach(async () => {
      await mkdir(join(folder, "dump", "last year"), { recursive: true });
      for (const name of ["notes.txt", "last year/d.t.sql"]) await put(name);
      return () => rm(join(folder, "dump"), { recursive: true });
    });

    test("replace only an earlier dump's", async () => {
      const earlier = ["d.keyless-schema-view.sql", "a.b.c.00000.sql", "hr-schema-create.sql"];
      for (const name of ["backup.sql", ...earlier]) await put(name);
      expect((await dumpAndList()).filter((name) => [...own, ...earlier].includes(name))).toEqual(own);
    });

    test("are all that `clean-dump-file` removes", async () => {
      await dumpAndList();
      await put("d-schema-post.sql");
      expect(await loadAndList()).toEqual(["d-schema-post.sql", "last year", "notes.txt"]);
      expect(await readdir(join(folder, "dump", "last year"))).toEqual(["d.t.sql"]);
    });

    test("stay if a table was left out, or a warning names a file", async () => {
      const names = await dumpAndList();
      const blockAllowList = { doDbs: ["d"], doTables: [], ignoreDbs: [], ignoreTables: [{ schema: "d", table: "keyless" }] };
      expect(await loadAndList({ blockAllowList })).toEqual(names);
      await put("backup.sql");
      expect(await loadAndList()).toEqual(["backup.sql", ...names]);
    });
  });

  test("are refused if a table's rows come without its definition", async () => {
    await using dump = createDumpUnit(world, config({ mode: "dump" }, "-T d.keyless"));
    await dump.run(never);
    await rm(join(folder, "dump", "d.keyless-schema.sql"));
    await target.sql("DROP DATABASE IF EXISTS dm_meta");
    await using load = createLoadUnit(world, config({ mode: "load" }), { worker: "w" });
    await expect(load.run(never)).rejects.toMatchObject({ code: 34019, rawCause: expect.stringContaining("has no -schema.sql file") });
  });

  test("a folder without a dump is an error that says so", async () => {
    const base = config({ mode: "load" });
    await using load = createLoadUnit(world, { ...base, loader: { ...base.loader, dir: join(folder, "none") } }, { worker: "w" });
    await expect(load.run(never)).rejects.toMatchObject({ code: 34019, rawCause: expect.stringContaining("doesn't exist") });
  });
});

test("a dump loads sequences before their tables, and the rows of a MERGE table only once", async () => {
  const folder = await mkdtemp("/tmp/skein-dump-");
  await using source = await startMariadb(world, { settings: { ...settings, "log-bin": "mysql-bin" } });
  await using target = await startMariadb(world, { settings });
  await source.sql(`CREATE DATABASE d; CREATE SEQUENCE d.z START WITH 5; DO NEXTVAL(d.z); CREATE TABLE d.a (id INT PRIMARY KEY DEFAULT NEXTVAL(d.z)); INSERT INTO d.a VALUES ();
    CREATE TABLE d.y (id INT) ENGINE=MyISAM; INSERT INTO d.y VALUES (1), (2); CREATE TABLE d.all_y (id INT) ENGINE=MERGE UNION=(d.y) INSERT_METHOD=LAST`);
  const config = subtask(source, target);
  const loader = { ...config.loader, dir: join(folder, "dump"), poolSize: 4 };
  await using dump = createDumpUnit(world, { ...config, loader, mode: "dump" });
  await dump.run(never);
  await using load = createLoadUnit(world, { ...config, loader, mode: "load" }, { worker: "w1" });
  await load.run(never);
  for (const table of ["a", "y", "all_y", "z"]) {
    expect(await target.sql(`SELECT * FROM d.${table}`), table).toEqual(await source.sql(`SELECT * FROM d.${table}`));
  }
  await rm(folder, { recursive: true });
});
