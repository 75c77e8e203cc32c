/** Names, keys and defaults that a table must keep on a server of another family or version. */

import { nodeWorld } from "@skein/base";
import { type DatabaseServer } from "@skein/servers";
import { describe, expect, test } from "vitest";
import { cascade, oneRow, withParent } from "../../testing/dialect-histories.ts";
import { mariadb10, mariadb11, mysql8, mysql9, useFourServers } from "../../testing/four-servers.ts";
import {
  catchUp,
  check,
  doubtsOf,
  dumpAndLoad,
  prepare,
  reportedDifferences,
  warningsOf,
  watchDifferences,
} from "../../testing/history.ts";

useFourServers();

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

  test("a column that says both UNIQUE and PRIMARY KEY gets one key in MariaDB, and two in MySQL", async () => {
    const logged = `CREATE TABLE a (id SERIAL PRIMARY KEY); CREATE TABLE b (id INT PRIMARY KEY UNIQUE, v INT, KEY (id, v));
      CREATE TABLE c (v INT); ALTER TABLE c ADD id SERIAL PRIMARY KEY FIRST, ADD w INT;
      CREATE TABLE e (id INT); ALTER TABLE e MODIFY id INT UNIQUE PRIMARY KEY`;
    for (const [source, target] of families()) expect(await reportedDifferences(source, target, { copied: oneRow, logged })).toEqual([]);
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

  test("it does so also where only the target adds an index, raises the counter or links a foreign key", async () => {
    const tables = {
      k: "KEY (f)",
      n: "UNIQUE (id)",
      c: "p INT, FOREIGN KEY (p) REFERENCES k (id)",
      x: "u INT UNIQUE, s TEXT, FULLTEXT (s)",
    };
    const copied = Object.entries(tables)
      .map(
        ([name, more]) => `CREATE TABLE ${name} (id INT AUTO_INCREMENT PRIMARY KEY, f FLOAT NOT NULL DEFAULT 16777215, ${more});
          INSERT ${name} (id) VALUES (1)`,
      )
      .join(";");
    const expectExact = async (target: DatabaseServer) => {
      for (const name of Object.keys(tables)) {
        await target.sql(`INSERT d.${name} (id) VALUES (2)`);
        expect(await target.sql(`SELECT DISTINCT f + 0e0 f FROM d.${name}`), `${name} in ${target.version}`).toEqual([{ f: "16777215" }]);
      }
    };
    for (const [source, target] of [...families(), [mariadb11, mysql8] as const]) {
      await prepare(source, target, { copied, logged: "DO 0" });
      await expectExact(target);
      await dumpAndLoad(source, target, copied);
      await expectExact(target);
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

  test("a task that does not replicate reports a rounded default, another parent and another order of unique keys", async () => {
    const child = (parent: string) => `ALTER DATABASE d CHARSET latin1; CREATE TABLE p (id INT PRIMARY KEY); CREATE TABLE q LIKE p;
      CREATE TABLE c (p INT, FOREIGN KEY (p) REFERENCES ${parent} (id))`;
    const prepared = `${child("q")}; CREATE TABLE f (a FLOAT DEFAULT 1234570)`;
    const copied = `${child("p")}; CREATE TABLE f (a FLOAT DEFAULT 1234567);
      CREATE TABLE u (a INT, b INT, id INT PRIMARY KEY, UNIQUE ua (a), UNIQUE ub (b)); ALTER TABLE u MODIFY b INT NOT NULL`;
    const expected = ["references `d`.`q`", "1234567 in the source and rounded", "order of unique keys"].map((text) =>
      expect.stringContaining(text),
    );
    const { reports, watched } = watchDifferences();
    await prepare(mariadb10, mariadb11, { prepared, copied, logged: "DO 0" }, watched);
    expect(reports.splice(0).sort()).toEqual(expected);
    await dumpAndLoad(mariadb10, mariadb11, copied, prepared, watched);
    expect(reports.sort()).toEqual(expected);
  });

  test("what the binlog omits is reported once, after the table's last change", async () => {
    const logged = `SET sql_mode = 'ANSI'; CREATE TABLE u (id INT AUTO_INCREMENT PRIMARY KEY) SELECT a FROM t;
      ALTER TABLE u ADD b INT; CREATE INDEX k ON u (b); RENAME TABLE u TO v`;
    expect(await reportedDifferences(mariadb11, mariadb10, { copied: oneRow, logged })).toEqual([
      "the definition of `d`.`v` differs in the target: column id: automatic value is AUTO_INCREMENT in the source and none in the target",
    ]);
  });
});

test.each([
  ["RENAME TABLE t TO _t_old; INSERT _t_old VALUES (2); CREATE TABLE t (b INT)", ["_t_old", "t"]],
  ["ALTER TABLE t RENAME TO _t_old; INSERT _t_old VALUES (2); CREATE TABLE t (b INT)", ["_t_old", "t"]],
  ["CREATE TABLE _t_new (b INT); INSERT _t_new VALUES (3); RENAME TABLE t TO _t_old, _t_new TO t", ["_t_old", "t"]],
  ["RENAME TABLE t TO _t_del; RENAME TABLE _t_gho TO t; DROP TABLE _t_del", ["t"]],
])("while a shadow of gh-ost exists, %s reaches the other family", async (statements, tables) => {
  const run = "CREATE /* gh-ost */ TABLE _t_gho LIKE t; ALTER /* gh-ost */ TABLE _t_gho ADD n INT; INSERT _t_gho (a) SELECT a FROM t";
  const logged = `${run}; ${statements}; DROP TABLE IF EXISTS _t_gho`;
  await check(mariadb10, mysql8, { copied: "CREATE TABLE t (a INT PRIMARY KEY); INSERT t VALUES (1)", logged });
  expect(await mysql8.sql("SHOW TABLES FROM d")).toEqual(tables.map((name) => ({ Tables_in_d: name })));
});

test("MySQL's CREATE TABLE IF NOT EXISTS makes no table while a view has the name", async () => {
  const logged = `CREATE TABLE IF NOT EXISTS v (a INT); CREATE VIEW gone AS SELECT 1; CREATE TABLE IF NOT EXISTS gone (a INT); DROP VIEW gone;
    CREATE VIEW moved AS SELECT 1; CREATE TABLE IF NOT EXISTS moved (a INT); RENAME TABLE moved TO there;
    CREATE TABLE IF NOT EXISTS w (a INT); INSERT w VALUES (1); RENAME TABLE w TO kept; CREATE VIEW w AS SELECT 1`;
  await catchUp(await prepare(mysql8, mariadb10, { copied: "CREATE VIEW v AS SELECT 1", logged }));
  expect(await mariadb10.sql("SHOW TABLES FROM d")).toEqual([{ Tables_in_d: "kept" }]);
});

test("an unnamed long unique key reaches MySQL although an index has its first column's name", async () => {
  const history = { copied: "CREATE TABLE t (id INT PRIMARY KEY, a CHAR(9), b TEXT, KEY (a))", logged: "INSERT t (id) VALUES (1)" };
  const config = await prepare(mariadb10, mysql9, history);
  await catchUp(config);
  await mariadb10.sql("ALTER TABLE d.t ADD UNIQUE (a, b)");
  await catchUp(config);
  expect(await mysql9.sql("SHOW INDEX FROM d.t WHERE Key_name = 'a_2' AND NOT Non_unique")).toHaveLength(2);
});

test.each([
  "ADD IF NOT EXISTS a INT UNIQUE",
  "ADD IF NOT EXISTS k INT UNIQUE",
  "ADD n INT UNIQUE, ADD UNIQUE IF NOT EXISTS (n, a)",
  "ADD UNIQUE IF NOT EXISTS (a), ADD UNIQUE IF NOT EXISTS (a, id)",
])("MySQL gets the keys that MariaDB makes of %s", async (changes) => {
  const history = { copied: "CREATE TABLE t (id INT PRIMARY KEY, a INT, KEY k (id, a))", logged: `ALTER TABLE t ${changes}` };
  expect(await reportedDifferences(mariadb11, mysql9, history)).toEqual([]);
});

describe("an ALTER that the target cannot run in the source's way", () => {
  test.each([
    "ALTER TABLE t MODIFY a BIGINT, LOCK=NONE",
    "ALTER ONLINE TABLE t MODIFY a BIGINT",
    "SET STATEMENT alter_algorithm='INSTANT' FOR ALTER TABLE t MODIFY a BIGINT",
  ])("%s in an older MariaDB", async (logged) => {
    expect(await reportedDifferences(mariadb11, mariadb10, { copied: oneRow, logged })).toEqual([]);
  });

  test("also if a filter has it rebuilt", async () => {
    const config = await prepare(mariadb11, mariadb10, { copied: oneRow, logged: "ALTER ONLINE TABLE t MODIFY a BIGINT, ADD KEY (a)" });
    const rule = { schemaPattern: "d", tablePattern: "t", events: ["create index"], sqlPatterns: [], action: "Ignore" } as const;
    await catchUp({ ...config, filters: [rule] });
    expect(await mariadb10.sql("SHOW COLUMNS FROM d.t LIKE 'a'")).toMatchObject([{ Type: "bigint(20)", Key: "" }]);
  });

  test("more instant changes than MySQL 8.0 has room for", async () => {
    const logged = Array.from({ length: 65 }, (_, at) => `ALTER TABLE t ADD c${at} INT DEFAULT ${at}, ALGORITHM=INSTANT`).join(";");
    await check(mysql9, mysql8, { copied: oneRow, logged });
  });

  test("two full-text indexes at once in MySQL", async () => {
    const logged = "ALTER TABLE t ADD b TEXT, ADD c TEXT; ALTER TABLE t ADD FULLTEXT (b), ADD FULLTEXT (c)";
    expect(await reportedDifferences(mariadb10, mysql8, { copied: oneRow, logged })).toEqual([]);
  });

  test("indexes on expressions are left out of MariaDB and reported, unless they are unique", async () => {
    const copied = "CREATE TABLE t (id INT PRIMARY KEY, e VARCHAR(99), KEY up ((UPPER(e))), KEY next ((id + 1))); INSERT t VALUES (1, 'a')";
    const logged = `CREATE INDEX low ON t ((LOWER(e))); ALTER TABLE t RENAME INDEX low TO lower_e, ALTER INDEX next INVISIBLE;
      ALTER TABLE t DROP INDEX up, ADD KEY up (e), ADD x INT; DROP INDEX next ON t; INSERT t VALUES (2, 'b', 3)`;
    const warnings = await doubtsOf(await prepare(mysql8, mariadb10, { copied, logged }));
    expect(warnings.map(({ detail }) => detail)).toEqual([
      "the definition of `d`.`t` differs in the target: index lower_e is only in the source",
      expect.stringContaining("index low on an expression is left out"),
    ]);
    expect(await mariadb10.sql("SELECT x FROM d.t FORCE INDEX (up) WHERE e = 'b'")).toEqual([{ x: "3" }]);
    await check(mysql8, mariadb10, { copied, logged: "ALTER TABLE t ADD UNIQUE ((LOWER(e)))", stopsWith: 44020 });
  });

  const twoKeys = "CREATE TABLE p (id INT PRIMARY KEY, n INT UNIQUE); INSERT p VALUES (1, 2), (2, 1); CREATE TABLE c (n INT)";
  const withoutColumns = `ALTER TABLE c ADD FOREIGN KEY (n) REFERENCES p ON DELETE CASCADE; CREATE TABLE e (n INT REFERENCES p);
    INSERT c VALUES (1), (2); DELETE FROM p WHERE id = 1`;

  test("REFERENCES without columns means the primary key in MySQL 9", async () => {
    const logged = `${withoutColumns}; CREATE TABLE f (id INT PRIMARY KEY, up INT, FOREIGN KEY (up) REFERENCES d.f)`;
    for (const target of [mysql8, mariadb10]) expect(await reportedDifferences(mysql9, target, { copied: twoKeys, logged })).toEqual([]);
  });

  test("REFERENCES without columns means those of the same names in MariaDB", async () => {
    expect(await reportedDifferences(mariadb11, mysql9, { copied: twoKeys, logged: withoutColumns })).toEqual([]);
  });

  test("columns become invisible and visible in MariaDB", async () => {
    const copied = "CREATE TABLE t (id INT PRIMARY KEY, j JSON, s CHAR(9) NOT NULL DEFAULT 'x' COMMENT 'c', g INT AS (id + 1))";
    const logged = `ALTER TABLE t ALTER j SET INVISIBLE, ALTER s SET INVISIBLE, ALTER g SET INVISIBLE; INSERT t VALUES (1);
      ALTER TABLE t ALTER j SET VISIBLE`;
    expect(await reportedDifferences(mysql8, mariadb10, { copied, logged })).toEqual([]);
  });

  test.each([
    "TIMESTAMP NULL DEFAULT '2020-01-01 00:00:00'",
    "VARCHAR(9) DEFAULT '😀'",
    "FLOAT DEFAULT 1.2345678",
    "BINARY(1) DEFAULT 0xFF",
  ])("a column of %s does not become invisible in MariaDB, where its default could change", async (type) => {
    const logged = `CREATE TABLE t (id INT PRIMARY KEY, c ${type}); ALTER TABLE t ALTER c SET INVISIBLE`;
    await check(mysql8, mariadb10, { copied: "DO 0", logged, stopsWith: 44020 });
  });

  const withChecks = `CREATE TABLE p (id INT PRIMARY KEY, j JSON); INSERT p VALUES (1, '{}');
    CREATE TABLE c (id INT PRIMARY KEY, p INT, j JSON, CONSTRAINT small CHECK (p < 9), FOREIGN KEY (p) REFERENCES p (id)); INSERT c VALUES (1, 1, '[]')`;
  const enforced = async (server: DatabaseServer) =>
    (
      await server.sql("SELECT ENFORCED e FROM information_schema.TABLE_CONSTRAINTS WHERE TABLE_SCHEMA = 'd' AND CONSTRAINT_TYPE = 'CHECK'")
    ).map(({ e }) => e);

  test.each(["ALTER TABLE c CHANGE p parent INT", "ALTER TABLE p RENAME COLUMN id TO number"])(
    "%s beside checks in MySQL",
    async (logged) => {
      for (const target of [mysql8, mysql9]) {
        expect(await reportedDifferences(mariadb10, target, { copied: withChecks, logged })).toEqual([]);
        expect(await enforced(target)).toEqual(["YES", "YES", "YES"]);
      }
    },
  );

  test("a check that was turned off in the target stays off", async () => {
    const task = await prepare(mariadb10, mysql8, { copied: withChecks, logged: "ALTER TABLE c CHANGE p parent INT" });
    await mysql8.sql("ALTER TABLE d.c ALTER CHECK small NOT ENFORCED");
    await catchUp(task);
    expect((await enforced(mysql8)).filter((value) => value === "NO")).toHaveLength(1);
  });

  test("also if the statement drops a column with its check", async () => {
    expect(
      await reportedDifferences(mariadb11, mysql8, { copied: withChecks, logged: "ALTER TABLE c RENAME COLUMN p TO q, DROP j" }),
    ).toEqual([]);
    expect(await enforced(mysql8)).toEqual(["YES", "YES"]);
  });

  test.each([
    ["RENAME COLUMN id TO uid, ADD note INT", "uid"],
    ["CHANGE id uid INT NOT NULL AFTER n, MODIFY n INT NOT NULL", "uid"],
    ["DROP n, CHANGE id n INT NOT NULL", "n"],
    ["RENAME COLUMN id TO n, RENAME COLUMN n TO id, FORCE", "n"],
    ["CHANGE IF EXISTS old id BIGINT, ADD note INT", "id"],
    ["RENAME COLUMN id TO uid, DROP j", "uid"],
    ["RENAME COLUMN id TO Schlüssel, FORCE", "schlüssel"],
  ])("MySQL still cascades after the parent's %s", async (clauses, key) => {
    const copied = `CREATE TABLE p (id INT PRIMARY KEY, n INT, j JSON); INSERT p VALUES (1, 11, '1'), (2, 12, '2');
      CREATE TABLE c (id INT PRIMARY KEY, p INT, FOREIGN KEY (p) REFERENCES p (id) ON DELETE CASCADE); INSERT c VALUES (1, 1), (2, 2)`;
    const logged = `ALTER TABLE p ${clauses}; DELETE FROM p WHERE ${key} = 1`;
    for (const target of [mysql8, mysql9]) {
      expect(await reportedDifferences(mariadb11, target, { copied, logged })).toEqual([]);
      await target.sql("INSERT d.c VALUES (3, 2)");
    }
  });

  test("the checks are enforced again by the next run if this one ends after the rename", async () => {
    const config = await prepare(mariadb10, mysql8, { copied: withChecks, logged: "ALTER TABLE c RENAME COLUMN p TO parent" });
    const at = async (point: string) => {
      if (point === "target:ddl-connect" && (await enforced(mysql8)).includes("NO")) throw new Error("the worker has died");
    };
    await expect(catchUp(config, nodeWorld({ faults: { at } }))).rejects.toThrow("the worker has died");
    expect((await warningsOf(config)).map(({ code }) => code)).not.toContain(26107);
    expect(await enforced(mysql8)).toEqual(["YES", "YES", "YES"]);
  });
});
