/** The small histories that need no code of their own, by the servers they run on. */
import type { History } from "./history.ts";

export const parent = "CREATE TABLE p (id INT PRIMARY KEY); INSERT INTO p VALUES (1), (2)";
export const child = "CREATE TABLE c (tag VARCHAR(9), p INT, FOREIGN KEY (p) REFERENCES p (id) ON DELETE CASCADE)";
const latin1 = "CREATE TABLE t (id INT PRIMARY KEY, v TEXT) CHARSET latin1";
const convert = "ALTER TABLE t CONVERT TO CHARACTER SET utf8mb4";
export const twoRows = "CREATE TABLE t (k INT PRIMARY KEY, a DECIMAL(5,2)); INSERT INTO t VALUES (0, 1.55), (5, 1)";
const thirtyTimes = (change: string) => `ALTER TABLE t ${Array.from({ length: 30 }, (_, at) => change.replace("#", String(at))).join()}`;
const addWide = thirtyTimes("ADD a# VARCHAR(255) NOT NULL DEFAULT (REPEAT('a', 255))");

export const withinMariadb: Record<string, History> = {
  "ALTER IGNORE shortens a value that a later row has again": {
    copied: "CREATE TABLE t (s VARCHAR(9)); INSERT t VALUES ('abcdef')",
    logged: "ALTER IGNORE TABLE t MODIFY s VARCHAR(3); ALTER TABLE t MODIFY s VARCHAR(9); INSERT t VALUES ('abcdef')",
  },
  "the collation takes two members for the same": {
    copied:
      "SET sql_mode = ''; CREATE TABLE t (id INT PRIMARY KEY, e ENUM('Masse', 'Maße') COLLATE utf8mb4_unicode_ci); INSERT t VALUES (1, 2)",
    logged: "DO 0",
  },
  "a unique value changes in a table that numbers its full-text documents": {
    copied: `CREATE TABLE t (FTS_DOC_ID BIGINT UNSIGNED AUTO_INCREMENT PRIMARY KEY, slug CHAR(9) UNIQUE, body TEXT, FULLTEXT (body));
      INSERT t VALUES (1, 'a', 'hello'), (2, 'b', 'world')`,
    logged: "UPDATE t SET slug = 'c' WHERE slug = 'a'",
  },
  "a foreign key refers to an index that is not unique": {
    copied: `CREATE TABLE z (id INT, code INT, KEY (code)); INSERT INTO z VALUES (1, 7), (2, 8);
      CREATE TABLE a (code INT, FOREIGN KEY (code) REFERENCES z (code) ON DELETE CASCADE); INSERT INTO a VALUES (7), (8)`,
    logged: "DELETE FROM z WHERE id = 1",
  },
  "a column looks like a key in the changed rows, but is none": {
    copied: ["t", "v"].map((t) => `CREATE TABLE ${t} SELECT seq % 100 n, seq DIV 100 part FROM seq_0_to_299;`).join(""),
    logged: `ALTER TABLE v ADD SYSTEM VERSIONING; DELETE FROM t WHERE part = 1; DELETE FROM v WHERE part = 1;
      CREATE TABLE pause (a INT); UPDATE t SET part = 9 WHERE part = 0; UPDATE v SET part = 9 WHERE part = 0`,
  },
  "a delete without foreign key checks cascades nothing": {
    copied: `${parent}; ${child}; INSERT INTO c VALUES ('a', 1), ('b', 2)`,
    logged: "DELETE FROM p WHERE id = 2; SET foreign_key_checks = 0; DELETE FROM p",
  },
  "a parent is replaced before a restricting child refers to it": {
    copied: `${parent}; ${child}; CREATE TABLE r (p INT PRIMARY KEY, FOREIGN KEY (p) REFERENCES p (id))`,
    logged: "BEGIN; DELETE FROM p; INSERT INTO p VALUES (2); INSERT INTO r VALUES (2); COMMIT",
  },
  "children without a key that differ only in case": {
    copied: `${parent}; ${child}; INSERT INTO c VALUES ('a', 1), ('A', 1)`,
    logged: "DELETE FROM c WHERE BINARY tag = 'A'",
  },
  "a short-lived row whose key equals another by collation": {
    copied: "CREATE TABLE t (k VARCHAR(9) PRIMARY KEY, n INT AUTO_INCREMENT UNIQUE); INSERT INTO t VALUES ('z', 1)",
    logged: "BEGIN; INSERT INTO t VALUES ('a', 5); DELETE FROM t WHERE k = 'a'; UPDATE t SET k = 'A'; COMMIT",
  },
  "new columns need the room of dropped ones": {
    copied: "CREATE TABLE t (id INT PRIMARY KEY) CHARSET latin1 ROW_FORMAT=COMPACT; INSERT INTO t VALUES (1)",
    logged: `${addWide}; ${thirtyTimes("DROP a#")}; ${addWide}`,
  },
  "rows change through a MERGE table and through its parts": {
    copied: `CREATE TABLE a (id INT PRIMARY KEY, v INT) ENGINE=MyISAM; CREATE TABLE b LIKE a;
      CREATE TABLE m (id INT PRIMARY KEY, v INT) ENGINE=MERGE UNION=(a, b) INSERT_METHOD=LAST`,
    logged: `INSERT INTO m VALUES (1, 1), (2, 2), (3, 3); DELETE FROM b WHERE id = 1; UPDATE b SET v = 5 WHERE id = 2;
      INSERT INTO a VALUES (3, 30), (7, 7); UPDATE m SET v = 8 WHERE v = 7; DELETE FROM m WHERE v = 3`,
  },
  "rows before a change of charset": { copied: latin1, logged: `INSERT INTO t VALUES (1, 'Ã©'); ${convert}` },
  "a first ALTER before a change of charset": {
    copied: latin1,
    logged: `ALTER TABLE t ADD w TEXT; INSERT INTO t VALUES (1, 'Ã©', 'é'); ${convert}`,
  },
  "a change of charset that the target has already": {
    prepared: `${latin1}; ${convert}`,
    copied: latin1,
    logged: `INSERT INTO t VALUES (1, 'é'); ${convert}`,
    stopsWith: 36106,
  },
  "a table of another charset takes the name": {
    copied: `${latin1}; ${convert}`,
    logged: `INSERT INTO t VALUES (1, 'é'); RENAME TABLE t TO old; ${latin1}`,
  },
  "a table of another charset takes the name of one that is gone": {
    copied: `${latin1}; ${convert}`,
    logged: `INSERT INTO t VALUES (1, 'é'); RENAME TABLE t TO old; ${latin1}; DROP TABLE old`,
    stopsWith: 36106,
  },
  "a table created before its schema changes charset": {
    copied: "ALTER DATABASE d CHARSET latin1",
    logged: "CREATE TABLE t (v TEXT); INSERT INTO t VALUES ('é'); ALTER DATABASE d CHARSET utf8mb4",
  },
  "a table created in a target schema that has the source's later charset": {
    prepared: "ALTER DATABASE d CHARSET utf8mb4",
    copied: "ALTER DATABASE d CHARSET latin1",
    logged: `CREATE TABLE t (v TEXT); INSERT INTO t VALUES ('é'); ALTER TABLE t MODIFY v BLOB; RENAME TABLE t TO u;
      ALTER DATABASE d CHARSET utf8mb4; CREATE TABLE n (v TEXT); INSERT INTO n VALUES ('😀'); ALTER TABLE n MODIFY v BLOB`,
  },
  "a comment on a schema whose charset differs in the target": {
    prepared: "ALTER DATABASE d CHARSET utf8mb4",
    copied: "ALTER DATABASE d CHARSET latin1",
    logged: "ALTER DATABASE d COMMENT 'x'; CREATE TABLE t (v TEXT); INSERT INTO t VALUES ('é'); ALTER TABLE t MODIFY v BLOB",
  },
  "month names of the source's session": {
    copied: twoRows,
    logged: "SET lc_time_names = 'de_DE'; ALTER TABLE t ADD m VARCHAR(20) DEFAULT (MONTHNAME('2020-03-01'))",
  },
  "a generated column that the target stores, and a wider float": {
    prepared: "CREATE TABLE t (id INT, g INT, f DOUBLE)",
    copied: "CREATE TABLE t (id INT, g INT AS (id * 2), f FLOAT); INSERT INTO t (id) VALUES (1)",
    logged: "INSERT INTO t (id, f) VALUES (2, 0.1); CREATE TABLE u (a INT); DELETE FROM t WHERE id = 2",
  },
  "a narrower MyISAM table": {
    prepared: "CREATE TABLE t (v VARCHAR(3)) ENGINE=MyISAM",
    copied: "CREATE TABLE t (v VARCHAR(9))",
    logged: "INSERT INTO t VALUES ('a'), ('abcdef')",
    stopsWith: 10006,
  },
  "a double that a decimal would round": {
    prepared: "CREATE TABLE t (v DECIMAL(9,1))",
    copied: "CREATE TABLE t (v DOUBLE)",
    logged: "INSERT INTO t VALUES (1.25)",
    stopsWith: 36104,
  },
  "ENUM and SET with an empty member": {
    copied: "CREATE TABLE t (e ENUM('x',''), s SET('','a')); INSERT IGNORE INTO t VALUES (0, 0), (2, 1), (1, 3)",
    logged: "INSERT INTO t VALUES (2, 1); ALTER TABLE t MODIFY e INT, MODIFY s INT",
  },
  "an ENUM member that the server cannot print": {
    copied: "CREATE TABLE t (e ENUM('ok 😀')); INSERT INTO t VALUES (1)",
    logged: "",
    stopsWith: 10006,
  },
  "a prepared table keeps an emoji member and a local date": {
    prepared: "CREATE TABLE t (e ENUM('ok 😀'), at TIMESTAMP NULL, day DATE)",
    copied: `CREATE TABLE t (e ENUM('ok 😀'), at TIMESTAMP NULL, day DATE AS (DATE(at)) STORED);
      SET time_zone = '+09:00'; INSERT INTO t (e, at) VALUES (1, '2025-01-01 01:00')`,
    logged: "SET time_zone = '+09:00'; INSERT INTO t (e, at) VALUES (1, '2025-01-02 01:00')",
  },
  "an update through a MERGE table": {
    copied: `CREATE TABLE a (k INT) ENGINE=MyISAM; CREATE TABLE b LIKE a; INSERT INTO a VALUES (1);
      CREATE TABLE m (k INT) ENGINE=MERGE UNION=(a,b) INSERT_METHOD=LAST`,
    logged: "UPDATE m SET k = 2",
  },
  "ALTER IGNORE keeps the same duplicate after an update in place": {
    copied: "CREATE TABLE t (a INT, b INT); INSERT INTO t VALUES (1, 1), (1, 2)",
    logged: "UPDATE t SET b = 3 WHERE b = 1; ALTER IGNORE TABLE t ADD UNIQUE (a)",
  },
  "ALTER IGNORE keeps another duplicate": {
    copied: "CREATE TABLE t (a INT, b INT); INSERT INTO t VALUES (1, 1), (2, 1), (3, 1), (4, 1), (1, 2)",
    logged: "UPDATE t SET b = 3 WHERE b = 1; ALTER IGNORE TABLE t ADD UNIQUE (a)",
    stopsWith: 36061,
  },
  "MyISAM numbers rows in storage order": {
    copied: "CREATE TABLE t (k INT PRIMARY KEY) ENGINE=MyISAM; INSERT INTO t VALUES (5), (2)",
    logged: "ALTER TABLE t ADD id INT AUTO_INCREMENT UNIQUE",
    stopsWith: 36061,
  },
  "an account with a quote in its name gets a role and a password": {
    copied: twoRows,
    logged: `CREATE ROLE clerk; CREATE USER "o'brien"; GRANT clerk TO "o'brien"; SET DEFAULT ROLE clerk FOR "o'brien";
      SET PASSWORD FOR "o'brien" = PASSWORD('x'); DROP USER "o'brien"; DROP ROLE clerk; UPDATE t SET a = 7`,
  },
  "CREATE TABLE … SELECT logged as a statement": {
    copied: twoRows,
    logged: "SET binlog_format = STATEMENT; CREATE TABLE n AS SELECT k, UUID() u FROM t",
    stopsWith: 36014,
  },
  "a temporary table with the name of a real one is emptied and altered": {
    copied: `${twoRows}; CREATE TABLE u SELECT * FROM t`,
    logged: `SET binlog_format = MIXED; CREATE TEMPORARY TABLE t (k INT, a INT); TRUNCATE t; ALTER TABLE t DROP a; CREATE INDEX i ON t (k);
      ALTER TABLE t RENAME u; TRUNCATE u; DROP TABLE u; TRUNCATE u`,
  },
  "a temporary table takes the name of a real one by RENAME TABLE, and is emptied": {
    copied: `${twoRows}; CREATE TABLE u SELECT * FROM t; CREATE TABLE v SELECT * FROM t`,
    logged: `SET binlog_format = MIXED; CREATE TEMPORARY TABLE stage (k INT); RENAME TABLE stage TO t; TRUNCATE t;
      RENAME TABLE v TO w, t TO x, x TO u; TRUNCATE u; TRUNCATE w`,
  },
  "an invalid ENUM value is not the member 0": {
    copied: "CREATE TABLE t (id INT, e ENUM('', '0'), PRIMARY KEY (id, e)); CREATE TABLE k (e ENUM('', '0'))",
    logged: "SET sql_mode = ''; INSERT INTO t VALUES (1, 'bad'), (1, '0'); INSERT INTO k VALUES ('bad'), ('0')",
  },
  "LOAD DATA logged as a statement": {
    copied: "CREATE TABLE t (a INT)",
    logged: "SELECT 7 INTO OUTFILE './seven'; SET binlog_format = STATEMENT; LOAD DATA INFILE './seven' INTO TABLE t",
    stopsWith: 36014,
  },
  "a change logged as a statement from a system schema": {
    copied: twoRows,
    logged: "SET binlog_format = STATEMENT; USE mysql; UPDATE d.t SET a = 2",
    stopsWith: 36014,
  },
};

