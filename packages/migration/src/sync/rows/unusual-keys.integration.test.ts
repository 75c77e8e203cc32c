/** Tables with long, computed or stricter keys, or without any. */
import { openConnection } from "@skein/mysql";
import { openSql } from "@skein/servers";
import { describe, expect, test } from "vitest";
import { loadCopyState } from "../../copy/copy-store.ts";
import { createCopyUnit } from "../../copy/copy-unit.ts";
import { endpointOf } from "../../endpoint.ts";
import { testSubtask } from "../../testing/subtask.ts";
import { twoRows } from "../testing/corner-histories.ts";
import { catchUp, check, doubtsOf, prepare, warningsOf } from "../testing/history.ts";
import { mariadb, mysql, mysql8, other, useLeanServers } from "../testing/lean-servers.ts";
import { expectEqual, never, world } from "../testing/running-unit.ts";

useLeanServers("mariadb", "other", "mysql", "mysql8");
const targetNamed = (name: string) => ({ mariadb: other, mysql, mysql8 })[name] ?? expect.unreachable();

test("from MySQL: a hidden generated key is migrated", async () => {
  await mysql.sql("SET GLOBAL show_gipk_in_create_table_and_information_schema = OFF");
  try {
    const copied = "SET sql_generate_invisible_primary_key = ON; CREATE TABLE t (a BIGINT); INSERT INTO t VALUES (1), (1)";
    await check(mysql, other, { copied, logged: "INSERT INTO t VALUES (9); DELETE FROM t WHERE my_row_id = 1" });
    expect(await other.sql("SELECT my_row_id id FROM d.t ORDER BY 1")).toEqual([{ id: "2" }, { id: "3" }]);
  } finally {
    await mysql.sql("SET GLOBAL show_gipk_in_create_table_and_information_schema = DEFAULT");
  }
});

test("from MySQL 8.0: functional indexes", () =>
  check(mysql8, mysql, {
    copied: "CREATE TABLE t (a INT, s CHAR(9), KEY ((a + 1)), UNIQUE ((LOWER(s))))",
    logged: "INSERT INTO t VALUES (1, 'A'), (2, 'B'); ALTER TABLE t ADD b INT; UPDATE t SET b = 7; DELETE FROM t WHERE a = 1",
  }));

test("to MySQL: long texts stay unique", async () => {
  await check(mariadb, mysql, {
    copied: "CREATE TABLE t (v TEXT UNIQUE, w BLOB); INSERT INTO t VALUES ('a', 'a')",
    logged: "ALTER TABLE t ADD UNIQUE (w); ALTER TABLE t ADD x TEXT UNIQUE; INSERT INTO t VALUES ('b', 'A', 'c')",
  });
  await expect(mysql.sql("INSERT INTO d.t (v) VALUES ('A ')")).rejects.toMatchObject({ errno: 1062 });
});

test("from MySQL: a dropped column leaves the unique keys that it was part of", async () => {
  const copied =
    "CREATE TABLE t (a INT, b INT, c INT, e INT, PRIMARY KEY (a, b), UNIQUE u (b, c), UNIQUE v (b, e)); INSERT t VALUES (1, 2, 3, 4)";
  expect(await warningsOf(await prepare(mysql, other, { copied, logged: "ALTER TABLE t DROP b, DROP e" }))).toEqual([]);
});

