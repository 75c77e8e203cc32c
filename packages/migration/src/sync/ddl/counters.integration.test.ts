/** The target's AUTO_INCREMENT counter does not issue an id that the source has used. */
import { describe, expect, onTestFinished, test } from "vitest";
import { expectSources } from "../../shard/task-locks.ts";
import { catchUp, check, prepare } from "../testing/history.ts";
import { mariadb, mysql, mysql8, other, useLeanServers } from "../testing/lean-servers.ts";
import { expectEqual, never, start, synced, world } from "../testing/running-unit.ts";

useLeanServers("mariadb", "other", "mysql", "mysql8");

test.each(["mariadb", "mysql"])("a short-lived row advances the counter in %s", async (family) => {
  const target = family === "mysql" ? mysql : other;
  const endings = ["KEY (id))", "KEY (id), UNIQUE (u))", "PRIMARY KEY (id), UNIQUE (u))"];
  if (family === "mariadb") {
    endings.push(
      "KEY (id)) ENGINE=MyISAM",
      "s DATE DEFAULT 20200101, e DATE DEFAULT 20210101, PERIOD FOR p (s, e), KEY (id), UNIQUE (u, p WITHOUT OVERLAPS))",
      `s TIMESTAMP(6) AS ROW START INVISIBLE, e TIMESTAMP(6) AS ROW END INVISIBLE, PERIOD FOR SYSTEM_TIME (s, e),
        PRIMARY KEY (id), UNIQUE (u)) WITH SYSTEM VERSIONING`,
    );
  }
  const forEach = (sql: (table: string, ending: string) => string) => endings.map((ending, at) => sql(`d.t${at}`, ending)).join(";");
  await check(mariadb, target, {
    copied: forEach((t, ending) => `CREATE TABLE ${t} (id INT AUTO_INCREMENT, u INT, ${ending}; INSERT INTO ${t} (id, u) VALUES (1, 1)`),
    logged: forEach((t) => `BEGIN; INSERT INTO ${t} (id, u) VALUES (50, 2); DELETE FROM ${t} WHERE id = 50; UPDATE ${t} SET u = 2; COMMIT`),
  });
  for (const server of [mariadb, target]) await server.sql(forEach((t) => `INSERT INTO ${t} (u) VALUES (3)`));
  expect(await expectEqual(mariadb, target, "d")).toBe(2 * endings.length);
});

test.each(["MariaDB", "MySQL"])("the counter of a MyISAM table in %s waits for its AUTO_INCREMENT column", async (family) => {
  const [source, target] = family === "MySQL" ? [mysql8, other] : [mariadb, mysql];
  const copied = "CREATE TABLE t (id INT PRIMARY KEY) ENGINE=MyISAM AUTO_INCREMENT=1000";
  await catchUp(await prepare(source, target, { copied, logged: "ALTER TABLE t MODIFY id INT AUTO_INCREMENT" }));
  for (const server of [source, target]) await server.sql("INSERT d.t VALUES ()");
  expect(await expectEqual(source, target, "d")).toBe(1);
});

const extracts = { extractTable: null, extractSchema: null, extractSource: null };
const merging = [{ schemaPattern: "d", tablePattern: "t*", targetSchema: "d", targetTable: "t", ...extracts }];

