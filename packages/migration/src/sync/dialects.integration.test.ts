/** Statements that the source and the target both accept, but would interpret differently. */

import { type DatabaseServer, startMariadb, startMysql } from "@skein/servers";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { checkTask } from "../check/check-task.ts";
import { createCopyUnit } from "../copy/copy-unit.ts";
import { asCodedError } from "../errors.ts";
import { withNextStep } from "../next-step.ts";
import { testSubtask } from "../testing/subtask.ts";
import { catchUp, check, doubtsOf, dumpAndLoad, type History, prepare, reportedDifferences, warningsOf } from "./testing/history.ts";
import { expectEqual, expectSameStructures, never, world } from "./testing/running-unit.ts";

const servers = new AsyncDisposableStack();
let mariadb10: DatabaseServer;
let mariadb11: DatabaseServer;
let mysql8: DatabaseServer;
let mysql9: DatabaseServer;
beforeAll(async () => {
  const own = (server: DatabaseServer) => servers.use(server);
  [mariadb10, mariadb11, mysql8, mysql9] = await Promise.all([
    startMariadb(world, { release: "mariadb" }).then(own),
    startMariadb(world, { release: "mariadb-11" }).then(own),
    startMysql(world, { release: "mysql-8" }).then(own),
    startMysql(world, { release: "mysql-9" }).then(own),
  ]);
});
afterAll(() => servers.disposeAsync());

const oneRow = "CREATE TABLE t (id INT PRIMARY KEY, a INT, s CHAR(5)); INSERT INTO t VALUES (1, 1, 'x')";
const withParent = `${oneRow}; CREATE TABLE p (id INT PRIMARY KEY); INSERT INTO p VALUES (1), (2)`;
const cascade = "REFERENCES p (id) ON DELETE CASCADE";

const betweenFamilies: Record<string, History> = {
  "clauses of one ALTER depend on each other": {
    copied: `${oneRow}; ALTER TABLE t ADD g INT AS (a + 1)`,
    logged: "ALTER TABLE t DROP a, DROP g; ALTER TABLE t ADD KEY (n), ADD h INT AS (n * 2), ADD n INT DEFAULT 2",
  },
  "the target already has part of an ALTER": {
    prepared: "CREATE TABLE u (a INT, KEY k (a))",
    copied: oneRow,
    logged: "CREATE TABLE u (a INT); INSERT INTO u VALUES (1); ALTER TABLE u ADD KEY k (a), ADD n INT DEFAULT 2",
  },
  "implicit TIMESTAMP defaults and padded CHAR values": {
    copied: oneRow,
    logged: `SET explicit_defaults_for_timestamp = 0, sql_mode = 'PAD_CHAR_TO_FULL_LENGTH';
      ALTER TABLE t ADD first TIMESTAMP, ADD second TIMESTAMP, MODIFY s VARCHAR(9)`,
  },
  "a second foreign key without a name comes with its column": {
    copied: `${withParent}; ALTER TABLE t ADD FOREIGN KEY (a) ${cascade}`,
    logged: `ALTER TABLE t ADD b INT DEFAULT 2, ADD FOREIGN KEY (b) ${cascade}; DELETE FROM p WHERE id = 2`,
  },
  "an ordinary FLOAT and valid bytes become text": {
    copied:
      "CREATE TABLE t (id INT PRIMARY KEY, f FLOAT, b BINARY(1)); INSERT t VALUES (1, -0.000123456, 'a'), (2, -9.87654e9, 'b'), (3, 0, 'c')",
    logged: "ALTER TABLE t MODIFY f VARCHAR(99), MODIFY b VARCHAR(9) CHARSET utf8mb4",
  },
  "a tiny FLOAT becomes text": {
    copied: "CREATE TABLE t (id INT PRIMARY KEY, f FLOAT); INSERT t VALUES (1, 1e-10)",
    logged: "ALTER TABLE t MODIFY f VARCHAR(99)",
    stopsWith: 36061,
  },
  "a BINARY that is no UTF-8 becomes text": {
    copied: "CREATE TABLE t (id INT PRIMARY KEY, b BINARY(4)); INSERT t VALUES (1, x'ff')",
    logged: "SET sql_mode = ''; ALTER TABLE t MODIFY b VARCHAR(9) CHARSET utf8mb4",
    stopsWith: 36061,
  },
  "CREATE INDEX with hints": { copied: oneRow, logged: "CREATE INDEX k ON t (a) ALGORITHM=INPLACE LOCK=NONE" },
  "a charset without a collation": {
    copied: oneRow,
    logged: `ALTER TABLE t ADD u VARCHAR(9) CHARSET utf8mb4 UNIQUE;
      INSERT IGNORE INTO t (id, u) VALUES (2, 'a'), (3, 'a '), (4, 'ss'), (5, 'ß')`,
  },
  "a replaced foreign key is dropped by its generated name": {
    copied: `${withParent}; ALTER TABLE t ADD FOREIGN KEY (a) REFERENCES p (id)`,
    logged: `ALTER TABLE t DROP FOREIGN KEY t_ibfk_1, ADD FOREIGN KEY (a) ${cascade};
      ALTER TABLE t DROP FOREIGN KEY t_ibfk_2; DELETE FROM p`,
  },
  "strings in expressions": {
    copied: String.raw`${oneRow}; ALTER TABLE t ADD g VARCHAR(30) AS (CONCAT(id, 'é''s', '\\t')) STORED`,
    logged: "INSERT INTO t (id, s) VALUES (2, 'y')",
  },
  "a DATE becomes a YEAR": {
    copied: "CREATE TABLE t (at DATE); INSERT INTO t VALUES ('2020-12-31')",
    logged: "SET sql_mode = ''; ALTER TABLE t MODIFY at YEAR",
    stopsWith: 36061,
  },
  "the last half second of a day becomes a DATE": {
    copied: "CREATE TABLE t (at DATETIME(1)); INSERT INTO t VALUES ('2020-12-31 23:59:59.9')",
    logged: "SET sql_mode = ''; ALTER TABLE t MODIFY at DATE",
    stopsWith: 36061,
  },
};

const conversion = (from: string, value: string, to: string): History => ({
  copied: `CREATE TABLE t (v ${from}); INSERT INTO t VALUES (${value})`,
  logged: `SET sql_mode = ''; ALTER TABLE t MODIFY v ${to}`,
});

test.each([
  ["INT", "1600000000", "DATETIME"],
  ["TEXT", "'02.01.2020'", "DATE"],
  ["TEXT", "'2020-01-02 23:59:59.9'", "DATE"],
  ["TEXT", "REPEAT('é', 200)", "TINYTEXT"],
  ["BLOB", "'1.5'", "INT"],
  ["JSON", "'12.5'", "INT"],
  ["JSON", "NULL", "JSON NOT NULL"],
])("%s %s becomes another %s in each family", (from, value, to) =>
  check(mysql8, mariadb10, { ...conversion(from, value, to), stopsWith: 36061 }),
);

test("dates in their usual forms are converted between families", () =>
  check(mariadb10, mysql9, conversion("TEXT", "'2020-01-02'), ('2020-01-02T03:04:05.6'), ('20200102'), (''", "DATETIME")));