describe.each(["mariadb", "mysql"])("rows are found in %s although it pads, trims or rounds their values,", (family) => {
  const noPad = family === "mysql" ? "utf8mb4_0900_bin" : "utf8mb4_nopad_bin";
  test.each([
    ["BINARY(2)", "BINARY(4)", "seq"],
    ["DECIMAL(4,1)", "FLOAT", "seq + 0.1"],
  ])("from %s to %s", async (own, there, value) => {
    const tables = (type: string) => `CREATE TABLE t (k ${type} PRIMARY KEY, v INT); CREATE TABLE keyless (k ${type}, v INT);`;
    const changes = (table: string) => `DELETE FROM ${table} WHERE v < 49; UPDATE ${table} SET v = 0 WHERE v = 49;`;
    const target = targetNamed(family);
    const config = await prepare(mariadb, target, {
      prepared: tables(there),
      copied: `${tables(own)} INSERT t SELECT ${value}, seq FROM seq_1_to_50; INSERT keyless SELECT * FROM t`,
      logged: changes("t") + changes("keyless"),
    });
    await catchUp(config);
    for (const table of ["t", "keyless"])
      expect(await target.sql(`SELECT v FROM d.${table} ORDER BY v`)).toEqual([{ v: "0" }, { v: "50" }]);
  });

  // The task refuses to write such values, so the user has moved them, as before an incremental task.
  test.each([
    ["VARBINARY(4)", "BINARY(4)", ""],
    ["VARCHAR(4)", "BINARY(4)", ""],
    ["VARBINARY(4)", `CHAR(4) COLLATE ${noPad}`, "  "],
    ["VARCHAR(4)", `CHAR(4) COLLATE ${noPad}`, "  "],
    ["VARCHAR(4) CHARSET utf16", `CHAR(4) COLLATE ${noPad}`, "† "],
  ])("which it got as %s into %s", async (own, there, end) => {
    const tables = (type: string) => `CREATE TABLE t (k ${type} PRIMARY KEY, v INT); CREATE TABLE keyless (k ${type}, v INT);`;
    const values = Array.from({ length: 50 }, (_, at) => `('${at + 1}${end}', ${at + 1})`).join();
    const rows = `INSERT t VALUES ${values}; INSERT keyless SELECT * FROM t;`;
    const changes = (table: string) => `DELETE FROM ${table} WHERE v < 49; UPDATE ${table} SET k = 'four', v = 0 WHERE v = 49;`;
    const target = targetNamed(family);
    const logged = `SET sql_log_bin = 0; ${rows} SET sql_log_bin = 1; ${changes("t")} ${changes("keyless")}`;
    const config = await prepare(mariadb, target, { prepared: tables(there), copied: tables(own), logged });
    await target.sql(`USE d; ${rows}`);
    await catchUp(config);
    for (const table of ["t", "keyless"])
      expect(await target.sql(`SELECT v FROM d.${table} ORDER BY v`)).toEqual([{ v: "0" }, { v: "50" }]);
  });
});

describe("two rows share the target's primary key for a moment,", () => {
  async function rowsAfter(sourceKey: string, logged: string, safeMode = false) {
    const config = await prepare(mariadb, other, {
      prepared: "CREATE TABLE t (id INT, u INT PRIMARY KEY, own INT DEFAULT 0)",
      copied: `CREATE TABLE t (id INT ${sourceKey}, u INT NOT NULL); INSERT t VALUES (1, 5)`,
      logged: `BEGIN; ${logged}; COMMIT`,
    });
    await other.sql("UPDATE d.t SET own = 7");
    await catchUp({ ...config, syncer: { ...config.syncer, safeMode } });
    return (await other.sql("SELECT CONCAT_WS(' ', id, u, own) r FROM d.t ORDER BY id")).map(({ r }) => r);
  }
  const replaced = "INSERT t VALUES (2, 5); DELETE FROM t WHERE id = 1";

  describe.each([false, true])("with safe-mode %s,", (safeMode) => {
    test.each([
      [replaced, "2 5 0"],
      ["INSERT t VALUES (2, 5); DELETE FROM t WHERE id = 2", "1 5 7"],
    ])("in %s", async (logged, row) => {
      expect(await rowsAfter("PRIMARY KEY", logged, safeMode)).toEqual([row]);
    });

    test("and stop the task if both stay", async () => {
      const logged = "INSERT t VALUES (2, 5), (3, 5); DELETE FROM t WHERE id = 1";
      await expect(rowsAfter("PRIMARY KEY", logged, safeMode)).rejects.toMatchObject({ code: 36105 });
    });
  });

  test("unlike a row that only changes the source's key", async () => {
    expect(await rowsAfter("PRIMARY KEY", "UPDATE t SET id = 2")).toEqual(["2 5 7"]);
  });

  test("which stops the task if the source has no key", () => expect(rowsAfter("", replaced)).rejects.toMatchObject({ code: 36105 }));
});

