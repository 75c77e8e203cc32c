import { mkdtemp, mkdtempDisposable, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type DatabaseServer, startMariadb, startMysql } from "@skein/servers";
import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";
import { checkTask } from "../../check/check-task.ts";
import { emptyTableFilter, type LoaderConfig, type SubtaskConfig } from "../../config/subtask-config.ts";
import { addedIdPrefix } from "../../live/saved-scopes.ts";
import type { UnitStatus } from "../../unit.ts";
import { type CopyUnitOptions, createCopyUnit } from "../copy-unit.ts";
import { createDumpUnit } from "../dump/dump-unit.ts";
import { createLoadUnit } from "../dump/load-unit.ts";
import { never, subtask, world } from "../testing/fixture.ts";

let source: DatabaseServer;
let target: DatabaseServer;

beforeAll(async () => {
  [source, target] = await Promise.all([startMariadb(world), startMariadb(world)]);
}, 120_000);
afterAll(() => Promise.all([source[Symbol.asyncDispose](), target[Symbol.asyncDispose]()]));
beforeEach(async () => {
  await target.sql("DROP DATABASE IF EXISTS merged; DROP DATABASE IF EXISTS dm_meta");
  for (const [id, first] of Object.entries({ a: 1, b: 2 })) {
    await source.sql(`DROP DATABASE IF EXISTS ${id}; CREATE DATABASE ${id}; USE ${id};
      CREATE TABLE t (id INT PRIMARY KEY, name VARCHAR(20) CHARSET latin1, v FLOAT, UNIQUE (name));
      INSERT t SELECT seq, CONCAT('é', seq), seq / 3 FROM seq_${first}_to_3000_step_2`);
  }
});

const noExtracts = { extractTable: null, extractSchema: null, extractSource: null };

/** Source `id` is the schema of that name. */
function shard(id: string, loader: Partial<LoaderConfig> = {}, change: Partial<SubtaskConfig> = {}): SubtaskConfig {
  const usual = subtask(source, target);
  return subtask(source, target, {
    sourceId: id,
    blockAllowList: { ...emptyTableFilter, doDbs: [id] },
    routes: [{ schemaPattern: id, tablePattern: "t", targetSchema: "merged", targetTable: "t", ...noExtracts }],
    loader: { ...usual.loader, ...loader },
    ...change,
  });
}

async function copy(config: SubtaskConfig, options: Partial<CopyUnitOptions> = {}, inWorld = world) {
  const subtasks = async () => [shard("a"), shard("b")];
  await using unit = createCopyUnit(inWorld, config, { worker: "w1", chunkBytes: 5000, subtasks, ...options });
  await unit.run(never);
  return unit.status();
}

const merged = () => target.sql("SELECT * FROM merged.t ORDER BY id");
const shards = () => source.sql("SELECT * FROM a.t UNION SELECT * FROM b.t ORDER BY id");
const collision = (text: string) => ({ code: 36144, message: expect.stringContaining(text) as string });

test.each([
  ["auto", "INSERT b.t VALUES (1501, 'other', 0)", "id = 1501"],
  ["insert", "UPDATE b.t SET name = 'x' WHERE id = 1500; UPDATE a.t SET name = 'X' WHERE id = 1501", "name = X"],
  ["load", "INSERT b.t VALUES (1501, 'other', 0)", "id = 1501"],
] as const)("a key in the middle of two shards stops the copy with the %s writer, also when it resumes", async (writer, sql, key) => {
  await source.sql(sql);
  await copy(shard("a"), { writer });
  await expect(copy(shard("b"), { writer })).rejects.toMatchObject(collision(`\`merged\`.\`t\` can keep only one row per key`));
  await expect(copy(shard("b"), { writer })).rejects.toMatchObject(collision(`have different rows with ${key}`));
  expect((await merged()).filter(({ id }) => Number(id) % 2 === 1)).toEqual(await source.sql("SELECT * FROM a.t ORDER BY id"));
});

