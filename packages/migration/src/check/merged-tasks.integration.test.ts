import { type DatabaseServer, startMariadb } from "@skein/servers";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { RouteRule, SubtaskConfig } from "../config/subtask-config.ts";
import { prepare } from "../sync/testing/history.ts";
import { world } from "../sync/testing/running-unit.ts";
import { checkTask } from "./check-task.ts";

const servers = new AsyncDisposableStack();
let source: DatabaseServer;
let target: DatabaseServer;
beforeAll(async () => {
  const own = (server: DatabaseServer) => servers.use(server);
  [source, target] = await Promise.all([startMariadb(world).then(own), startMariadb(world).then(own)]);
});
afterAll(() => servers.disposeAsync());

const plain = { tablePattern: "", targetSchema: "d", targetTable: "", extractTable: null, extractSchema: null, extractSource: null };
const merged: RouteRule = { ...plain, schemaPattern: "e", tablePattern: "u", targetTable: "t" };

test("the precheck names another task that writes to the same table from another one", async () => {
  const first = await prepare(source, target, { copied: "CREATE TABLE t (id INT PRIMARY KEY)", logged: "INSERT t VALUES (1)" });
  const second = { ...first, name: "second", sourceId: "other" };
  const check = async (started: readonly SubtaskConfig[]) => JSON.stringify((await checkTask(world, [second], { started })).report);
  expect(await check([first])).toContain("code=26154");
  expect(await check([])).not.toContain("code=26154");
  expect(await check([{ ...first, sourceId: "other" }])).not.toContain("code=26154");
  expect(await check([{ ...first, to: { ...first.to, host: "localhost" } }])).toContain("code=26154");
  const idle = { ...first, name: "idle" };
  expect(await check([idle])).toContain("code=26154");
  expect(await check([{ ...idle, to: { ...first.to, port: 1 } }])).not.toContain("code=26154");
  expect(await check([{ ...idle, from: { ...idle.from, user: "nobody" } }])).not.toContain("code=26154");
  const tenant = { ...first.blockAllowList, doDbs: ["e"] };
  expect(await check([{ ...first, name: "new", sourceId: "other", blockAllowList: tenant, routes: [merged] }])).toContain("code=26154");
});

test("the prechecks warn of another task that brings new tables to the same place", async () => {
  const usual = await prepare(source, target, { copied: "CREATE TABLE a (id INT PRIMARY KEY); CREATE TABLE b LIKE a", logged: "DO 0" });
  const listing = (key: "doTables" | "ignoreTables", table: string) => ({
    blockAllowList: { ...usual.blockAllowList, doDbs: ["d"], [key]: [{ schema: "d", table }] },
  });
  const own = { ...usual, name: "own", ...listing("ignoreTables", "b") };
  const codes = async (change: Partial<SubtaskConfig>, ofOwn: Partial<SubtaskConfig> = {}) => {
    const { text } = await checkTask(world, [{ ...own, ...ofOwn }], { started: [{ ...usual, name: "other", ...change }] });
    return text.match(/(?<=code=)261(?:20|54|70)/g) ?? [];
  };
  expect(await codes(listing("ignoreTables", "a"))).toEqual(["26170"]);
  expect(await codes({ ...listing("ignoreTables", "a"), sourceId: "other" })).toEqual(["26170"]);
  expect(await codes(listing("doTables", "b"))).toEqual([]);
  expect(await codes({ ...listing("ignoreTables", "a"), routes: [{ ...plain, schemaPattern: "d", targetSchema: "e" }] })).toEqual([]);
  const routes = [{ ...merged, schemaPattern: "d", tablePattern: "o_*" }];
  expect(await codes({ ...listing("doTables", "b"), sourceId: "other", routes }, { routes })).toEqual(["26154"]);
});
