/** A task whose target is its own source, when tables or statements come that the prechecks could not see. */
import { expect, onTestFinished, test } from "vitest";
import { checkTask } from "../check/check-task.ts";
import { emptyTableFilter, type SubtaskConfig } from "../config/subtask-config.ts";
import { copyWith, doubtsOf } from "../sync/testing/history.ts";
import { mariadb, mysql, useLeanServers } from "../sync/testing/lean-servers.ts";
import { start, world } from "../sync/testing/running-unit.ts";
import { testSubtask } from "../testing/subtask.ts";

const servers = useLeanServers("mariadb", "mysql");

/** `d.t` goes to `m.t`. The task begins after `before`, and has `logged` ahead of it. */
async function withinOne(server: typeof mariadb, before: string, logged: string, change: Partial<SubtaskConfig> = {}) {
  const clean = ["m", "d", "dm_meta"].map((schema) => `DROP DATABASE IF EXISTS ${schema};`).join("");
  await server.sql(`${clean} CREATE DATABASE d; CREATE DATABASE m; USE d; CREATE TABLE t (v INT); CREATE TABLE m.t LIKE t; ${before}`);
  const [end] = await server.sql(server === mysql ? "SHOW BINARY LOG STATUS" : "SHOW MASTER STATUS");
  await server.sql(`USE d; ${logged}`);
  const extracts = { extractTable: null, extractSchema: null, extractSource: null };
  return testSubtask(server, server, {
    meta: { binlogName: end?.["File"] ?? "", binlogPos: Number(end?.["Position"]), binlogGtid: "" },
    blockAllowList: { ...emptyTableFilter, doDbs: ["d"] },
    routes: [{ schemaPattern: "d", tablePattern: "t", targetSchema: "m", targetTable: "t", ...extracts }],
    ...change,
  });
}

test.for(
  (["mariadb", "mysql"] as const).flatMap((name) =>
    [
      { before: "CREATE TABLE n (v INT)", logged: "INSERT n VALUES (1)", place: "`d`.`n`" },
      { before: "DO 0", logged: "DROP TABLE IF EXISTS n; CREATE TABLE n (v INT); INSERT n VALUES (1)", place: "`d`.`n`" },
      { before: "DO 0", logged: "INSERT t VALUES (1); RENAME TABLE t TO n", place: "`d`.`n`" },
      { before: "DO 0", logged: "DROP DATABASE d; CREATE DATABASE d; CREATE TABLE d.n SELECT 1 v", place: "`d` as" },
    ].flatMap((history) => (["", "pessimistic"] as const).map((shardMode) => ({ name, shardMode, ...history }))),
  ),
)("$name with shard-mode '$shardMode' stops before $logged changes the source", async ({ name, shardMode, before, logged, place }) => {
  const { ended } = start(await withinOne(servers[name], before, logged, { shardMode }));
  expect(await ended).toMatchObject({ error: { code: 26157, detail: expect.stringContaining(place) } });
  expect(await servers[name].sql("SELECT v FROM d.n")).toEqual([{ v: "1" }]);
});

test("a new table that a filter ignores does not stop the task", async () => {
  const filters = [{ schemaPattern: "d", tablePattern: "n", events: ["all"], sqlPatterns: [], action: "Ignore" as const }];
  const running = start(await withinOne(mariadb, "DO 0", "CREATE TABLE n (v INT); INSERT n VALUES (1); INSERT t VALUES (2)", { filters }));
  onTestFinished(running.kill);
  await expect.poll(() => mariadb.sql("SELECT v FROM m.t")).toEqual([{ v: "2" }]);
});

test("the copy does not write a table onto itself", async () => {
  const config = await withinOne(mariadb, "CREATE TABLE n SELECT 1 v", "DO 0", { mode: "all", meta: null });
  await expect(copyWith(config)).rejects.toMatchObject({ code: 26157 });
  expect(await mariadb.sql("SELECT v FROM d.n")).toEqual([{ v: "1" }]);
});

test.for(["mariadb", "mysql"] as const)("%s: a foreign key that would reference the source's own parent is reported", async (name) => {
  const child = (schema: string) => `CREATE TABLE ${schema}.t (v INT, CONSTRAINT f FOREIGN KEY (v) REFERENCES d.p (id))`;
  const before = `DROP TABLE t, m.t; CREATE TABLE p (id INT PRIMARY KEY); ${child("d")}`;
  const blockAllowList = { ...emptyTableFilter, doTables: [{ schema: "d", table: "t" }] };
  const config = await withinOne(servers[name], before, "DO 0", { blockAllowList });
  const isNamed = async (change: Partial<SubtaskConfig> = {}) =>
    /code=26171[^"]*`m`.`t` references the source's `d`.`p`/.test((await checkTask(world, [{ ...config, ...change }])).text);
  expect(await isNamed()).toBe(true);
  expect(await isNamed({ routes: config.routes.map((route) => ({ ...route, tablePattern: "", targetTable: "" })) })).toBe(false);
  await servers[name].sql(child("m"));
  expect((await doubtsOf(config)).map(({ code }) => code)).toContain(26171);
  await servers[name].sql("ALTER TABLE m.t DROP FOREIGN KEY f");
  expect(await isNamed()).toBe(false);
});
