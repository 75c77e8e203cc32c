/** Shards with equal rows, which only an extracted column tells apart in the target. */
import { openConnection } from "@skein/mysql";
import { type DatabaseServer, startMariadb } from "@skein/servers";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import type { ShardMode } from "../config/subtask-config.ts";
import { loadCopyState } from "../copy/copy-store.ts";
import { createCopyUnit } from "../copy/copy-unit.ts";
import { endpointOf } from "../endpoint.ts";
import { expectSources } from "../shard/task-locks.ts";
import { copyWith, doubtsOf, prepare } from "../sync/testing/history.ts";
import { never, start, synced, world } from "../sync/testing/running-unit.ts";
import { testSubtask } from "../testing/subtask.ts";

let source: DatabaseServer;
let target: DatabaseServer;
beforeAll(async () => {
  [source, target] = await Promise.all([startMariadb(world), startMariadb(world)]);
});
afterAll(() => Promise.all([source, target].map((server) => server[Symbol.asyncDispose]())));

const onShards = (sql: string) => ["t_1", "t_2"].map((shard) => sql.replaceAll("#", shard)).join(";");
const route = {
  schemaPattern: "d",
  tablePattern: "t_*",
  targetSchema: "d",
  targetTable: "t",
  extractTable: { regexp: "t_(.*)", column: "shard" },
  extractSchema: null,
  extractSource: null,
};

/** Each is applied in a batch of its own. `#` stands for a shard. */
const changes = [
  "DELETE FROM # WHERE id = 1",
  "DELETE FROM # WHERE id < 10",
  "DELETE FROM # WHERE id > 200",
  "UPDATE # SET v = -v WHERE id < 20",
  "UPDATE # SET id = id + 1000 WHERE id > 100",
  "REPLACE # SELECT seq, seq + 500 FROM seq_5_to_30",
];

/** Returns a function that runs statements in the source, and expects the same rows in the target. */
async function startMerging(columns: string, safeMode: boolean, shardMode: ShardMode = "pessimistic") {
  await prepare(source, target, {
    prepared: `CREATE TABLE t (${columns})`,
    copied: "DO 0",
    logged: onShards("CREATE TABLE # (id INT PRIMARY KEY, v INT); INSERT # SELECT seq, seq FROM seq_1_to_300"),
  });
  const usual = testSubtask(source, target, { mode: "all", name: "merged", shardMode, routes: [route] });
  const config = { ...usual, syncer: { ...usual.syncer, safeMode } };
  if (shardMode !== "") await expectSources(world, config, [config.sourceId], never);
  await using copy = createCopyUnit(world, config, { worker: "w1" });
  await copy.run(never);
  await using connection = await openConnection(world, endpointOf(config.to), { mode: "bytes" });
  const running = start(config, "w1", world, await loadCopyState(connection, config, "mariadb"));
  onTestFinished(running.kill);
  return async (step: string) => {
    await source.sql(`USE d; ${step}`);
    await synced(running, config);
    const rows = await source.sql("SELECT '1' shard, id, v FROM d.t_1 UNION ALL SELECT '2', id, v FROM d.t_2 ORDER BY 1, 2");
    // The rows of a shard that has waited are read again behind the others.
    await expect.poll(() => target.sql("SELECT shard, id, v FROM d.t ORDER BY 1, 2"), { timeout: 30_000, message: step }).toEqual(rows);
  };
}

describe.each([false, true])("safe mode %s", (safeMode) => {
  test.each([
    "",
    ", KEY (id)",
    ", KEY (shard)",
    ", own INT",
    ", PRIMARY KEY (id, shard)",
    ", PRIMARY KEY (shard, id), UNIQUE (shard, v), own INT",
  ])("changes of one shard leave the other's rows alone in (id, v, shard%s)", async (more) => {
    const apply = await startMerging(`id INT NOT NULL, v INT, shard VARCHAR(9) ${more}`, safeMode);
    const steps = [
      ...changes.flatMap((change) => ["t_2", "t_1"].map((shard) => change.replace("#", shard))),
      ...["ALTER TABLE # ADD x INT", "ALTER TABLE # ADD KEY (x)"].map(onShards),
    ];
    for (const step of steps) await apply(step);
    await expect.poll(() => target.sql("SHOW INDEX FROM d.t WHERE Key_name = 'x'"), { timeout: 30_000 }).toHaveLength(1);
  });
});

