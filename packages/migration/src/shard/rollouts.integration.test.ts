/** An application's migration runs on one shard after the other. In the end the target has the shards' definitions and all their rows. */

import { seededRandom } from "@skein/base";
import { openConnection } from "@skein/mysql";
import { type DatabaseServer, startMariadb, startMysql } from "@skein/servers";
import { seeds } from "@skein/sim";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { emptyTableFilter, type SubtaskConfig } from "../config/subtask-config.ts";
import { loadCopyState } from "../copy/copy-store.ts";
import { createCopyUnit } from "../copy/copy-unit.ts";
import { endpointOf } from "../endpoint.ts";
import { catchUp, doubtsOf } from "../sync/testing/history.ts";
import { comparedWarnings, contents, never, start, synced, world } from "../sync/testing/running-unit.ts";
import { testSubtask } from "../testing/subtask.ts";
import { expectSources } from "./task-locks.ts";
import { rolloutTables, runRandomRollout } from "./testing/random-rollout.ts";

let source: DatabaseServer;
let target: DatabaseServer;
beforeAll(async () => {
  [source, target] = await Promise.all([startMariadb(world), startMariadb(world)]);
});
afterAll(() => Promise.all([source, target].map((server) => server[Symbol.asyncDispose]())));

/** `#` stands for the number of the shard. */
const onShards = (sql: string) => ["1", "2"].map((shard) => `USE s${shard}; ${sql.replaceAll("#", shard)};`).join("");

const parent =
  "CREATE TABLE t (id INT PRIMARY KEY, a INT DEFAULT 1, b INT, at DATETIME, KEY k (a), KEY ab (a, b)); INSERT t (id) VALUES (#)";
const cascade = "CONSTRAINT f FOREIGN KEY (p) REFERENCES t (id) ON DELETE CASCADE";
const alters = (...clauses: string[]) => clauses.map((clause) => `ALTER TABLE t ${clause}`).join(";");
const ranges = (bound: string) => `(PARTITION p VALUES LESS THAN (${bound}), PARTITION z VALUES LESS THAN MAXVALUE)`;

const extracts = { extractTable: null, extractSchema: null, extractSource: null };
const merging = {
  blockAllowList: { ...emptyTableFilter, doDbs: ["s?", "skein_mark"] },
  routes: [{ schemaPattern: "s?", tablePattern: "", targetSchema: "s", targetTable: "", ...extracts }],
};