test("a shard that joins while a chunk of the first is being written loses no row", async () => {
  await source.sql("INSERT b.t VALUES (1, 'other', 0)");
  const first = shard("a");
  let isJoined = false;
  // The first read of rows comes after the copy has found the table to be its own.
  const connect: typeof world.network.connect = async (...args) => {
    const socket = await world.network.connect(...args);
    const write = socket.write.bind(socket);
    return Object.assign(socket, {
      write: (bytes: Uint8Array) => {
        if (isJoined || !/SELECT `id`, `name`/.test(Buffer.from(bytes).toString())) return write(bytes);
        isJoined = true;
        void copy(shard("b")).then(() => write(bytes));
        return true;
      },
    });
  };
  const held = { ...world, network: Object.assign(Object.create(world.network) as typeof world.network, { connect }) };
  await expect(copy({ ...first, dumper: { ...first.dumper, threads: 1 } }, {}, held)).rejects.toMatchObject(collision("id = 1"));
  expect(await target.sql("SELECT name FROM merged.t WHERE id = 1")).toEqual([{ name: "other" }]);
});

test.each(["", "--consistency auto"])(
  "equal rows are no collisions, and those of an earlier task are replaced on request (%s)",
  async (extraArgs) => {
    const dumper = { ...shard("a").dumper, extraArgs };
    await source.sql("INSERT b.t SELECT * FROM a.t WHERE id = 1501");
    await copy(shard("a", {}, { dumper }));
    expect(await copy(shard("b", {}, { dumper }))).toMatchObject({ load: { warnings: [{ code: 36153 }] } });
    expect(await target.sql("SELECT warning FROM dm_meta.t_row_warning")).toEqual([{ warning: expect.stringContaining('"code":36153') }]);
    await target.sql("DROP DATABASE dm_meta");
    await source.sql("UPDATE a.t SET v = 0 WHERE id < 1000; UPDATE b.t SET v = 0, id = id + 10000 WHERE id > 2000");
    await expect(copy(shard("a", {}, { dumper }))).rejects.toMatchObject({ code: 34032 });
    for (const id of ["a", "b"]) await copy(shard(id, { onDuplicateLogical: "replace" }, { dumper }));
    expect(await merged()).toEqual(await shards());
  },
);

test.each([
  ["dropped", "DROP TABLE a.t", {}],
  ["taken out of the task", "DO 0", { blockAllowList: { ...emptyTableFilter, doDbs: ["a"], ignoreTables: [{ schema: "a", table: "t" }] } }],
])("a shard is not copied over the rows of one that was %s", async (_how, sql, change) => {
  await source.sql("INSERT b.t VALUES (1501, 'other', 0)");
  await copy(shard("a"));
  await source.sql(sql);
  const subtasks = async () => [shard("a", {}, change), shard("b")];
  await expect(copy(shard("b"), { subtasks })).rejects.toMatchObject(collision("may be its only copy"));
  await target.sql("UPDATE merged.t SET id = -id WHERE id = 1501");
  await copy(shard("b"), { subtasks });
  expect(await target.sql("SELECT name FROM merged.t WHERE ABS(id) = 1501 ORDER BY id")).toEqual([{ name: "é1501" }, { name: "other" }]);
});

test("a copy does not continue into a merged table that has lost the rows of several sources", async () => {
  for (const id of ["a", "b"]) await copy(shard(id));
  await target.sql("TRUNCATE merged.t; UPDATE dm_meta.t_copy_table SET state = 'copying' WHERE cp_table = 't'");
  await expect(copy(shard("a"))).rejects.toMatchObject({ code: 34031 });
});

test.each(["DROP TABLE merged.t", "TRUNCATE merged.t; ALTER TABLE merged.t ADD note INT"])(
  "a shard does not begin in a merged table that has lost another's rows by %s",
  async (remedy) => {
    await source.sql("ALTER TABLE b.t ADD note INT");
    await copy(shard("a"));
    await expect(copy(shard("b"))).rejects.toThrow("add it there, and resume");
    await target.sql(remedy);
    await expect(copy(shard("b"))).rejects.toMatchObject({ code: 34031 });
  },
);

test("a merged table that a replicating shard may have emptied gives a warning, and one that was always empty gives none", async () => {
  await copy(shard("a"));
  await target.sql("TRUNCATE merged.t; CREATE TABLE dm_meta.t_syncer_checkpoint SELECT 'a' id");
  expect(await copy(shard("b"))).toMatchObject({ load: { warnings: [{ code: 36173, detail: expect.stringContaining("source a had") }] } });
  await target.sql("DROP DATABASE merged; DROP DATABASE dm_meta");
  await source.sql("TRUNCATE a.t");
  await copy(shard("a"));
  expect(await copy(shard("b"))).toMatchObject({ load: { warnings: [] } });
});

