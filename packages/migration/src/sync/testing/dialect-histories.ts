/** Histories that both families accept, but would interpret differently. */
import type { History } from "./history.ts";

export const oneRow = "CREATE TABLE t (id INT PRIMARY KEY, a INT, s CHAR(5)); INSERT INTO t VALUES (1, 1, 'x')";
export const withParent = `${oneRow}; CREATE TABLE p (id INT PRIMARY KEY); INSERT INTO p VALUES (1), (2)`;
export const cascade = "REFERENCES p (id) ON DELETE CASCADE";

export const betweenFamilies: Record<string, History> = {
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

export const conversion = (from: string, value: string, to: string): History => ({
  copied: `CREATE TABLE t (v ${from}); INSERT INTO t VALUES (${value})`,
  logged: `SET sql_mode = ''; ALTER TABLE t MODIFY v ${to}`,
});

export const fromMariadb: Record<string, History> = {
  "checks whose outermost operator is arithmetic": {
    copied: "CREATE TABLE t (a INT, b INT, CHECK ((a = 1) + (b = 1)), CHECK (a << b)); INSERT t VALUES (1, 2)",
    logged: "ALTER TABLE t ADD CHECK (((a > 0) * (b > 0))); INSERT t VALUES (2, 1)",
  },
  "a versioned table with period columns of its own": {
    copied: `CREATE TABLE t (id INT PRIMARY KEY, v INT, s TIMESTAMP(6) AS ROW START INVISIBLE, e TIMESTAMP(6) AS ROW END INVISIBLE,
      PERIOD FOR SYSTEM_TIME (s, e)) WITH SYSTEM VERSIONING; INSERT t VALUES (1, 1), (2, 2)`,
    logged: "INSERT t VALUES (3, 3); UPDATE t SET v = 9 WHERE id = 1; DELETE FROM t WHERE id = 2",
  },
  "a default with a function of MariaDB": { copied: "CREATE TABLE t (a CHAR(32) DEFAULT SYS_GUID())", logged: "DO 0", stopsWith: 44020 },
  "an ALTER changes the defaults of the columns that it adds": {
    copied: oneRow,
    logged: "ALTER TABLE t ADD b INT NOT NULL DEFAULT 5, ALTER b DROP DEFAULT, ALTER C SET DEFAULT 7, ADD c INT DEFAULT 5",
  },
  "an ALTER changes the default of a column whose name it has freed": {
    copied: "CREATE TABLE t (id INT PRIMARY KEY, a INT, b INT); INSERT t VALUES (1, 2, 3)",
    logged: "ALTER TABLE t ALTER a SET DEFAULT 7, DROP a, ADD a INT; ALTER TABLE t CHANGE b c INT, ADD b INT, ALTER b SET DEFAULT 8",
  },
  "an ALTER modifies a column that it adds": {
    copied: "CREATE TABLE t (id INT PRIMARY KEY, a INT); INSERT t VALUES (1, 2)",
    logged: `ALTER TABLE t ADD b INT UNIQUE FIRST, ADD c INT, MODIFY b CHAR(2) DEFAULT 'x', ALTER b SET DEFAULT 4;
      ALTER TABLE t DROP a, ADD a INT, MODIFY a DATE DEFAULT '2020-01-02' AFTER id`,
  },
  "IF NOT EXISTS skips what an earlier clause of the ALTER adds": {
    copied: "CREATE TABLE t (id INT PRIMARY KEY, a INT, b INT); INSERT t VALUES (1, 1, 1), (2, 2, 1)",
    logged: "ALTER TABLE t ADD UNIQUE u (a), ADD UNIQUE IF NOT EXISTS U (b), ADD c INT DEFAULT 1, ADD IF NOT EXISTS c INT DEFAULT 2",
  },
  "partitions are added and dropped on conditions": {
    copied: "",
    logged: `CREATE TABLE t (a INT) partition by range (a) (partition p values less than (5), partition q values less than (9));
      INSERT t VALUES (1), (6); ALTER TABLE t ADD PARTITION IF NOT EXISTS (PARTITION q VALUES LESS THAN (19));
      ALTER TABLE t ADD PARTITION IF NOT EXISTS (PARTITION r VALUES LESS THAN (29)); INSERT t VALUES (20);
      ALTER TABLE t DROP PARTITION IF EXISTS z; ALTER TABLE t DROP PARTITION IF EXISTS P, z`,
  },
  "JSON NOT NULL for old rows": { copied: oneRow, logged: "ALTER TABLE t ADD j JSON NOT NULL", stopsWith: 36061 },
  "partitions are listed without their keyword": {
    copied: oneRow,
    logged: `ALTER TABLE t PARTITION BY RANGE (id) (p VALUES LESS THAN (3),q VALUES LESS THAN (5));
      CREATE TABLE u (a INT) PARTITION BY LIST (a) (p VALUES IN (1, 2), PARTITION q VALUES IN (3));
      ALTER TABLE t DROP PARTITION IF EXISTS p; INSERT u VALUES (3)`,
  },
  "a partial row image omits a UUID that has no default": {
    copied: "CREATE TABLE t (id INT PRIMARY KEY, u UUID NOT NULL, ip INET6 NOT NULL)",
    logged: "SET sql_mode = '', binlog_row_image = MINIMAL; INSERT t (id) VALUES (1)",
  },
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
  "a sequence replaces a table": {
    copied: `${oneRow}; CREATE TABLE s SELECT 1 id`,
    logged: "CREATE OR REPLACE SEQUENCE s; CREATE OR REPLACE SEQUENCE s; DROP SEQUENCE s",
  },
  "SET STATEMENT applies to a translated ALTER": {
    copied: oneRow,
    logged: `SET STATEMENT time_zone = '+08:00' FOR ALTER TABLE t ADD at TIMESTAMP NULL DEFAULT '2020-01-01 10:00:00';
      SET STATEMENT time_zone = '+08:00' FOR SET STATEMENT lock_wait_timeout = 5 FOR ALTER TABLE t ADD other TIMESTAMP NULL DEFAULT '2020-01-01'`,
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

export const fromMysql: Record<string, History> = {
  "a key with MySQL's collation for names keeps its accents apart": {
    copied: "CREATE TABLE t (s VARCHAR(9) COLLATE utf8mb3_tolower_ci PRIMARY KEY); INSERT t VALUES ('e'), ('é')",
    logged: "CREATE TABLE u (s VARCHAR(9) COLLATE utf8mb3_tolower_ci PRIMARY KEY); INSERT u SELECT * FROM t; DELETE FROM t WHERE s = 'E'",
  },
  "a partial row image omits a JSON document that has no default": {
    copied: "CREATE TABLE t (id INT PRIMARY KEY, j JSON NOT NULL, b BINARY(2) NOT NULL)",
    logged: "SET sql_mode = '', binlog_row_image = MINIMAL; INSERT t (id) VALUES (1)",
  },
  "an invisible JSON NOT NULL column is added": { copied: oneRow, logged: "ALTER TABLE t ADD j JSON NOT NULL INVISIBLE" },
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
  "the index of a new foreign key is named like an older key": {
    copied: withParent,
    logged: `ALTER TABLE t ADD CONSTRAINT fk FOREIGN KEY (a) ${cascade}; ALTER TABLE t ADD FOREIGN KEY fk (a) ${cascade};
      ALTER TABLE t DROP FOREIGN KEY fk; DELETE FROM p WHERE id = 1`,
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