test("a cascade over a key that loses its padding is reported", async () => {
  const key = "k VARCHAR(9) COLLATE utf8mb4_uca1400_ai_ci";
  const logged = `CREATE TABLE p (${key} PRIMARY KEY); CREATE TABLE c (${key}, FOREIGN KEY (k) REFERENCES p (k) ON DELETE CASCADE)`;
  expect(await warningsOf(await prepare(mariadb11, mysql9, { copied: oneRow, logged }))).toMatchObject([{ code: 26110 }, { code: 26135 }]);
});

const fromMariadb: Record<string, History> = {
  "a default with a function of MariaDB": { copied: "CREATE TABLE t (a CHAR(32) DEFAULT SYS_GUID())", logged: "DO 0", stopsWith: 44020 },
  "a schema gets only a comment": { copied: oneRow, logged: "ALTER DATABASE d COMMENT 'x'" },
  "rows are numbered in the order of a UUID key": {
    copied: `CREATE TABLE t (u UUID PRIMARY KEY);
      INSERT INTO t VALUES ('00000002-0000-1000-8000-000000000001'), ('00000001-0000-1000-8000-000000000002')`,
    logged: "ALTER TABLE t ADD n INT AUTO_INCREMENT UNIQUE",
    stopsWith: 36061,
  },
  "rows are numbered in the order of a collation that MySQL lacks": {
    copied: String.raw`CREATE TABLE t (s VARCHAR(9) COLLATE utf8mb4_uca1400_ai_ci PRIMARY KEY); INSERT INTO t VALUES ('a'), ('a\tb')`,
    logged: "ALTER TABLE t ADD n INT AUTO_INCREMENT UNIQUE",
    stopsWith: 36061,
  },
  "SET STATEMENT applies to a translated ALTER": {
    copied: oneRow,
    logged: "SET STATEMENT time_zone = '+08:00' FOR ALTER TABLE t ADD at TIMESTAMP NULL DEFAULT '2020-01-01 10:00:00'",
  },
  "foreign keys that the engine ignores do not cascade": {
    copied: withParent,
    logged: `ALTER TABLE t ENGINE=Aria; ALTER TABLE t ADD FOREIGN KEY (a) ${cascade}; CREATE TABLE c (p INT ${cascade}) ENGINE=Aria;
      SET default_storage_engine = MyISAM; CREATE TABLE m (p INT ${cascade});
      INSERT INTO c VALUES (1); INSERT INTO m VALUES (1); DELETE FROM p`,
  },
  "SQL modes that change types and precedence": {
    copied: oneRow,
    logged: `SET sql_mode = 'ORACLE,HIGH_NOT_PRECEDENCE'; ALTER TABLE t ADD d DATE, ADD n NUMBER, ADD b BLOB, ADD g INT AS (NOT a + 1);
      UPDATE t SET d = '2020-01-01 03:04:05', n = 1.5, b = REPEAT('x', 70000)`,
  },
  "a default built by a JSON function": {
    copied: oneRow,
    logged: "ALTER TABLE t ADD j JSON DEFAULT JSON_OBJECT('z', 1, 'a', 2)",
    stopsWith: 36061,
  },
  "an online schema change generates UUIDs": {
    copied: oneRow,
    logged: `CREATE /* gh-ost */ TABLE _t_gho LIKE t; ALTER TABLE _t_gho ADD u CHAR(36) DEFAULT (UUID());
      INSERT INTO _t_gho (id, a, s) SELECT * FROM t; RENAME TABLE t TO _t_del, _t_gho TO t`,
    stopsWith: 36061,
  },
  "a skipped IF EXISTS clause does not cancel the others": {
    copied: oneRow,
    logged: "ALTER TABLE t DROP IF EXISTS z, ADD z INT DEFAULT 3; ALTER TABLE t DROP IF EXISTS a, ADD IF NOT EXISTS a INT",
  },
  "constraints are dropped by names that MySQL does not generate": {
    copied: withParent,
    logged: `ALTER TABLE t ADD FOREIGN KEY fk (a) ${cascade}, ADD CHECK (id > 0);
      ALTER TABLE t DROP FOREIGN KEY fk, DROP CONSTRAINT CONSTRAINT_1; DELETE FROM p; UPDATE t SET id = -1`,
  },
  "an added JSON column keeps its text": {
    copied: oneRow,
    logged: `ALTER TABLE t ADD i JSON; ALTER TABLE t RENAME COLUMN i TO j; UPDATE t SET j = '{"b":1.10,"a":2}'`,
  },
  "one versioned column makes the table versioned": {
    copied: oneRow,
    logged: "CREATE TABLE v (id INT PRIMARY KEY, a INT WITH SYSTEM VERSIONING); INSERT INTO v VALUES (1, 1); UPDATE v SET a = 2",
  },
  "ON UPDATE without the column's precision": { copied: oneRow, logged: "CREATE TABLE u (at DATETIME(6) ON UPDATE CURRENT_TIMESTAMP)" },
  "a fraction is rounded to a TIME": {
    copied: "CREATE TABLE t (a DECIMAL(9,7)); INSERT INTO t VALUES (0.9999999)",
    logged: "SET sql_mode = 'TIME_ROUND_FRACTIONAL'; ALTER TABLE t MODIFY a TIME(3)",
    stopsWith: 36061,
  },
  "text becomes an address": { copied: oneRow, logged: "UPDATE t SET s = '::0A'; ALTER TABLE t MODIFY s INET6", stopsWith: 36061 },
  "existing rows get the nil UUID": { copied: oneRow, logged: "ALTER TABLE t ADD u UUID NOT NULL", stopsWith: 36061 },
};

