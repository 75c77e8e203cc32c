import { currentPosition, openConnection, type Position } from "@skein/mysql";
import { startMariadb, startMysql } from "@skein/servers";
import { expect, test } from "vitest";
import { endpointOf } from "../../endpoint.ts";
import { testSubtask } from "../../testing/subtask.ts";
import { catchUp, check, prepare } from "../testing/history.ts";
import { comparedWarnings, expectEqual, start, synced, world } from "../testing/running-unit.ts";
import type { CopyWatermarks } from "./tables.ts";

test.each([
  ["mariadb", "FULL", startMariadb, null],
  ["mariadb", "MINIMAL", startMariadb, 44007],
  ["mysql", "MINIMAL", startMysql, 44007],
] as const)(
  "%s: rows from before an ALTER of the same columns are never read by the one after it (metadata %s)",
  async (_family, metadata, startSource, code) => {
    await using source = await startSource(world, { settings: { "binlog-row-metadata": metadata } });
    await using target = await startMariadb(world);
    const table = "CREATE DATABASE p; CREATE TABLE p.t (id INT PRIMARY KEY, a INT, b INT)";
    await source.sql(table);
    await target.sql(table);
    const config = testSubtask(source, target, { name: "past" });
    await using connection = await openConnection(world, endpointOf(config.from), { mode: "text" });
    const { file, offset } = await currentPosition(connection);
    // The row seems newer than the ALTER, as one does that is written while a long ALTER runs.
    await source.sql("SET timestamp = UNIX_TIMESTAMP() + 60; INSERT INTO p.t VALUES (1, 10, 20); SET timestamp = DEFAULT");
    await source.sql("ALTER TABLE p.t MODIFY b INT AFTER id; INSERT INTO p.t (id, a, b) VALUES (2, 11, 21)");
    const past = { ...config, meta: { binlogName: file, binlogPos: offset, binlogGtid: "" } };
    const running = start(past);
    try {
      if (code === null) {
        await synced(running, past);
        expect(await expectEqual(source, target, "p")).toBe(2);
      } else
        expect((await running.ended).error).toMatchObject({ code, message: expect.stringContaining("has changed or dropped the table") });
    } finally {
      await running.kill();
    }
  },
);

test("rows from before an ALTER are not misread by a table that was made by hand in the target", async () => {
  await using source = await startMariadb(world, { settings: { "binlog-row-metadata": "NO_LOG" } });
  await using target = await startMariadb(world);
  const copied = "CREATE TABLE t (id INT PRIMARY KEY, e ENUM('new','paid'), s SET('a','b'))";
  const logged = `INSERT t VALUES (1, 'new', 'a');
    ALTER TABLE t MODIFY e ENUM('new','paid','void'), MODIFY s SET('a','b','c'); INSERT t VALUES (2, 'void', 'c')`;
  await check(source, target, { copied, logged });
  await check(source, target, { prepared: copied.replace("'new','paid'", "'paid','new'"), copied, logged, stopsWith: 44007 });
  const signed = {
    prepared: "CREATE TABLE t (id INT PRIMARY KEY, w INT, v INT)",
    copied: "CREATE TABLE t (id INT PRIMARY KEY, v INT UNSIGNED, w INT)",
  };
  const [add, insert] = ["ALTER TABLE t ADD z INT", "INSERT t (id, v, w) VALUES (1, 10, 20)"];
  for (const steps of [`${insert}; ${add}`, `${add}; ${insert}`]) {
    await catchUp(await prepare(source, target, { ...signed, logged: steps }));
    expect(await target.sql("SELECT v, w FROM d.t")).toEqual([{ v: "10", w: "20" }]);
  }
  await check(source, target, { ...signed, logged: `${insert.replace("10", "4000000000")}; ${add}`, stopsWith: 10006 });
});