describe.each([false, true])("a column that only the target has, with safe-mode %s", (safeMode) => {
  test.each(["mariadb", "mysql"])("keeps its values in %s when keys change", async (family) => {
    const target = targetNamed(family);
    const config = await prepare(mariadb, target, {
      copied: `CREATE TABLE t (id INT PRIMARY KEY, mail VARCHAR(9) UNIQUE, v INT);
        INSERT INTO t VALUES (1, 'a', 0), (2, 'b', 0), (3, 'c', 0), (4, NULL, 0), (5, 'e', 0)`,
      logged: `BEGIN; UPDATE t SET v = 1 WHERE id < 5; UPDATE t SET mail = 'x' WHERE id = 1; UPDATE t SET mail = 'a' WHERE id = 2;
        UPDATE t SET id = 30 WHERE id = 3; DELETE FROM t WHERE id = 5; INSERT INTO t VALUES (6, 'e', 0); COMMIT`,
    });
    await target.sql("ALTER TABLE d.t ADD own INT DEFAULT 0; UPDATE d.t SET own = id");
    // Safe mode still makes room for a row.
    if (safeMode)
      await target.sql("UPDATE d.t SET mail = 'z' WHERE id = 1; INSERT INTO d.t VALUES (7, 'a', 0, 7), (8, 'X', 0, 8), (30, 'y', 0, 9)");
    await catchUp({ ...config, syncer: { ...config.syncer, safeMode } });
    const rows = await target.sql("SELECT CONCAT_WS(' ', id, mail, v, own) r FROM d.t ORDER BY id");
    expect(rows.map(({ r }) => r)).toEqual(["1 x 1 1", "2 a 1 2", "4 1 4", "6 e 0 0", "30 c 1 3"]);
  });
});

describe.each([")", ", KEY (n))", ") ENGINE=MyISAM"])("equal rows in a table without a key (…%s", (ending) => {
  const history = {
    copied: `CREATE TABLE pause (a INT); CREATE TABLE t (n INT, v TEXT, f FLOAT, at DATETIME(2)${ending};
      INSERT INTO t SELECT NULLIF(seq % 500, 7), ELT(seq % 4, 'a', 'A', 'a '), 0.1, '2025-01-01' FROM seq_1_to_3000;
      INSERT INTO t (n) SELECT 1 FROM seq_1_to_500`,
    logged: "UPDATE t SET f = 2 LIMIT 700; TRUNCATE pause; DELETE FROM t ORDER BY RAND(1) LIMIT 1500",
  };
  test.each(["mariadb", "mysql", "mysql8"])("are removed from %s in a few statements", async (name) => {
    const target = targetNamed(name);
    const deletes = async () => Number((await target.sql("SHOW GLOBAL STATUS LIKE 'Com_delete'"))[0]?.["Value"]);
    const before = await deletes();
    await check(mariadb, target, history);
    expect((await deletes()) - before).toBeLessThan(30);
  });
});

test("a value of a stricter key moves to another row during the copy", async () => {
  await prepare(mariadb, other, { copied: "", logged: twoRows });
  await other.sql("DROP DATABASE dm_meta; CREATE TABLE d.t (k INT PRIMARY KEY, a DECIMAL(5,2) UNIQUE)");
  const config = testSubtask(mariadb, other, { mode: "all" });
  // The source changes at every step of the copy, so also between the table's low watermark and its read.
  const at = async () => void (await mariadb.sql("UPDATE d.t SET k = k + 10"));
  await using copy = createCopyUnit({ ...world, faults: { ...world.faults, at } }, config, { worker: "w1" });
  await copy.run(never);
  await using connection = await openConnection(world, endpointOf(config.to), { mode: "bytes" });
  const state = await loadCopyState(connection, config, "mariadb", never);
  const { low, high } = state?.table("d", "t") ?? expect.unreachable();
  expect(high.offset).toBe(low.offset);
  await catchUp(config, world, state);
  expect(await expectEqual(mariadb, other, "d")).toBe(2);
});

test("keys that only the mapped collation treats as equal stop the copy, which resumes after the key is changed", async () => {
  const copied = "CREATE TABLE t (k VARCHAR(9) COLLATE utf8mb4_0900_ai_ci PRIMARY KEY, v INT, KEY (v)); INSERT t VALUES ('ა', 1), ('Ა', 2)";
  await check(mysql, other, { copied, logged: "DO 0", stopsWith: 36105 });
  await other.sql("ALTER TABLE d.t MODIFY k VARCHAR(9) COLLATE utf8mb4_nopad_bin");
  await using copy = createCopyUnit(world, testSubtask(mysql, other, { mode: "full" }), { worker: "w1" });
  await copy.run(never);
  expect(await expectEqual(mysql, other, "d")).toBe(2);
  expect(await other.sql("SHOW INDEX FROM d.t")).toHaveLength(2);
});

