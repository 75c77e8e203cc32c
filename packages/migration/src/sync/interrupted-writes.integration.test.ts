/** Tables without transactions keep what an interrupted batch has written. */
import { nodeWorld } from "@skein/base";
import { type DatabaseServer, startMariadb } from "@skein/servers";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { isResumable } from "../worker/core/auto-resume.ts";
import { catchUp, doubtsOf, prepare } from "./testing/history.ts";
import { expectEqual, start, world } from "./testing/running-unit.ts";

const servers = new AsyncDisposableStack();
let source: DatabaseServer;
let target: DatabaseServer;
beforeAll(async () => {
  const started = () => startMariadb(world).then((server) => servers.use(server));
  [source, target] = await Promise.all([started(), started()]);
});
afterAll(() => servers.disposeAsync());

/** A task that has an exact checkpoint, and one insert ahead of it. */
async function beforeInsert(table: string): Promise<SubtaskConfig> {
  const config = await prepare(source, target, { copied: `CREATE TABLE t ${table}`, logged: "DO 0" });
  await catchUp(config);
  await source.sql("INSERT d.t VALUES (1, 1)");
  return config;
}

/** Calls `interrupt` once, when the row is written and its transaction is about to commit. */
function interruptedBy(interrupt: () => Promise<void>) {
  let isDone = false;
  const at = async (point: string) => {
    if (isDone || point !== "target:commit" || (await target.sql("SELECT 1 FROM d.t")).length === 0) return;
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
