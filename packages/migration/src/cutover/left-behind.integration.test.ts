import { expect, test } from "vitest";
import { readCatalog } from "../compare/catalog.ts";
import { scopeOfSchemas } from "../compare/core/scope.ts";
import { createServers } from "../compare/servers.ts";
import { prepare } from "../sync/testing/history.ts";
import { mariadb, other, useLeanServers } from "../sync/testing/lean-servers.ts";
import { never, world } from "../sync/testing/running-unit.ts";
import { unselectedTables } from "./left-behind.ts";

useLeanServers("mariadb", "other");

test("a table created during a cutover is left behind only if the task's filter says so", async () => {
  const usual = await prepare(mariadb, other, { copied: "CREATE TABLE t (a INT)", logged: "DO 0" });
  const blockAllowList = { doDbs: ["d"], ignoreDbs: [], doTables: [], ignoreTables: [{ schema: "d", table: "ignored" }] };
  await using servers = createServers(world, [usual.from], usual.to, 1);
  const pairings = await readCatalog({ servers, scopes: [scopeOfSchemas(["d"])], keysOnly: false }, new Map(), never);
  await mariadb.sql("CREATE TABLE d.ignored (a INT); CREATE TABLE d.late (a INT)");
  expect(await unselectedTables(servers, [{ ...usual, blockAllowList }], pairings, never)).toBe("`d`.`ignored`");
});
