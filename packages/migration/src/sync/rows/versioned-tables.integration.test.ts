/** MariaDB's system-versioned tables, whose rows carry the time at which each server wrote them. */
import { expect, test } from "vitest";
import { catchUp, check, doubtsOf, prepare } from "../testing/history.ts";
import { mariadb, other, useLeanServers } from "../testing/lean-servers.ts";

useLeanServers("mariadb", "other");

test("a versioned row without a key is found after a cascade has changed it", async () => {
  await check(mariadb, other, {
    copied: `CREATE TABLE p (id INT PRIMARY KEY); INSERT INTO p VALUES (1);
      CREATE TABLE c (p INT, v INT, s TIMESTAMP(6) AS ROW START INVISIBLE, e TIMESTAMP(6) AS ROW END INVISIBLE,
        PERIOD FOR SYSTEM_TIME (s, e), FOREIGN KEY (p) REFERENCES p (id) ON DELETE SET NULL) WITH SYSTEM VERSIONING;
      INSERT INTO c VALUES (1, 1), (1, 2), (1, 3)`,
    logged:
      "DELETE FROM p; DELETE FROM c WHERE v = 1; UPDATE c SET v = 4 WHERE v = 2; SET foreign_key_checks = 0; DELETE FROM c WHERE v = 3",
  });
});

test.each(["PRIMARY KEY", "", ", KEY (s, id)", ", PRIMARY KEY (id, s)"])(
  "a versioned row (id %s) is found although the target gave it another start",
  async (key) => {
    const table = `CREATE TABLE t (id INT ${key}, v INT, s TIMESTAMP(6) AS ROW START, e TIMESTAMP(6) AS ROW END,
    PERIOD FOR SYSTEM_TIME (s, e)) WITH SYSTEM VERSIONING; INSERT t (id, v) SELECT seq, 0 FROM seq_1_to_99`;
    const logged = "UPDATE t SET v = 1 WHERE id = 1; DELETE FROM t WHERE id > 50; UPDATE t SET v = 2 WHERE id > 40";
    const config = await prepare(mariadb, other, { copied: table, logged });
    await other.sql(`USE d; DROP TABLE t; ${table}`);
    await catchUp(config);
    const rows = "SELECT id, v FROM d.t ORDER BY id";
    expect(await other.sql(rows)).toEqual(await mariadb.sql(rows));
  },
);

test("deletes from a versioned table without a key do not take its history for another writer's rows", async () => {
  const config = await prepare(mariadb, other, {
    prepared: "CREATE TABLE t (v INT) WITH SYSTEM VERSIONING; INSERT t SELECT seq % 5 FROM seq_1_to_20; DELETE FROM t",
    copied:
      "CREATE TABLE t (v INT) WITH SYSTEM VERSIONING; INSERT t SELECT seq % 5 FROM seq_1_to_20; CREATE TABLE m SELECT 1 v; ALTER TABLE m ENGINE=MyISAM",
    logged: "DELETE FROM m; DELETE FROM t LIMIT 7",
  });
  expect((await doubtsOf(config)).map(({ code }) => code)).toEqual([26109]);
  expect(await other.sql("SELECT v FROM d.t ORDER BY v")).toEqual(await mariadb.sql("SELECT v FROM d.t ORDER BY v"));
});

test("an update of a versioned parent with its own period columns cascades as an update", async () => {
  await check(mariadb, other, {
    copied: `CREATE TABLE p (id INT PRIMARY KEY, v INT, s TIMESTAMP(6) AS ROW START, e TIMESTAMP(6) AS ROW END,
        PERIOD FOR SYSTEM_TIME (s, e)) WITH SYSTEM VERSIONING;
      CREATE TABLE c (id INT PRIMARY KEY, p INT, FOREIGN KEY (p) REFERENCES p (id) ON DELETE CASCADE ON UPDATE CASCADE);
      INSERT INTO p (id, v) VALUES (1, 1), (2, 2); INSERT INTO c VALUES (1, 1), (2, 2)`,
    logged: "UPDATE p SET v = 9 WHERE id = 1; UPDATE p SET id = 3 WHERE id = 2",
  });
});

test.each(["PRIMARY KEY", "", "PRIMARY KEY REFERENCES p (id) ON UPDATE CASCADE"])(
  "an update of a versioned row (id %s) with its own period columns brings in no filtered row",
  async (key) => {
    const config = await prepare(mariadb, other, {
      copied: `CREATE TABLE p (id INT PRIMARY KEY); INSERT p VALUES (1), (2);
        CREATE TABLE t (id INT ${key}, v BIT(8), s TIMESTAMP(6) AS ROW START, e TIMESTAMP(6) AS ROW END,
        PERIOD FOR SYSTEM_TIME (s, e)) WITH SYSTEM VERSIONING`,
      logged: "INSERT t (id, v) VALUES (1, 0), (2, 0); UPDATE t SET v = 49",
    });
    const unused = { updateOldValueExpr: "", updateNewValueExpr: "", deleteValueExpr: "" };
    await catchUp({ ...config, expressionFilters: [{ name: "f", schema: "d", table: "t", insertValueExpr: "id = 2", ...unused }] });
    const rows = "SELECT id, v + 0, UNIX_TIMESTAMP(s) FROM d.t";
    expect(await other.sql(rows)).toEqual(await mariadb.sql(`${rows} WHERE id = 1`));
  },
);

test("a server that shows versioned tables as of a past time has its current rows copied", async () => {
  const copied = `CREATE TABLE t (a INT) WITH SYSTEM VERSIONING; INSERT t VALUES (1); SET GLOBAL system_versioning_asof = NOW(6);
    UPDATE t SET a = 2`;
  await prepare(mariadb, other, { copied, logged: "SET GLOBAL system_versioning_asof = DEFAULT" });
  expect(await other.sql("SELECT a FROM d.t")).toEqual([{ a: "2" }]);
});