test.each([
  ["INT", "PRIMARY KEY"],
  ["INT", "NULL"],
  ["BIT(24)", "PRIMARY KEY"],
])("large shards that share the copy's connections keep their own value, with %s and %s", async (type, key) => {
  const shards = ["1", "2", "3", "4", "5"];
  const fill = (shard: string) =>
    `CREATE TABLE t_${shard} (id INT ${key}, v ${type}); INSERT t_${shard} SELECT ${shard}0000 + seq, seq FROM seq_1_to_3000`;
  await prepare(source, target, {
    prepared: `CREATE TABLE t (id INT, v ${type}, shard VARCHAR(9) ${key === "NULL" ? "" : ", PRIMARY KEY (shard, id)"})`,
    copied: "DO 0",
    logged: shards.map(fill).join(";"),
  });
  const usual = testSubtask(source, target, { mode: "full", name: "merged", routes: [route] });
  await copyWith({ ...usual, dumper: { ...usual.dumper, threads: 1 }, loader: { ...usual.loader, poolSize: 1 } });
  const counts = await target.sql("SELECT shard, id DIV 10000 origin, COUNT(*) n FROM d.t GROUP BY 1, 2 ORDER BY 1, 2");
  expect(counts).toEqual(shards.map((shard) => ({ shard, origin: shard, n: "3000" })));
});

const uniqueKeys = async () =>
  (
    await target.sql(`SELECT CONCAT(INDEX_NAME, ' ', GROUP_CONCAT(COLUMN_NAME ORDER BY SEQ_IN_INDEX)) AS k FROM information_schema.STATISTICS
      WHERE TABLE_SCHEMA = 'd' AND NON_UNIQUE = 0 GROUP BY INDEX_NAME ORDER BY INDEX_NAME`)
  ).map(({ k }) => k);

test.each(["pessimistic", "optimistic"] as const)(
  "new keys get the extracted column in %s mode, and go with their own columns",
  async (mode) => {
    const apply = await startMerging("id INT NOT NULL, v INT, shard VARCHAR(9), PRIMARY KEY (id, shard)", true, mode);
    for (const [alter, keys] of [
      ["CREATE UNIQUE INDEX one ON # (v)", ["one v,shard", "PRIMARY id,shard"]],
      ["ALTER TABLE # DROP KEY one, ADD u INT UNIQUE", ["PRIMARY id,shard", "u u,shard"]],
      ["ALTER TABLE # DROP u", ["PRIMARY id,shard"]],
      ["ALTER TABLE # DROP PRIMARY KEY, ADD PRIMARY KEY (id, v)", ["PRIMARY id,v,shard"]],
      ["ALTER TABLE # DROP PRIMARY KEY", []],
      ["ALTER TABLE # MODIFY id INT PRIMARY KEY", ["PRIMARY id,shard"]],
    ] as const) {
      await apply(onShards(alter));
      await expect.poll(uniqueKeys, { timeout: 30_000, message: alter }).toEqual(keys);
      await apply(onShards("UPDATE # SET v = v + 1000"));
    }
  },
);

test("so they do without shard-mode", async () => {
  const apply = await startMerging("id INT NOT NULL, v INT, shard VARCHAR(9), PRIMARY KEY (id, shard)", true, "");
  await apply("ALTER TABLE t_1 ADD UNIQUE one (v)");
  expect(await uniqueKeys()).toEqual(["one v,shard", "PRIMARY id,shard"]);
});