const fromMysql: Record<string, History> = {
  "text goes into a UUID and an INET6, also if it has the length of their stored form": {
    prepared: "CREATE TABLE t (u UUID PRIMARY KEY, ip INET6); CREATE TABLE k (u UUID, ip INET6)",
    copied: "CREATE TABLE t (u CHAR(36) PRIMARY KEY, ip VARCHAR(39)); CREATE TABLE k (u CHAR(36), ip VARCHAR(39))",
    logged: `INSERT t VALUES ('123e4567-e89b-42d3-a456-426614174000', '::1'), ('123e4567-e89b-42d3-a456-426614174001', '::2');
      INSERT k SELECT * FROM t; CREATE TABLE w (a INT); UPDATE t SET ip = '2001:db8::ff00:1' WHERE ip = '::1'; DELETE FROM t WHERE ip = '::2';
      UPDATE k SET ip = '2001:db8::ff00:1' WHERE ip = '::1'; DELETE FROM k WHERE ip = '::2'`,
  },
  "a time that has ON UPDATE and no default": {
    copied: "CREATE TABLE t (at DATETIME NOT NULL ON UPDATE NOW()); INSERT t VALUES ('2020-01-01')",
    logged: "SET sql_mode = 'TRADITIONAL'; ALTER TABLE t ADD x INT; CREATE TABLE u (at DATETIME NOT NULL ON UPDATE NOW())",
  },
  "checks with regular expressions": {
    copied: "CREATE TABLE t (a CHAR(5) CHECK (a REGEXP '^[a-z,]+$'), b CHAR(5) CHECK (b NOT RLIKE '[(]')); INSERT t VALUES ('a', 'b')",
    logged: "ALTER TABLE t ADD CHECK (REGEXP_LIKE(b, '^b')); INSERT t VALUES ('c', 'bb')",
  },
  "a default with a function of MySQL": {
    copied: oneRow,
    logged: "CREATE TABLE u (a BINARY(16) DEFAULT (UUID_TO_BIN(UUID())))",
    stopsWith: 44020,
  },
  "CONVERT TO leaves JSON documents alone": {
    copied: `CREATE TABLE t (j JSON, a TEXT, b CHAR(2), c CHAR(2)) CHARSET latin1; INSERT INTO t VALUES ('["😀"]', 'é', 'é', 'é')`,
    logged: "SET sql_mode = ''; ALTER TABLE t CONVERT TO CHARACTER SET utf8mb3, RENAME COLUMN b TO d, MODIFY c CHAR(3)",
  },
  "the JSON arrows": {
    copied: oneRow,
    logged: `CREATE TABLE u (j JSON, a CHAR(9) AS (j->>'$.a') STORED, b CHAR(9) AS (\`j\` -> '$.a') STORED, c CHAR(9) DEFAULT ('j->'));
      INSERT INTO u (j) VALUES ('{"a": "x"}')`,
  },
  "strings of two charsets in a default": {
    copied: "CREATE TABLE t (id BINARY(16) DEFAULT (UNHEX(REPLACE(UUID(), '-', ''))), a INT, KEY (a)); INSERT INTO t (a) VALUES (1)",
    logged: "ALTER TABLE t ADD b INT",
  },
  "a full-text parser that MariaDB lacks": { copied: oneRow, logged: "ALTER TABLE t ADD FULLTEXT KEY (s) WITH PARSER ngram" },
  "a hint that MariaDB cannot follow": {
    copied: `${oneRow}; ALTER TABLE t ADD g INT AS (a + 1), ADD KEY (g)`,
    logged: "ALTER TABLE t ADD n INT DEFAULT 3 AFTER id, ALGORITHM=INSTANT",
  },
  "an invalid ENUM value next to a JSON column": {
    copied: "CREATE TABLE t (e ENUM('a'), j JSON); INSERT IGNORE INTO t VALUES ('z', '1')",
    logged: "DO 0",
  },
  "a default with a division": { copied: oneRow, logged: "ALTER TABLE t ADD f DECIMAL(9,6) DEFAULT (a / 3)", stopsWith: 36061 },
  "fractional seconds become an integer": {
    copied: "CREATE TABLE t (at TIME(1)); INSERT INTO t VALUES ('10:00:59.7')",
    logged: "ALTER TABLE t MODIFY at INT",
    stopsWith: 36061,
  },
  "a foreign key is dropped by a name that MariaDB does not generate": {
    copied: withParent,
    logged: `ALTER TABLE t ADD FOREIGN KEY fk (a) ${cascade}; ALTER TABLE t DROP FOREIGN KEY t_ibfk_1; DELETE FROM p`,
  },
  "text becomes JSON": { copied: oneRow, logged: "UPDATE t SET s = '[1,2]'; ALTER TABLE t MODIFY s JSON", stopsWith: 36061 },
  "a JSON default is written as MySQL prints it": { copied: oneRow, logged: `ALTER TABLE t ADD j JSON DEFAULT ('{"a": [0, -12, "b,c"]}')` },
  "a number in a JSON default is reformatted": { copied: oneRow, logged: "ALTER TABLE t ADD j JSON DEFAULT ('[1.50]')", stopsWith: 36061 },
  "a JSON default has spaces of its own": { copied: oneRow, logged: "ALTER TABLE t ADD j JSON DEFAULT ('[ ]')", stopsWith: 36061 },
  "a JSON string becomes a number": {
    copied: oneRow,
    logged: `CREATE TABLE u (j JSON); INSERT u VALUES ('"12.5"'); SET sql_mode = ''; ALTER TABLE u MODIFY j DECIMAL(9, 2)`,
    stopsWith: 36061,
  },
  "a JSON default is reformatted": { copied: oneRow, logged: "ALTER TABLE t ADD j JSON DEFAULT ('[1,2]')", stopsWith: 36061 },
};

test.each(Object.entries({ ...betweenFamilies, ...fromMariadb }))("to MySQL: %s", (_name, history) => check(mariadb10, mysql9, history));
test.each(Object.entries({ ...betweenFamilies, ...fromMysql }))("to MariaDB: %s", (_name, history) => check(mysql8, mariadb10, history));

test.each([
  "SET auto_increment_increment = 2; ALTER TABLE t ADD n INT AUTO_INCREMENT, ADD KEY (n), ALGORITHM=COPY",
  "ALTER TABLE t ALGORITHM=COPY, DROP PARTITION p",
])("between families, rows that depend on the algorithm are a warning: %s", async (logged) => {
  const copied = `CREATE TABLE t (id INT PRIMARY KEY) PARTITION BY RANGE (id)
    (PARTITION p VALUES LESS THAN (10), PARTITION q VALUES LESS THAN MAXVALUE); INSERT t VALUES (1), (11)`;
  expect(await doubtsOf(await prepare(mysql8, mariadb10, { copied, logged }))).toMatchObject([{ code: 36173 }]);
});

test.each(["DROP PARTITION p", "TRUNCATE PARTITION p"])("MariaDB does not issue ids again after MySQL's %s", async (change) => {
  const copied = `CREATE TABLE t (id INT AUTO_INCREMENT, d INT, PRIMARY KEY (id, d))
    PARTITION BY RANGE (d) (PARTITION p VALUES LESS THAN (10), PARTITION q VALUES LESS THAN MAXVALUE); INSERT t (d) VALUES (20), (1), (1)`;
  for (const target of [mariadb10, mariadb11]) {
    await check(mysql9, target, { copied, logged: `INSERT t (d) VALUES (1); ALTER TABLE t ${change}` });
    expect(await target.sql("INSERT d.t (d) VALUES (30) RETURNING id")).toEqual([{ id: "5" }]);
  }
});

test.each(["RENAME COLUMN a TO n, RENAME COLUMN s TO z", "RENAME COLUMN a TO n, CHANGE s z TEXT"])(
  "MySQL's expressions follow the columns of MariaDB's %s",
  async (change) => {
    const copied = `CREATE TABLE t (id INT PRIMARY KEY, a INT CHECK (a < 9), s TEXT, g INT AS (a + 1) STORED, e INT DEFAULT (a * 2),
      UNIQUE (s), CONSTRAINT ck CHECK (a >= 0 AND s <> 'a')); INSERT t (id, a, s) VALUES (1, 1, 'x')`;
    const logged = `ALTER TABLE t ${change}; INSERT t (id, n, z) VALUES (2, 2, 'y')`;
    for (const target of [mysql8, mysql9]) expect(await reportedDifferences(mariadb11, target, { copied, logged })).toEqual([]);
  },
);

