import { startMariadb } from "@skein/servers";
import { expect, test } from "vitest";
import { saveScope } from "../live/saved-scopes.ts";
import { connect } from "../live/servers.ts";
import { catchUp, prepare } from "../sync/testing/history.ts";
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