test.each([
  ["pessimistic", "CREATE TABLE # (id INT PRIMARY KEY, v INT UNIQUE)"],
  ["", "CREATE TABLE IF NOT EXISTS # (id INT PRIMARY KEY, v INT UNIQUE)"],
  ["optimistic", "CREATE TABLE # LIKE pattern"],
] as const)("a table that the shards create later gets the extracted column, with shard-mode '%s' and %s", async (shardMode, create) => {
  const usual = await prepare(source, target, {
    copied: "CREATE TABLE pattern (id INT PRIMARY KEY, v INT UNIQUE)",
    logged: onShards(`${create}; INSERT # VALUES (1, 1)`),
  });
  const config = { ...usual, shardMode, routes: [route] };
  if (shardMode !== "") await expectSources(world, config, [config.sourceId], never);
  expect(await doubtsOf(config)).toEqual([]);
  expect(await target.sql("SELECT shard FROM d.t ORDER BY 1")).toEqual([{ shard: "1" }, { shard: "2" }]);
  await target.sql("DROP TABLE d.pattern");
  expect(await uniqueKeys()).toEqual(["PRIMARY id,shard", "v v,shard"]);
});

test.each([
  ["id, shard", "CREATE TABLE c_# (id INT PRIMARY KEY, t INT, up INT, $key, CONSTRAINT up_# FOREIGN KEY (up) REFERENCES c_# (id))"],
  ["shard, id", "CREATE TABLE c_# (id INT PRIMARY KEY, t INT, $key)"],
  ["id, shard", "CREATE TABLE c_# (id INT PRIMARY KEY, t INT); ALTER TABLE c_# ADD $key"],
])("a later foreign key to a parent with the key (%s) cascades within one shard: %s", async (parentKey, create) => {
  const key = "FOREIGN KEY (t) REFERENCES t_# (id) ON DELETE CASCADE";
  const statements = `CREATE TABLE t_# (id INT PRIMARY KEY); INSERT t_# VALUES (1); ${create.replace("$key", key)}; INSERT c_# (id, t) VALUES (1, 1)`;
  const logged = statements.split(";").flatMap((sql) => ["1", "2"].map((shard) => sql.replaceAll("#", shard)));
  const usual = await prepare(source, target, {
    prepared: `CREATE TABLE t (id INT, shard VARCHAR(9) COLLATE utf8mb4_bin, PRIMARY KEY (${parentKey}))`,
    copied: "DO 0",
    logged: `${logged.join(";")}; DELETE FROM t_1`,
  });
  const children = { ...route, tablePattern: "c_*", targetTable: "c", extractTable: { regexp: "c_(.*)", column: "shard" } };
  const config = { ...usual, shardMode: "pessimistic" as const, routes: [route, children] };
  await expectSources(world, config, [config.sourceId], never);
  const running = start(config);
  onTestFinished(running.kill);
  await synced(running, config);
  const rows = () => target.sql("SELECT shard FROM d.t UNION ALL SELECT shard FROM d.c");
  await expect.poll(rows, { timeout: 30_000 }).toEqual([{ shard: "2" }, { shard: "2" }]);
});

test("in optimistic mode, a shard's rows get the zero of a NOT NULL column that only another has added", async () => {
  const apply = await startMerging("id INT NOT NULL, v INT, shard VARCHAR(9), PRIMARY KEY (id, shard)", false, "optimistic");
  await apply("ALTER TABLE t_1 ADD c INT NOT NULL; INSERT t_2 VALUES (1000, 1)");
  expect(await target.sql("SELECT c FROM d.t WHERE id = 1000")).toEqual([{ c: "0" }]);
});

test("an extracted value that is too long for its column stops the task", async () => {
  const history = {
    prepared: "CREATE TABLE t (id INT PRIMARY KEY, shard VARCHAR(2))",
    copied: "DO 0",
    logged: "CREATE TABLE t_123 (id INT PRIMARY KEY); INSERT t_123 VALUES (1)",
  };
  await expect(doubtsOf({ ...(await prepare(source, target, history)), routes: [route] })).rejects.toThrow("too long");
});