describe.each([
  ["in any order", ""],
  [
    "in the source's order",
    "CREATE TABLE c (id INT PRIMARY KEY, FOREIGN KEY (id) REFERENCES t (id) ON DELETE CASCADE); INSERT c VALUES (1);",
  ],
])("safe mode, with rows applied %s,", (_order, children) => {
  test.each(["KEY (n)", "UNIQUE (n)"])("moves the values of a long unique key that stands beside %s", async (key) => {
    const config = await prepare(mariadb, other, {
      copied: `CREATE TABLE t (id INT PRIMARY KEY, url TEXT UNIQUE, n INT, ${key}); INSERT t SELECT seq, seq, seq FROM seq_1_to_9; ${children}`,
      logged: "UPDATE t SET url = id + 1, n = id + 2 ORDER BY id DESC; UPDATE t SET url = id + 2, n = id + 4 ORDER BY id DESC",
    });
    const safe = { ...config, syncer: { ...config.syncer, safeMode: true } };
    await catchUp(safe);
    await expectEqual(mariadb, other, "d");
    await other.sql("DROP DATABASE dm_meta; DROP DATABASE skein_mark");
    await catchUp(safe);
    expect(await expectEqual(mariadb, other, "d")).toBe(children === "" ? 9 : 10);
  });
});

describe.each(["mariadb", "mysql", "mysql8"])("another writer adds an equal row to a table without a key, in %s,", (name) => {
  /** A trigger holds the task's DELETE at its first row while `write` commits. */
  async function deleteBeside(copied: string, write: string, last = 5) {
    const target = targetNamed(name);
    const config = await prepare(mariadb, target, { copied, logged: `DELETE FROM t WHERE n <= ${last} ORDER BY n LIMIT ${last}` });
    await target.sql("CREATE TRIGGER d.hold BEFORE DELETE ON d.t FOR EACH ROW SET @held = GET_LOCK('hold', 60) + RELEASE_LOCK('hold')");
    await using writer = await openSql(target);
    // With snapshot isolation, an UPDATE waits even for the locked rows that it does not match.
    await writer.query("SET @held = GET_LOCK('hold', 0) /*M!101108 , innodb_snapshot_isolation = 0 */");
    const warnings = doubtsOf(config);
    await expect
      .poll(() => target.sql("SELECT 1 FROM information_schema.PROCESSLIST WHERE STATE = 'User lock'"), { timeout: 30_000 })
      .toHaveLength(1);
    await writer.query(`SET TRANSACTION ISOLATION LEVEL READ COMMITTED; ${write}; DO RELEASE_LOCK('hold')`);
    const codes = (await warnings).map(({ code }) => code).filter((code) => code !== 26112);
    return { codes, rows: (await target.sql(`SELECT n FROM d.t WHERE n <= ${last} ORDER BY n`)).map(({ n }) => n).join() };
  }
  const indexed = "CREATE TABLE t (n INT, KEY (n)); INSERT t SELECT seq FROM seq_1_to_2000";

  test("while the only copies are deleted", async () => {
    expect(await deleteBeside(indexed, "INSERT d.t VALUES (3)")).toEqual({ codes: [], rows: "3" });
  });

  test("while some copies are deleted", async () => {
    const copied = `${indexed}; INSERT t VALUES (60)`;
    expect(await deleteBeside(copied, "INSERT d.t VALUES (60)", 60)).toEqual({ codes: [], rows: "60,60" });
  });

  test("which is a warning if the transaction also writes to MyISAM", async () => {
    const copied = `${indexed}; CREATE TABLE m (n INT) ENGINE=MyISAM; CREATE TRIGGER noted AFTER DELETE ON t FOR EACH ROW INSERT m VALUES (OLD.n)`;
    expect((await deleteBeside(copied, "INSERT d.t VALUES (3)")).codes).toEqual([36173]);
  });

  test("while the first matches of a scan are deleted", async () => {
    const copied = "CREATE TABLE t (n INT); INSERT t VALUES (1), (2), (70), (3), (4), (5)";
    expect(await deleteBeside(copied, "UPDATE d.t SET n = 3 WHERE n = 70")).toEqual({ codes: [], rows: "3" });
  });
});

