/** Loads dump files as other tools write them. */
import { mkdtempDisposable, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { freePort } from "@skein/base";
import { type DatabaseServer, startMariadb, startMysql } from "@skein/servers";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { SubtaskConfig } from "../../config/subtask-config.ts";
import { blockingNames } from "../../findings.ts";
import { comparingRows } from "../../sync/testing/history.ts";
import { bytesOf } from "../../target/core/meta-tables.ts";
import { never, subtask, world } from "../testing/fixture.ts";
import { createLoadUnit } from "./load-unit.ts";

type Files = Readonly<Record<string, string>>;

const settings = { "innodb-flush-log-at-trx-commit": "0", "sync-binlog": "0" };

/** Each character of a file's text is one byte. */
async function loadFiles(server: DatabaseServer, files: Files, change: Partial<SubtaskConfig> = {}) {
  await using folder = await mkdtempDisposable("/tmp/skein-dump-");
  for (const [name, text] of Object.entries({ metadata: "Started dump at: 2026-01-01 00:00:00\n", ...files }))
    await writeFile(join(folder.path, name), text, "latin1");
  const config = subtask(server, server, { mode: "load", cleanDumpFile: false, ...change });
  await using load = createLoadUnit(world, { ...config, loader: { ...config.loader, dir: folder.path } }, { worker: "w" });
  await load.run(never);
  return load.status();
}

describe.each([
  ["MariaDB for MySQL", "mariadb", startMysql],
  ["MySQL for MariaDB", "mysql", startMariadb],
] as const)("another tool's files from %s", (_name, flavor, startTarget) => {
  let target: DatabaseServer;
  beforeAll(async () => {
    target = await startTarget(world, { settings });
  });
  afterAll(() => target[Symbol.asyncDispose]());

  const load = async (files: Files, change: Partial<SubtaskConfig> = {}) => {
    await target.sql("DROP DATABASE IF EXISTS d; DROP DATABASE IF EXISTS `m.n`; DROP DATABASE IF EXISTS dm_meta");
    const schema = { "d-schema-create.sql": "CREATE DATABASE `d` CHARACTER SET utf8mb4 COLLATE utf8mb4_general_ci;" };
    return await loadFiles(target, { ...schema, ...files }, { flavor, ...change });
  };

  test("leave out the placeholders of views, and warn of FLOAT columns", async () => {
    const status = await load({
      "d.v-schema.sql": "CREATE TABLE v (a INT);",
      "d.v-schema-view.sql": "DROP TABLE v; CREATE VIEW v AS SELECT 1 a;",
      "d.f-schema.sql": "CREATE TABLE f (a FLOAT);",
    });
    expect(status).toMatchObject({ load: { warnings: [{ code: 36173 }] } });
    expect(await target.sql("SHOW TABLES FROM d")).toEqual([{ Tables_in_d: "f" }]);
    expect(await target.sql("SELECT warning FROM dm_meta.t_row_warning")).toEqual([{ warning: expect.stringContaining("`d`.`f`") }]);
  });

  test("raise a warning if replication may double the rows of a table that no snapshot covers", async () => {
    const files = {
      metadata: "Started dump at: 2026-01-01 00:00:00\nSHOW MASTER STATUS:\n\tLog: bin.000001\n\tPos: 4\n",
      "d.log-schema.sql": "CREATE TABLE log (a INT) ENGINE=MyISAM;",
      "d.keyed-schema.sql": "CREATE TABLE keyed (a INT PRIMARY KEY) ENGINE=MyISAM;",
    };
    expect(await load(files, { mode: "load&sync" })).toMatchObject({
      load: { warnings: [{ code: 36173, detail: expect.stringContaining("`d`.`log`") }] },
    });
  });

  const loadTable = (columns: string, inserts: string) =>
    load({ "d.f-schema.sql": `CREATE TABLE f (\n  ${columns}\n);`, "d.f.sql": inserts });

  test.each(["SET STATEMENT max_statement_time=0 FOR", "/*!40101 SET NAMES binary*/\n"])("lose no rows that follow %j", async (lead) => {
    await expect(loadTable("id INT", `${lead} INSERT INTO f VALUES (1);`)).rejects.toMatchObject({ code: 34019 });
  });

  test.each([
    ["id INT, b DATETIME DEFAULT NOW(), g INT AS (id + 1)", "INSERT INTO f (ID, b) VALUES (1, NULL); INSERT INTO f (ID) VALUES (2);"],
    ["id INT, b INT INVISIBLE", "INSERT INTO f VALUES (1);"],
  ])("raise a warning if they leave out a column of (%s)", async (columns, inserts) => {
    const warnings = [{ code: 34034, detail: expect.stringContaining("has no values for `b` of `d`.`f`") }];
    expect(await loadTable(columns, inserts)).toMatchObject({ load: { warnings } });
  });

  test.each([
    ["a INT PRIMARY KEY, b INT", "INSERT INTO f VALUES (1, 1), (2, 2); INSERT INTO f VALUES (1, 3), (3, 3);", "has twice"],
    ["a INT PRIMARY KEY, b INT", "INSERT INTO f VALUES (1, 1); INSERT INTO f VALUES (1, 3);", "has twice"],
    ["a TEXT CHARSET utf8mb4 COLLATE utf8mb4_bin", String.raw`INSERT INTO f VALUES ('C:\new\table');`, "backslashes that are not escaped"],
    ["a DATE", "INSERT INTO f VALUES ('never');", "only with a warning"],
    ["a TEXT CHARSET latin1", "/*M!999999\\- sandbox */\n-- Host\n/*!40101 SET NAMES utf8mb4 */;", "was loaded as latin1"],
    ["a TIMESTAMP NULL", "SET time_zone = '+09:00';\n-- Rows\nINSERT INTO f VALUES (NULL);", "were loaded as UTC"],
    ["a TIMESTAMP NULL", "INSERT INTO f VALUES (NULL);", "names no time zone"],
    ["a INT); ALTER TABLE f ADD KEY (a", "-- No rows\n", "schema changes"],
    ["a INT", "", "d.f.sql is empty"],
  ])("raise a warning for (%s) with %j", async (columns, inserts, reason) => {
    expect(await loadTable(columns, inserts)).toMatchObject({
      load: { warnings: [{ code: 34034, detail: expect.stringContaining(reason) }] },
    });
  });

  test.each(["d.f.txt", "d.f.00001.txt.gz"])("raise a warning for %s, but not for notes", async (name) => {
    const status = await load({ "d.f-schema.sql": "CREATE TABLE f (a INT);", [name]: "1\n", "d.notes.txt": "", "notes.txt": "" });
    expect(status).toMatchObject({ load: { warnings: [{ code: 34034, detail: expect.stringContaining(`${name} is not understood`) }] } });
  });

  test("raise a warning for a column without a charset", async () => {
    // It gets its family's default, and MariaDB has no equal of MySQL's.
    const ofCollation = flavor === "mysql" ? [{ code: 26144 }] : [];
    expect(await loadTable("a TEXT, b TEXT CHARSET ascii", "INSERT INTO f VALUES ('a', 'b');")).toMatchObject({
      load: { warnings: [{ code: 34034, detail: expect.stringContaining("names no character set") }, ...ofCollation] },
    });
  });

  test("keep the bytes of a default", async () => {
    await loadTable("`a` varbinary(9) DEFAULT '\xff\\0'", "INSERT INTO f VALUES (DEFAULT);");
    expect(await target.sql("SELECT HEX(a) a FROM d.f")).toEqual([{ a: "FF00" }]);
  });

  test("reach their own tables whatever names mydumper gave them, and those in doubt raise a warning", async () => {
    const tables = { a: "a", "a.bak": "a.bak", "a.2024": "a.2024", "a%20b": "a%20b", mydumper_0: "é/", renamed: "old" };
    const files: Record<string, string> = {
      "m.n-schema-create.sql": "CREATE DATABASE /*!32312 IF NOT EXISTS*/ `m.n`;",
      "m.n-schema-post.sql": "",
      "m.n.a.00001.sql": "INSERT INTO `a` VALUES ('a');",
    };
    for (const [part, name] of Object.entries(tables)) {
      files[`m.n.${part}-schema.sql`] =
        `/*!40101 SET NAMES binary*/;\nCREATE TABLE \`${bytesOf(name)}\` (v VARCHAR(9)) CHARSET utf8mb4 COLLATE utf8mb4_bin;`;
      if (part !== "a") files[`m.n.${part}.sql`] = `INSERT INTO \`${bytesOf(name)}\` VALUES ('${part.slice(0, 9)}');`;
    }
    const only = { blockAllowList: { doDbs: ["m.n"], ignoreDbs: [], doTables: [], ignoreTables: [] } };
    expect(await load(files, only)).toMatchObject({ load: { warnings: [] } });
    for (const [part, name] of Object.entries({ ...tables, renamed: "renamed" }))
      expect(await target.sql(`SELECT HEX(v) v FROM \`m.n\`.\`${name}\``)).toEqual([
        { v: Buffer.from(part.slice(0, 9)).toString("hex").toUpperCase() },
      ]);
    const doubtful = {
      "all.sql": "",
      "m.n.a.2.sql": "INSERT INTO b VALUES ('b');",
      "m.n.c-schema.sql": "CREATE TABLE c (a INT); INSERT INTO c VALUES (1);",
    };
    const status = await load({ ...files, ...doubtful }, only);
    const warnings = ["m.n.c-schema.sql", "m.n.a.2.sql", "all.sql"].map((name) => ({ code: 34034, detail: expect.stringContaining(name) }));
    expect(status).toMatchObject({ load: { warnings } });
  });
});

test("another tool's dump has MySQL's JSON as text, which raises a warning, and a database without its collation", async () => {
  await using server = await startMysql(world, { settings });
  const status = await loadFiles(server, {
    "d-schema-create.sql": "CREATE DATABASE `d` /*!40100 DEFAULT CHARACTER SET latin1 */;",
    "d.t-schema.sql": "CREATE TABLE t (j JSON);",
    "d.t.sql": bytesOf(`INSERT INTO t VALUES ('["é"]'), (CONVERT("1" USING UTF8MB4));`),
  });
  expect(status).toMatchObject({ load: { warnings: [{ code: 26105, detail: expect.stringContaining("`d`.`t`.`j`") }] } });
  expect(await server.sql("SELECT j FROM d.t")).toEqual([{ j: '["é"]' }, { j: "1" }]);
  expect(await server.sql("SELECT @@collation_database c", { database: "d" })).toEqual([{ c: "latin1_swedish_ci" }]);
});

test("another tool's dump has UUIDs and addresses as plain strings", async () => {
  await using server = await startMariadb(world, { settings });
  const id = "05010ed4-0000-1000-8000-000000000001";
  const status = await loadFiles(server, {
    "d-schema-create.sql": "CREATE DATABASE `d`;",
    "d.t-schema.sql": "CREATE TABLE t (Id UUID PRIMARY KEY, s TEXT, ip INET6) CHARSET latin1;",
    "d.t.sql": `INSERT INTO t VALUES ("${id}",CONCAT("a,(", 'b'), "2001:db8::12:345");`,
  });
  expect(status).toMatchObject({ load: { warnings: [] } });
  expect(await server.sql("SELECT * FROM d.t")).toEqual([{ Id: id, s: "a,(b", ip: "2001:db8::12:345" }]);
});

test("a load warns of the target's triggers, events and names, and of what it lacks, although no source has the dump's tables", async () => {
  await using server = await startMariadb(world, { settings: { ...settings, "lower-case-table-names": "1", "event-scheduler": "ON" } });
  await server.sql(`CREATE DATABASE d COLLATE latin1_bin; USE d; CREATE TABLE t (a INT); CREATE TABLE other (a INT);
    CREATE TRIGGER twice BEFORE INSERT ON t FOR EACH ROW SET NEW.a = NEW.a * 2;
    CREATE TRIGGER idle BEFORE INSERT ON other FOR EACH ROW SET NEW.a = 0;
    CREATE EVENT nightly ON SCHEDULE EVERY 1 DAY DO SELECT 1`);
  const status = await loadFiles(server, {
    "d-schema-create.sql": "CREATE DATABASE `d` /*!40100 DEFAULT CHARACTER SET utf8mb4 COLLATE utf8mb4_bin */;",
    "d.t-schema.sql": "CREATE TABLE t (a INT);",
    "d.t.sql": "INSERT INTO t VALUES (1);",
    "d.u-schema.sql": "CREATE TABLE u (a INT);",
    "d.U-schema.sql": "CREATE TABLE U (a INT);",
  });
  const warnings = [
    [26114, "`d`.`U` and `d`.`u`"],
    [26112, "twice"],
    [26137, "nightly"],
    [26121, "COLLATE utf8mb4_bin"],
  ] as const;
  expect(status).toMatchObject({ load: { warnings: warnings.map(([code, text]) => ({ code, detail: expect.stringContaining(text) })) } });
});

test("a load names the collations and engines of its dump that the target lacks, also when it is resumed", async () => {
  await using server = await startMysql(world, { settings });
  const files = {
    "d-schema-create.sql": "CREATE DATABASE `d`;",
    "d.t-schema.sql": "CREATE TABLE t (a TEXT) ENGINE=Aria DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_uca1400_ai_ci;",
  };
  const warnings = ["utf8mb4_uca1400_ai_ci", "Aria"].map((text) => expect.objectContaining({ detail: expect.stringContaining(text) }));
  const refused = { ...files, "d.u-schema.sql": "CREATE TABLE u (a INT) ENGINE=MyISAM PARTITION BY HASH (a);" };
  expect(await loadFiles(server, files, { flavor: "mariadb" })).toMatchObject({ load: { warnings: expect.arrayContaining(warnings) } });

  await server.sql("DROP DATABASE d; DROP DATABASE dm_meta");
  await expect(loadFiles(server, refused, { flavor: "mariadb" })).rejects.toMatchObject({ code: 10006 });
  await server.sql("CREATE TABLE d.u (a INT)");
  expect(await loadFiles(server, refused, { flavor: "mariadb" })).toMatchObject({ load: { warnings: expect.arrayContaining(warnings) } });
});

test("a load names the files that its dump has lost, as far as the source shows them", async () => {
  await using source = await startMariadb(world, { settings });
  await using target = await startMariadb(world, { settings });
  const names = ["whole", "half", "middle", "sparse", "rowless", "gone", "empty"];
  await source.sql(`CREATE DATABASE d; USE d; ${names.map((name) => `CREATE TABLE ${name} (a INT PRIMARY KEY);`).join("")}
    INSERT whole VALUES (1); INSERT half VALUES (1), (2); INSERT rowless VALUES (1);
    INSERT middle VALUES (1), (5), (9); INSERT sparse VALUES (1), (9); INSERT gone VALUES (1)`);
  const [at] = await source.sql("SHOW MASTER STATUS");
  const definitions = names
    .filter((name) => name !== "gone")
    .map((name) => [`d.${name}-schema.sql`, `CREATE TABLE ${name} (a INT PRIMARY KEY);`]);
  const files = {
    metadata: `Started dump at: 2026-01-01 00:00:00\nSHOW MASTER STATUS:\n\tLog: ${at?.["File"]}\n\tPos: ${at?.["Position"]}\n`,
    "d-schema-create.sql": "CREATE DATABASE `d`;",
    ...Object.fromEntries(definitions),
    "d.whole.sql": "INSERT INTO whole VALUES (1);",
    "d.middle.00000.sql": "INSERT INTO middle VALUES (1);",
    "d.middle.00002.sql": "INSERT INTO middle VALUES (9);",
    "d.sparse.00000.sql": "INSERT INTO sparse VALUES (1);",
    "d.sparse.00002.sql": "INSERT INTO sparse VALUES (9);",
    "d.half.00000.sql": "INSERT INTO half VALUES (1);",
  };
  const blocking = async (from = subtask(source, target).from) => {
    await target.sql("DROP DATABASE IF EXISTS d; DROP DATABASE IF EXISTS dm_meta");
    const { syncer } = comparingRows(subtask(source, target));
    const status = await loadFiles(target, files, { from, syncer });
    return status.kind === "Load" ? blockingNames(status.load.warnings ?? []) : null;
  };
  expect(await blocking()).toEqual(["34034:d.gone", "34034:d.rowless", "34034:d.middle", "34035:d.half"]);
  await source.sql("INSERT d.whole VALUES (2); DELETE FROM d.middle WHERE a <> 5");
  expect(await blocking()).toEqual(["34034:d.gone", "34034:d.rowless", "34034:d.middle"]);
  expect(await blocking({ ...subtask(source, target).from, port: await freePort(world) })).toEqual([]);
});