describe.each(["optimistic", "pessimistic"] as const)("%s", (shardMode) => {
  /** Returns the warnings of the status. */
  async function rollOut(
    tables: string,
    statements: string | (() => Promise<void>),
    { prepared = "DO 0", from = source, beforeTable = async () => {}, filters = [] as SubtaskConfig["filters"] } = {},
  ): Promise<string[]> {
    await from.sql(`DROP DATABASE IF EXISTS s1; DROP DATABASE IF EXISTS s2; CREATE DATABASE s1; CREATE DATABASE s2; ${onShards(tables)}`);
    await target.sql("DROP DATABASE IF EXISTS dm_meta; DROP DATABASE IF EXISTS skein_mark; DROP DATABASE IF EXISTS s");
    await target.sql(prepared);
    const config = testSubtask(from, target, { ...merging, mode: "all", shardMode, filters });
    await expectSources(world, config, [config.sourceId], never);
    const faults = { ...world.faults, at: (point: string) => (point === "copy:begin" ? beforeTable() : Promise.resolve()) };
    await using copy = createCopyUnit({ ...world, faults }, config, { worker: "w1" });
    await copy.run(never);
    await (typeof statements === "string" ? from.sql(onShards(statements)) : statements());
    await using connection = await openConnection(world, endpointOf(config.to), { mode: "bytes" });
    const running = start(config, "w1", world, await loadCopyState(connection, config, config.flavor === "mysql" ? "mysql" : "mariadb"));
    try {
      await synced(running, config);
      await expect.poll(() => running.unit.status(), { timeout: 60_000 }).toMatchObject({ sync: { blocker: null, synced: true } });
      return (await comparedWarnings(running)).map(({ detail }) => detail);
    } finally {
      await running.kill();
    }
  }

  test.each([
    alters("DROP KEY k, ADD KEY k (b, a)"),
    alters("DROP PRIMARY KEY, ADD PRIMARY KEY (id, a)"),
    alters("DROP KEY k", "ADD KEY k (b)", "DROP KEY k", "ADD KEY k (at)"),
    alters("DROP a", "ADD KEY k (b)", "DROP KEY ab", "ADD KEY ab (b, id)"),
    alters("ADD KEY (at)", "DROP KEY at", "ADD KEY (at, b)"),
    alters("MODIFY at DATETIME ON UPDATE NOW()", "MODIFY b INT CHECK (b > 0)"),
    alters("MODIFY at DATETIME FIRST", "MODIFY b INT INVISIBLE", "CHANGE a A INT DEFAULT 1"),
    alters("ALTER b SET DEFAULT 14", "DROP b"),
    alters("ALTER a SET DEFAULT 2", "ALTER a SET DEFAULT 1"),
    alters("MODIFY b INT COMMENT 'x'", "MODIFY b INT COMMENT 'y'"),
    alters("ADD c INT DEFAULT (a*2)"),
    alters("ADD c VARCHAR(9) CHARSET utf8mb4 DEFAULT '👍'"),
    alters("ADD c INT", "ALTER c SET DEFAULT 1, ALTER b SET DEFAULT 4", "DROP b"),
    `CREATE TABLE _t_new LIKE t; ALTER TABLE _t_new ADD c INT;
      CREATE TRIGGER pt_osc_s#_t_del AFTER DELETE ON t FOR EACH ROW DELETE FROM _t_new WHERE id = OLD.id;
      RENAME TABLE t TO _t_old, _t_new TO t; DROP TRIGGER pt_osc_s#_t_del; DROP TABLE _t_old`,
  ])("no definition differs after %s", async (statements) => {
    expect(await rollOut(parent, statements)).toEqual([]);
  });

  test.each([
    "MODIFY b BIGINT",
    "MODIFY e ENUM('x', 'y')",
    "MODIFY n INT NULL",
    "ADD KEY k (b)",
    "ALTER b SET DEFAULT 4",
    "MODIFY b INT COMMENT 'x'",
  ])("%s arrives although a new shard has brought it first", async (clause) => {
    const tables = "CREATE TABLE t (id INT PRIMARY KEY, b INT, e ENUM('x'), n INT NOT NULL)";
    onTestFinished(async () => void (await source.sql("DROP DATABASE IF EXISTS s3; DROP DATABASE x")));
    await source.sql(`CREATE DATABASE x; USE x; ${tables}; ${alters(clause)}`);
    const create = String((await source.sql("SHOW CREATE TABLE x.t"))[0]?.["Create Table"]);
    const statements = async () => void (await source.sql(`CREATE DATABASE s3; USE s3; ${create}; ${onShards(alters(clause))}`));
    expect(await rollOut(tables, statements)).toEqual([]);
  });

  test.each([
    ["b BIGINT", "MODIFY b BIGINT", "PRIMARY KEY"],
    ["b SMALLINT", "MODIFY b SMALLINT", "PRIMARY KEY"],
    ["b INT DEFAULT 4", "ALTER b SET DEFAULT 4", "PRIMARY KEY"],
    ["b BIGINT", "MODIFY b BIGINT", "NULL"],
  ])("a shard that was created with %s may run %s after the others, with id INT %s", async (column, clause, key) => {
    onTestFinished(async () => void (await source.sql("DROP DATABASE IF EXISTS s3")));
    const rollout = `${onShards(alters(clause, "ADD c INT"))} USE s3; ${alters(clause, "ADD c INT")}; INSERT t VALUES (3, 3, 3)`;
    const statements = async () => void (await source.sql(`CREATE DATABASE s3; CREATE TABLE s3.t (id INT ${key}, ${column}); ${rollout}`));
    expect(await rollOut(`CREATE TABLE t (id INT ${key}, b INT)`, statements)).toEqual([]);
    expect(await target.sql("SELECT c FROM s.t")).toEqual([{ c: "3" }]);
  });

  test("a shard deletes a row by its BINARY key after another has made the key longer", async () => {
    const tables = "CREATE TABLE t (id BINARY(1) PRIMARY KEY); INSERT t VALUES (#), (# + 2)";
    const logged = "ALTER TABLE s1.t MODIFY id BINARY(2); DELETE FROM s2.t WHERE id = '4'; ALTER TABLE s2.t MODIFY id BINARY(2)";
    expect(await rollOut(tables, async () => void (await source.sql(logged)))).toEqual([]);
    expect(await target.sql("SELECT GROUP_CONCAT(HEX(id) ORDER BY id) ids FROM s.t")).toEqual([{ ids: "3100,3200,3300" }]);
  });

  test("a dropped database is not blamed for the table of another that is dropped later", async () => {
    const drops = async () => void (await source.sql("DROP DATABASE s1; DROP DATABASE s2"));
    expect(await rollOut("CREATE TABLE t# (id INT PRIMARY KEY)", drops)).toEqual([]);
    expect(await target.sql("SHOW TABLES FROM s")).toEqual([]);
  });

  test.each([
    ["before", [expect.stringContaining("other cascading foreign keys")]],
    ["after", []],
  ])("a shard is created with a cascading key %s the others get it", async (when, warnings) => {
    onTestFinished(async () => void (await source.sql("DROP DATABASE IF EXISTS s3")));
    const tables = (more: string) => `CREATE TABLE t (id INT PRIMARY KEY); CREATE TABLE c (id INT PRIMARY KEY, p INT${more});`;
    const steps = [`CREATE DATABASE s3; USE s3; ${tables(`, ${cascade}`)}`, onShards(`ALTER TABLE c ADD ${cascade}`)];
    const statements = async () => void (await source.sql((when === "before" ? steps : steps.toReversed()).join("")));
    expect(await rollOut(`${tables("")} DO 0`, statements)).toEqual(warnings);
  });

  test("a change of only the display width arrives, since drivers read TINYINT(1) as a boolean", async () => {
    const tables = "CREATE TABLE t (id INT PRIMARY KEY, a TINYINT, b BOOLEAN, c INT)";
    await rollOut(tables, alters("MODIFY a BOOLEAN", "MODIFY b TINYINT", "MODIFY c INT(5)"));
    expect(await target.sql("SHOW COLUMNS FROM s.t")).toMatchObject(
      ["int(11)", "tinyint(1)", "tinyint(4)", "int(5)"].map((Type) => ({ Type })),
    );
  });

  test.each(["id INT, id INT", "id INT, p INT, FOREIGN KEY (p) REFERENCES missing (id)"])(
    "a table is dropped if the source fails to replace it with %s",
    async (columns) => {
      const warnings = await rollOut(parent, async () => {
        await source.sql("CREATE TABLE s1.u (id INT PRIMARY KEY); INSERT s1.u VALUES (1)");
        await expect(source.sql(`CREATE OR REPLACE TABLE s1.u (${columns})`)).rejects.toThrow(/Duplicate column|Foreign key/);
        await source.sql("CREATE TABLE s1.u (name CHAR(1) PRIMARY KEY); INSERT s1.u VALUES ('a')");
      });
      expect([warnings, await target.sql("SELECT * FROM s.u")]).toEqual([[], [{ name: "a" }]]);
    },
  );

  test("an index that changes only its method arrives", async () => {
    await rollOut(parent, alters("DROP KEY k, ADD KEY k (a) USING BTREE", "DROP PRIMARY KEY, ADD PRIMARY KEY (id) USING BTREE"));
    const [shown] = await target.sql("SHOW CREATE TABLE s.t");
    expect(shown?.["Create Table"]?.match(/\(`\w+`\) USING BTREE/g)).toEqual(["(`id`) USING BTREE", "(`a`) USING BTREE"]);
  });

  test("a default that changes only by a collation arrives", async () => {
    const column = (collation: string) => `v INT DEFAULT (_utf8mb4'a' = _utf8mb4'A' COLLATE utf8mb4_${collation})`;
    await rollOut(`CREATE TABLE t (id INT PRIMARY KEY, ${column("bin")})`, alters(`MODIFY ${column("general_ci")}`));
    await target.sql("INSERT s.t (id) VALUES (1)");
    expect(await target.sql("SELECT v FROM s.t")).toEqual([{ v: "1" }]);
  });

  test.each([
    [
      "is older than several joint statements",
      `${alters("ADD c INT")}; ALTER TABLE u CHANGE q p INT, ADD ${cascade}; ALTER TABLE u COMMENT 'a'; ALTER TABLE u COMMENT 'b'`,
      "u",
    ],
    ["is added behind a waiting statement", `ALTER TABLE u CHANGE q p INT; ALTER TABLE u ADD ${cascade}`, "u"],
    ["is added while its parent waits", `${alters("CHANGE b c INT")}; ALTER TABLE u CHANGE q p INT, ADD ${cascade}`, "u"],
    [
      "comes with a new table while its parent waits",
      `${alters("CHANGE b c INT")}; CREATE TABLE v (id INT PRIMARY KEY, p INT, ${cascade})`,
      "v",
    ],
  ])("a cascade hits the same rows if its key %s", async (_name, statements, child) => {
    const tables = `${parent}; CREATE TABLE u (id INT PRIMARY KEY, q INT)`;
    const rows = `INSERT ${child} VALUES (#1, #); DELETE FROM t; INSERT t (id) VALUES (#); INSERT ${child} VALUES (#2, #)`;
    expect(await rollOut(tables, `${statements}; ${rows}`)).toEqual([]);
    expect(await target.sql(`SELECT id FROM s.${child} ORDER BY id`)).toEqual([{ id: "12" }, { id: "22" }]);
  });

  test.each(seeds({ fixed: 3, fresh: 0 }))("generated statements and rows arrive, seed %i", async (seed) => {
    expect(await rollOut(rolloutTables, () => runRandomRollout(source, seededRandom(seed)))).toEqual([]);
    for (const table of ["t", "u"]) {
      const shards = [...(await contents(source, `s1.${table}`)), ...(await contents(source, `s2.${table}`))];
      expect(shards).not.toEqual([]);
      expect(await contents(target, `s.${table}`)).toEqual(shards.sort());
    }
  });

  test("in a target without a key, a shard that lacks a new column leaves the rows of others alone", async () => {
    const prepared = "CREATE DATABASE s; CREATE TABLE s.t (id INT NOT NULL, KEY (id))";
    const history = `USE s1; ALTER TABLE t ADD x INT DEFAULT 0; UPDATE t SET x = 5; USE s2; DELETE FROM t; ALTER TABLE t ADD x INT DEFAULT 0`;
    await rollOut("CREATE TABLE t (id INT PRIMARY KEY); INSERT t VALUES (1)", async () => void (await source.sql(history)), { prepared });
    expect(await target.sql("SELECT x FROM s.t")).toEqual([{ x: "5" }]);
  });

  test("the rows of a MySQL shard that has yet to add a JSON NOT NULL column get the document null", async () => {
    await using from = await startMysql(world);
    const statements = "INSERT t VALUES (#); ALTER TABLE t ADD j JSON NOT NULL";
    expect(await rollOut("CREATE TABLE t (id INT PRIMARY KEY)", statements, { from })).toEqual([]);
    expect(await target.sql("SELECT id FROM s.t WHERE j = 'null' ORDER BY id")).toEqual([{ id: "1" }, { id: "2" }]);
  });

  test("a tool's ALTER gets the default collation of MariaDB 11", async () => {
    await using from = await startMariadb(world, { release: "mariadb-11" });
    const run = `CREATE TABLE _t_new LIKE t; ALTER TABLE _t_new ADD c VARCHAR(9) CHARSET utf8mb4;
      CREATE TRIGGER pt_osc_s#_t_del AFTER DELETE ON t FOR EACH ROW DELETE FROM _t_new WHERE id = OLD.id;
      RENAME TABLE t TO _t_old, _t_new TO t; DROP TRIGGER pt_osc_s#_t_del; DROP TABLE _t_old`;
    expect(await rollOut("CREATE TABLE t (id INT PRIMARY KEY) CHARSET latin1", run, { from })).toEqual([]);
  });

  test.each([
    ["TRUNCATE s1.t; DROP TABLE s2.t", 36140],
    ["DROP TABLE s2.t; TRUNCATE s1.t", 36140],
    ["DROP TABLE s1.t; DROP TABLE s2.t", null],
    ["DROP TABLE s1.t; RENAME TABLE s2.t TO s1.t", null],
    ["TRUNCATE s1.t; CREATE DATABASE away; RENAME TABLE s2.t TO away.t; DROP DATABASE away", 36140],
  ])("an incremental task that starts before %s keeps the merged rows", async (history, code) => {
    await rollOut("CREATE TABLE t (id INT PRIMARY KEY); INSERT t VALUES (#)", "DO 0");
    await target.sql("DROP DATABASE dm_meta");
    const [end] = await source.sql("SHOW MASTER STATUS");
    await source.sql(history);
    const meta = { binlogName: end?.["File"] ?? "", binlogPos: Number(end?.["Position"]), binlogGtid: "" };
    const config = testSubtask(source, target, { ...merging, shardMode, meta });
    await expectSources(world, config, [config.sourceId], never);
    await (code === null ? catchUp(config) : expect(catchUp(config)).rejects.toMatchObject({ code }));
    expect(await target.sql("SELECT id FROM s.t")).toHaveLength(2);
  });

  test.each([
    ["t*", "DROP TABLE s1.t", null, 2],
    ["t*", "TRUNCATE s1.t", 36140, 2],
    ["t", "TRUNCATE s1.t", null, 0],
  ])("with a route for %s, rows from before the task meet %s", async (tablePattern, statement, code, rowsLeft) => {
    await rollOut("CREATE TABLE t (id INT PRIMARY KEY); INSERT t VALUES (#)", "DO 0");
    await target.sql("DROP DATABASE dm_meta");
    await source.sql("DROP TABLE s2.t");
    const [end] = await source.sql("SHOW MASTER STATUS");
    await source.sql(statement);
    const meta = { binlogName: end?.["File"] ?? "", binlogPos: Number(end?.["Position"]), binlogGtid: "" };
    const routes = [{ schemaPattern: "s1", tablePattern, targetSchema: "s", targetTable: "t", ...extracts }];
    const config = testSubtask(source, target, { ...merging, routes, shardMode, meta });
    await expectSources(world, config, [config.sourceId], never);
    await (code === null ? catchUp(config) : expect(catchUp(config)).rejects.toMatchObject({ code }));
    expect(await target.sql("SELECT id FROM s.t")).toHaveLength(rowsLeft);
  });

  test("a lenient ALTER does not cut the rows of a shard that is gone", async () => {
    const tables = "CREATE TABLE t (id INT PRIMARY KEY, s VARCHAR(9)); INSERT t VALUES (#, REPEAT('a', # * 3))";
    const statements = async () => void (await source.sql("DROP TABLE s2.t; SET sql_mode = ''; ALTER TABLE s1.t MODIFY s VARCHAR(3)"));
    await expect(rollOut(tables, statements)).rejects.toThrow(/10006.*column 's'/);
    expect(await target.sql("SELECT s FROM s.t WHERE id = 2")).toEqual([{ s: "aaaaaa" }]);
  });

  test("a row that one shard's filter has kept is not deleted by the partitions of the shard that alters last", async () => {
    const listing = (values: string) => `(PARTITION p VALUES IN (${values}))`;
    const tables = `CREATE TABLE t (id INT PRIMARY KEY) PARTITION BY LIST (id) ${listing("1, 2")}; INSERT t VALUES (#)`;
    const statements = `DELETE FROM t WHERE id = 1; ALTER TABLE t REORGANIZE PARTITION p INTO ${listing("2")}`;
    const filters = [{ schemaPattern: "s1", tablePattern: "t", events: ["delete"], sqlPatterns: [], action: "Ignore" as const }];
    await expect(rollOut(tables, statements, { filters })).rejects.toThrow(/36061.*no longer listed/);
    expect(await target.sql("SELECT id FROM s.t")).toHaveLength(2);
  });

  test("a shard that is copied under two names stops the task", async () => {
    let begun = 0;
    // The third table is new, so it is copied in a second pass, when both shards are finished.
    const steps = ["CREATE TABLE s1.late (id INT PRIMARY KEY)", "DO 0", "RENAME TABLE s1.t TO s3.t; DELETE FROM s3.t"];
    const beforeTable = async () => void (await source.sql(steps[begun++] ?? "DO 0"));
    await source.sql("DROP DATABASE IF EXISTS skein_mark; CREATE DATABASE s3");
    onTestFinished(async () => void (await source.sql("DROP DATABASE s3")));
    await expect(rollOut("CREATE TABLE t (id INT PRIMARY KEY); INSERT t VALUES (#)", "DO 0", { beforeTable })).rejects.toMatchObject({
      code: 36061,
      rawCause: expect.stringContaining("`s1`.`t` was renamed during the copy"),
    });
  });

  test("an incremental task that starts before a DROP DATABASE names the tables that stay", async () => {
    await rollOut("CREATE TABLE t (id INT PRIMARY KEY); INSERT t VALUES (#)", "DO 0");
    await target.sql("DROP DATABASE dm_meta; CREATE TABLE s.quiet (id INT PRIMARY KEY)");
    await source.sql("CREATE TABLE s1.quiet (id INT PRIMARY KEY)");
    const [end] = await source.sql("SHOW MASTER STATUS");
    await source.sql("DROP DATABASE s1");
    const meta = { binlogName: end?.["File"] ?? "", binlogPos: Number(end?.["Position"]), binlogGtid: "" };
    const config = testSubtask(source, target, { ...merging, shardMode, meta });
    await expectSources(world, config, [config.sourceId], never);
    expect(await doubtsOf(config)).toMatchObject([
      { code: 36173, detail: expect.stringMatching(/`s`.`quiet`.* never seen/) },
      { code: 36173, detail: expect.stringMatching(/`s`.`t`.* rows of any shard/) },
    ]);
  });

  test.each([
    ["DROP TABLE s2.t_2", 36149],
    ["CREATE DATABASE away; RENAME TABLE s2.t_2 TO away.t; DROP DATABASE away", 36149],
    ["DROP DATABASE s2", 36173],
  ])("an incremental task that starts before %s warns that the shard's rows stay", async (history, code) => {
    await rollOut("CREATE TABLE t_# (id INT PRIMARY KEY)", "DO 0");
    await target.sql("DROP DATABASE dm_meta; DROP TABLE s.t_2; RENAME TABLE s.t_1 TO s.t");
    const [end] = await source.sql("SHOW MASTER STATUS");
    await source.sql(history);
    const meta = { binlogName: end?.["File"] ?? "", binlogPos: Number(end?.["Position"]), binlogGtid: "" };
    const routes = [{ schemaPattern: "s?", tablePattern: "t_*", targetSchema: "s", targetTable: "t", ...extracts }];
    const config = testSubtask(source, target, { ...merging, routes, shardMode, meta });
    await expectSources(world, config, [config.sourceId], never);
    expect(await doubtsOf(config)).toMatchObject([{ code, detail: expect.stringContaining("`s`.`t`") }]);
  });

  const partitioned = (name: string, bound: string) => `CREATE TABLE ${name} (id INT PRIMARY KEY) PARTITION BY RANGE (id) ${ranges(bound)}`;
  const rotation = alters("DROP PARTITION p", `REORGANIZE PARTITION z INTO ${ranges("UNIX_TIMESTAMP('2020-02-01')")}`, "DROP PARTITION p");

  test.each([
    [[], partitioned("t", "5"), `SET time_zone = '+01:00'; ${rotation}`],
    [["different time zones"], partitioned("t", "5"), `SET time_zone = '+0#:00'; ${rotation}`],
    [["different bounds"], partitioned("t", "#5"), alters("DROP PARTITION p")],
    [["its rows stay"], parent, `${partitioned("u", "5")}; INSERT u VALUES (#); ALTER TABLE u ADD c INT; ALTER TABLE u DROP PARTITION p`],
  ])("a dropped partition leaves the warnings %j", async (reasons, tables, statements) => {
    expect(await rollOut(tables, statements)).toEqual(reasons.map((reason) => expect.stringContaining(reason)));
  });
});

test("a conflict with a column that the other shard has had all along names its default", async () => {
  await source.sql(`DROP DATABASE IF EXISTS s1; DROP DATABASE IF EXISTS s2; CREATE DATABASE s1; CREATE DATABASE s2;
    CREATE TABLE s1.t (id INT PRIMARY KEY, c INT DEFAULT 2); CREATE TABLE s2.t (id INT PRIMARY KEY)`);
  await target.sql(`DROP DATABASE IF EXISTS dm_meta; DROP DATABASE IF EXISTS s;
    CREATE DATABASE s; CREATE TABLE s.t (id INT PRIMARY KEY, c INT DEFAULT 2)`);
  const config = testSubtask(source, target, { ...merging, shardMode: "optimistic" });
  await expectSources(world, config, [config.sourceId], never);
  const running = start(config);
  onTestFinished(running.kill);
  await synced(running, config);
  await source.sql("ALTER TABLE s2.t ADD c INT DEFAULT 1");
  await expect.poll(() => JSON.stringify(running.unit.status())).toContain("has the column as int with the default 2");
});