test("a JSON column is known as such to a task that has not copied it", async () => {
  const copied = "CREATE TABLE t (j JSON); INSERT t VALUES ('[]')";
  await check(mariadb11, mysql8, { copied, logged: "ALTER TABLE t MODIFY j LONGTEXT; INSERT t VALUES ('no')" });
  const logged = "ALTER TABLE t CONVERT TO CHARSET utf8mb4 COLLATE utf8mb4_unicode_ci; ALTER TABLE t RENAME COLUMN j TO k";
  await check(mysql9, mariadb10, { copied, logged });
  expect(await mariadb10.sql("SELECT COLLATION(k) c FROM d.t")).toEqual([{ c: "utf8mb4_bin" }]);
});

test("a translated foreign key follows its parent's route", async () => {
  const logged = `CREATE TABLE p (id INT PRIMARY KEY); CREATE TABLE c (p INT ${cascade});
    INSERT INTO p VALUES (1), (2); INSERT INTO c VALUES (1), (2); DELETE FROM p WHERE id = 1`;
  const config = await prepare(mariadb10, mysql9, { copied: oneRow, logged });
  const route = { schemaPattern: "d", tablePattern: "p", targetSchema: "d", targetTable: "parents" };
  await catchUp({ ...config, routes: [{ ...route, extractTable: null, extractSchema: null, extractSource: null }] });
  expect(await mysql9.sql("SELECT p FROM d.c")).toEqual([{ p: "2" }]);
});

test.each([
  ["DECIMAL(12,2)", "FLOAT", "1234567.89"],
  ["DOUBLE", "DOUBLE(9,2)", "1.255"],
  ["CHAR(5)", "INT", "007"],
])("copying %s into an existing %s stops at %s", async (from, to, value) => {
  const copied = `CREATE TABLE t (a ${from}); INSERT INTO t VALUES ('${value}')`;
  await expect(prepare(mysql9, mariadb10, { prepared: `CREATE TABLE t (a ${to})`, copied, logged: "DO 0" })).rejects.toThrow("too narrow");
});

test("using a sequence does not stop replication to MySQL", async () => {
  await catchUp(
    await prepare(mariadb10, mysql9, { copied: `${oneRow}; CREATE SEQUENCE q START 7`, logged: "UPDATE t SET a = NEXTVAL(q)" }),
  );
  expect(await mysql9.sql("SELECT a FROM d.t")).toEqual([{ a: "7" }]);
});

test("a NULL that the target would replace with an id stops the task", async () => {
  const sql = "CREATE TABLE t (n INT AUTO_INCREMENT NULL, KEY (n)); INSERT INTO t VALUES (1); UPDATE t SET n = NULL";
  await check(mariadb10, mysql9, { copied: "", logged: sql, stopsWith: 36104 });
  await check(mariadb10, mysql9, { copied: sql, logged: "", stopsWith: 34019 });
});

