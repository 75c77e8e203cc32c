/** A worker is killed after each step of the coordination in turn. The statement swaps two columns, so running it twice would undo it. */
import { nodeWorld, type World } from "@skein/base";
import { type DatabaseServer, startMariadb } from "@skein/servers";
import { afterAll, beforeAll, expect, test } from "vitest";
import { emptyTableFilter, type SubtaskConfig } from "../config/subtask-config.ts";
import { contents, hasStarted, never, type Running, start } from "../sync/testing/running-unit.ts";
import { plainStart, testSubtask } from "../testing/subtask.ts";
import { openUnit } from "../worker/open-unit.ts";
import { expectSources, unlockLock } from "./task-locks.ts";

const world = nodeWorld();
let source: DatabaseServer;
let target: DatabaseServer;

beforeAll(async () => {
  [source, target] = await Promise.all([startMariadb(world), startMariadb(world)]);
}, 120_000);
afterAll(() => Promise.all([source, target].map((server) => server[Symbol.asyncDispose]())));

const swap = "CHANGE x y INT, CHANGE y x INT";

test.each([
  ["shard:asked", 1],
  ["shard:asked", 2],
  ["shard:asked", 3],
  ["shard:ran", 1],
  ["shard:finished", 1],
  ["shard:released", 1],
])("killed at %s, time %i", async (point, time) => {
  const db = `${point.replace(":", "_")}_${time}`;
  const config = await prepare(db);
  let times = 0;
  const killed = new Error("killed");
  const dying: World = {
    ...world,
    faults: { at: async (name) => (name === point && ++times === time ? Promise.reject(killed) : undefined) },
  };
  const first = start(config, "w1", dying);
  await until(first, () => hasStarted(first));
  await source.sql(`USE ${db}; INSERT t1 VALUES (1, 1, 2); ALTER TABLE t1 ${swap}; INSERT t1 VALUES (2, 1, 2); INSERT t2 VALUES (3, 1, 2);
    ALTER TABLE t2 ${swap}; INSERT t2 VALUES (4, 1, 2); INSERT t1 VALUES (5, 1, 2)`);
  expect((await first.ended).error).toMatchObject({ cause: killed });

  const second = start(config, "w2");
  await until(second, () => {
    const status = second.unit.status();
    return status.kind === "Sync" && status.sync.synced;
  });
  await second.kill();
  const shards = [...(await contents(source, `${db}.t1`)), ...(await contents(source, `${db}.t2`))];
  expect(await contents(target, `${db}.t`)).toEqual(shards.sort());
});

test("a task with held rows does not run without shard-mode, and --until waits for them", async () => {
  const config = await prepare("held");
  const first = start(config);
  await until(first, () => hasStarted(first));
  await source.sql(`USE held; ALTER TABLE t1 ${swap}; INSERT t1 VALUES (1, 1, 2); INSERT t2 VALUES (2, 1, 2)`);
  while ((await contents(target, "held.t")).length === 0) await world.clock.sleep(10);
  await first.unit.stop(10_000);
  expect((await start({ ...config, shardMode: "" }).ended).error).toMatchObject({ code: 36143 });

  await unlockAndFinish(config, await sourceEnd());
  expect(await target.sql("SELECT id, x FROM held.t ORDER BY id")).toEqual([
    { id: "1", x: "2" },
    { id: "2", x: "2" },
  ]);
});

test("--until is refused if other tables have passed it while a shard waited", async () => {
  const config = await prepare("passed");
  const first = start(config);
  await until(first, () => hasStarted(first));
  await source.sql(`USE passed; ALTER TABLE t1 ${swap}; INSERT t1 VALUES (1, 1, 2)`);
  const end = await sourceEnd();
  await source.sql("INSERT passed.t2 VALUES (2, 1, 2)");
  await expect.poll(() => contents(target, "passed.t"), { timeout: 30_000 }).toHaveLength(1);
  await first.unit.stop(10_000);
  await expect(unlockAndFinish(config, end)).rejects.toMatchObject({ code: 38155 });
});

async function sourceEnd(): Promise<string> {
  const [end] = await source.sql("SHOW MASTER STATUS");
  return `${end?.["File"]}:${end?.["Position"]}`;
}

async function unlockAndFinish(config: SubtaskConfig, end: string): Promise<void> {
  const context = { world, start: plainStart, worker: "w1", signal: never, flagsUsed: async () => {}, streamId: async () => 7 };
  await using unit = await openUnit("sync", { ...context, config: { ...config, until: end } });
  const unlocking = { owner: "", shard: null, action: "skip", isForced: true } as const;
  const lock = `${config.name}-\`${config.name}\`.\`t\``;
  await Promise.all([unit.run(never), expect(unlockLock(world, config, lock, unlocking, never)).resolves.toBe(true)]);
}

async function prepare(db: string): Promise<SubtaskConfig> {
  const table = "(id INT, x INT, y INT)";
  await source.sql(`CREATE DATABASE ${db}; USE ${db}; CREATE TABLE t1 ${table}; CREATE TABLE t2 ${table}`);
  await target.sql(`CREATE DATABASE ${db}; CREATE TABLE ${db}.t ${table}`);
  const config = testSubtask(source, target, {
    name: db,
    shardMode: "pessimistic",
    blockAllowList: { ...emptyTableFilter, doDbs: [db] },
    routes: [
      {
        schemaPattern: db,
        tablePattern: "t*",
        targetSchema: db,
        targetTable: "t",
        extractTable: null,
        extractSchema: null,
        extractSource: null,
      },
    ],
  });
  await expectSources(world, config, [config.sourceId], never);
  return config;
}

async function until({ ended }: Running, isDone: () => boolean): Promise<void> {
  while (!isDone()) await Promise.race([world.clock.sleep(10), ended.then(({ error }) => Promise.reject(error as Error))]);
}
