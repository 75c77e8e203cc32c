/** Prechecks of the meta-schema and the checkpoints in it. */
import { startMariadb } from "@skein/servers";
import { expect, test } from "vitest";
import { catchUp, copyWith, prepare, warningsOf } from "../sync/testing/history.ts";
import { world } from "../sync/testing/running-unit.ts";
import { testSubtask } from "../testing/subtask.ts";
import { checkTask } from "./check-task.ts";

test("a migrated database that is also the meta-schema is checked like any other", async () => {
  await using source = await startMariadb(world);
  await using target = await startMariadb(world);
  await source.sql("CREATE DATABASE d CHARSET latin1; CREATE TABLE d.t (id INT PRIMARY KEY)");
  const config = testSubtask(source, target, { mode: "full", metaSchema: "d" });
  const collation = /26121.*`d` has the default collation latin1_swedish_ci in the source and utf8mb4_bin/;
  expect((await checkTask(world, [config])).text).toMatch(collation);
  await copyWith(config);
  expect(await warningsOf({ ...config, mode: "incremental" })).toMatchObject([{ code: 26121 }]);
  await target.sql("CREATE TABLE d.old (id INT)");
  const { text } = await checkTask(world, [config], { removesMeta: true });
  expect(text).toMatch(collation);
  expect(text).toMatch(/26140.*only the target has `d`.`old`, which/);
});

test("two tasks cannot share their checkpoints in a target that ignores the case of names", async () => {
  await using source = await startMariadb(world);
  await using target = await startMariadb(world, { settings: { "lower-case-table-names": "1" } });
  const config = testSubtask(source, target, { name: "shop" });
  const textBeside = async (other: Partial<typeof config>) =>
    (await checkTask(world, [config], { started: [{ ...config, ...other }] })).text;
  expect(await textBeside({ name: "Shop" })).toContain("task Shop has the same checkpoints");
  expect(await textBeside({ name: "Shop", metaSchema: "other" })).not.toContain("same checkpoints");
});

test("the prechecks warn if --remove-meta makes an incremental task begin elsewhere than at its checkpoint", async () => {
  await using source = await startMariadb(world);
  await using target = await startMariadb(world);
  const config = await prepare(source, target, { copied: "CREATE TABLE t (id INT PRIMARY KEY)", logged: "INSERT t VALUES (1)" });
  const warns = async (meta: typeof config.meta, removesMeta: boolean) =>
    (await checkTask(world, [{ ...config, meta }], { removesMeta })).text.includes("26148");
  const ofCopy = [await warns(null, true), await warns(null, false), await warns(config.meta, true)];
  expect(ofCopy, "the copy's position counts as one").toEqual([true, false, false]);
  await catchUp(config);
  expect([await warns(null, true), await warns(null, false), await warns(config.meta, true)]).toEqual([true, false, true]);
  const [{ binlog_name: binlogName = "", binlog_pos } = {}] = await target.sql(
    "SELECT * FROM dm_meta.task_syncer_checkpoint WHERE is_global",
  );
  expect(await warns({ binlogName: binlogName ?? "", binlogPos: Number(binlog_pos), binlogGtid: "" }, true)).toBe(false);
  const { text } = await checkTask(world, [{ ...config, sourceId: "other" }], { removesMeta: true });
  expect(text, "the sources that do not start lose their checkpoints too").toContain(`checkpoint of ${config.sourceId} at`);
});

test("the prechecks warn if a task begins at the present although a stopped one has a checkpoint for its tables", async () => {
  await using source = await startMariadb(world);
  await using target = await startMariadb(world);
  const former = await prepare(source, target, { copied: "CREATE TABLE t (id INT PRIMARY KEY)", logged: "DO 0" });
  await catchUp(former);
  await target.sql("DELETE FROM dm_meta.task_syncer_checkpoint WHERE NOT is_global");
  const warns = async (change: Partial<typeof former>, started: (typeof former)[] = []) =>
    (await checkTask(world, [{ ...former, meta: null, ...change }], { started })).text.includes("26150");
  expect([await warns({ name: "new" }), await warns({ metaSchema: "other" })]).toEqual([true, true]);
  const blockAllowList = { ...former.blockAllowList, doDbs: ["nothing"] };
  const harmless = [{}, { name: "new", meta: former.meta }, { name: "new", blockAllowList }];
  for (const change of harmless) expect(await warns(change)).toBe(false);
  expect(await warns({ name: "new" }, [former])).toBe(false);
});

test("the prechecks warn if a task begins at the present, and nothing says that the target has the source's rows", async () => {
  await using source = await startMariadb(world);
  await using target = await startMariadb(world);
  const config = await prepare(source, target, { copied: "CREATE TABLE t (id INT PRIMARY KEY)", logged: "DO 0" });
  const warns = async (change: Partial<typeof config>) =>
    (await checkTask(world, [{ ...config, meta: null, ...change }])).text.includes("26156");
  expect(await warns({ name: "new" })).toBe(false);
  await source.sql("INSERT d.t VALUES (1)");
  expect([await warns({ name: "new" }), await warns({ name: "new", meta: config.meta }), await warns({})]).toEqual([true, false, false]);
  await target.sql("UPDATE dm_meta.task_copy_table SET low_file = ''");
  const { text } = await checkTask(world, [{ ...config, meta: null }], { removesMeta: true });
  expect(text, "records that are about to be removed say nothing").toContain("26156");
});