describe("definitions", () => {
  const families = () => [[mariadb10, mysql9] as const, [mysql8, mariadb10] as const];
  const indexesOf = (server: DatabaseServer) =>
    server.sql(`SELECT TABLE_NAME t, INDEX_NAME i, COLUMN_NAME c FROM information_schema.STATISTICS
      WHERE TABLE_SCHEMA = 'd' ORDER BY CONCAT(TABLE_NAME, ' ', LOWER(INDEX_NAME)), SEQ_IN_INDEX`);

  test.each([0, 1])("foreign keys and their indexes keep their names, with foreign_key_checks = %i", async (checks) => {
    const logged = `SET foreign_key_checks = ${checks}; ALTER TABLE t ADD b INT, ADD c INT;
      ALTER TABLE t ADD CONSTRAINT fk_a FOREIGN KEY ix_a (a) ${cascade}, ADD FOREIGN KEY ix_b (b) ${cascade};
      ALTER TABLE t ADD FOREIGN KEY (c) ${cascade}`;
    const keysOf = (server: DatabaseServer) =>
      server.sql("SELECT COLUMN_NAME c, CONSTRAINT_NAME n FROM information_schema.KEY_COLUMN_USAGE WHERE TABLE_SCHEMA = 'd' ORDER BY 1");
    for (const [source, target] of families()) {
      expect(await reportedDifferences(source, target, { copied: withParent, logged })).toEqual([]);
      expect(await keysOf(target)).toEqual(await keysOf(source));
    }
  });

  test("names that only the target reserves are quoted, in expressions too", async () => {
    const pairs = [
      [mariadb10, mariadb11, "vector"],
      [mysql8, mysql9, "library"],
      [mysql8, mariadb10, "offset"],
      [mariadb10, mysql8, "groups"],
    ] as const;
    for (const [source, target, word] of pairs) {
      const logged = `CREATE TABLE ${word} (${word} INT, g INT AS (${word} + 1)); INSERT INTO ${word} (${word}) VALUES (1);
        ALTER TABLE t ADD ${word} INT DEFAULT 2, ADD CHECK (${word} > 0)`;
      expect(await reportedDifferences(source, target, { copied: oneRow, logged })).toEqual([]);
    }
  });

  test("the current time becomes a column's default in MySQL", async () => {
    const copied = "CREATE TABLE t (a DATETIME, b TIMESTAMP(6) NULL COMMENT 'c', c DATE)";
    const logged = "ALTER TABLE t ALTER a SET DEFAULT CURRENT_TIMESTAMP, ALTER b SET DEFAULT NOW(6), ALTER c SET DEFAULT NOW()";
    expect(await reportedDifferences(mariadb10, mysql9, { copied, logged })).toEqual([]);
  });

  test("a BLOB's default that MariaDB keeps in the table's charset is reported", async () => {
    const history = { copied: "CREATE TABLE t (a BLOB DEFAULT 'é', b BLOB DEFAULT 'e') CHARSET latin1", logged: "DO 0" };
    expect(await reportedDifferences(mariadb10, mysql8, history)).toEqual([expect.stringMatching(/column a: default is in latin1[^;]*$/)]);
  });

  test("a table with a very long name gets its checks in MySQL", async () => {
    const name = "n".repeat(64);
    const history = {
      copied: `CREATE TABLE ${name} (a INT, j JSON, CHECK (a > 0))`,
      logged: `ALTER TABLE ${name} ADD k JSON, ADD CHECK (a < 9); ALTER TABLE ${name} MODIFY j TEXT`,
    };
    expect(await reportedDifferences(mariadb10, mysql8, history)).toEqual([]);
  });

  test("binary defaults are compared by their bytes", async () => {
    const copied = String.raw`CREATE TABLE t (a BINARY(4) DEFAULT 0x0fa91c, b VARBINARY(9) DEFAULT 'é''\\\0\n', c BINARY(2) DEFAULT '', d VARBINARY(4) DEFAULT 0xF09F918D, e VARBINARY(2) DEFAULT '')`;
    for (const [source, target] of [...families(), [mariadb10, mariadb11] as const, [mysql9, mariadb11] as const])
      expect(await reportedDifferences(source, target, { copied, logged: copied.replace("TABLE t", "TABLE u") })).toEqual([]);
    // The source logs question marks for the bytes that are not UTF-8.
    const garbled = await reportedDifferences(mariadb10, mariadb11, { copied, logged: "CREATE TABLE u SELECT a FROM t" });
    expect(garbled).toEqual([expect.stringContaining("0x0fa91c00 in the source and 0x0f3f1c00 in the target")]);
  });

  test("a descending index that asks for a hash reaches MySQL", async () => {
    const history = {
      copied: "CREATE TABLE t (a INT, b INT, KEY (a DESC) USING HASH)",
      logged: "CREATE TABLE u (a INT, KEY (a DESC) USING HASH)",
    };
    expect(await reportedDifferences(mariadb10, mysql8, history)).toEqual([]);
  });

  test("a default is given to a TEXT column, and a column's check outlives its definition in MySQL", async () => {
    const withDefault = { copied: oneRow, logged: "ALTER TABLE t ADD x TEXT COMMENT 'c'; ALTER TABLE t ALTER x SET DEFAULT 'é'" };
    expect(await reportedDifferences(mariadb10, mysql9, withDefault)).toEqual([]);
    const added = "ALTER TABLE t ADD n INT CHECK (n >= 0), ADD m INT CHECK (m >= 0), ADD o INT CHECK (o >= 0)";
    const logged = `${added}; ALTER TABLE t MODIFY n BIGINT; ALTER TABLE t DROP CHECK t_chk_2; ALTER TABLE t DROP o`;
    expect(await reportedDifferences(mysql8, mariadb10, { copied: oneRow, logged })).toEqual([]);
  });

  test("an index that came with a foreign key gives way as it did in the source", async () => {
    const child = "(a INT, b INT, FOREIGN KEY (a) REFERENCES p (id))";
    const history = {
      copied: `${withParent}; CREATE TABLE c ${child}`,
      logged: `ALTER TABLE c ADD INDEX a (a, b); CREATE TABLE e ${child}; CREATE INDEX wider ON e (a, b)`,
    };
    for (const [source, target] of [...families(), [mariadb10, mariadb11] as const]) {
      expect(await reportedDifferences(source, target, history)).toEqual([]);
      expect(await indexesOf(target)).toEqual(await indexesOf(source));
    }
  });

  test("a foreign key is dropped by the name that pt-online-schema-change gave it", async () => {
    const table = (name: string, prefix: string) =>
      `CREATE TABLE ${name} (id INT PRIMARY KEY, a INT, b INT, KEY a (a), KEY b (b),
        CONSTRAINT ${prefix}a FOREIGN KEY (a) ${cascade}, CONSTRAINT ${prefix}b FOREIGN KEY (b) ${cascade})`;
    const history = {
      copied: `${withParent}; ${table("c", "fk_")}; INSERT INTO c VALUES (1, 1, NULL), (2, NULL, 1)`,
      logged: `${table("_c_new", "_fk_")}; ALTER TABLE _c_new DROP FOREIGN KEY _fk_a, ADD n INT DEFAULT 2;
        CREATE TRIGGER pt_osc_d_c_del AFTER DELETE ON c FOR EACH ROW DELETE FROM _c_new WHERE id = OLD.id;
        INSERT INTO _c_new (id, a, b) SELECT * FROM c; RENAME TABLE c TO _c_old, _c_new TO c; DROP TABLE _c_old;
        ALTER TABLE c DROP FOREIGN KEY _fk_b; DELETE FROM p`,
    };
    for (const target of [mariadb11, mysql9]) {
      expect(await reportedDifferences(mariadb10, target, history)).toEqual([]);
      expect(await target.sql("SELECT n FROM d.c")).toEqual([{ n: "2" }, { n: "2" }]);
    }
  });

  test("collations survive a rename in the same ALTER, and DEFAULT means the source's schema", async () => {
    const logged = `ALTER TABLE t ADD u CHAR(1), CHARSET utf8mb4, RENAME v;
      ALTER DATABASE d CHARSET latin1; CREATE TABLE w (u CHAR(1)) CHARSET ascii; ALTER TABLE w CONVERT TO CHARSET DEFAULT`;
    expect(await reportedDifferences(mariadb10, mysql9, { copied: oneRow, logged })).toEqual([]);
    expect(
      await mysql9.sql(
        "SELECT COLLATION_NAME c FROM information_schema.COLUMNS WHERE TABLE_SCHEMA = 'd' AND COLUMN_NAME = 'u' ORDER BY TABLE_NAME",
      ),
    ).toEqual([{ c: "utf8mb4_general_ci" }, { c: "latin1_swedish_ci" }]);
  });

  test("the default of a FLOAT keeps all its digits", async () => {
    const columns = "(a FLOAT DEFAULT 16777215, b FLOAT NOT NULL DEFAULT 1234567)";
    const copied = `CREATE TABLE t ${columns}; INSERT INTO t VALUES (1, 1)`;
    for (const [source, target] of families()) {
      await catchUp(await prepare(source, target, { copied, logged: `CREATE TABLE u ${columns}` }));
      await target.sql("TRUNCATE d.t; INSERT INTO d.t VALUES (); INSERT INTO d.u VALUES ()");
      const exact = { a: "16777215", b: "1234567" };
      expect(await target.sql("SELECT a + 0e0 a, b + 0e0 b FROM d.t UNION ALL SELECT a + 0e0, b + 0e0 FROM d.u")).toEqual([exact, exact]);
    }
  });

  test("it does so also in an empty table, copied or dumped", async () => {
    const copied = "CREATE TABLE t (`é` FLOAT NOT NULL DEFAULT 1234567, b FLOAT UNSIGNED DEFAULT 16777215 COMMENT 'DEFAULT 1')";
    const expectExact = async (target: DatabaseServer) => {
      await target.sql("INSERT INTO d.t VALUES ()");
      expect(await target.sql("SELECT `é` + 0e0 a, b + 0e0 b FROM d.t")).toEqual([{ a: "1234567", b: "16777215" }]);
    };
    for (const [source, target] of [...families(), [mariadb10, mariadb11] as const]) {
      expect(await reportedDifferences(source, target, { copied, logged: "DO 0" })).toEqual([]);
      await expectExact(target);
      await dumpAndLoad(source, target, copied);
      await expectExact(target);
    }
  });

  test("each server's own spelling of an expression is no difference", async () => {
    const columns = `(a INT CHECK (a AND a NOT IN (-3)), s VARCHAR(9) DEFAULT (LOWER('É')), d DATETIME DEFAULT (NOW() + INTERVAL 1 DAY),
      g INT AS (CASE WHEN NOT a THEN LENGTH(s) ELSE a MOD 2 END), h INT AS (s NOT LIKE 'x%' OR DAY(d) BETWEEN 1 AND 2))`;
    for (const [source, target] of families())
      expect(
        await reportedDifferences(source, target, { copied: `CREATE TABLE t ${columns}`, logged: `CREATE TABLE u ${columns}` }),
      ).toEqual([]);
  });

  test("what the copy cannot reproduce is reported", async () => {
    const copied = `CREATE TABLE t (a INT, b INT WITHOUT SYSTEM VERSIONING) WITH SYSTEM VERSIONING; ALTER TABLE t DROP SYSTEM VERSIONING;
      CREATE TABLE u (a INT, s BIGINT UNSIGNED AS ROW START, e BIGINT UNSIGNED AS ROW END, PERIOD FOR SYSTEM_TIME (s, e)) WITH SYSTEM VERSIONING`;
    expect((await reportedDifferences(mariadb10, mariadb11, { copied, logged: "DO 0" })).sort()).toEqual([
      expect.stringContaining("column b: attributes is WITHOUT SYSTEM VERSIONING in the source and none in the target"),
      expect.stringContaining("column s gets the target's own transaction ids"),
    ]);
  });

  test("what the binlog omits is reported once, after the table's last change", async () => {
    const logged = `SET sql_mode = 'ANSI'; CREATE TABLE u (id INT AUTO_INCREMENT PRIMARY KEY) SELECT a FROM t;
      ALTER TABLE u ADD b INT; CREATE INDEX k ON u (b); RENAME TABLE u TO v`;
    expect(await reportedDifferences(mariadb11, mariadb10, { copied: oneRow, logged })).toEqual([
      "the definition of `d`.`v` differs in the target: column id: automatic value is AUTO_INCREMENT in the source and none in the target",
    ]);
  });
});

