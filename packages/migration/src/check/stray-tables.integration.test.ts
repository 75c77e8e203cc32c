import { startMariadb } from "@skein/servers";
import { expect, test } from "vitest";
import { saveScope } from "../live/saved-scopes.ts";
import { connect } from "../live/servers.ts";
import { catchUp, copyWith, prepare, warningsOf } from "../sync/testing/history.ts";
import { never, world } from "../sync/testing/running-unit.ts";
import { testSubtask } from "../testing/subtask.ts";
import { checkTask } from "./check-task.ts";

test("the prechecks of a copy name the tables of the task that only the target has", async () => {
  await using source = await startMariadb(world);
  await using target = await startMariadb(world);
  const tables = (schema: string, ...names: string[]) =>
    `CREATE DATABASE ${schema}; ${names.map((name) => `CREATE TABLE ${schema}.${name} (id INT PRIMARY KEY);`).join("")}`;
  await source.sql(`${tables("d", "t")} ${tables("e", "t")} CREATE SEQUENCE d.s`);
  await target.sql(`${tables("d", "t", "old", "ignored")} ${tables("renamed", "t", "gone")} ${tables("e", "x")} ${tables("other", "x")}
    CREATE SEQUENCE d.s; CREATE VIEW d.v AS SELECT 1`);
  const blockAllowList = { doDbs: [], ignoreDbs: [], doTables: [], ignoreTables: [{ schema: "d", table: "ignored" }] };
  const noExtracts = { extractTable: null, extractSchema: null, extractSource: null };
  const routes = [{ schemaPattern: "e", tablePattern: "", targetSchema: "renamed", targetTable: "", ...noExtracts }];
  const { text } = await checkTask(world, [testSubtask(source, target, { mode: "all", blockAllowList, routes })]);
  expect(text).toMatch(/26140.*only the target has `d`.`old`, `renamed`.`gone`, which/);
});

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

test.each(["an update", "a restart"])("those of %s name only the ones that it brings into the task", async (way) => {
  await using source = await startMariadb(world);
  await using target = await startMariadb(world);
  const config = await prepare(source, target, { copied: "CREATE TABLE lagging (a INT); CREATE TABLE added (a INT)", logged: "DO 0" });
  await catchUp(config);
  await source.sql("DROP TABLE d.lagging, d.added");
  const former = { ...config, blockAllowList: { ...config.blockAllowList, ignoreTables: [{ schema: "d", table: "added" }] } };
  await using connection = await connect(world, config.to, never);
  if (way === "a restart") for (const scope of [config, former]) await saveScope(connection, scope, "used_scope", never);
  const { text } = await checkTask(world, [{ ...config, mode: "all" }], { started: way === "an update" ? [former] : [] });
  expect(text).toMatch(/26140.*only the target has `d`.`added`, which/);
});

test("they name a table outside the task whose foreign key ties its rows to a migrated one", async () => {
  await using source = await startMariadb(world);
  await using target = await startMariadb(world);
  const child = (name: string) => `CREATE TABLE ${name} (p INT REFERENCES p (id) ON DELETE CASCADE);`;
  const copied = `CREATE TABLE p (id INT PRIMARY KEY); ${["kept", "left_é", "left_empty"].map(child).join("")}
    INSERT p VALUES (1); INSERT kept VALUES (1); INSERT left_é VALUES (1)`;
  const config = await prepare(source, target, { copied, logged: "DO 0" });
  const blockAllowList = { ...config.blockAllowList, ignoreTables: [{ schema: "d", table: "left*" }] };
  const { text } = await checkTask(world, [{ ...config, blockAllowList }]);
  expect(text.match(/(?<=code=26147.*?replicate to )\S+/g)).toEqual(["`d`.`left_é`,"]);
});

test("they warn if --remove-meta makes an incremental task begin elsewhere than at its checkpoint", async () => {
  await using source = await startMariadb(world);
  await using target = await startMariadb(world);
  const config = await prepare(source, target, { copied: "CREATE TABLE t (id INT PRIMARY KEY)", logged: "INSERT t VALUES (1)" });
  const warns = async (meta: typeof config.meta, removesMeta: boolean) =>
    (await checkTask(world, [{ ...config, meta }], { removesMeta })).text.includes("26148");
  expect(await warns(null, true)).toBe(false);
  await catchUp(config);
  expect([await warns(null, true), await warns(null, false), await warns(config.meta, true)]).toEqual([true, false, true]);
  const [{ binlog_name: binlogName = "", binlog_pos } = {}] = await target.sql(
    "SELECT * FROM dm_meta.task_syncer_checkpoint WHERE is_global",
  );
  expect(await warns({ binlogName: binlogName ?? "", binlogPos: Number(binlog_pos), binlogGtid: "" }, true)).toBe(false);
  const { text } = await checkTask(world, [{ ...config, sourceId: "other" }], { removesMeta: true });
  expect(text, "the sources that do not start lose their checkpoints too").toContain(`checkpoint of ${config.sourceId} at`);
});

test("they warn if a task begins at the present although a stopped one has a checkpoint for its tables", async () => {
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

test("they warn if a task begins at the present, and nothing says that the target has the source's rows", async () => {
  await using source = await startMariadb(world);
  await using target = await startMariadb(world);
  const config = await prepare(source, target, { copied: "CREATE TABLE t (id INT PRIMARY KEY)", logged: "DO 0" });
  const warns = async (change: Partial<typeof config>) =>
    (await checkTask(world, [{ ...config, meta: null, ...change }])).text.includes("26156");
  expect(await warns({ name: "new" })).toBe(false);
  await source.sql("INSERT d.t VALUES (1)");
  expect([await warns({ name: "new" }), await warns({ name: "new", meta: config.meta }), await warns({})]).toEqual([true, false, false]);
});