test("columns that no statement redefines are read by the source's types, wherever the table has gone", async () => {
  await using source = await startMariadb(world, { settings: { "binlog-row-metadata": "NO_LOG" } });
  await using target = await startMysql(world);
  const copied = "CREATE TABLE t (id INT NOT NULL, ip INET4, e ENUM('new','paid'), f ENUM('a','b'), n INT)";
  const prepared = "CREATE TABLE t (id INT NOT NULL, ip VARCHAR(15), f ENUM('b','a'), e VARCHAR(9), n INT)";
  const insert = (table: string, columns = "id, ip, e, f, n") => `INSERT ${table} (${columns}) VALUES (1, '80.67.99.100', 'paid', 'a', -1)`;
  const cases = [
    [`${insert("t")}; ALTER TABLE t ADD x INT`, "ip, e, f, n FROM d.t"],
    [`ALTER TABLE t ADD x INT; ${insert("t")}`, "ip, e, f, n FROM d.t"],
    [`TRUNCATE t; ${insert("t")}`, "ip, e, f, n FROM d.t"],
    [`${insert("t")}; ALTER TABLE t ADD PRIMARY KEY (id)`, "ip, e, f, n FROM d.t"],
    [`${insert("t")}; RENAME TABLE t TO u; CREATE TABLE t (a INT, b INT, c INT, d INT, e INT)`, "ip, e, f, n FROM d.u"],
    [`RENAME TABLE t TO u; ${insert("u")}; RENAME TABLE u TO v`, "ip, e, f, n FROM d.v"],
    [`${insert("t")}; ALTER TABLE t RENAME COLUMN e TO f, RENAME COLUMN f TO e`, "ip, f e, e f, n FROM d.t"],
    [`${insert("t")}; ALTER TABLE t RENAME COLUMN e TO g; ALTER TABLE t ADD e INT`, "ip, g e, f, n FROM d.t"],
    [`${insert("t")}; SET sql_mode = ''; ALTER TABLE t CHANGE n m INT UNSIGNED`, "ip, e, f, CAST(m AS SIGNED) - 1 n FROM d.t"],
  ] as const;
  for (const [logged, selected] of cases) {
    await catchUp(await prepare(source, target, { prepared, copied, logged }));
    expect(await target.sql(`SELECT ${selected}`), logged).toEqual([{ ip: "80.67.99.100", e: "paid", f: "a", n: "-1" }]);
  }
  const redefined = `${insert("t")}; ALTER TABLE t MODIFY e ENUM('void','new','paid'), ADD x INT`;
  await check(source, target, {
    prepared: prepared.replace("f ENUM('b','a'), e VARCHAR(9)", "e TEXT, f TEXT"),
    copied,
    logged: redefined,
    stopsWith: 44007,
  });
});

test.each([
  ["mariadb", "NO_LOG", startMariadb],
  ["mysql", "MINIMAL", startMysql],
] as const)("%s: a last BIGINT that is dropped later is not taken for a hidden column", async (_family, metadata, startSource) => {
  await using source = await startSource(world, { settings: { "binlog-row-metadata": metadata } });
  await using target = await startMariadb(world);
  const copied = "CREATE TABLE t (id INT PRIMARY KEY, v CHAR(9) UNIQUE, old BIGINT); INSERT t VALUES (1, 'a', 77)";
  await check(source, target, {
    copied,
    logged: "UPDATE t SET v = 'b'; CREATE TABLE u LIKE t; INSERT u SELECT * FROM t; ALTER TABLE t DROP old",
  });
});

test("rows from before a column is redefined are read by the type that it had", async () => {
  await using source = await startMariadb(world, { settings: { "binlog-row-metadata": "NO_LOG" } });
  await using target = await startMysql(world);
  const table = (columns: string) => `CREATE TABLE t (id INT NOT NULL, ${columns})`;
  await check(source, target, {
    copied: table("c BINARY(16)"),
    logged: "INSERT t VALUES (1, 'ABCDEFGHABCDEFGH'); ALTER TABLE t MODIFY c UUID",
    stopsWith: 36061,
  });
  const emptied = "INSERT t VALUES (1, NULL); SET sql_mode = ''; ALTER TABLE t MODIFY c UUID NOT NULL";
  await check(source, target, { copied: table("c UUID"), logged: emptied, stopsWith: 36061 });
  for (const later of ["ALTER c SET DEFAULT 'draft'", "MODIFY c CHAR(9) DEFAULT 'draft'", "ALTER c DROP DEFAULT"]) {
    const logged = `SET binlog_row_image = MINIMAL; INSERT t (id) VALUES (1); ALTER TABLE t ${later}`;
    await check(source, target, { copied: table("c CHAR(9) NOT NULL DEFAULT 'new', PRIMARY KEY (id)"), logged });
  }
  for (const [columns, values, later] of [
    ["c UUID", "'123e4567-e89b-42d3-a456-426614174000'", "ALTER TABLE t MODIFY c CHAR(36)"],
    ["c INET4", "'80.67.99.100'", "ALTER TABLE t MODIFY c VARCHAR(45)"],
    ["c INET4", "'80.67.99.100'", "ALTER TABLE t MODIFY c INET4 NOT NULL"],
    ["c UUID", "'123e4567-e89b-42d3-a456-426614174000'", "CREATE TABLE u SELECT * FROM t; DROP TABLE t"],
    ["c FLOAT", "0.1", "ALTER TABLE t MODIFY c DOUBLE"],
    ["c ENUM('a','b','c')", "'c'", "UPDATE t SET c = 'a'; ALTER TABLE t MODIFY c ENUM('a','b')"],
    ["c VARCHAR(9)", "'é'", "ALTER TABLE t MODIFY c ENUM('a','é')"],
    ["c VARCHAR(9) CHARSET latin1", "'é'", "RENAME TABLE t TO u; CREATE TABLE t (id INT NOT NULL, c VARCHAR(9) CHARSET utf8mb4)"],
    ["c CHAR(9)", "'b'", "ALTER TABLE t MODIFY c SET('a','b')"],
    ["c INT, e INT", "2, 3", "ALTER TABLE t DROP c, ADD n INT"],
    [
      "c ENUM('a','b')",
      "'b'",
      "ALTER TABLE t ADD n ENUM('b','a'); UPDATE t SET n = CONCAT(c); ALTER TABLE t DROP c; ALTER TABLE t CHANGE n c ENUM('b','a')",
    ],
    [
      "c INT",
      "2",
      "CREATE UNIQUE INDEX u ON t (id); ALTER TABLE t ADD CONSTRAINT k CHECK (c > 0), ADD CONSTRAINT f FOREIGN KEY (c) REFERENCES t (id)",
    ],
  ] as const) {
    const logged = `SET foreign_key_checks = 0; INSERT t VALUES (1, ${values}); ${later}`;
    await expect(check(source, target, { copied: table(columns), logged }), logged).resolves.toBeUndefined();
  }
});