export const toMysql: Record<string, History> = {
  "MyISAM and InnoDB change together under GTID consistency": {
    copied: `${twoRows}; CREATE TABLE n SELECT * FROM t; CREATE TABLE m ENGINE=MyISAM SELECT * FROM t;
      CREATE TABLE k (k INT PRIMARY KEY) ENGINE=MyISAM`,
    logged: "UPDATE t SET a = 2; UPDATE n SET a = a + 1; INSERT INTO k VALUES (1); UPDATE m SET a = a + 1; DELETE FROM k;".repeat(9),
  },
  "a foreign key to a key that is not unique": {
    copied: `CREATE TABLE p (id INT PRIMARY KEY, g INT, KEY (g)); INSERT p VALUES (1, 1);
      CREATE TABLE c (id INT PRIMARY KEY, g INT, FOREIGN KEY (g) REFERENCES p (g))`,
    logged: "CREATE TABLE e (id INT PRIMARY KEY, g INT, FOREIGN KEY (g) REFERENCES p (g)); INSERT c VALUES (1, 1)",
  },
  "checks of several tables have one name": {
    copied: ["a", "b"].map((t) => `CREATE TABLE ${t} (n INT, CONSTRAINT Größer CHECK (n > 0)); INSERT INTO ${t} VALUES (1);`).join(""),
    logged: `CREATE TABLE c (n INT, CONSTRAINT größer CHECK (n > 0)); CREATE TABLE e (n INT); ALTER TABLE e ADD CONSTRAINT Größer CHECK (n > 1);
      ALTER TABLE c DROP CONSTRAINT größer; INSERT INTO c VALUES (0)`,
  },
  "sequences that are gone when their rows are read": {
    copied: `${twoRows}; CREATE SEQUENCE q; CREATE SEQUENCE r`,
    logged: "UPDATE t SET a = NEXTVAL(q) + NEXTVAL(r); RENAME TABLE q TO s; DO SETVAL(s, 5000); DROP SEQUENCE r, s",
  },
  "UUID and INET values": {
    copied: "CREATE TABLE t (u UUID PRIMARY KEY, a INET6, b INET4); INSERT INTO t (u) VALUES (UUID())",
    logged: "DELETE FROM t; INSERT INTO t VALUES (UUID(), '2001:db8::', '10.0.0.0')",
  },
  "MODIFY drops a column's CHECK": {
    copied: "",
    logged: "CREATE TABLE t (v INT CHECK (v > 0), CHECK (v < 100)); ALTER TABLE t MODIFY v BIGINT; INSERT INTO t VALUES (-1)",
  },
  "a check ends with all its columns": {
    copied: `CREATE TABLE t (k INT, a INT, b INT, c INT, e INT, f INT, g INT,
      CHECK (a < b), CONSTRAINT named CHECK (c < e), CHECK (k > 0), CHECK (f < g)); INSERT t (k) VALUES (1)`,
    logged: `ALTER TABLE t DROP a, DROP B; ALTER TABLE t DROP c, DROP e, DROP CONSTRAINT named; ALTER TABLE t DROP f, DROP g, ADD f INT, ADD g INT;
      ALTER TABLE t ADD a INT, ADD b INT, DROP k, ADD k INT; INSERT t (k, a, b, f, g) VALUES (0, 2, 1, 2, 1)`,
  },
  "a column is dropped together with its check": {
    copied: "CREATE TABLE t (k INT, a INT, CONSTRAINT positive CHECK (a > 0)); INSERT t VALUES (1, 1)",
    logged: "ALTER TABLE t DROP a, DROP CONSTRAINT positive; INSERT t VALUES (2)",
  },
  "id 0 stays": { copied: twoRows, logged: "SET sql_mode = 'NO_AUTO_VALUE_ON_ZERO'; ALTER TABLE t MODIFY k INT AUTO_INCREMENT" },
  "clauses that depend on later ones": {
    copied: twoRows,
    logged: `ALTER TABLE t ADD id INT AUTO_INCREMENT UNIQUE, AUTO_INCREMENT = 100;
      ALTER TABLE t ADD b DECIMAL(5,2) DEFAULT (a), MODIFY a DECIMAL(5,1);
      ALTER TABLE t ADD w TEXT, CHARSET latin1; UPDATE t SET w = 'é'`,
  },
  "random values for old rows": { copied: twoRows, logged: "ALTER TABLE t ADD r DOUBLE DEFAULT (RAND())", stopsWith: 36061 },
  "a partition by KEY is truncated": {
    copied: "CREATE TABLE t (v CHAR(9)) PARTITION BY KEY (v) PARTITIONS 3",
    logged: "ALTER TABLE t TRUNCATE PARTITION p1",
    stopsWith: 36061,
  },
};