test.each(["mariadb", "mysql"])("to %s: rows that consist of generated columns are deleted by their number", (name) =>
  check(mariadb, targetNamed(name), {
    copied: `CREATE TABLE t (v INT AS (7) VIRTUAL, s INT AS (8) STORED); INSERT t VALUES ${Array(9).fill("()").join()}`,
    logged: "DELETE FROM t LIMIT 1; INSERT t VALUES (), (); DELETE FROM t LIMIT 6",
  }),
);

test("a duplicate is not blamed on the stricter key of another table", async () => {
  const config = await prepare(mariadb, other, {
    prepared: "CREATE TABLE strict (id INT PRIMARY KEY, v INT UNIQUE); CREATE TABLE also (id INT PRIMARY KEY, v INT UNIQUE)",
    copied: "CREATE TABLE strict (id INT PRIMARY KEY, v INT); CREATE TABLE also LIKE strict",
    logged: "BEGIN; INSERT strict VALUES (1, 1); INSERT also VALUES (1, 1), (2, 1); COMMIT",
  });
  const failure = catchUp({ ...config, syncer: { ...config.syncer, workerCount: 1 } });
  await expect(failure).rejects.toThrow("a unique key of `d`.`also` in the target");
});

test.each(["utf16", "utf32", "ucs2"])("a long unique key of a %s table works in MySQL", async (charset) => {
  const table = (name: string) =>
    `CREATE TABLE ${name} (id INT PRIMARY KEY, a TEXT, UNIQUE (a)) CHARSET ${charset}; INSERT ${name} VALUES (1, 'x')`;
  await check(mariadb, mysql8, { copied: table("t"), logged: table("u") });
  for (const name of ["t", "u"]) {
    await mysql8.sql(`INSERT d.${name} VALUES (2, 'y')`);
    await expect(mysql8.sql(`INSERT d.${name} VALUES (3, 'x')`)).rejects.toMatchObject({ errno: 1062 });
  }
});

test.each([
  ["big5", "X'A4A4'", "X'A4D1'"],
  ["tis620", "X'E0A1'", "X'A1E0'"],
])("a long unique key in %s takes texts with one sort key, and still refuses a duplicate", async (charset, one, another) => {
  const table = (name: string) =>
    `CREATE TABLE ${name} (id INT PRIMARY KEY, a TEXT, UNIQUE (a)) CHARSET ${charset}; INSERT ${name} VALUES (1, ${one}), (2, ${another})`;
  await check(mariadb, mysql8, { copied: table("t"), logged: table("u") });
  for (const name of ["t", "u"]) await expect(mysql8.sql(`INSERT d.${name} VALUES (3, ${one})`)).rejects.toMatchObject({ errno: 1062 });
});

test.each([
  ["a TINYTEXT, KEY (a(100)))", "63"],
  ["a TINYBLOB, UNIQUE (a(900)))", "255"],
  ["a TEXT, KEY (a)) ENGINE=MyISAM", "250"],
  ["a VARCHAR(300), KEY (a)) ENGINE=MyISAM", "250"],
])("a key that only MariaDB shortens by itself reaches MySQL: %s", async (rest, prefix) => {
  const table = (name: string) => `CREATE TABLE ${name} (${rest} CHARSET utf8mb4; INSERT ${name} VALUES ('x')`;
  await check(mariadb, mysql8, { copied: table("t"), logged: table("u") });
  const prefixes = await mysql8.sql("SELECT SUB_PART n FROM information_schema.STATISTICS WHERE TABLE_SCHEMA = 'd'");
  expect(prefixes).toEqual([{ n: prefix }, { n: prefix }]);
});

test("a unique prefix of a TINYTEXT that is too long for MySQL compares the same characters there", async () => {
  const insert = (name: string, same: number, end: string) => `INSERT d.${name} VALUES (CONCAT(REPEAT('x', ${same}), '${end}'))`;
  const table = (name: string) => `CREATE TABLE ${name} (a TINYTEXT, UNIQUE (a(100))) CHARSET utf8mb4; ${insert(name, 100, "a")}`;
  await check(mariadb, mysql8, { copied: table("t"), logged: table("u") });
  for (const server of [mariadb, mysql8])
    for (const name of ["t", "u"]) {
      await server.sql(insert(name, 99, "b"));
      await expect(server.sql(insert(name, 100, "b"))).rejects.toMatchObject({ errno: 1062 });
    }
});
