/** Tables without transactions keep what an interrupted batch has written. */
import { nodeWorld } from "@skein/base";
import { type DatabaseServer, startMariadb } from "@skein/servers";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { SubtaskConfig } from "../../config/subtask-config.ts";
import { isResumable } from "../../worker/core/auto-resume.ts";
import { catchUp, doubtsOf, prepare } from "../testing/history.ts";
import { expectEqual, start, world } from "../testing/running-unit.ts";

const servers = new AsyncDisposableStack();
let source: DatabaseServer;
let target: DatabaseServer;
beforeAll(async () => {
  const started = () => startMariadb(world).then((server) => servers.use(server));
  [source, target] = await Promise.all([started(), started()]);
});
afterAll(() => servers.disposeAsync());

/** A task that has an exact checkpoint, and one insert ahead of it. */
async function beforeInsert(table: string, more = "DO 0"): Promise<SubtaskConfig> {
  const config = await prepare(source, target, { copied: `CREATE TABLE t ${table}`, logged: "DO 0" });
  await catchUp(config);
  await source.sql(`USE d; BEGIN; ${more}; INSERT t VALUES (1, 1); COMMIT`);
  return config;
}

/** Calls `interrupt` once, at the first such moment of a transaction after the table has got a row. */
function interruptedBy(interrupt: () => Promise<void>, moment = "target:commit", table = "t") {
  let isDone = false;
  const at = async (point: string) => {
    if (isDone || point !== moment || (await target.sql(`SELECT 1 FROM d.${table}`)).length === 0) return;
    isDone = true;
    await interrupt();
  };
  return nodeWorld({ faults: { at } });
}

const crash = () => Promise.reject(new Error("crashed"));

async function cutConnections(): Promise<void> {
  const writers = "SELECT p.ID id FROM information_schema.PROCESSLIST p JOIN dm_meta.task_fence_connection ON connection_id = p.ID";
  for (const { id } of await target.sql(writers)) await target.sql(`KILL ${id}`);
}

test.each([
  ["MyISAM", "UPDATE d.t SET v = 2"],
  ["Aria", "DELETE FROM d.t"],
])("a table of %s with a key is right after a crash and %s", async (engine, next) => {
  const config = await beforeInsert(`(id INT PRIMARY KEY, v INT) ENGINE ${engine}`);
  expect((await start(config, "w1", interruptedBy(crash)).ended).error).not.toBeNull();
  await source.sql(next);
  expect(await doubtsOf(config)).toEqual([]);
  await expectEqual(source, target, "d");
});

test("and after a lost connection", async () => {
  await catchUp(await beforeInsert("(id INT PRIMARY KEY, v INT) ENGINE MyISAM"), interruptedBy(cutConnections));
  expect(await expectEqual(source, target, "d")).toBe(1);
});

test("without a key, a lost connection restarts the task, which warns of the repeated change", async () => {
  const config = await beforeInsert("(id INT, v INT) ENGINE MyISAM");
  expect((await start(config, "w1", interruptedBy(cutConnections)).ended).error).toSatisfy(isResumable);
  expect(await doubtsOf(config)).toMatchObject([{ code: 36173, detail: expect.stringContaining("may be applied twice") }]);
});

test.each([
  ["target:commit", "t"],
  ["target:committed", "log"],
])("InnoDB's rows in the same batch are applied once, after a crash at %s", async (moment, seen) => {
  const config = await beforeInsert(
    `(id INT PRIMARY KEY, v INT) ENGINE MyISAM; CREATE TABLE log (v INT); CREATE TABLE p (id INT PRIMARY KEY); INSERT p VALUES (1);
      CREATE TABLE c (id INT PRIMARY KEY, p INT, FOREIGN KEY (p) REFERENCES p (id) ON DELETE CASCADE)`,
    "INSERT log VALUES (1); INSERT c VALUES (1, 1); DELETE FROM p",
  );
  expect((await start(config, "w1", interruptedBy(crash, moment, seen)).ended).error).not.toBeNull();
  expect(await doubtsOf(config)).toEqual([]);
  expect(await expectEqual(source, target, "d")).toBe(2);
});