test("a table does not get the charset with which its database is created again later", async () => {
  await using source = await startMariadb(world, { settings: { "binlog-row-metadata": "NO_LOG" } });
  await using target = await startMariadb(world);
  for (const again of ["DROP DATABASE e; CREATE DATABASE e", "CREATE OR REPLACE DATABASE e"]) {
    const logged = `CREATE TABLE e.t (v VARCHAR(9)); INSERT e.t VALUES ('é中'); RENAME TABLE e.t TO d.t; ${again} CHARSET latin1`;
    const copied = "CREATE OR REPLACE DATABASE e CHARSET utf8mb4; CREATE TABLE e.first (id INT)";
    await target.sql("DROP DATABASE IF EXISTS e");
    await expect(check(source, target, { copied, logged }), again).resolves.toBeUndefined();
  }
});

test("later statements may spell names with capitals that the source ignores", async () => {
  await using source = await startMariadb(world, { settings: { "binlog-row-metadata": "NO_LOG", "lower-case-table-names": "1" } });
  await using target = await startMariadb(world);
  const copied = "ALTER DATABASE d CHARSET latin1; CREATE TABLE Users (id INT PRIMARY KEY, a VARCHAR(9), b VARCHAR(9))";
  for (const later of [
    "ALTER TABLE Users RENAME COLUMN a TO name",
    "RENAME TABLE Users TO People",
    "RENAME TABLE Users TO People; CREATE TABLE Users (n INT) ENGINE = Aria; ALTER TABLE People ADD n INT",
    "CREATE TABLE t (v VARCHAR(9)); INSERT t VALUES ('é'); ALTER DATABASE D CHARSET utf8mb4",
  ])
    await expect(check(source, target, { copied, logged: `INSERT Users VALUES (1, 'é', 'b'); ${later}` }), later).resolves.toBeUndefined();
});

test.each([
  ["without a copy", (): CopyWatermarks | null => null],
  ["whose copy lacks them", (at: Position): CopyWatermarks | null => ({ lowest: at, end: at, table: () => null })],
])("a task %s keeps the structures of its tables once it has caught up, although the source is idle", async (_, copyAt) => {
  await using source = await startMariadb(world, { settings: { "binlog-row-metadata": "NO_LOG" } });
  await using target = await startMariadb(world);
  const copied = "CREATE TABLE t (id INT PRIMARY KEY, a INT, b INT, e ENUM('x','y')); CREATE TABLE u LIKE t; CREATE TABLE v LIKE t";
  const config = await prepare(source, target, { copied, logged: "DO 0" });
  const copy = copyAt({ file: config.meta?.binlogName ?? "", offset: config.meta?.binlogPos ?? 0, gtidSet: null });
  const running = start(config, "w1", world, copy);
  const kept = () => target.sql(`SELECT cp_table FROM dm_meta.${config.name}_syncer_checkpoint WHERE cp_schema = 'd'`);
  try {
    expect(await comparedWarnings(running)).toEqual([]);
    await expect.poll(kept).toHaveLength(3);
  } finally {
    await running.kill();
  }
  await source.sql(`USE d; INSERT t VALUES (1, 10, 20, 'x'); ALTER TABLE t MODIFY b INT AFTER id;
    DROP TABLE u; CREATE TABLE u (n INT PRIMARY KEY); INSERT u VALUES (1);
    INSERT v VALUES (1, 10, 20, 'x'); ALTER TABLE v MODIFY e ENUM('y','x')`);
  await catchUp(config, world, copy);
  expect(await expectEqual(source, target, "d")).toBe(3);
});
