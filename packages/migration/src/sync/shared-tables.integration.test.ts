/** Statements of one source table or schema that would remove the rows of another in the target. */
import { type DatabaseServer, startMariadb } from "@skein/servers";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { RouteRule, SubtaskConfig } from "../config/subtask-config.ts";
import { catchUp, prepare } from "./testing/history.ts";
import { world } from "./testing/running-unit.ts";

const servers = new AsyncDisposableStack();
let source: DatabaseServer;
let target: DatabaseServer;
beforeAll(async () => {
  const own = (server: DatabaseServer) => servers.use(server);
  [source, target] = await Promise.all([startMariadb(world).then(own), startMariadb(world).then(own)]);
});
afterAll(() => servers.disposeAsync());

const plain = { tablePattern: "", targetSchema: "d", targetTable: "", extractTable: null, extractSchema: null, extractSource: null };
const intoD: RouteRule = { ...plain, schemaPattern: "e" };
const merged: RouteRule = { ...plain, schemaPattern: "e", tablePattern: "u", targetTable: "t" };

/** `d.t` and `d.kept` are in both servers; `e.u` appears in the source, and then `logged` runs. */
async function replicate(logged: string, change: Partial<SubtaskConfig>): Promise<void> {
  await Promise.all([source, target].map((server) => server.sql("DROP DATABASE IF EXISTS e")));
  const config = await prepare(source, target, {
    copied: "CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (1); CREATE TABLE kept LIKE t",
    logged: `CREATE DATABASE e; CREATE TABLE e.u (id INT PRIMARY KEY); INSERT INTO e.u VALUES (2); ${logged}`,
  });
  await catchUp({ ...config, ...change });
}

test.each(["TRUNCATE e.u", "DROP TABLE e.u", "RENAME TABLE e.u TO e.old"])("%s stops the task if the table is merged", async (sql) => {
  await expect(replicate(sql, { routes: [merged] })).rejects.toMatchObject({ code: 36140 });
  expect(await target.sql("SELECT id FROM d.t WHERE id = 1")).toEqual([{ id: "1" }]);
});

test("a routed table that is not merged is emptied", async () => {
  await replicate("TRUNCATE e.u", { routes: [intoD] });
  expect(await target.sql("SELECT id FROM d.u")).toEqual([]);
});

test("DROP DATABASE stops the task if the target's schema has the tables of another", async () => {
  await expect(replicate("DROP DATABASE e", { routes: [intoD] })).rejects.toThrow(/code=36061.*would drop d, where \S+`kept` goes too/s);
});

test("DROP DATABASE stops the task if the target's schema has a table that is not migrated", async () => {
  const blockAllowList = { doDbs: [], ignoreDbs: [], doTables: [], ignoreTables: [{ schema: "d", table: "kept" }] };
  await expect(replicate("DROP DATABASE d", { blockAllowList })).rejects.toThrow(/`d`.`kept`, which the task does not migrate/);
});

test("DROP DATABASE drops a routed schema that has no other tables", async () => {
  await replicate("DROP DATABASE e", { routes: [{ ...intoD, targetSchema: "f" }] });
  expect(await target.sql("SHOW DATABASES LIKE 'f'")).toEqual([]);
});

test("tables that a table rule leaves in their schema, and those that it takes out, both get their schema", async () => {
  await target.sql("DROP DATABASE IF EXISTS g");
  const routes = [
    { ...merged, targetSchema: "g" },
    { ...merged, schemaPattern: "d", tablePattern: "late", targetSchema: "h" },
  ];
  await replicate(
    `USE e; CREATE TABLE stays LIKE u; INSERT INTO stays VALUES (3);
     USE d; ALTER TABLE t ADD v INT; DROP TABLE IF EXISTS late; CREATE TABLE late (id INT PRIMARY KEY); INSERT INTO late VALUES (4)`,
    { routes },
  );
  expect(await target.sql("SELECT g.t.id AS u, s.id AS stays, h.t.id AS late, d.t.v FROM g.t, e.stays s, h.t, d.t")).toEqual([
    { u: "2", stays: "3", late: "4", v: null },
  ]);
});