describe("between versions", () => {
  test("REFERENCES in a column creates a foreign key only if it did in the source", async () => {
    const logged = `CREATE TABLE c (p INT ${cascade}); INSERT INTO c VALUES (1);
      ALTER TABLE t ADD p INT DEFAULT 1 ${cascade}; DELETE FROM p WHERE id = 1`;
    await check(mysql8, mysql9, { copied: withParent, logged });
    await check(mariadb10, mysql8, { copied: withParent, logged });
  });

  test("an older target follows the source's versioned comments and default collations", async () => {
    const logged = "ALTER TABLE t ADD n INT /*M!110000 DEFAULT 11 */; ALTER TABLE t ADD u CHAR(1) CHARSET utf8mb4";
    const implied = `CREATE TABLE n (a NCHAR(1)); CREATE TABLE m (a CHAR(1) CHARSET utf8mb4, b CHAR(1) COLLATE latin1_bin);
      ALTER DATABASE d CHARSET utf8mb3; CREATE TABLE o (a CHAR(1))`;
    await check(mariadb11, mariadb10, { copied: oneRow, logged: `${logged}; ${implied}` });
    await expectSameStructures(mariadb11, mariadb10, "d");
  });

  test("a TIMESTAMP after 2038 stops the task if the target cannot hold it", async () => {
    const withTime = (time: string) => `CREATE TABLE t (at TIMESTAMP NULL); SET time_zone = '+00:00'; INSERT INTO t VALUES ('${time}')`;
    const tooLate = withTime("2038-01-19 03:14:08");
    await check(mariadb11, mariadb10, { copied: withTime("2038-01-19 03:14:07"), logged: "INSERT INTO t SELECT * FROM t" });
    await check(mariadb11, mariadb10, { copied: tooLate, logged: "", stopsWith: 34019 });
    await check(mariadb11, mariadb10, { copied: "", logged: tooLate, stopsWith: 36104 });
    await expect(dumpAndLoad(mariadb11, mariadb10, tooLate)).rejects.toMatchObject({ code: 10006 });
  });

  test("a lenient ALTER that makes such a TIMESTAMP stops the task, in either direction", async () => {
    const dated = (at: string) => `CREATE TABLE t (id INT PRIMARY KEY, at DATETIME); INSERT INTO t VALUES (1, '${at}')`;
    const logged = "SET sql_mode = ''; ALTER TABLE t MODIFY at TIMESTAMP NULL";
    await check(mariadb11, mariadb10, { copied: dated("2037-12-31"), logged });
    await check(mariadb11, mariadb10, { copied: dated("2050-01-01"), logged, stopsWith: 36061 });
    await check(mariadb10, mariadb11, { copied: dated("2050-01-01"), logged, stopsWith: 36061 });
    const added = (years: number) => `SET sql_mode = ''; ALTER TABLE t ADD until TIMESTAMP NULL DEFAULT (at + INTERVAL ${years} YEAR)`;
    await check(mariadb11, mariadb10, { copied: dated("2020-01-01"), logged: added(1) });
    await check(mariadb11, mariadb10, { copied: dated("2020-01-01"), logged: added(30), stopsWith: 36061 });
  });
});

test.each(
  Object.entries({
    "a selected column without a default": "ALTER TABLE t ALTER a DROP DEFAULT; CREATE TABLE u SELECT * FROM t",
    "a sequence with the session's default compression": "SET innodb_compression_default = 1; CREATE SEQUENCE u",
    "equal rows without a key that are numbered later": `CREATE TABLE u (a INT); INSERT INTO u VALUES (1), (2), (1), (3), (2), (1);
      ALTER TABLE u ADD id SERIAL`,
    "the session's engine, if the table is renamed later":
      "SET default_storage_engine = MyISAM; CREATE TABLE u (a INT, INDEX (a)); RENAME TABLE u TO v; CREATE SEQUENCE q",
    "CREATE … SELECT in a session with other escapes and another charset": String.raw`ALTER TABLE t ALTER s SET DEFAULT 'é\\';
    SET NAMES latin1, sql_mode = 'NO_BACKSLASH_ESCAPES'; CREATE TABLE u SELECT * FROM t`,
    "the charset of a temporary table": "CREATE TEMPORARY TABLE tmp (s TEXT) CHARSET latin1; CREATE TABLE u LIKE tmp",
    "the session's default compression": "SET innodb_compression_default = 1; CREATE TABLE u (a INT)",
    "a table whose only column becomes AUTO_INCREMENT":
      "CREATE TABLE u (a INT); INSERT INTO u VALUES (1), (2); ALTER TABLE u MODIFY a SERIAL",
    "a column that changes type after its first logged row": "UPDATE t SET s = '::a'; ALTER TABLE t MODIFY s INET6",
    "a table that reuses the name of a sequence": "CREATE SEQUENCE u; DROP SEQUENCE u; CREATE TABLE u (a INT)",
  }),
)("the definition is exact for %s", async (_name, logged) => {
  await check(mariadb10, mariadb11, { copied: oneRow, logged });
  await expectSameStructures(mariadb10, mariadb11, "d");
});

test("a copied table keeps an option of its former engine", async () => {
  await check(mariadb10, mariadb11, {
    copied: `${oneRow}; ALTER TABLE t ADD KEY (a), ENGINE=Aria; ALTER TABLE t ENGINE=MyISAM`,
    logged: "DO 0",
  });
  await expectSameStructures(mariadb10, mariadb11, "d");
});

test("indexes are added after the copy although a virtual column has an invalid value", async () => {
  const copied = `SET sql_mode = ''; CREATE TABLE t (id INT PRIMARY KEY, d DATE, later DATE AS (d + INTERVAL 1 DAY), KEY (later));
    INSERT INTO t (id, d) VALUES (1, '0000-00-00')`;
  await check(mariadb10, mariadb11, { copied, logged: "DO 0" });
  await expectSameStructures(mariadb10, mariadb11, "d");
});

