import { nodeWorld, Secret } from "@skein/base";
import { openConnection } from "@skein/mysql";
import { type DatabaseServer, startMariadb, startMysql } from "@skein/servers";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { parseSource } from "../config/source-yaml.ts";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { makeSubtasks, parseTask } from "../config/task-yaml.ts";
import { createCopyUnit } from "../copy/copy-unit.ts";
import { logsCascades } from "../copy/source/source.ts";
import { endpointOf } from "../endpoint.ts";
import { saveScope } from "../live/saved-scopes.ts";
import { type CheckOptions, checkTask } from "./check-task.ts";

const world = nodeWorld();

describe.each([
  ["MariaDB", startMariadb],
  ["MySQL", startMysql],
] as const)("prechecks on %s", (name, start) => {
  let server: DatabaseServer;
  let target: DatabaseServer;
  beforeAll(async () => {
    [server, target] = await Promise.all([
      start(world, { settings: { "log-bin": "mysql-bin", "binlog-ignore-db": "lost" } }),
      start(world),
    ]);
    await target.sql("CREATE DATABASE target_db");
    await server.sql(`
      CREATE DATABASE shop; CREATE DATABASE shop_2; CREATE DATABASE lost; CREATE DATABASE empty_db;
      CREATE TABLE shop.ord (id INT AUTO_INCREMENT PRIMARY KEY, v VARCHAR(20));
      CREATE TABLE shop_2.ord (id INT AUTO_INCREMENT PRIMARY KEY, v VARCHAR(20), w INT);
      CREATE TABLE shop.nopk (a INT);
      CREATE TABLE lost.t (id INT PRIMARY KEY);
      CREATE USER low IDENTIFIED BY 'low'; GRANT SELECT ON shop.ord TO low;
      CREATE USER repl IDENTIFIED BY 'repl'; GRANT SELECT, RELOAD, REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO repl;
      CREATE ROLE readers; GRANT SELECT, RELOAD, REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO readers;
      CREATE USER member IDENTIFIED BY 'member'; GRANT readers TO member;
      ${name === "MySQL" ? "SET DEFAULT ROLE readers TO member" : "SET DEFAULT ROLE readers FOR member"}`);
  });
  afterAll(() => Promise.all([server, target].map((each) => each[Symbol.asyncDispose]())));

  const subtask = (change: Partial<SubtaskConfig> = {}, from: { user?: string; password?: string } = {}): SubtaskConfig => {
    const source = parseSource(
      `source-id: s\nfrom: {host: 127.0.0.1, port: ${server.port}, user: ${from.user ?? server.user}, password: "${from.password ?? server.password}"}`,
    );
    const [made] = makeSubtasks(
      parseTask(
        `name: t\ntask-mode: all\ntarget-database: {host: 127.0.0.1, port: ${target.port}, user: ${target.user}, password: "${target.password}"}\nmysql-instances: [{source-id: s}]\n`,
      ),
      new Map([["s", source]]),
    );
    // The source's binlog leaves a database out.
    return { ...(made as SubtaskConfig), blockAllowList: only("shop"), accept: ["26174"], ...change };
  };
  const unfiltered = { ignoreCheckingItems: ["binlog_db"] };
  /** Without those of the refusal itself, and of the binlog's filter. */
  const codesIn = (text: string) => text.match(/(?<=code=)(?!26005|2617[45])\d+/g) ?? [];
  const only = (...schemas: string[]) => ({ doDbs: schemas, ignoreDbs: [], doTables: [], ignoreTables: [] });
  const route = (table: string, schema = "shop*") => ({
    schemaPattern: schema,
    tablePattern: table,
    targetSchema: "target_db",
    targetTable: "merged",
    extractTable: null,
    extractSchema: null,
    extractSource: null,
  });
  const problemsOf = async (...subtasks: SubtaskConfig[]) => {
    const { report } = await checkTask(world, subtasks);
    return report.results.map(
      (result) => `${result.state} ${result.name}: ${result.errors?.map((error) => error.short_error).join("; ") ?? ""}`,
    );
  };

  test("a valid task passes, with warnings where useful", async () => {
    const outcome = await checkTask(world, [subtask()]);
    expect(outcome.passed).toBe(true);
    expect(outcome.report.summary).toMatchObject({ passed: true, total: 13, failed: 0 });
    expect(outcome.report.results.map((result) => result.name)).toEqual([
      "binlog_do_db/binlog_ignore_db check",
      "table structure compatibility check",
    ]);
    expect(outcome.report.results[0]?.errors).toEqual([
      {
        severity: "warn",
        code: 26174,
        class: "blocking",
        short_error: expect.stringMatching(/omits TRUNCATE.*default database is one of lost,/),
      },
    ]);
    expect(outcome.report.results.at(-1)?.errors).toEqual([
      { severity: "warn", code: 26172, class: "note", short_error: "table `shop`.`nopk` primary/unique key does not exist" },
    ]);
    expect(outcome.text).toContain("no errors but some warnings");
  });

  test("an ignored check shows only what blocks", async () => {
    expect(await checkTask(world, [subtask({ ignoreCheckingItems: ["all"], accept: [] })])).toMatchObject({
      passed: false,
      report: { results: [{ errors: [{ code: 26174, accept: "26174" }] }] },
    });
    expect(await checkTask(world, [subtask({ ignoreCheckingItems: ["all"] })])).toMatchObject({ passed: true, text: "" });
    expect(await checkTask(world, [subtask({ ignoreCheckingItems: ["version", "table_schema", "binlog_db"] })])).toMatchObject({
      text: "pre-check is passed. ",
      report: { summary: { total: 10 } },
    });
  });

  test("columns that may differ in the target get a coded warning", async () => {
    await server.sql(`CREATE DATABASE risky; CREATE TABLE risky.t (
      id INT AUTO_INCREMENT PRIMARY KEY, u INT UNIQUE, at TIMESTAMP NULL, wall DATETIME,
      day DATE AS (DATE(at)) STORED, on_read DATE AS (DATE(at)), wall_day DATE AS (DATE(wall)) STORED,
      mood ENUM('ok 😀'), answer SET('what?') CHARSET latin1) ENGINE=MyISAM CHARSET utf8mb4`);
    const task = subtask({ blockAllowList: only("risky"), routes: [{ ...route("t", "risky"), targetTable: "prepared" }] });
    const warnings = async () =>
      [...(await problemsOf(task)).join().matchAll(/code=(?!26174)(\d+).*?`t`\.`(\w+)`/g)].map(([, code, column]) => `${code} ${column}`);
    expect(await warnings()).toEqual(["26103 id", "26101 day", "26102 mood"]);
    await target.sql(`CREATE TABLE target_db.prepared (
      id INT AUTO_INCREMENT PRIMARY KEY, u INT UNIQUE, at TIMESTAMP NULL, day DATE, mood ENUM('ok 😀')) CHARSET utf8mb4`);
    expect(await warnings()).toEqual([]);
  });

  test("a database with another default collation in the target gets a warning, unless it is merged", async () => {
    await server.sql("CREATE DATABASE own_1 CHARSET latin1; CREATE DATABASE own_2 CHARSET latin1");
    await target.sql("CREATE DATABASE made CHARSET ascii");
    const routes = [{ ...route("", "own_*"), targetSchema: "made", targetTable: "" }];
    const problems = (schemas: string) => problemsOf(subtask({ ...unfiltered, blockAllowList: only(schemas), routes }));
    const alter = "ALTER DATABASE `made` CHARACTER SET latin1 COLLATE latin1_swedish_ci";
    expect(await problems("own_1")).toEqual([expect.stringMatching(`^warn .*code=26121.*${alter}`)]);
    expect(await problems("own_*")).toEqual([]);
    await target.sql(alter);
    expect(await problems("own_1")).toEqual([]);
  });

  test("a misspelt database gets a warning", async () => {
    expect(await problemsOf(subtask({ ...unfiltered, blockAllowList: only("shpo", "SHOP_*", "empty_db") }))).toEqual([
      expect.stringMatching(/^warn [^;]*do-dbs: "shpo" matches no database[^"]*$/),
    ]);
  });

  test("so do routes, filters and exclusions that match nothing, except wildcards that exclude", async () => {
    const ignoreTables = ["ord", "odr", "tmp_*"].map((table) => ({ schema: "shop_2", table }));
    const blockAllowList = { ...only("shop_2"), ignoreDbs: ["mysql", "shop, crm", "old_*"], ignoreTables };
    const filters = ["shopp", "", "shop_1"].map((schemaPattern) => ({
      schemaPattern,
      tablePattern: "",
      events: ["delete"],
      sqlPatterns: [],
      action: "Ignore" as const,
    }));
    const problems = await problemsOf(subtask({ ...unfiltered, blockAllowList, filters, routes: [route("odr*")] }));
    expect(problems.join().match(/[\w-]+: "[^"]*" matches no \w+/g)).toEqual([
      'ignore-dbs: "shop, crm" matches no database',
      'ignore-tables: "shop_2.odr" matches no table',
      expect.stringMatching(/^routes: .*odr\*" matches no table/),
      'filters: "shopp" matches no database',
      'filters: "shop_1" matches no database',
    ]);
  });

  test("so does an exclusion that a list of inclusions overrules", async () => {
    const entry = { schema: "shop_2", table: "ord" };
    const problems = (lists: object) => problemsOf(subtask({ ...unfiltered, blockAllowList: { ...only("shop_2"), ...lists } }));
    expect(await problems({ ignoreDbs: ["shop_*"] })).toEqual([expect.stringContaining("ignore-dbs has no effect beside do-dbs")]);
    expect(await problems({ doTables: [entry], ignoreTables: [entry] })).toEqual([expect.stringContaining("`shop_2`.`ord` is migrated")]);
    expect(await problems({ ignoreDbs: ["mysql"] })).toEqual([]);
    expect(await problems({ doDbs: ["shop_2*"], ignoreDbs: ["shop_2_tmp*"] })).toEqual([
      expect.stringContaining("`shop_2_tmp*`.`*` is migrated"),
    ]);
    expect(await problems({ doDbs: ["shop_1", "shop_2"], doTables: [entry] })).toContainEqual(
      expect.stringContaining('"shop_1" has no entry in do-tables'),
    );
  });

  test("safe mode for merged tables gets a warning", async () => {
    await server.sql("CREATE DATABASE moving; CREATE TABLE moving.live (id INT PRIMARY KEY); CREATE TABLE moving.old LIKE moving.live");
    const problems = async (tables: string, safeMode: boolean) => {
      const task = subtask({ ...unfiltered, blockAllowList: only("moving"), routes: [route(tables, "moving")] });
      return (await problemsOf({ ...task, syncer: { ...task.syncer, safeMode } })).join();
    };
    expect(await problems("*", true)).toContain("code=26134");
    expect((await problems("*", false)) + (await problems("live", true))).not.toContain("code=26134");
  });

  test("the servers judge the task file's own SQL", async () => {
    const usual = subtask({ ...unfiltered, blockAllowList: only("shop_2") });
    const problems = (where: string, sourceQuery: string) => {
      const throttle = { sourceThreadsRunningMax: 0, targetThreadsRunningMax: 0, sourceQuery, targetQuery: "" };
      return problemsOf({ ...usual, dumper: { ...usual.dumper, where }, throttle });
    };
    expect(await problems("id > 1", "SELECT 0")).toEqual([]);
    expect(await problems("idd > 1", "")).toEqual([expect.stringMatching(/^fail .*`where`.*`ord`.*idd/)]);
    expect(await problems("", "SELEC 1")).toEqual([expect.stringMatching(/^warn .*`source-query`/)]);
  });

  test("tables that are merged without shard-mode get a warning", async () => {
    const task = subtask({ blockAllowList: only("shop*"), routes: [route("ord")] });
    expect((await problemsOf(task)).join()).toContain("2 tables are merged into `target_db`.`merged`: without `shard-mode`");
  });

  test("a cascade from a table that is not migrated, and rows and triggers in the target get a warning", async () => {
    await server.sql(`CREATE DATABASE kin; CREATE TABLE kin.p (id INT PRIMARY KEY);
      CREATE TABLE kin.c (id INT PRIMARY KEY, FOREIGN KEY (id) REFERENCES kin.p (id) ON DELETE CASCADE)`);
    const blockAllowList = { ...only("kin"), ignoreTables: [{ schema: "kin", table: "p" }] };
    const task = subtask({ name: "kin", blockAllowList, routes: [{ ...route("c", "kin"), targetTable: "child" }] });
    const codes = async (removesMeta = false) => codesIn((await checkTask(world, [task], { removesMeta })).text);
    await using connection = await openConnection(world, endpointOf(task.from), { mode: "text" });
    const cascade = (await logsCascades(connection, new AbortController().signal)) ? [] : ["26111"];
    expect(await codes()).toEqual(cascade);
    await target.sql(`CREATE TABLE target_db.child (id INT PRIMARY KEY); INSERT INTO target_db.child VALUES (1);
      CREATE TRIGGER target_db.shift BEFORE INSERT ON target_db.child FOR EACH ROW SET NEW.id = NEW.id + 1`);
    expect(await codes()).toEqual(["26112", "26113", ...cascade]);
    await target.sql("CREATE DATABASE IF NOT EXISTS dm_meta; CREATE TABLE dm_meta.kin_syncer_checkpoint (id INT)");
    expect(await codes()).toEqual(["26112", ...cascade]);
    expect(await codes(true)).toContain("26113");
  });

  test("a trigger in the target is reported, or that its account cannot see it", async () => {
    await target.sql(`CREATE DATABASE guarded; CREATE USER writer IDENTIFIED BY 'writer';
      GRANT SELECT, INSERT, UPDATE, DELETE, CREATE, DROP, ALTER, INDEX ON *.* TO writer`);
    const usual = subtask({ routes: [{ ...route("ord"), targetSchema: "guarded" }] });
    const task = { ...usual, to: { ...usual.to, user: "writer", password: subtask({}, { password: "writer" }).from.password } };
    const codes = async () => (await checkTask(world, [task])).text.match(/(?<=code=)261(?:12|62)/g);
    expect(await codes()).toBeNull();
    await target.sql(`CREATE TABLE guarded.merged (id INT AUTO_INCREMENT PRIMARY KEY, v VARCHAR(20));
      CREATE TRIGGER guarded.shift BEFORE INSERT ON guarded.merged FOR EACH ROW SET NEW.v = ''`);
    expect(await codes()).toEqual([name === "MySQL" ? "26162" : "26112"]);
    await target.sql("GRANT TRIGGER ON guarded.* TO writer");
    expect(await codes()).toEqual(["26112"]);
  });

  test("an account that may not see every table gets a warning, unless the task lists them", async () => {
    await server.sql("CREATE USER few IDENTIFIED BY 'few'; GRANT SELECT ON shop.ord TO few; GRANT PROCESS ON *.* TO few");
    const problems = async (doTables: { schema: string; table: string }[]) =>
      (await problemsOf(subtask({ mode: "full", blockAllowList: { ...only("shop"), doTables } }, { user: "few", password: "few" }))).join();
    expect(await problems([])).toContain("tables that the account cannot see are not copied");
    // Only MySQL needs a lock for a snapshot.
    const noSnapshot = /^warn [^,]+: without RELOAD or LOCK TABLES the copy is not a snapshot,[^,;]+$/;
    expect(await problems([{ schema: "shop", table: "ord" }])).toMatch(name === "MySQL" ? noSnapshot : /^$/);
    const byPattern = subtask({ mode: "full", blockAllowList: only("shop*") }, { user: "few", password: "few" });
    expect((await problemsOf(byPattern)).join()).toContain("databases that the account cannot see are not copied");
    if (name !== "MySQL") return;
    await server.sql(`SET GLOBAL partial_revokes = 1; GRANT SELECT, RELOAD, REPLICATION CLIENT ON *.* TO few;
      REVOKE SELECT ON shop_2.* FROM few; REVOKE SELECT ON mysql.* FROM few; REVOKE SELECT ON lost.* FROM few`);
    expect((await problemsOf(byPattern)).join().match(/without SELECT on \S+/g)).toEqual(["without SELECT on `shop_2`.*,"]);
    await server.sql("DROP USER few; SET GLOBAL partial_revokes = 0");
  });

  test("so does one whose grant on a pattern is hidden by a closer one", async () => {
    await server.sql("CREATE USER wide IDENTIFIED BY 'wide'; GRANT SELECT ON `sh%`.* TO wide; GRANT RELOAD ON *.* TO wide");
    const task = subtask({ mode: "full", blockAllowList: only("shop", "shop_2") }, { user: "wide", password: "wide" });
    const unreadable = async () => (await problemsOf(task)).join().match(/(?:without|lack of) SELECT[^,]+/g);
    expect(await unreadable()).toBeNull();
    await server.sql("GRANT LOCK TABLES ON shop.* TO wide; GRANT EXECUTE ON shop_2.* TO wide");
    expect(await unreadable()).toEqual(["without SELECT on `shop`.*", "without SELECT on `shop_2`.*"]);
    await server.sql("GRANT SELECT ON shop.* TO wide; GRANT SELECT ON shop_2.* TO wide");
    expect(await unreadable()).toBeNull();
  });

  test("a task that keeps the records of an earlier copy says what it will not copy", async () => {
    await server.sql("CREATE DATABASE once; CREATE TABLE once.t (id INT PRIMARY KEY); INSERT INTO once.t VALUES (1)");
    const task = subtask({ name: "once", blockAllowList: only("once"), routes: [{ ...route("t", "once"), targetTable: "once" }] });
    await using copy = createCopyUnit(world, task, { worker: "w" });
    await copy.run(new AbortController().signal);
    const codes = async (mode: "all" | "full" | "load&sync", removesMeta = false) =>
      codesIn((await checkTask(world, [{ ...task, mode }], { removesMeta })).text);
    expect(await codes("full")).toEqual(["26117"]);
    expect(await codes("load&sync")).toContain("26113");
    await target.sql("TRUNCATE target_db.once");
    expect(await codes("all")).toEqual(["26116"]);
    expect(await codes("all", true)).toEqual([]);
    await target.sql(`RENAME TABLE dm_meta.once_copy_chunk TO dm_meta.once_loader_checkpoint;
      ALTER TABLE dm_meta.once_loader_checkpoint CHANGE row_count \`offset\` BIGINT; CREATE TABLE dm_meta.once_syncer_checkpoint SELECT 's' id`);
    expect(await codes("all"), "also after a load").toEqual(["26116"]);
    await using connection = await openConnection(world, endpointOf(task.to), { mode: "text" });
    await saveScope(connection, { ...task, blockAllowList: only("shop") }, "used_scope", new AbortController().signal);
    expect(await codes("all")).toEqual([]);
    await target.sql("TRUNCATE dm_meta.once_used_scope");
    await saveScope(connection, { ...task, routes: [] }, "used_scope", new AbortController().signal);
    expect(await codes("all"), "after another route").toEqual([]);
  });

  test("indexes that an abandoned copy has not built are named, unless that copy continues", async () => {
    await server.sql("CREATE DATABASE half; CREATE TABLE half.t (id INT PRIMARY KEY, v INT, KEY k (v)); INSERT half.t VALUES (1, 1)");
    const task = subtask({ name: "half", blockAllowList: only("half"), routes: [{ ...route("t", "half"), targetTable: "half" }] });
    await using copy = createCopyUnit(world, task, { worker: "w" });
    await copy.run(new AbortController().signal);
    await target.sql("ALTER TABLE target_db.half DROP KEY k; UPDATE dm_meta.half_copy_table SET state = 'copying'");
    const text = async (removesMeta: boolean) => (await checkTask(world, [task], { removesMeta })).text;
    expect(await text(true)).toContain("run ALTER TABLE `target_db`.`half` ADD KEY `k` (`v`)");
    expect(await text(false)).not.toMatch(/lacks indexes|code=26113/);
    await target.sql("ALTER TABLE target_db.half ADD KEY other (v)");
    expect(await text(true)).not.toContain("lacks indexes");
    await server.sql("ALTER TABLE half.t ADD n INT");
    expect(await text(false)).toMatch(/column `n` .* is not in the target's .*; ignore this if an ALTER is still to be replicated/);
    expect(await text(true)).not.toContain("still to be replicated");
  });

  test("a misspelt table gets a warning", async () => {
    const doTables = ["ORD", "nopkk"].map((table) => ({ schema: "shop", table }));
    expect(await problemsOf(subtask({ ...unfiltered, blockAllowList: { ...only("shop"), doTables } }))).toEqual([
      expect.stringMatching(/^warn [^;]*do-tables: "shop.nopkk" matches no table[^"]*$/),
    ]);
  });

  test("a row filter is checked against its table", async () => {
    const filtered = (table: string, insertValueExpr: string) => {
      const rule = {
        name: "f",
        schema: "shop_2",
        table,
        insertValueExpr,
        updateOldValueExpr: "",
        updateNewValueExpr: "",
        deleteValueExpr: "",
      };
      return problemsOf(subtask({ ...unfiltered, blockAllowList: only("shop_2"), expressionFilters: [rule] }));
    };
    expect(await filtered("ord", "W > 1")).toEqual([]);
    expect(await filtered("ord", "x > 1")).toEqual([expect.stringMatching(/^fail .*code=20041.*unknown column `x`/)]);
    expect(await filtered("ord*", "x > 1")).toEqual([expect.stringMatching(/^warn .*the task has no table `shop_2`.`ord\*`/)]);
  });

  test("system-versioned tables are checked too", async () => {
    await server.sql("CREATE DATABASE past; CREATE TABLE past.t (id INT PRIMARY KEY) /*M! WITH SYSTEM VERSIONING */");
    expect((await problemsOf(subtask({ blockAllowList: only("past") }))).join().includes("code=26109")).toBe(name !== "MySQL");
  });

  test("missing privileges are named", async () => {
    const found = await problemsOf(subtask({}, { user: "low", password: "low" }));
    expect(found).toContain(
      "fail source db replication privilege checker: lack of REPLICATION CLIENT global (*.*) privilege; lack of REPLICATION SLAVE global (*.*) privilege; ",
    );
    expect(
      found.some((line) =>
        line.startsWith("fail binlog_do_db/binlog_ignore_db check: Message: database driver error, RawCause: Error 1227"),
      ),
    ).toBe(true);
    const { text } = await checkTask(world, [subtask({}, { user: "low", password: "low" })]);
    expect(text).toMatch(/^\[code=26005:class=dm-master:scope=internal:level=medium\], Message: fail to check/);
  });

  test("an account with just what is needed passes, its privileges given to it or to its role", async () => {
    for (const user of ["repl", "member"]) {
      const outcome = await checkTask(world, [subtask({}, { user, password: user })]);
      expect([user, outcome.text.includes("privilege"), outcome.passed]).toEqual([user, false, true]);
    }
  });

  test("a snapshot under a lock needs RELOAD", async () => {
    const source = subtask({}, { user: "low", password: "low" });
    const asked = { ...source, blockAllowList: { ...only("shop"), doTables: [{ schema: "shop", table: "ord" }] } };
    const dump = (extraArgs: string) => ({ ...asked, dumper: { ...asked.dumper, extraArgs } });
    expect((await problemsOf(dump(""))).join("\n")).not.toContain("RELOAD");
    expect((await problemsOf(dump("--consistency flush"))).join("\n")).toContain("lack of RELOAD global (*.*) privilege; ");
    expect((await problemsOf(dump("--consistency lock"))).join("\n")).toContain("lack of LOCK TABLES privilege: {`shop`.*}; ");
  });

  test("a table without a key and without transactions needs LOCK TABLES", async () => {
    await server.sql("CREATE DATABASE plain; CREATE TABLE plain.t (a INT) ENGINE=MEMORY");
    const task = subtask({ blockAllowList: only("plain") }, { user: "repl", password: "repl" });
    expect((await problemsOf(task)).join()).toContain("lack of LOCK TABLES privilege: {`plain`.*}; ");
  });

  test("schemas that the binlog leaves out fail", async () => {
    expect(await problemsOf(subtask({ blockAllowList: only("lost") }))).toContainEqual(
      expect.stringContaining("fail binlog_do_db/binlog_ignore_db check: the binlog excludes these schemas of the task: lost"),
    );
  });

  test("a start position that the source does not have fails in the source's words", async () => {
    const at = (binlogName: string, binlogPos: number) =>
      subtask({ mode: "incremental", ignoreCheckingItems: ["version"], meta: { binlogName, binlogPos, binlogGtid: "" } });
    expect((await problemsOf(at("mysql-bin.999999", 4))).join("\n")).toMatch(
      /fail meta position check: ERROR 1236 \(HY000\): Could not find/i,
    );
    expect((await problemsOf(at("mysql-bin.000001", 99_999_999))).join("\n")).toMatch(/fail meta position check: ERROR 1236/);
    expect((await problemsOf(at("mysql-bin.000001", 4))).join("\n")).not.toContain("meta position");
  });

  test("a database that is only named like a system database is reported as left out", async () => {
    await server.sql("CREATE DATABASE Sys; CREATE TABLE Sys.users (id INT PRIMARY KEY)");
    const findings = async (...schemas: string[]) => (await problemsOf(subtask({ blockAllowList: only(...schemas) }))).join("\n");
    const [selected, unselected] = [await findings("s*"), await findings("shop")];
    await server.sql("DROP DATABASE Sys");
    expect(selected.match(/`\w+` has the name of a system database/g)).toEqual(["`Sys` has the name of a system database"]);
    expect(unselected).not.toContain("system database");
  });

  test("a start time replaces the start position; one after the last event fails as 20057 does", async () => {
    const lost = { binlogName: "mysql-bin.999999", binlogPos: 4, binlogGtid: "" };
    const check = async (startTime: string, meta: typeof lost | null) =>
      (await checkTask(world, [subtask({ mode: "incremental", ignoreCheckingItems: ["version"], meta })], { startTime })).text;
    for (const meta of [lost, null]) {
      expect(await check("2001-02-03 04:05:06", meta)).not.toContain("meta position");
      expect(await check("2112-02-03 04:05:06", meta)).toContain("start-time 2112-02-03 04:05:06 is too late");
      expect(await check("2037-01-01T00:00:00+0800", meta)).toContain(
        "start-time 2037-01-01T00:00:00+0800 is too late, no binlog location matches it",
      );
    }
    expect(await check("", null)).not.toContain("meta position");
    expect((await checkTask(world, [subtask({ mode: "all" })], { startTime: "2001-02-03 04:05:06" })).text).toContain("has no effect");
  });

  test("too many threads for the servers are reported", async () => {
    const made = subtask();
    const found = await problemsOf({
      ...made,
      dumper: { ...made.dumper, threads: 100_000 },
      loader: { ...made.loader, poolSize: 200_000 },
    });
    expect(found).toContainEqual(expect.stringMatching(/^fail dumper_conn_number_checker: the dump needs 100002 connections/));
    expect(found).toContainEqual(expect.stringMatching(/^warn loader_conn_number_checker: the load needs 200001 connections/));
  });

  test("merged tables must be alike", async () => {
    const merged = (shardMode: "pessimistic" | "optimistic") =>
      problemsOf(subtask({ shardMode, blockAllowList: only("shop", "shop_2"), routes: [route("ord")] }));
    expect(await merged("pessimistic")).toContainEqual("fail sharding table consistency: column length mismatch (self: 2 vs other: 3)");
    expect(await merged("optimistic")).not.toContainEqual(expect.stringContaining("sharding table consistency"));
    expect(await merged("optimistic")).toContainEqual(expect.stringContaining("warn auto-increment conflict"));
  });

  test("shards must not use one key for different rows", async () => {
    await server.sql(`CREATE DATABASE parts; USE parts; CREATE TABLE p1 (id INT, tag BINARY(1), v INT, PRIMARY KEY (id, tag));
      CREATE TABLE p2 LIKE p1; INSERT p1 VALUES (1, x'ff', 1), (2, x'ff', NULL); INSERT p2 VALUES (1, x'ff', 1), (2, x'fe', 5)`);
    const task = subtask({ shardMode: "pessimistic", blockAllowList: only("parts"), routes: [route("p*", "parts")] });
    const found = async () => (await problemsOf(task)).filter((problem) => problem.startsWith("fail"));
    expect(await found()).toEqual([]);
    await server.sql("UPDATE parts.p2 SET tag = x'ff'");
    expect(await found()).toEqual([expect.stringMatching(/`p1` and .*`p2` have different rows with key \(2, FF\)/)]);
    await server.sql("DROP DATABASE parts");
  });

  test("tables that are merged into a new one must agree on their columns, even for a copy", async () => {
    await server.sql(`CREATE DATABASE parts; USE parts; CREATE TABLE p1 (id INT PRIMARY KEY, v DECIMAL(5,1), g INT AS (id), same INT);
      CREATE TABLE p2 (id INT PRIMARY KEY, v DECIMAL(6,3), g INT, same INT(5))`);
    const problems = await problemsOf(subtask({ mode: "full", blockAllowList: only("parts"), routes: [route("p*", "parts")] }));
    await server.sql("DROP DATABASE parts");
    expect(problems).toContainEqual(expect.stringMatching(/^warn .*`p1` and .*`p2` define `v`, `g` differently/));
  });

  test("extracted columns must be in the target", async () => {
    const rule = { ...route("ord", "shop"), extractSchema: { regexp: "(.*)", column: "origin" } };
    const found = () => problemsOf(subtask({ routes: [rule] }));
    expect((await found()).join("\n")).toContain("fail table structure compatibility check");
    await target.sql("CREATE TABLE target_db.merged (id INT, v VARCHAR(20), origin VARCHAR(20), PRIMARY KEY (id, origin))");
    expect((await found()).join("\n")).not.toContain("fail");
    const missing = { ...rule, extractSchema: { regexp: "^crm(.*)", column: "origin" } };
    expect(await problemsOf(subtask({ routes: [missing] }))).toContainEqual(expect.stringMatching(/^warn .*get an empty origin/));
    await target.sql("DROP TABLE target_db.merged");
  });

  test("an online DDL in progress fails the check", async () => {
    await server.sql("CREATE TABLE shop._ord_gho (id INT PRIMARY KEY)");
    expect(await problemsOf(subtask())).toContainEqual(
      "fail online ddl checker: a gh-ost or pt-online-schema-change run is in progress: `shop`.`_ord_gho`",
    );
    expect((await problemsOf(subtask({ onlineDdl: false }))).join("\n")).not.toContain("online");
    await server.sql("RENAME TABLE shop._ord_gho TO shop._items_new");
    expect((await problemsOf(subtask())).join("\n")).not.toContain("online");
    await server.sql("DROP TABLE shop._items_new");
  });

  test("an online DDL in progress is only a warning for a task that resumes", async () => {
    await server.sql("CREATE TABLE shop._ord_gho (id INT PRIMARY KEY)");
    await target.sql("CREATE DATABASE IF NOT EXISTS dm_meta; CREATE TABLE dm_meta.resumed_syncer_checkpoint SELECT 's' id, 1 is_global");
    const stateOf = async (change: Partial<SubtaskConfig>, options: CheckOptions = {}) => {
      const { report } = await checkTask(world, [subtask({ name: "resumed", ...change })], options);
      return report.results.find(({ name }) => name === "online ddl checker")?.state;
    };
    await using connection = await openConnection(world, endpointOf(subtask().to), { mode: "text" });
    const save = (schema: string, list: "used_scope" | "former_scope") =>
      saveScope(connection, subtask({ name: "resumed", blockAllowList: only(schema) }), list, new AbortController().signal);
    await save("shop", "used_scope");
    expect(await stateOf({})).toBe("warn");
    expect(await stateOf({ routes: [route("ord", "shop")] }), "its table would be copied to another place").toBe("fail");
    expect(await stateOf({}, { removesMeta: true })).toBe("fail");
    expect(await stateOf({ sourceId: "added" })).toBe("fail");
    expect(await stateOf({ mode: "full" })).toBe("fail");
    await save("shop_2", "former_scope");
    expect(await stateOf({}), "its table is being added").toBe("fail");
    await server.sql("DROP TABLE shop._ord_gho");
    await target.sql("DROP TABLE dm_meta.resumed_syncer_checkpoint, dm_meta.resumed_used_scope, dm_meta.resumed_former_scope");
  });

  test("names that differ by case only are 26001, unless case counts", async () => {
    await server.sql("CREATE TABLE shop.ORD (id INT PRIMARY KEY)");
    await expect(checkTask(world, [subtask()])).rejects.toMatchObject({ code: 26001 });
    expect((await checkTask(world, [subtask({ caseSensitive: true })])).passed).toBe(true);
    await server.sql("DROP TABLE shop.ORD");
  });

  test("unreachable servers give 10001, with their scope", async () => {
    await expect(checkTask(world, [subtask({}, { password: "wrong" })])).rejects.toMatchObject({ code: 10001, scope: "upstream" });
    const made = subtask();
    await expect(checkTask(world, [{ ...made, to: { ...made.to, password: new Secret("wrong") } }])).rejects.toMatchObject({
      code: 10001,
      scope: "downstream",
      rawCause: expect.stringContaining("Error 1045 (28000)") as string,
    });
  });
});