test("a table that is added again to its own source has not lost another's rows", async () => {
  await copy(shard("a"));
  await target.sql("TRUNCATE merged.t; CREATE TABLE dm_meta.t_syncer_checkpoint SELECT 'a' id");
  const added = (id: string) => copy({ ...shard(id), sourceId: `${addedIdPrefix(shard("a"))}${id}` });
  expect(await added("a")).toMatchObject({ load: { warnings: [] } });
  await target.sql("TRUNCATE merged.t");
  expect(await added("b")).toMatchObject({ load: { warnings: [{ code: 36173 }] } });
});

test("the prechecks of a shard that starts later do not take another shard's rows for leftovers", async () => {
  await copy(shard("a"));
  const hasLeftovers = async (removesMeta: boolean) => (await checkTask(world, [shard("b")], { removesMeta })).text.includes("26113");
  expect([await hasLeftovers(false), await hasLeftovers(true)]).toEqual([false, true]);
});

test("a load warns of a merged table that has lost another shard's rows", async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), "skein-dump-"));
  const load = async (id: string) => {
    const config = shard(id, { dir: join(folder.path, id) }, { mode: "load" });
    await using dump = createDumpUnit(world, { ...config, mode: "dump" });
    await dump.run(never);
    await using unit = createLoadUnit(world, config, { worker: "w1", subtasks: async () => [shard("a"), shard("b")] });
    await unit.run(never);
    return unit.status();
  };
  await load("a");
  await target.sql("DROP TABLE merged.t");
  expect(await load("b")).toMatchObject({ load: { warnings: [{ code: 36173, detail: expect.stringContaining("source a had") }] } });
});

test("a unique value that moves within a shard while its copy is interrupted is no collision", async () => {
  await copy(shard("a"));
  const second = shard("b", {}, { dumper: { ...shard("b").dumper, threads: 1 } });
  const at = async (point: string) => {
    if (point === "target:committed" && (await target.sql("SELECT 1 FROM merged.t WHERE id = 2")).length > 0) throw new Error("killed");
  };
  await expect(copy(second, {}, { ...world, faults: { ...world.faults, at } })).rejects.toThrow("killed");
  await source.sql("REPLACE b.t VALUES (5000, 'é2', 7)");
  await copy(second);
  expect(await merged()).toEqual(await shards());
});

test.each([
  ["left the task", () => [shard("b")], "source a is no longer in the task"],
  ["refuses the account", () => [shard("a", {}, { from: { ...shard("a").from, user: "nobody" } }), shard("b")], "source a: "],
])("a row in the way is kept if its source has %s", async (_, subtasks, reason) => {
  await source.sql("INSERT b.t VALUES (1501, 'other', 0)");
  await copy(shard("a"));
  // The source is still there when the copy first looks at the table.
  const answers = [[shard("a"), shard("b")]];
  const copying = copy(shard("b"), { subtasks: async () => answers.pop() ?? subtasks() });
  await expect(copying).rejects.toMatchObject(collision(reason));
  await expect(copying).rejects.toMatchObject(collision("Duplicate entry '1501'"));
});

test.each([
  ["replace", "other"],
  ["ignore", "é1501"],
] as const)("on-duplicate-logical: %s keeps one of the rows", async (onDuplicateLogical, name) => {
  await source.sql("INSERT b.t VALUES (1501, 'other', 0)");
  for (const id of ["a", "b"]) await copy(shard(id, { onDuplicateLogical }));
  expect(await target.sql("SELECT name FROM merged.t WHERE id = 1501")).toEqual([{ name }]);
});

test("a table without a primary key, and a load, stop at a duplicate", async () => {
  await source.sql("ALTER TABLE a.t DROP PRIMARY KEY; ALTER TABLE b.t DROP PRIMARY KEY; UPDATE b.t SET name = 'é1501' WHERE id = 1500");
  await copy(shard("a"));
  await expect(copy(shard("b"))).rejects.toMatchObject(collision("1501' for key 'name'"));

  await target.sql("DROP DATABASE merged; DROP DATABASE dm_meta");
  const folder = await mkdtemp(join(tmpdir(), "skein-merged-"));
  await using _removal = { [Symbol.asyncDispose]: () => rm(folder, { recursive: true }) };
  const load = async (id: string) => {
    const dir = join(folder, id);
    await using dump = createDumpUnit(world, shard(id, { dir }, { mode: "dump" }));
    await dump.run(never);
    await using unit = createLoadUnit(world, shard(id, { dir }, { mode: "load" }), {
      worker: "w1",
      subtasks: async () => [shard("a"), shard("b")],
    });
    await unit.run(never);
  };
  await load("a");
  await expect(load("b")).rejects.toMatchObject(collision("1501' for key 'name'"));
});