describe.each(["mariadb", "mysql"])("the counter in %s", (family) => {
  const target = () => (family === "mysql" ? mysql : other);

  test.each([
    "REPLACE # VALUES (50, 1); DELETE FROM # WHERE id = 50",
    "INSERT # VALUES (50, 2); UPDATE # SET id = 3 WHERE u = 2",
    "INSERT # VALUES (50, 2); UPDATE # SET id = 3, u = 4 WHERE u = 2",
    "INSERT # VALUES (40, 2); REPLACE # VALUES (50, 2); DELETE FROM # WHERE u = 2",
    "INSERT # VALUES (50, 2); DELETE FROM # WHERE u = 2; INSERT # VALUES (3, 2)",
  ])("passes an id outside the primary key: %s", async (changes) => {
    const forEach = (sql: string) => ["KEY", "UNIQUE"].map((key) => sql.replaceAll("#", `d.t${key}`).replace("?", key)).join(";");
    await check(mariadb, target(), {
      copied: forEach("CREATE TABLE # (id INT AUTO_INCREMENT, u INT PRIMARY KEY, ? (id)); INSERT # VALUES (1, 1), (2, 9)"),
      logged: forEach(`BEGIN; ${changes}; COMMIT`),
    });
    await target().sql(forEach("INSERT # (u) VALUES (7)"));
    for (const table of ["tKEY", "tUNIQUE"]) expect(await target().sql(`SELECT id FROM d.${table} WHERE u = 7`)).toEqual([{ id: "51" }]);
  });

  test.each(["", "IF NOT EXISTS"])("starts where CREATE TABLE %s says, also in a table that was there", async (condition) => {
    const create = `CREATE TABLE ${condition} t (id INT AUTO_INCREMENT PRIMARY KEY)`;
    await catchUp(await prepare(mariadb, target(), { prepared: create, copied: "DO 0", logged: `${create} AUTO_INCREMENT=5000` }));
    await target().sql("INSERT d.t VALUES ()");
    expect(await target().sql("SELECT id FROM d.t")).toEqual([{ id: "5000" }]);
  });

  test.each([
    ["only the target", "5000"],
    ["the source too", "1"],
  ])("after MySQL's CREATE TABLE IF NOT EXISTS of a table that %s had, is %s", async (who, id) => {
    const create = "CREATE TABLE IF NOT EXISTS t (id INT AUTO_INCREMENT PRIMARY KEY)";
    const copied = who === "the source too" ? create : "DO 0";
    await catchUp(await prepare(mysql8, target(), { prepared: create, copied, logged: `${create} AUTO_INCREMENT=5000` }));
    await target().sql("INSERT d.t VALUES ()");
    expect(await target().sql("SELECT id FROM d.t")).toEqual([{ id }]);
  });

  test.each([
    ["", 2, "51"],
    ["", 90, "90"],
    ["pessimistic", 2, "51"],
  ] as const)("does not go back at gh-ost's swap, with shard-mode '%s' and AUTO_INCREMENT=%i", async (shardMode, asked, id) => {
    const config = await prepare(mariadb, target(), {
      copied: "CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY)",
      logged: `CREATE /* gh-ost */ TABLE _t_gho LIKE t; ALTER TABLE _t_gho ADD v INT; ALTER TABLE _t_gho AUTO_INCREMENT=${asked};
        INSERT t VALUES (50); DELETE FROM t; RENAME TABLE t TO _t_del, _t_gho TO t`,
    });
    await catchUp({ ...config, shardMode });
    await target().sql("INSERT d.t (v) VALUES (1)");
    expect(await target().sql("SELECT id FROM d.t")).toEqual([{ id }]);
  });

  test.each([
    ["pessimistic", "AUTO_INCREMENT=2000", "2000"],
    ["optimistic", "AUTO_INCREMENT=2000", "2000"],
    ["pessimistic", "AUTO_INCREMENT=3", "51"],
    ["pessimistic", "; ALTER TABLE t2 AUTO_INCREMENT=2000", "2000"],
    ["optimistic", "; ALTER TABLE t2 FORCE, AUTO_INCREMENT=2000", "2000"],
    ["optimistic", "; ALTER TABLE t2 AUTO_INCREMENT=3", "51"],
  ] as const)("follows a shard that joins in %s mode with %s, but never back", async (shardMode, asked, id) => {
    const columns = "(id INT AUTO_INCREMENT PRIMARY KEY)";
    const config = await prepare(mariadb, target(), {
      copied: `CREATE TABLE t ${columns}`,
      logged: `INSERT t VALUES (50); DELETE FROM t; CREATE TABLE t2 ${columns} ${asked}`,
    });
    await catchUp({ ...config, shardMode, routes: merging });
    await target().sql("INSERT d.t VALUES ()");
    expect(await target().sql("SELECT id FROM d.t")).toEqual([{ id }]);
  });

  describe.each(["", "pessimistic", "optimistic"] as const)("of a merged table, with shard-mode '%s',", (shardMode) => {
    test.each([
      ["AUTO_INCREMENT = 1#", "51"],
      ["COMMENT 'x' AUTO_INCREMENT = 1#", "51"],
      ["MODIFY id BIGINT AUTO_INCREMENT, AUTO_INCREMENT = 10#", "102"],
      ["AUTO_INCREMENT = 10#.0", "102"],
    ])("is the highest after each shard has run ALTER TABLE %s", async (clause, id) => {
      const alter = (name: string, number: string) => `ALTER TABLE ${name} ${clause.replace("#", number)}`;
      const config = await prepare(mariadb, target(), {
        copied: "CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY)",
        logged: `CREATE TABLE t2 LIKE t; INSERT t VALUES (50); DELETE FROM t; ${alter("t", "2")}; ${alter("t2", "1")}`,
      });
      if (shardMode !== "") await expectSources(world, { ...config, shardMode }, [config.sourceId], never);
      const running = start({ ...config, shardMode, routes: merging }, "w1", world);
      onTestFinished(running.kill);
      await synced(running, config);
      // Other tables pass a shard that waits, and it raises the counter only once it is released.
      await expect.poll(() => running.unit.status(), { timeout: 60_000 }).toMatchObject({ sync: { blocker: null, synced: true } });
      await target().sql("INSERT d.t VALUES ()");
      expect(await target().sql("SELECT id FROM d.t")).toEqual([{ id }]);
    });
  });
});