test("a dump keeps empty schemas, counters and reference systems", async () => {
  await dumpAndLoad(mariadb10, mysql9, "CREATE DATABASE unused; CREATE TABLE t (id SERIAL, p POINT REF_SYSTEM_ID=4326) AUTO_INCREMENT=70");
  expect(await mysql9.sql("SHOW DATABASES LIKE 'unused'")).toHaveLength(1);
  expect((await mysql9.sql("SHOW CREATE TABLE d.t"))[0]?.["Create Table"]).toContain("AUTO_INCREMENT=70");
  await dumpAndLoad(mariadb10, mariadb11, "CREATE TABLE t (p POINT REF_SYSTEM_ID=4326)");
  expect(await mariadb11.sql("SELECT SRID FROM information_schema.GEOMETRY_COLUMNS WHERE G_TABLE_SCHEMA = 'd'")).toEqual([
    { SRID: "4326" },
  ]);
});

test("MySQL's CREATE TABLE … SELECT arrives with table options and partitions", () =>
  check(mysql8, mysql9, {
    copied: oneRow,
    logged: `CREATE TABLE u ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COMMENT 'no START TRANSACTION' SELECT * FROM t;
      CREATE TABLE v PARTITION BY HASH (id) PARTITIONS 2 SELECT * FROM t; CREATE TABLE w ROW_FORMAT=COMPACT SELECT * FROM t WHERE 0`,
  }));

test("a database that keeps the target's collation is reported, and one that got the nearest is not", async () => {
  const config = await prepare(mysql8, mariadb10, { copied: oneRow, logged: "DO 0" });
  await mariadb10.sql("CREATE DATABASE é CHARSET latin1");
  await mysql8.sql("CREATE DATABASE IF NOT EXISTS é COLLATE utf8mb4_0900_as_cs");
  const warnings = await warningsOf(config);
  for (const server of [mysql8, mariadb10]) await server.sql("DROP DATABASE é");
  const alter = "ALTER DATABASE `é` CHARACTER SET utf8mb4 COLLATE utf8mb4_uca1400_nopad_as_cs";
  expect(warnings).toMatchObject([{ code: 26121, detail: expect.stringContaining(alter) }]);
});

test("between versions of MySQL, a default with a division is reported", async () => {
  const config = await prepare(mysql8, mysql9, { copied: oneRow, logged: "ALTER TABLE t ADD q DOUBLE DEFAULT (a / 3)" });
  expect(await doubtsOf(config)).toMatchObject([{ code: 36173 }]);
});

test("tables that MySQL cannot have fail the precheck by name, unless the target has them", async () => {
  const logged = `CREATE SEQUENCE s; CREATE TABLE n (id INT PRIMARY KEY DEFAULT NEXTVAL(s));
    CREATE TABLE p (id INT PRIMARY KEY, a DATE, b DATE, PERIOD FOR span (a, b));
    CREATE TABLE q (id INT PRIMARY KEY, v CHAR(20) DEFAULT 'nextval(s)'); CREATE TABLE own LIKE n`;
  const config = await prepare(mariadb10, mysql9, { prepared: "CREATE TABLE own (id INT PRIMARY KEY)", copied: "DO 0", logged });
  const { report } = await checkTask(world, [{ ...config, mode: "all", name: "fresh" }]);
  const problems = report.results.flatMap(({ errors = [] }) => errors);
  expect(problems.filter(({ severity }) => severity === "fail").map(({ short_error }) => short_error)).toEqual([
    expect.stringMatching(/44020.*table `d`.`n`: .* the sequence in the default of column id/),
    expect.stringMatching(/44020.*table `d`.`p`: .* the period span/),
  ]);
});

test("an sql_mode in the target's session changes no value", async () => {
  const logged = "SET sql_mode = 'ALLOW_INVALID_DATES'; INSERT t VALUES (1, '1980-00-00'), (2, '2020-02-30')";
  const config = await prepare(mariadb10, mariadb11, { copied: "CREATE TABLE t (id INT PRIMARY KEY, d DATE)", logged });
  await catchUp({ ...config, to: { ...config.to, session: { sql_mode: "ANSI_QUOTES,NO_ZERO_IN_DATE,NO_ZERO_DATE" } } });
  expect(await expectEqual(mariadb10, mariadb11, "d")).toBe(2);
});

test.each([
  ["BIT(8)", "INT"],
  ["BIT(8)", "VARCHAR(9)"],
  ["INT", "BIT(16)"],
])("%s keeps its number in a target's %s, copied or replicated", async (own, there) => {
  const create = (type: string) => `CREATE TABLE t (id INT PRIMARY KEY, v ${type})`;
  // Enough rows to fill a prepared statement.
  const copied = `${create(own)}; INSERT t SELECT seq, 49 FROM seq_1_to_1500`;
  await catchUp(await prepare(mariadb10, mariadb11, { prepared: create(there), copied, logged: "INSERT t VALUES (0, 49)" }));
  expect(await mariadb11.sql("SELECT DISTINCT v + 0 n FROM d.t")).toEqual([{ n: "49" }]);
});

test("a load into MariaDB stops at a BIT for an integer column", async () => {
  const load = dumpAndLoad(mariadb10, mariadb11, "CREATE TABLE t (v BIT(8)); INSERT t VALUES (49)", "CREATE TABLE t (v INT)");
  await expect(load).rejects.toMatchObject({ code: 36104 });
});

test("a charset or a type that the target lacks fails the precheck by name", async () => {
  const logged = "CREATE TABLE g (id INT PRIMARY KEY, s CHAR(2) CHARSET gb18030); CREATE TABLE v (id INT PRIMARY KEY, e VECTOR(2))";
  const failures = async (target: DatabaseServer) => {
    const config = await prepare(mysql9, target, { copied: "DO 0", logged });
    const { report } = await checkTask(world, [{ ...config, mode: "all", name: "fresh" }]);
    return report.results
      .flatMap(({ errors = [] }) => errors)
      .flatMap(({ severity, short_error }) => (severity === "fail" ? short_error : []));
  };
  expect(await failures(mariadb11)).toEqual([expect.stringContaining("ALTER TABLE `d`.`g` CONVERT TO")]);
  expect(await failures(mysql8)).toEqual([expect.stringMatching(/44020.*table `d`.`v`: .* the type vector/)]);
});