/** A world that shows `see` everything that is sent to a server. */
function watching(see: (sent: string) => void): typeof world {
  const connect: typeof world.network.connect = async (...args) => {
    const socket = await world.network.connect(...args);
    const write = socket.write.bind(socket);
    return Object.assign(socket, {
      write: (bytes: Uint8Array) => {
        see(Buffer.from(bytes).toString("latin1"));
        return write(bytes);
      },
    });
  };
  return { ...world, network: { ...world.network, connect } };
}

test("a table of its own costs one question about other writers per chunk", async () => {
  let questions = 0;
  await copy(
    shard("a"),
    {},
    watching((sent) => (questions += Number(sent.includes("SELECT id FROM `dm_meta`.`t_copy_target`")))),
  );
  expect(questions).toBeGreaterThan(1);
  expect(await target.sql("SELECT COUNT(*) n FROM dm_meta.t_copy_chunk")).toEqual([{ n: String(questions) }]);
});

test("a merged table that cannot roll back loses no row to a collision", async () => {
  await source.sql("INSERT b.t VALUES (1, 'other', 0)");
  await target.sql(
    "CREATE DATABASE merged; CREATE TABLE merged.t (id INT PRIMARY KEY, name VARCHAR(20) CHARSET latin1, v FLOAT) ENGINE MyISAM",
  );
  await copy(shard("a"));
  await expect(copy(shard("b"))).rejects.toMatchObject({ code: 36144 });
  expect(await target.sql("SELECT name FROM merged.t WHERE id = 1")).toEqual([{ name: "é1" }]);
});

test("the rate and the end time count a chunk that is still being written", async () => {
  await source.sql("ANALYZE TABLE a.t");
  const config = shard("a");
  let beforeCommit: UnitStatus | undefined;
  const seen = watching((sent) => {
    if (sent.includes("INSERT INTO `dm_meta`.`t_copy_chunk`")) beforeCommit ??= unit.status();
  });
  await using unit = createCopyUnit(seen, { ...config, dumper: { ...config.dumper, threads: 1 } }, { worker: "w1" });
  await unit.run(never);
  const positive = expect.toSatisfy((value: number) => value > 0) as number;
  expect(beforeCommit).toMatchObject({ load: { finishedRows: 0, sentBytes: positive, rowsPerSecond: positive, etaSeconds: positive } });
});

test("a table that stopped the copy is left out once the task excludes it", async () => {
  await source.sql("CREATE TABLE a.refused (id INT PRIMARY KEY, v INT) SELECT 1 id, 2 v");
  await target.sql("CREATE OR REPLACE DATABASE a; CREATE TABLE a.refused (id INT PRIMARY KEY)");
  await expect(copy(shard("a"))).rejects.toThrow("refused");
  await copy(shard("a", {}, { blockAllowList: { ...emptyTableFilter, doDbs: ["a"], ignoreTables: [{ schema: "a", table: "refused" }] } }));
  expect(await merged()).toEqual(await source.sql("SELECT * FROM a.t ORDER BY id"));
  expect(await target.sql("SELECT * FROM a.refused")).toEqual([]);
});

test("a row in the way is removed alone, although MySQL keeps long ids as text", async () => {
  await using mysql = await startMysql(world);
  await source.sql(`DROP TABLE a.t, b.t; CREATE TABLE a.t (id BIGINT PRIMARY KEY, v INT); CREATE TABLE b.t LIKE a.t;
    INSERT a.t VALUES (1234567890123456781, 1); INSERT b.t VALUES (1234567890123456782, 2)`);
  await mysql.sql("CREATE DATABASE merged; CREATE TABLE merged.t (id VARCHAR(20) PRIMARY KEY, v INT)");
  const { to } = subtask(source, mysql);
  await copy(shard("a", {}, { to }));
  await mysql.sql("INSERT merged.t VALUES ('1234567890123456782', 0)");
  await copy(shard("b", {}, { to }));
  expect(await mysql.sql("SELECT * FROM merged.t ORDER BY id")).toEqual(await shards());
});
