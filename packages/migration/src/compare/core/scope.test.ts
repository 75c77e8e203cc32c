import { describe, expect, test } from "vitest";
import { testSubtask } from "../../testing/subtask.ts";
import { keptRowsOf } from "./kept-rows.ts";
import { scopeOfTask } from "./scope.ts";

const server = { host: "127.0.0.1", port: 3306, user: "u", password: "", family: "mysql" } as const;

describe.each([
  ["İL", "il"],
  ["ΟΔΟΣ", "οδοσ"],
])("a rule for %s concerns the table that a server stores as %s", (written, stored) => {
  test("so its filtered rows are not repaired", () => {
    const rule = {
      name: "e",
      schema: "d",
      table: written,
      insertValueExpr: "id > 1",
      updateOldValueExpr: "",
      updateNewValueExpr: "",
      deleteValueExpr: "",
    };
    const scope = scopeOfTask(testSubtask(server, server, { caseSensitive: false, expressionFilters: [rule] }));
    expect([stored, "other"].map((table) => scope.isFiltered("d", table))).toEqual([true, false]);
  });

  test("so the rows of a shard that is gone are not deleted", () => {
    const route = {
      schemaPattern: "d",
      tablePattern: "t_*",
      targetSchema: "d",
      targetTable: written,
      extractTable: null,
      extractSchema: null,
      extractSource: null,
    };
    const kept = keptRowsOf([testSubtask(server, server, { routes: [route] })], [], []);
    const reasons = [stored, "other"].map((name) => kept({ sources: [], target: { schema: "d", name } }));
    expect(reasons).toEqual(["they may be those of a shard that is gone", null]);
  });
});