export const withSubpartitions = `CREATE TABLE t (n INT, v CHAR(9)) PARTITION BY RANGE (n) SUBPARTITION BY KEY (v) SUBPARTITIONS 2
  (PARTITION p VALUES LESS THAN (9), PARTITION q VALUES LESS THAN MAXVALUE); INSERT t VALUES (1, 'a'), (2, 'b'), (9, 'c')`;

export const betweenFamilies: Record<string, History> = {
  "a subpartition by KEY is exchanged": {
    copied: `${withSubpartitions}; CREATE TABLE u (n INT, v CHAR(9))`,
    logged: "ALTER TABLE t EXCHANGE PARTITION psp1 WITH TABLE u",
    stopsWith: 36061,
  },
  "a partition is truncated with its subpartitions by KEY": { copied: withSubpartitions, logged: "ALTER TABLE t TRUNCATE PARTITION p" },
  "numbers become an ENUM of digits": {
    copied: "CREATE TABLE t (v INT); INSERT INTO t VALUES (1)",
    logged: "ALTER TABLE t MODIFY v ENUM('2','1')",
    stopsWith: 36061,
  },
  "JSON and ENUM changes that leave no doubt": {
    copied: `${twoRows}; CREATE TABLE e (v INT)`,
    logged: "ALTER TABLE t ADD j JSON, ADD l JSON NOT NULL DEFAULT ('[]'); ALTER TABLE e ADD j JSON NOT NULL, MODIFY v ENUM('2','1')",
  },
};

/** 25,600 rows. Row 22,000 is in no first sample, and without a key the table is at first only counted. */
export const largeTable = (columns: string) => `CREATE TABLE t (${columns});
  INSERT t (id, v) WITH RECURSIVE n (i) AS (SELECT 0 UNION SELECT i + 1 FROM n WHERE i < 159) SELECT a.i * 160 + b.i, 0 FROM n a, n b`;
