/** What becomes of a table whose rows a tool has copied into a shadow. */
import { type DatabaseServer, startMariadb } from "@skein/servers";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { catchUp, check, doubtsOf, prepare, warningsOf } from "../testing/history.ts";
import { expectEqual, world } from "../testing/running-unit.ts";

const servers = new AsyncDisposableStack();
let source: DatabaseServer;
let target: DatabaseServer;
beforeAll(async () => {
  const own = (server: DatabaseServer) => servers.use(server);
  [source, target] = await Promise.all([startMariadb(world).then(own), startMariadb(world).then(own)]);
});
afterAll(() => servers.disposeAsync());

describe("an online schema change", () => {
  const copied = "CREATE TABLE t (id INT PRIMARY KEY, at DATETIME); INSERT INTO t VALUES (1, '2020-07-01')";
  const toolRun = (changes: string, old = "_t_old") => `CREATE TABLE _t_new LIKE t; ALTER TABLE _t_new ${changes};
    CREATE TRIGGER pt_osc_d_t_del AFTER DELETE ON t FOR EACH ROW DELETE FROM _t_new WHERE id = OLD.id;
    INSERT INTO _t_new (id, at) SELECT * FROM t; RENAME TABLE t TO ${old}, _t_new TO t; DROP TABLE ${old}`;

  const ghost = "/* gh-ost */ TABLE";
  const ghostRun = (changes: string) => `CREATE ${ghost} _t_gho LIKE t; ALTER ${ghost} _t_gho ${changes};
    INSERT IGNORE _t_gho (id, at) SELECT * FROM t; RENAME ${ghost} t TO _t_del, _t_gho TO t; DROP TABLE _t_del`;

  test.each([
    ["a new unique key", "ADD UNIQUE (at)", "DO 0", "could not be counted"],
    ["a truncated table", "ADD n INT", "TRUNCATE t", "truncated or altered"],
  ])("that spans a restart warns of %s", async (_, changes, between, problem) => {
    const [run = "", swap] = toolRun(changes).split("RENAME");
    const config = await prepare(source, target, { copied, logged: `${run} ${between}` });
    expect(await warningsOf(config)).toEqual([]);
    await source.sql(`USE d; RENAME${swap}`);
    expect(await doubtsOf(config)).toMatchObject([{ code: 36147, detail: expect.stringContaining(problem) }]);
  });

  test("whose triggers were dropped before the swap is a warning, also after a restart", async () => {
    const [run = "", swap] = toolRun("ADD n INT").split("RENAME");
    const config = await prepare(source, target, { copied, logged: `${run} DROP TRIGGER IF EXISTS \`d\`.\`pt_osc_d_t_del\`` });
    expect(await warningsOf(config)).toEqual([]);
    await source.sql(`USE d; UPDATE t SET at = NULL; RENAME${swap}`);
    expect(await doubtsOf(config)).toMatchObject([{ code: 36147, detail: expect.stringContaining("triggers were dropped") }]);
  });

  test.each(["", "-03:00"])("converts times in the source's default zone, with the task's timezone '%s'", async (timezone) => {
    const logged = `SET GLOBAL time_zone = '+08:00', SESSION time_zone = '+08:00'; ${toolRun("MODIFY at TIMESTAMP NULL")}`;
    try {
      await catchUp({ ...(await prepare(source, target, { copied, logged })), timezone });
      expect(await target.sql("SELECT UNIX_TIMESTAMP(at) at FROM d.t")).toEqual([{ at: "1593532800" }]);
    } finally {
      await source.sql("SET GLOBAL time_zone = DEFAULT");
    }
  });

  test("may follow one that has left its shadow behind, also across a restart", async () => {
    const [givenUp] = toolRun("ADD m INT").split("RENAME");
    const [run, swap] = toolRun("ADD n INT DEFAULT 4").replaceAll("_t_new", "__t_new").split("RENAME");
    const config = await prepare(source, target, { copied, logged: `${givenUp} DROP TRIGGER pt_osc_d_t_del; ${run}` });
    await catchUp(config);
    await source.sql(`USE d; RENAME${swap}; DROP TABLE _t_new`);
    await catchUp(config);
    expect(await expectEqual(source, target, "d")).toBe(1);
  });

  test("is followed although the task ignores the tool's tables", async () => {
    const logged = `CREATE /* gh-ost */ TABLE _t_gho LIKE t; ALTER /* gh-ost */ TABLE _t_gho ADD n INT DEFAULT 1;
      INSERT _t_gho (id, at) SELECT * FROM t; RENAME /* gh-ost */ TABLE t TO _t_del, _t_gho TO t; DROP TABLE _t_del`;
    const config = await prepare(source, target, { copied, logged });
    await catchUp({ ...config, blockAllowList: { ...config.blockAllowList, ignoreTables: [{ schema: "d", table: "_*" }] } });
    expect(await expectEqual(source, target, "d")).toBe(1);
  });

  test.each(["__t_old", "_t_20260101120000_del"])("may call the old table %s", (old) =>
    check(source, target, { copied, logged: toolRun("ADD n INT DEFAULT 1", old) }),
  );

  const dropFirst = (next: string) =>
    toolRun("ADD n INT DEFAULT 1").replace(/RENAME .*/, `SET foreign_key_checks = 0; DROP TABLE IF EXISTS t; ${next}`);

  test("may drop the table before it renames the shadow", () =>
    check(source, target, { copied, logged: dropFirst("RENAME TABLE _t_new TO t") }));

  test("that was given up does not keep the table from being dropped", () =>
    check(source, target, { copied, logged: dropFirst("CREATE TABLE t (a INT); INSERT INTO t VALUES (1); DROP TABLE _t_new") }));

  describe.each(["", "optimistic"] as const)("with shard-mode '%s'", (shardMode) => {
    const replicate = async (logged: string) => warningsOf({ ...(await prepare(source, target, { copied, logged })), shardMode });

    test("stops the task if it keeps a column that its ALTER would empty", () =>
      expect(replicate(toolRun("DROP at, ADD at DATETIME(3)"))).rejects.toMatchObject({ code: 36061 }));

    test("stops the task, and keeps the table, if the old one is swapped back", async () => {
      const logged = toolRun("ADD n INT").replace("DROP TABLE _t_old", "RENAME TABLE t TO _t_new, _t_old TO t; DROP TABLE _t_new");
      await expect(replicate(logged)).rejects.toThrow(/code=36061.*undoes an online schema change/s);
      expect(await target.sql("SELECT id FROM d.t")).toEqual([{ id: "1" }]);
    });

    test("stops the task if the old table is renamed back by a statement of its own", async () => {
      const logged = toolRun("ADD n INT").replace("DROP TABLE _t_old", "RENAME TABLE t TO bad; RENAME TABLE _t_old TO t");
      await expect(replicate(logged)).rejects.toThrow(/code=36061.*undoes an online schema change/s);
    });

    test("stops the task if the table has been renamed away before the swap, until the target has it again", async () => {
      const logged = toolRun("ADD n INT").replace(/RENAME .*/, "RENAME TABLE t TO kept; RENAME TABLE _t_new TO t");
      const config = { ...(await prepare(source, target, { copied, logged })), shardMode };
      await expect(catchUp(config)).rejects.toThrow(/code=36061.*the target has no t to alter/s);
      await target.sql("CREATE TABLE d.t LIKE d.kept; INSERT d.t SELECT * FROM d.kept");
      await catchUp(config);
      expect(await expectEqual(source, target, "d")).toBe(2);
    });

    test.each([
      ["the target fills a column by its own clock", toolRun("ADD seen DATETIME DEFAULT NOW()")],
      ["it makes a generated column plain", `ALTER TABLE t ADD g INT AS (id) STORED; ${toolRun("MODIFY g INT").replace("*", "id, at")}`],
      ["it copies only some rows", `INSERT t VALUES (2, NULL); ${toolRun("ADD n INT").replace("* FROM t", "* FROM t WHERE id > 1")}`],
      [
        "it converts times in a zone of its own",
        toolRun("MODIFY at TIMESTAMP NULL").replace("INSERT INTO", "SET time_zone = '+05:00'; $&"),
      ],
      ["it leaves a renamed column behind", toolRun("CHANGE at seen DATETIME").replace("(id, at) SELECT *", "(id) SELECT id")],
      ["the table is truncated during the run", toolRun("ADD n INT").replace("RENAME", "TRUNCATE t; RENAME")],
      ["it replaces NULL", `SET sql_mode = ''; INSERT t VALUES (2, NULL); ${toolRun("MODIFY at DATETIME NOT NULL DEFAULT '2020-01-01'")}`],
      ...["2020-00-10", "2020-10-00", "2021-02-29"].map((date) => [
        `gh-ost meets the date ${date}`,
        `SET sql_mode = 'ALLOW_INVALID_DATES'; INSERT t VALUES (2, '${date}'); SET sql_mode = 'TRADITIONAL'; ${ghostRun("ADD n INT")}`,
      ]),
    ])("shows a warning if %s", async (_, logged) => {
      expect(await doubtsOf({ ...(await prepare(source, target, { copied, logged })), shardMode })).toMatchObject([{ code: 36147 }]);
    });

    const own = "CREATE TABLE _t_new LIKE t; INSERT _t_new VALUES (5, NULL)";
    test.each([
      ["no row has NULL in a column that becomes NOT NULL", toolRun("MODIFY id BIGINT UNSIGNED, MODIFY at DATETIME NOT NULL")],
      ["it keeps all rows under a new unique key", toolRun("ADD UNIQUE (at)")],
      ["gh-ost meets only valid dates, zeros and NULL", `INSERT t VALUES (2, 0), (3, NULL), (4, '2020-02-29'); ${ghostRun("ADD n INT")}`],
      [
        "rows change during the run",
        toolRun("ADD n INT").replace("RENAME", "DELETE FROM t; INSERT t VALUES (2, NULL); REPLACE _t_new (id) VALUES (2); RENAME"),
      ],
      [
        "gh-ost swaps in two steps",
        ghostRun("ADD n INT").replace(/RENAME [^;]*/, `ALTER ${ghost} t RENAME _t_del; ALTER ${ghost} _t_gho RENAME t`),
      ],
      ["the user fills and swaps a table of such a name", `${own}; RENAME TABLE t TO _t_old, _t_new TO t`],
      ["the tool's usual name is taken", `${own}; ${toolRun("ADD n INT").replaceAll("_t_new", "__t_new")}`],
      [
        "the shadow has another table's name",
        `CREATE ${ghost} _x_gho LIKE t; ALTER ${ghost} _x_gho ADD n INT; INSERT _x_gho SELECT *, 1 FROM t;
        CREATE ${ghost} _x_del (id INT); DROP ${ghost} _x_del; RENAME ${ghost} t TO _x_del, _x_gho TO t; DROP TABLE _x_del`,
      ],
    ])("arrives equal if %s", async (_, logged) => {
      expect(await replicate(logged)).toEqual([]);
      expect(await expectEqual(source, target, "d")).toBeGreaterThan(0);
    });
  });
});
