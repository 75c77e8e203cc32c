import { Secret } from "@skein/base";
import { currentPosition, openConnection } from "@skein/mysql";
import { type DatabaseServer, startMariadb, startMysql } from "@skein/servers";
import { afterAll, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { emptyTableFilter } from "../../config/subtask-config.ts";
import { endpointOf } from "../../endpoint.ts";
import { testSubtask } from "../../testing/subtask.ts";
import { catchUp, prepare } from "../testing/history.ts";
import { expectEqual, expectSameStructures, never, start, synced, world } from "../testing/running-unit.ts";

/** Statements to run in the source's schema `s`, and the expected row count on both sides. */
type Case = readonly [name: string, rows: number, sql: string];

const both: readonly Case[] = [
  [
    "a session that expects files in another character set makes tables in the schema's all the same",
    1,
    "SET character_set_database = latin2; CREATE TABLE a (v VARCHAR(9)); INSERT INTO a VALUES ('é'); CREATE TABLE b LIKE a; SET character_set_database = DEFAULT",
  ],
  [
    "changes of one ALTER TABLE that only work together",
    6,
    `CREATE TABLE a (id INT PRIMARY KEY, x INT, y INT, z INT AS (x + y) STORED, UNIQUE (x, y)); INSERT INTO a (id, x, y) VALUES (1, 1, 1), (2, 2, 1);
     ALTER TABLE a DROP COLUMN z, DROP COLUMN y, DROP COLUMN x;
     ALTER TABLE a ADD twice INT AS (n * 2) STORED, ADD INDEX by_day (day), ADD n INT DEFAULT 4, ADD day DATE DEFAULT '2026-01-01';
     CREATE TABLE b (p VARCHAR(700)) CHARACTER SET utf8mb4; INSERT INTO b VALUES ('one'), ('two');
     ALTER TABLE b ADD KEY (p), CONVERT TO CHARACTER SET latin1;
     CREATE TABLE c (old INT); INSERT INTO c VALUES (1), (2); ALTER TABLE c DROP COLUMN old, ADD COLUMN young INT DEFAULT 7`,
  ],
  [
    "the session: time with fractions, the step of AUTO_INCREMENT, quotes, joined strings",
    4,
    `CREATE TABLE a (v INT); INSERT INTO a VALUES (5), (6), (7); SET auto_increment_increment = 10, auto_increment_offset = 3, timestamp = 1700000000.123456;
     ALTER TABLE a ADD id INT AUTO_INCREMENT PRIMARY KEY, ADD made DATETIME(6) NOT NULL DEFAULT CURRENT_TIMESTAMP(6); UPDATE a SET v = 8 WHERE v = 6;
     SET sql_mode = 'ANSI_QUOTES,PIPES_AS_CONCAT,HIGH_NOT_PRECEDENCE';
     CREATE TABLE "b" ("x" VARCHAR(9), y VARCHAR(30) AS (x || ', "') STORED, z INT AS (NOT id + 1) STORED, id INT); INSERT INTO b (x, id) VALUES ('é', 1)`,
  ],
  [
    "tables made like others, renamed and changed at once, while the source is far ahead",
    5,
    `CREATE TABLE a (id INT PRIMARY KEY, v INT); CREATE TABLE b LIKE a; ALTER TABLE b ADD note VARCHAR(9); INSERT INTO b VALUES (1, 1, 'new');
     RENAME TABLE a TO c, b TO a; ALTER TABLE c RENAME TO b, DROP COLUMN v; INSERT INTO b VALUES (1), (2);
     CREATE TABLE d (PRIMARY KEY (n)) SELECT id AS n, v FROM a; UPDATE d SET v = 5; ALTER TABLE d ADD w INT;
     DROP DATABASE IF EXISTS elsewhere; CREATE DATABASE elsewhere; CREATE TABLE elsewhere.e (id INT); ALTER TABLE elsewhere.e RENAME TO f; INSERT INTO f VALUES (1)`,
  ],
  [
    "two tables that look the same change places, and columns do",
    2,
    `CREATE TABLE red (a INT, b INT); CREATE TABLE blue LIKE red; INSERT INTO red VALUES (1, 2); INSERT INTO blue VALUES (3, 4);
     RENAME TABLE red TO x, blue TO red, x TO blue; ALTER TABLE red RENAME COLUMN a TO b, RENAME COLUMN b TO a`,
  ],
  [
    "a foreign key whose column gets the parent's type, and a key that needs the new collation",
    5,
    `CREATE TABLE club (id BIGINT PRIMARY KEY); CREATE TABLE member (id INT PRIMARY KEY, club INT); INSERT INTO club VALUES (1); INSERT INTO member VALUES (1, 1), (2, NULL);
     ALTER TABLE member ADD FOREIGN KEY (club) REFERENCES club (id), MODIFY club BIGINT;
     CREATE TABLE tag (name VARCHAR(20) COLLATE utf8mb4_general_ci); INSERT INTO tag VALUES ('Rock'), ('rock');
     ALTER TABLE tag ADD UNIQUE (name), MODIFY name VARCHAR(20) COLLATE utf8mb4_bin`,
  ],
];

const mariadb: readonly Case[] = [
  [
    "temporary tables that are renamed leave the real ones of their names alone; one whose name a view takes is real",
    6,
    `CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (1); CREATE TABLE u LIKE t; INSERT INTO u VALUES (2);
     CREATE TEMPORARY TABLE t (v INT); RENAME TABLE t TO t_old; CREATE TEMPORARY TABLE u (v INT); RENAME TABLE u TO u_old; INSERT INTO u VALUES (3);
     CREATE TABLE log (id INT PRIMARY KEY); INSERT INTO log VALUES (4); RENAME TABLE log TO log_old; DROP TABLE IF EXISTS log; CREATE TABLE log LIKE log_old; INSERT INTO log VALUES (5);
     CREATE TABLE old (id INT PRIMARY KEY); INSERT INTO old VALUES (6); RENAME TABLE old TO new; CREATE VIEW old AS SELECT * FROM new`,
  ],
  [
    "temporary tables that change names among themselves, and beside a real one, in one statement",
    5,
    `CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (1); CREATE TABLE u LIKE t; INSERT INTO u VALUES (2), (3); CREATE TABLE v LIKE t; INSERT INTO v VALUES (4);
     CREATE TEMPORARY TABLE t (v INT); CREATE TEMPORARY TABLE u (v INT); DO SLEEP(2); RENAME TABLE t TO x, u TO t, x TO u;
     RENAME TABLE u TO z, v TO w; DROP TEMPORARY TABLE t, z; INSERT INTO t VALUES (5)`,
  ],
  [
    "real tables change places at a time that is ahead of the server's, as on a replica",
    3,
    `CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (1); CREATE TABLE u LIKE t; INSERT INTO u VALUES (2), (3);
     SET timestamp = UNIX_TIMESTAMP() + 100; RENAME TABLE t TO x, u TO t, x TO u`,
  ],
  [
    "a sequence takes the name of one that was renamed",
    1,
    "CREATE SEQUENCE s; DO NEXTVAL(s); RENAME TABLE s TO s_old; CREATE SEQUENCE s START 500; DROP SEQUENCE s_old",
  ],
  [
    "SET STATEMENT … FOR, and CREATE OR REPLACE",
    2,
    `CREATE TABLE a (id INT PRIMARY KEY, x CHAR(3), y CHAR(3)); INSERT INTO a VALUES (1, 'x', 'y');
     SET STATEMENT lock_wait_timeout = 5 FOR ALTER TABLE a MODIFY y CHAR(3) AFTER id; INSERT INTO a (id, x, y) VALUES (2, 'x', 'y');
     CREATE TABLE b LIKE a; INSERT INTO b SELECT * FROM a; CREATE OR REPLACE TABLE b LIKE a`,
  ],
  [
    "several SET STATEMENT … FOR, of which the last counts",
    1,
    `CREATE TABLE a (id INT PRIMARY KEY); INSERT INTO a VALUES (1);
     SET STATEMENT lock_wait_timeout = 5 FOR SET STATEMENT max_statement_time = 3e1FOR TRUNCATE a; INSERT INTO a VALUES (2);
     SET STATEMENT auto_increment_increment = 9, auto_increment_offset = 3 FOR SET STATEMENT time_zone = '+08:00', max_statement_time = 9
       FOR ALTER TABLE a ADD n INT AUTO_INCREMENT UNIQUE, ADD at TIMESTAMP NULL DEFAULT '2020-01-01 10:00:00'`,
  ],
  [
    "a check that old rows break, defaults of old TIMESTAMP columns, options that no engine knows",
    3,
    `CREATE TABLE a (n INT); INSERT INTO a VALUES (-5), (20); SET check_constraint_checks = 0; ALTER TABLE a ADD CONSTRAINT grown CHECK (n > 0);
     SET explicit_defaults_for_timestamp = 0, sql_mode = 'IGNORE_BAD_TABLE_OPTIONS'; CREATE TABLE b (t TIMESTAMP, u TIMESTAMP, v INT shade=3) TEMPO='fast';
     INSERT INTO b VALUES ('2024-01-01', '2024-01-01', 1); ALTER TABLE b ADD w TIMESTAMP`,
  ],
  [
    "types of the Oracle mode, tables of a MERGE table, a nullable AUTO_INCREMENT column",
    6,
    `SET sql_mode = 'ORACLE'; CREATE TABLE a (id NUMBER(9) PRIMARY KEY, name VARCHAR2(20), made DATE, photo BLOB); INSERT INTO a VALUES (1, 'cup', '2026-01-02 03:04:05', 'x');
     SET sql_mode = ''; CREATE TABLE y1 (id INT, KEY (id)) ENGINE=MyISAM; CREATE TABLE y2 LIKE y1; CREATE TABLE years (id INT, KEY (id)) ENGINE=MERGE UNION=(y1, y2);
     INSERT INTO y1 VALUES (1); INSERT INTO y2 VALUES (2); CREATE TABLE n (no INT AUTO_INCREMENT NULL, v INT, KEY (no)); INSERT INTO n VALUES (7, 2);
     CREATE TABLE lost (id INT, KEY (id)) ENGINE=MERGE UNION=(gone); RENAME TABLE lost TO lost2; DROP TABLE lost2`,
  ],
  [
    "sequences, and defaults that take from them",
    4,
    `CREATE SEQUENCE q START WITH 100 NOCACHE; CREATE TABLE a (id INT PRIMARY KEY DEFAULT NEXTVAL(q), v INT); INSERT INTO a (v) VALUES (1), (2), (3);
     ALTER SEQUENCE q RESTART 700`,
  ],
];

const mysql: readonly Case[] = [
  [
    "a session whose utf8mb4 has MySQL 5.7's collation, and equal rows with a parent of which one goes",
    5,
    `SET default_collation_for_utf8mb4 = utf8mb4_general_ci; CREATE TABLE word (v VARCHAR(9) PRIMARY KEY) CHARACTER SET utf8mb4; INSERT INTO word VALUES ('ß'), ('ss');
     CREATE TABLE item (id INT PRIMARY KEY); INSERT INTO item VALUES (1); CREATE TABLE tag (item INT, v VARCHAR(9), FOREIGN KEY (item) REFERENCES item (id));
     INSERT INTO tag VALUES (1, 'a'), (1, 'a'), (1, 'b'); DELETE FROM tag WHERE v = 'a' LIMIT 1`,
  ],
];

describe.each([
  ["MariaDB", startMariadb, [...both, ...mariadb]],
  ["MySQL", startMysql, [...both, ...mysql]],
] as const)("%s to the same family: statements run verbatim", (family, startServer, cases) => {
  let source: DatabaseServer;
  let target: DatabaseServer;
  beforeAll(async () => {
    [source, target] = await Promise.all([startServer(world, { gtid: true }), startServer(world)]);
  });
  afterAll(async () => {
    await source[Symbol.asyncDispose]();
    await target[Symbol.asyncDispose]();
  });

  // A task does not drop the tables that the task of an earlier test has filled.
  beforeEach(async () => void (await target.sql("DROP DATABASE IF EXISTS s")));

  test.each(cases)("%s", async (_name, rows, sql) => {
    const config = testSubtask(source, target, { name: "written" });
    const running = start(config);
    try {
      await synced(running, config);
      await source.sql(`DROP DATABASE IF EXISTS s; CREATE DATABASE s CHARACTER SET utf8mb4; USE s; ${sql}`);
      await synced(running, config);
      expect(await expectSameStructures(source, target, "s")).toBe(rows);
    } finally {
      await running.kill();
    }
  });

  test("a source that is far ahead has other tables, or views, by the names that the log uses", async () => {
    const config = testSubtask(source, target, { name: "ahead" });
    await using connection = await openConnection(world, endpointOf(config.from), { mode: "text" });
    const { file, offset } = await currentPosition(connection);
    await source.sql(`DROP DATABASE IF EXISTS s; CREATE DATABASE s; USE s; CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (1); RENAME TABLE t TO t_old;
      DROP TABLE IF EXISTS t; CREATE TABLE t (v INT); INSERT INTO t VALUES (2), (3);
      CREATE TABLE w (id INT); INSERT INTO w VALUES (4); ALTER TABLE w ADD v INT; DROP TABLE w; DROP TABLE IF EXISTS w; CREATE VIEW w AS SELECT 1 AS id`);
    const past = { ...config, meta: { binlogName: file, binlogPos: offset, binlogGtid: "" } };
    const running = start(past);
    try {
      await synced(running, past);
      await source.sql("DROP VIEW s.w");
      expect(await expectSameStructures(source, target, "s")).toBe(3);
    } finally {
      await running.kill();
    }
  });

  test("gh-ost and pt runs are detected and applied to the real table; lookalike names are ordinary tables", async () => {
    const config = testSubtask(source, target, { name: "tools" });
    const running = start(config);
    try {
      await synced(running, config);
      await source.sql(`DROP DATABASE IF EXISTS s; CREATE DATABASE s; USE s; CREATE TABLE t (a INT PRIMARY KEY, b INT); CREATE TABLE u LIKE t;
        INSERT INTO t VALUES (1, 1); INSERT INTO u VALUES (1, 1); CREATE TABLE _t_old LIKE t; INSERT INTO _t_old VALUES (7, 7);
        CREATE TABLE _items_new (id INT PRIMARY KEY); INSERT INTO _items_new VALUES (1); ALTER TABLE _items_new ADD v INT DEFAULT 3; UPDATE _items_new SET v = 4;
        create /* gh-ost */ table s._t_ghc (id INT PRIMARY KEY); INSERT INTO _t_ghc VALUES (1); create /* gh-ost */ table s._t_gho like s.t;
        alter /* gh-ost */ table s._t_gho ADD COLUMN c INT DEFAULT 3; INSERT INTO _t_gho (a, b) SELECT * FROM t;
        CREATE TABLE s._u_new (a INT PRIMARY KEY, b INT); ALTER TABLE s._u_new ADD COLUMN d INT DEFAULT 5;
        CREATE TRIGGER pt_osc_s_u_del AFTER DELETE ON s.u FOR EACH ROW DELETE IGNORE FROM s._u_new WHERE a = OLD.a; INSERT INTO _u_new (a, b) SELECT * FROM u`);
      await synced(running, config);
      const names = await target.sql("SELECT TABLE_NAME name FROM information_schema.TABLES WHERE TABLE_SCHEMA = 's'");
      expect(new Set(names.map(({ name }) => name))).toEqual(new Set(["_items_new", "_t_old", "t", "u"]));
      await source.sql(`USE s; DROP TABLE _t_old; rename /* gh-ost */ table s.t to s._t_del, s._t_gho to s.t; RENAME TABLE s.u TO s._u_old, s._u_new TO s.u;
        drop /* gh-ost */ table if exists s._t_ghc; drop /* gh-ost */ table if exists s._t_del; DROP TABLE IF EXISTS s._u_old; DROP TRIGGER IF EXISTS pt_osc_s_u_del;
        INSERT INTO t VALUES (2, 2, 2); INSERT INTO u VALUES (2, 2, 2);
        CREATE TABLE _u_new (z INT); INSERT INTO _u_new VALUES (1); RENAME TABLE u TO _u_old, _u_new TO u`);
      await synced(running, config);
      expect(await expectSameStructures(source, target, "s")).toBe(6);
      expect(await target.sql("SELECT * FROM dm_meta.tools_onlineddl WHERE ddls NOT LIKE '%isGuess%'")).toEqual([]);
    } finally {
      await running.kill();
    }
  });

  test("a table renamed out of the task is dropped; one renamed into it with rows stops the task", async () => {
    const config = testSubtask(source, target, { name: "border", blockAllowList: { ...emptyTableFilter, doDbs: ["s", "skein_mark"] } });
    let running = start(config);
    try {
      await synced(running, config);
      await source.sql(`DROP DATABASE IF EXISTS s; DROP DATABASE IF EXISTS attic; CREATE DATABASE s; CREATE DATABASE attic; USE s;
        CREATE TABLE log (id INT PRIMARY KEY); INSERT INTO log VALUES (1), (2); RENAME TABLE log TO attic.log_1; CREATE TABLE log (id INT PRIMARY KEY, v INT);
        INSERT INTO log VALUES (3, 3); CREATE TABLE fresh LIKE log; INSERT INTO fresh VALUES (4, 4); RENAME TABLE log TO attic.log_2, fresh TO log`);
      await synced(running, config);
      expect(await expectSameStructures(source, target, "s")).toBe(1);
      await source.sql("RENAME TABLE attic.log_1 TO s.old");
      expect((await running.ended).error).toMatchObject({ code: 36061 });
      expect(String((await running.ended).error)).toContain("s.old was attic.log_1, which is not migrated: its rows are not in the target");
      running = start(config);
      expect((await running.ended).error).toMatchObject({ code: 36061 });
    } finally {
      await running.kill();
    }
  });

  test("an account without administrative privileges runs them", async () => {
    const rights = "SELECT, INSERT, UPDATE, DELETE, CREATE, DROP, ALTER, INDEX, REFERENCES, LOCK TABLES, PROCESS";
    await target.sql(`CREATE USER IF NOT EXISTS mover@'%' IDENTIFIED BY 'p'; GRANT ${rights} ON *.* TO mover@'%'`);
    const config = testSubtask(source, target, { name: "rights" });
    const running = start({ ...config, to: { ...config.to, user: "mover", password: new Secret("p") } });
    try {
      await synced(running, config);
      await source.sql(
        "DROP DATABASE IF EXISTS s; CREATE DATABASE s; CREATE TABLE s.a (id INT PRIMARY KEY); ALTER TABLE s.a ADD v INT DEFAULT 1",
      );
      await synced(running, config);
      await expectSameStructures(source, target, "s");
    } finally {
      await running.kill();
    }
  });

  test("a table without ENGINE gets the source's default, not the target's", async () => {
    const [{ engine = "" } = {}] = await target.sql("SELECT @@global.default_storage_engine engine");
    await target.sql("SET GLOBAL default_storage_engine = MyISAM");
    const config = testSubtask(source, target, { name: "engine" });
    const running = start(config);
    try {
      await synced(running, config);
      await source.sql("DROP DATABASE IF EXISTS s; CREATE DATABASE s; CREATE TABLE s.a (id INT PRIMARY KEY)");
      await synced(running, config);
      await expectSameStructures(source, target, "s");
    } finally {
      await running.kill();
      await target.sql(`SET GLOBAL default_storage_engine = ${engine}`);
    }
  });

  test("a table that was there with other types, and schemas with other character sets, keep the values", async () => {
    await source.sql(
      "DROP DATABASE IF EXISTS s; DROP DATABASE IF EXISTS u; CREATE DATABASE s CHARACTER SET latin1; CREATE DATABASE u CHARACTER SET utf8mb4",
    );
    await source.sql(
      "CREATE TABLE s.a (id INT PRIMARY KEY, v VARCHAR(20), e ENUM('a','b')); CREATE TABLE u.a (v VARCHAR(9)) CHARACTER SET latin1",
    );
    await target.sql(
      "DROP DATABASE IF EXISTS s; DROP DATABASE IF EXISTS u; CREATE DATABASE s CHARACTER SET utf8mb4; CREATE DATABASE u CHARACTER SET utf8mb4",
    );
    await target.sql(
      "CREATE TABLE s.a (id INT PRIMARY KEY, v VARCHAR(50) CHARACTER SET utf8mb4, e ENUM('b','a')); CREATE TABLE u.a (v VARCHAR(9)) CHARACTER SET latin1",
    );
    const config = testSubtask(source, target, { name: "types" });
    const running = start(config);
    try {
      await synced(running, config);
      await source.sql("INSERT INTO s.a VALUES (1, 'café', 'a'); INSERT INTO u.a VALUES ('é')");
      await synced(running, config);
      await source.sql(`ALTER TABLE s.a ADD w INT; INSERT INTO s.a VALUES (2, 'café', 'b', 1);
        CREATE TABLE s.b (v VARCHAR(9)); INSERT INTO s.b VALUES ('café'); CREATE TABLE u.b (v VARCHAR(9)); INSERT INTO u.b VALUES ('漢字')`);
      await synced(running, config);
      expect(await expectEqual(source, target, "s")).toBe(3);
      expect(await expectEqual(source, target, "u")).toBe(2);
    } finally {
      await running.kill();
    }
  });

  test("rows without a key that get other numbers than in the source stop the task", async () => {
    const config = testSubtask(source, target, { name: "numbers" });
    const running = start(config);
    try {
      await synced(running, config);
      await source.sql(
        "DROP DATABASE IF EXISTS s; CREATE DATABASE s; CREATE TABLE s.a (v VARCHAR(9)); INSERT INTO s.a VALUES ('one'), ('two'), ('three')",
      );
      await synced(running, config);
      await target.sql("DELETE FROM s.a WHERE v = 'one'; INSERT INTO s.a VALUES ('one')"); // as after a change of it
      await source.sql("ALTER TABLE s.a ADD id INT AUTO_INCREMENT PRIMARY KEY");
      expect(String((await running.ended).error)).toContain("the rows of s.a had no key, and may be numbered differently from the source");
    } finally {
      await running.kill();
    }
  });

  test("recreating a schema during the copy keeps the tables copied afterwards", async () => {
    const config = testSubtask(source, target, { name: "dropped" });
    await source.sql("DROP DATABASE IF EXISTS s; CREATE DATABASE s; CREATE TABLE s.gone (id INT PRIMARY KEY)");
    await using session = await openConnection(world, endpointOf(config.from), { mode: "text" });
    const lowest = await currentPosition(session, never);
    await source.sql("DROP DATABASE s; CREATE DATABASE s; CREATE TABLE s.t (id INT PRIMARY KEY); INSERT INTO s.t VALUES (1)");
    const end = await currentPosition(session, never);
    await target.sql(
      "DROP DATABASE IF EXISTS s; CREATE DATABASE s; CREATE TABLE s.gone (id INT PRIMARY KEY); CREATE TABLE s.t (id INT PRIMARY KEY); INSERT INTO s.t VALUES (1)",
    );
    const lows = new Map([
      ["gone", lowest],
      ["t", end],
    ]);
    const running = start(config, "w1", world, {
      lowest,
      end,
      table: (schema, table) => {
        const low = schema === "s" ? lows.get(table) : undefined;
        return low === undefined ? null : { low, high: low, definition: null };
      },
    });
    try {
      await source.sql("INSERT INTO s.t VALUES (2)");
      await synced(running, config);
      expect(await expectSameStructures(source, target, "s")).toBe(2);
    } finally {
      await running.kill();
    }
  });

  test("merged tables: each change is applied once, and existing parts are not an error", async () => {
    const route = { schemaPattern: "s", tablePattern: "t_*", targetSchema: "s", targetTable: "t" };
    const config = testSubtask(source, target, {
      name: "merge",
      routes: [{ ...route, extractTable: null, extractSchema: null, extractSource: null }],
    });
    await source.sql("DROP DATABASE IF EXISTS s");
    await target.sql("DROP DATABASE IF EXISTS s");
    const running = start(config);
    try {
      await synced(running, config);
      await source.sql(`CREATE DATABASE s; USE s; CREATE TABLE t_1 (id INT PRIMARY KEY, v INT); CREATE TABLE t_2 LIKE t_1; INSERT INTO t_1 VALUES (1, 1); INSERT INTO t_2 VALUES (2, 2);
        ALTER TABLE t_1 ADD a INT DEFAULT 5, ADD KEY (a); INSERT INTO t_2 VALUES (3, 3); ALTER TABLE t_2 ADD a INT DEFAULT 5, ADD KEY (a), ADD b INT DEFAULT 6;
        ALTER TABLE t_1 ADD b INT DEFAULT 6; INSERT INTO t_1 VALUES (4, 4, 4, 4); INSERT INTO t_2 VALUES (5, 5, 5, 5)`);
      await synced(running, config);
      expect(await target.sql("SELECT CONCAT_WS(' ', id, v, a, b) r FROM s.t ORDER BY id")).toEqual(
        ["1 1 5 6", "2 2 5 6", "3 3 5 6", "4 4 4 4", "5 5 5 5"].map((r) => ({ r })),
      );
    } finally {
      await running.kill();
    }
  });

  test("a routed table loses the constraints that the source drops by its own generated names", async () => {
    const route = { schemaPattern: "s", tablePattern: "c", targetSchema: "s", targetTable: "kid" };
    const config = testSubtask(source, target, {
      name: "names",
      routes: [{ ...route, extractTable: null, extractSchema: null, extractSource: null }],
    });
    await source.sql("DROP DATABASE IF EXISTS s");
    await target.sql("DROP DATABASE IF EXISTS s");
    const running = start(config);
    try {
      await synced(running, config);
      const key = (column: string) => `FOREIGN KEY (${column}) REFERENCES p (id) ON DELETE CASCADE`;
      await source.sql(`CREATE DATABASE s; USE s; CREATE TABLE p (id INT PRIMARY KEY);
        CREATE TABLE c (a INT, b INT, e INT, f INT, ${key("a")}, CHECK (f > 0)); ALTER TABLE c ADD ${key("b")}; ALTER TABLE c ADD ${key("e")};
        ALTER TABLE c DROP FOREIGN KEY c_ibfk_2; ALTER TABLE c DROP CONSTRAINT ${family === "MySQL" ? "c_chk_1" : "CONSTRAINT_1"};
        ALTER TABLE c DROP FOREIGN KEY c_ibfk_1`);
      await synced(running, config);
      const shown = async () => (await target.sql("SHOW CREATE TABLE s.kid"))[0]?.["Create Table"]?.match(/FOREIGN KEY \S+|CHECK/g);
      expect(await shown()).toEqual(["FOREIGN KEY (`e`)"]);
      await target.sql("ALTER TABLE s.kid DROP FOREIGN KEY kid_ibfk_3");
      await source.sql("ALTER TABLE s.c ADD g INT; ALTER TABLE s.c DROP FOREIGN KEY c_ibfk_3");
      await synced(running, config);
      expect(await shown()).toBeNull();
    } finally {
      await running.kill();
    }
  });

  test("a rename does not overwrite a table that exists only in the target", async () => {
    const config = testSubtask(source, target, { name: "stranger" });
    const running = start(config);
    try {
      await synced(running, config);
      await source.sql("DROP DATABASE IF EXISTS s; CREATE DATABASE s; CREATE TABLE s.a (id INT PRIMARY KEY)");
      await synced(running, config);
      await target.sql("CREATE TABLE s.archive (id INT PRIMARY KEY)");
      await source.sql("RENAME TABLE s.a TO s.archive");
      expect(String((await running.ended).error)).toContain("the target already has a table named archive");
    } finally {
      await running.kill();
    }
  });

  // MySQL itself refuses such a statement.
  if (family === "MariaDB")
    test("adding a column with unrepeatable values stops the task unless the table is empty", async () => {
      const config = testSubtask(source, target, { name: "own" });
      const running = start(config);
      try {
        await synced(running, config);
        await source.sql(`DROP DATABASE IF EXISTS s; CREATE DATABASE s; CREATE TABLE s.a (id INT PRIMARY KEY); CREATE TABLE s.b (id INT PRIMARY KEY);
        INSERT INTO s.b VALUES (1); ALTER TABLE s.a ADD token CHAR(36) DEFAULT UUID(); INSERT INTO s.a (id) VALUES (1)`);
        await synced(running, config);
        expect(await expectSameStructures(source, target, "s")).toBe(2);
        await source.sql("ALTER TABLE s.b ADD token CHAR(36) DEFAULT UUID()");
        expect(String((await running.ended).error)).toContain("existing rows get values from UUID(), which differ from the source's");
      } finally {
        await running.kill();
      }
    });
});

test("a source that stores names in lower case: statements as people type them", async () => {
  await using source = await startMariadb(world, { settings: { "lower-case-table-names": "1" } });
  await using target = await startMariadb(world);
  const config = testSubtask(source, target, {
    name: "lower",
    blockAllowList: { ...emptyTableFilter, doDbs: ["s", "skein_mark"] },
  });
  const running = start(config);
  try {
    await synced(running, config);
    await source.sql(`CREATE DATABASE S; USE S; CREATE TABLE Orders (Id INT PRIMARY KEY); INSERT INTO orders VALUES (1), (2); TRUNCATE TABLE S.ORDERS;
      INSERT INTO Orders VALUES (3); ALTER TABLE Orders ADD v INT, RENAME TO \`Done\`; CREATE TABLE X LIKE Done; DROP TABLE x; INSERT INTO DONE VALUES (4, 4);
      ALTER TABLE S.done ADD w INT AS (DONE.v + 1); CREATE INDEX i ON S.done (v); CREATE TABLE s.S (id INT); INSERT s VALUES (1); DROP TABLE s.S`);
    await synced(running, config);
    expect(await expectSameStructures(source, target, "s")).toBe(2);
  } finally {
    await running.kill();
  }
});

test("between families: character sets of schemas, fractions of seconds, and what cannot be the same stops the task", async () => {
  await using source = await startMariadb(world);
  await using target = await startMysql(world);
  await source.sql(
    "CREATE DATABASE s CHARACTER SET utf8mb4; CREATE TABLE s.old (v VARCHAR(9)) CHARACTER SET latin1; CREATE DATABASE l CHARACTER SET latin1",
  );
  await target.sql(
    "CREATE DATABASE s CHARACTER SET utf8mb4; CREATE TABLE s.old (v VARCHAR(9)) CHARACTER SET latin1; CREATE DATABASE l CHARACTER SET utf8mb4",
  );
  const config = testSubtask(source, target, { name: "families" });
  let running = start(config);
  try {
    await synced(running, config);
    await source.sql("INSERT INTO s.old VALUES ('é')");
    await synced(running, config);
    await source.sql(`CREATE TABLE s.a (v VARCHAR(9)); INSERT INTO s.a VALUES ('漢字'); CREATE TABLE l.a (v VARCHAR(9)); INSERT INTO l.a VALUES ('café');
      CREATE TABLE s.t (id INT PRIMARY KEY, at DATETIME(3)); INSERT INTO s.t VALUES (1, '2026-01-01 10:00:00.700'); ALTER TABLE s.t MODIFY at DATETIME;
      CREATE TABLE s.bill (no INT AUTO_INCREMENT PRIMARY KEY) AUTO_INCREMENT = 500`);
    await synced(running, config);
    for (const server of [source, target])
      expect(JSON.stringify(await server.sql("SHOW CREATE TABLE s.bill"))).toContain("AUTO_INCREMENT=500");
    expect(await expectEqual(source, target, "s")).toBe(3);
    expect(await expectEqual(source, target, "l")).toBe(1);
    await source.sql(
      "CREATE TABLE s.n (id INT PRIMARY KEY, v VARCHAR(9)); INSERT INTO s.n VALUES (1, '12.5'); SET sql_mode = ''; ALTER TABLE s.n MODIFY v INT",
    );
    expect(String((await running.ended).error)).toContain("non-integer strings in v would be converted differently than in the source");
    running = start(config);
    expect((await running.ended).error).toMatchObject({ code: 36061 });
  } finally {
    await running.kill();
  }
});

test.each([
  ["İller", "iller"],
  ["ΟΔΟΣ", "οδοσ"],
  ["STRAẞE", "straẞe"],
])("a source that stores %s as %s: its statements pass the allow list", async (typed, stored) => {
  await using source = await startMariadb(world, { settings: { "lower-case-table-names": "1" } });
  await using target = await startMariadb(world);
  const config = await prepare(source, target, {
    copied: `CREATE TABLE ${typed} SELECT 1 id`,
    logged: `TRUNCATE ${typed}; ALTER TABLE ${typed} ADD v INT; INSERT ${typed} VALUES (2, 3)`,
  });
  const doTables = [
    { schema: "d", table: stored },
    { schema: "skein_mark", table: "mark" },
  ];
  await catchUp({ ...config, blockAllowList: { ...emptyTableFilter, doTables } });
  expect(await target.sql(`SELECT * FROM d.${stored}`)).toEqual([{ id: "2", v: "3" }]);
});

test.each([
  ["MariaDB", startMariadb],
  ["MySQL", startMysql],
])("case-sensitive filters get the names that %s stores, however a statement spells them", async (_, startServer) => {
  await using source = await startServer(world, { settings: { "lower-case-table-names": "1" } });
  await using target = await startServer(world);
  const config = await prepare(source, target, {
    copied: "CREATE TABLE Audit (id INT PRIMARY KEY, v INT); INSERT Audit VALUES (1, 2)",
    logged: "ALTER TABLE Audit DROP v; TRUNCATE Audit; TRUNCATE D.audit; DROP TABLE D.AUDIT",
  });
  const events = ["truncate table", "drop table", "drop column"];
  const filters = [{ schemaPattern: "d", tablePattern: "audit", events, sqlPatterns: [], action: "Ignore" as const }];
  await catchUp({ ...config, caseSensitive: true, filters });
  expect(await target.sql("SELECT * FROM d.audit")).toEqual([{ id: "1", v: "2" }]);
});
