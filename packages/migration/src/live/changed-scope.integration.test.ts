import { nodeWorld, Secret } from "@skein/base";
import { startMariadb } from "@skein/servers";
import { expect, test } from "vitest";
import { testSubtask } from "../testing/subtask.ts";
import { settleScope } from "./changed-scope.ts";
import { splitTables } from "./core/scopes.ts";
import { addedId } from "./saved-scopes.ts";
import { connect } from "./servers.ts";
import { surveyAdded } from "./survey.ts";

test("a table that comes into a stopped task is added if it is empty in the target, and has a warning until then", async () => {
  const [world, { signal }] = [nodeWorld(), new AbortController()];
  await using server = await startMariadb(world);
  const route = { schemaPattern: "d", tablePattern: "", targetSchema: "e", targetTable: "" };
  const routes = [{ ...route, extractTable: null, extractSchema: null, extractSource: null }];
  const task = testSubtask(server, server, { name: "edit", mode: "all", routes });
  const checkpoint = `CREATE TABLE dm_meta.edit_syncer_checkpoint SELECT '${task.sourceId}' id, '' cp_schema, '' cp_table, 1 is_global`;
  await server.sql(`CREATE DATABASE d; CREATE DATABASE e; CREATE DATABASE dm_meta; CREATE TABLE d.b (id INT); CREATE TABLE e.b SELECT 1 id;
    ${checkpoint}`);
  await using connection = await connect(world, task.to, signal);
  let { mode } = task;
  const startWith = async (...tables: string[]) => {
    const blockAllowList = { ...task.blockAllowList, doDbs: ["d"], doTables: tables.map((table) => ({ schema: "d", table })) };
    const { former, warnings } = await settleScope({
      source: connection,
      target: connection,
      config: { ...task, mode, blockAllowList },
      signal,
    });
    return { isAdding: former.length > 0, codes: warnings.map(({ code }) => code) };
  };
  expect(await startWith("a", "b")).toEqual({ isAdding: false, codes: [] });
  mode = "incremental";
  expect(await startWith("a")).toEqual({ isAdding: false, codes: [] });
  expect(await startWith("a", "b")).toEqual({ isAdding: false, codes: [26115] });
  await server.sql("DROP DATABASE dm_meta");
  expect(await startWith("a", "b")).toEqual({ isAdding: false, codes: [] });
  await server.sql(checkpoint);
  expect(await startWith("a")).toEqual({ isAdding: false, codes: [] });
  expect(await startWith("a", "b"), "in a task that never copied").toEqual({ isAdding: false, codes: [26115] });
  mode = "all";
  expect(await startWith("a", "b")).toEqual({ isAdding: false, codes: [26115] });
  await server.sql("TRUNCATE dm_meta.edit_used_scope");
  for (const tables of [["a", "b"], ["a"]]) expect(await startWith(...tables)).toEqual({ isAdding: false, codes: [] });
  for (const _ of ["first", "again"]) expect(await startWith("a", "b")).toEqual({ isAdding: false, codes: [26115] });
  await server.sql("TRUNCATE e.b");
  for (const _ of ["first", "again"]) expect(await startWith("a", "b")).toEqual({ isAdding: true, codes: [] });
  mode = "incremental";
  await expect(startWith("a", "b")).rejects.toMatchObject({ code: 36181 });

  await server.sql(
    `INSERT e.b VALUES (1); CREATE TABLE dm_meta.edit_copy_table SELECT '${addedId([], task)}' id, 'd' cp_schema, 'b' cp_table`,
  );
  const withoutB = { ...task, blockAllowList: { ...task.blockAllowList, ignoreTables: [{ schema: "d", table: "b" }] } };
  const second = surveyAdded({ source: connection, target: connection, config: task, signal }, splitTables([withoutB], task));
  await expect(second, "its rows are from an unfinished addition").rejects.toThrow(/38151.*still adding it/s);
  await server.sql("TRUNCATE e.b; DROP TABLE dm_meta.edit_copy_table");

  await server.sql("TRUNCATE dm_meta.edit_used_scope; TRUNCATE dm_meta.edit_former_scope; CREATE DATABASE fresh");
  const withSchemas = (...doDbs: string[]) =>
    settleScope({ source: connection, target: connection, config: { ...task, blockAllowList: { ...task.blockAllowList, doDbs } }, signal });
  await withSchemas("d");
  expect((await withSchemas("d", "fresh")).former, "an empty database is added too").toHaveLength(1);

  await server.sql("TRUNCATE dm_meta.edit_used_scope; TRUNCATE dm_meta.edit_former_scope");
  mode = "all";
  await startWith("b");
  expect(await startWith("b", "gone"), "it may have been renamed to a kept table").toEqual({ isAdding: true, codes: [] });

  await server.sql(`CREATE TABLE d.p (id INT PRIMARY KEY); CREATE TABLE d.c (id INT REFERENCES d.p (id) ON DELETE CASCADE);
    CREATE USER reader IDENTIFIED BY 'reader'; GRANT SELECT ON *.* TO reader`);
  await using reader = await connect(world, { ...task.from, user: "reader", password: new Secret("reader") }, signal);
  const withoutChild = { ...task, blockAllowList: { ...task.blockAllowList, ignoreTables: [{ schema: "d", table: "c" }] } };
  const survey = surveyAdded({ source: reader, target: connection, config: task, signal }, splitTables([withoutChild], task));
  await expect(survey, "an account that may only read sees a cascade too").rejects.toMatchObject({ code: 38152 });
});