test.each([
  {
    advice: "DROP CHECK",
    pair: () => [mariadb10, mysql9] as const,
    copied: "CREATE TABLE t (id INT); INSERT t VALUES (1); ALTER TABLE t ADD j JSON NOT NULL",
    remedy: "ALTER TABLE d.t DROP CHECK t_chk_1",
  },
  {
    advice: "LONGBLOB",
    pair: () => [mariadb10, mysql9] as const,
    copied: "CREATE TABLE t (id INT); INSERT t VALUES (1); ALTER TABLE t ADD g POINT NOT NULL",
    remedy: "ALTER TABLE d.t MODIFY g LONGBLOB NOT NULL",
  },
  {
    advice: "plain column",
    pair: () => [mysql8, mariadb10] as const,
    copied: "CREATE TABLE t (id INT PRIMARY KEY, c CHAR(5), n INT AS (LENGTH(c)), KEY (n)); INSERT t (id, c) VALUES (1, 'a')",
    remedy: "CREATE TABLE d.t (id INT PRIMARY KEY, c CHAR(5), n INT)",
  },
])("a copy that stops with the advice $advice resumes once that is followed", async ({ advice, pair, copied, remedy }) => {
  const [source, target] = pair();
  const error = await prepare(source, target, { copied, logged: "DO 0" }).catch((thrown: unknown) => withNextStep(asCodedError(thrown)));
  expect(error).toMatchObject({ detail: expect.stringContaining("`d`.`t`"), workaround: expect.stringContaining(advice) });
  await target.sql(remedy);
  await using copy = createCopyUnit(world, testSubtask(source, target, { mode: "full" }), { worker: "w1" });
  await copy.run(never);
  expect(await target.sql("SELECT id FROM d.t")).toEqual([{ id: "1" }]);
});

describe("defaults that the servers read differently", () => {
  const member = "ADD e ENUM('0', '1', '2') NOT NULL DEFAULT 1";
  const bytes = String.raw`ADD b BLOB DEFAULT (_binary'\0ab'), ADD c BLOB DEFAULT (_binary'ü'), ADD k BLOB DEFAULT (_binary'a\\b\n')`;
  const added = (columns: string): History => ({ copied: oneRow, logged: `ALTER TABLE t ${columns}` });
  const created = "CREATE TABLE u (e ENUM('0', '1', '2') DEFAULT 1)";

  test("from MySQL, members and bytes arrive equal", async () => {
    const history = added(`${member}, ${bytes}; ${created}`);
    expect(await warningsOf(await prepare(mysql9, mariadb11, history))).toEqual([]);
    await expectEqual(mysql9, mariadb11, "d");
  });

  test("between versions of MySQL, members arrive equal", async () => {
    expect(await warningsOf(await prepare(mysql8, mysql9, added(`${member}; ${created}`)))).toEqual([]);
    await expectEqual(mysql8, mysql9, "d");
  });

  test("from MariaDB, members and the current time arrive equal", async () => {
    const times = "ADD f DATETIME(6) DEFAULT NOW() ON UPDATE NOW(), ADD g DATE DEFAULT NOW(), ADD h DATETIME(6) DEFAULT NOW(3)";
    const history = added(`${member}, ${times}; ${created}; CREATE TABLE v (f DATETIME(6) DEFAULT NOW())`);
    expect(await warningsOf(await prepare(mariadb10, mysql9, history))).toEqual([]);
    await expectEqual(mariadb10, mysql9, "d");
  });

  test.each([
    ["MySQL", ["TEXT DEFAULT (_latin1'ü')", "DATETIME DEFAULT (NOW(6))", "DATE DEFAULT '2020-01-01 23:59:59.7'"]],
    ["MariaDB", [String.raw`BLOB DEFAULT _binary'\0ab'`, "TEXT DEFAULT (_utf8mb4'ü')", "DATETIME(6) DEFAULT (NOW())", "INT DEFAULT x'31'"]],
  ])("from %s, the others are reported after they are gone", async (family, columns) => {
    const [source, target] = family === "MySQL" ? [mysql8, mariadb11] : [mariadb10, mysql9];
    const adds = columns.map((column, at) => `ADD c${at} ${column}`).join();
    const drops = columns.map((_, at) => `ALTER c${at} DROP DEFAULT`).join();
    const warnings = await warningsOf(await prepare(source, target, added(`${adds}; ALTER TABLE t ${drops}`)));
    expect(warnings.filter(({ code }) => code === 36173)).toHaveLength(columns.length);
  });
});

describe.each([
  ["MariaDB", () => [mariadb10, mariadb11] as const],
  ["MySQL", () => [mysql8, mysql9] as const],
  ["MariaDB to MySQL", () => [mariadb11, mysql8] as const],
])("%s: a table made like one that is not migrated", (_family, pair) => {
  async function migrate(logged: string) {
    const pattern = "CREATE TABLE p (id INT PRIMARY KEY, s CHAR(3) CHARSET latin1, KEY (s), CHECK (id > 0))";
    const config = await prepare(...pair(), { copied: oneRow, logged: `${pattern}; ${logged}` });
    const ignoreTables = [{ schema: "d", table: "p" }];
    return await warningsOf({ ...config, blockAllowList: { ...config.blockAllowList, ignoreTables } });
  }

  test("gets the source's definition", async () => {
    const [source, target] = pair();
    expect(await migrate("CREATE TABLE x LIKE p; INSERT x VALUES (1, 'é'); CREATE TABLE y LIKE p")).toEqual([]);
    await source.sql("DROP TABLE d.p");
    await expectEqual(source, target, "d");
  });

  test("stops the task if that has changed since", () =>
    expect(migrate("CREATE TABLE x LIKE p; ALTER TABLE p ADD n INT FIRST")).rejects.toMatchObject({ code: 10006 }));
});

describe("values that MySQL changes when it copies a table", () => {
  const repeatedHour = `CREATE TABLE t (id INT PRIMARY KEY, at TIMESTAMP NULL, note TEXT, FULLTEXT (note));
    SET time_zone = '+00:00'; INSERT INTO t VALUES (1, '2020-10-25 00:30:00', ''), (2, '2020-10-25 01:30:00', '')`;
  beforeAll(async () => {
    await mysql8.sql(`USE mysql; INSERT INTO time_zone VALUES (1, 'N'); INSERT INTO time_zone_name VALUES ('Europe/Berlin', 1);
      INSERT INTO time_zone_transition_type VALUES (1, 0, 3600, 0, 'CET'), (1, 1, 7200, 1, 'CEST');
      INSERT INTO time_zone_transition VALUES (1, 1585443600, 1), (1, 1603587600, 0)`);
  });

  test.each(["ALTER TABLE t MODIFY id BIGINT", "OPTIMIZE TABLE t"])("a time in the repeated hour is reported after %s", async (sql) => {
    const config = await prepare(mysql8, mariadb10, { copied: repeatedHour, logged: `SET time_zone = 'Europe/Berlin'; ${sql}` });
    expect(await warningsOf(config)).toMatchObject([{ code: 36174, detail: expect.stringContaining("at is") }]);
  });

  test("an invalid date is reported", async () => {
    const copied =
      "SET sql_mode = ALLOW_INVALID_DATES; CREATE TABLE t (id INT PRIMARY KEY, day DATE); INSERT INTO t VALUES (1, '2021-02-30')";
    const config = await prepare(mariadb10, mysql9, { copied, logged: "SET sql_mode = ''; ALTER TABLE t MODIFY id BIGINT" });
    expect(await warningsOf(config)).toMatchObject([{ code: 36174, detail: expect.stringContaining('"0000-00-00" in the target') }]);
  });
});
