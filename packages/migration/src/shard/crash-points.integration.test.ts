/** A worker is killed after each step of the coordination in turn. The statement swaps two columns, so running it twice would undo it. */
import { nodeWorld, type World } from "@skein/base";
import { type DatabaseServer, startMariadb } from "@skein/servers";
import { afterAll, beforeAll, expect, test } from "vitest";
import { emptyTableFilter } from "../config/subtask-config.ts";
import { contents, hasStarted, never, type Running, start } from "../sync/testing/running-unit.ts";
import { testSubtask } from "../testing/subtask.ts";
import { expectSources } from "./task-locks.ts";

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

async function until({ ended }: Running, isDone: () => boolean): Promise<void> {
  while (!isDone()) await Promise.race([world.clock.sleep(10), ended.then(({ error }) => Promise.reject(error as Error))]);
}
