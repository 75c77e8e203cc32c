import { parseCreateTable, type TableDefinition, type TableMap } from "@skein/mysql";
import { expect, test } from "vitest";
import type { PlanColumn } from "../../rows/core/plan-column.ts";
import { planTable } from "../../rows/core/table-plan.ts";
import { firstStructure, withFoundCharsets, withLoggedCharsets, withSourceCharsets } from "./first-structure.ts";

const table = (columns: string) => parseCreateTable(`CREATE TABLE t (${columns})`, { flavor: "mariadb", schema: "s" });
const old = table("id INT, a INT, b INT");
const moved = table("id INT, b INT, a INT");

function mapOf(names: readonly (string | null)[]): TableMap {
  const column = { type: 3, meta: 0, nullable: true, unsigned: null, collation: null, members: null, visible: null };
  return { tableId: 1, schema: "s", table: "t", columns: names.map((name) => ({ ...column, name })), primaryKey: null, fingerprint: "" };
}
const unnamed = mapOf([null, null, null]);

test.each([
  ["the source's, when it was not changed since", unnamed, 100, 50, old, moved],
  ["the source's, when the target's says the same", unnamed, 100, 150, moved, moved],
  ["the source's, when the target has another number of columns", unnamed, 100, 150, table("id INT"), moved],
  ["none, when both would fit and the source's was changed since", unnamed, 100, 150, old, null],
  ["that with the logged names", mapOf(["id", "a", "b"]), 100, 150, old, old],
  ["none, when neither has the logged names", mapOf(["id", "x", "y"]), 100, 50, old, null],
])("the structure of logged rows is %s", (_name, map, loggedSeconds, sinceSeconds, target, expected) => {
  expect(firstStructure({ map, loggedSeconds, present: { definition: moved, sinceSeconds }, target })).toEqual(expected);
});

test("members of an ENUM count, too", () => {
  const present = { definition: table("e ENUM('a','x','b')"), sinceSeconds: 150 };
  const map = mapOf([null]);
  expect(firstStructure({ map, loggedSeconds: 100, present, target: table("e ENUM('a','b')") })).toBeNull();
  expect(firstStructure({ map, loggedSeconds: 100, present, target: table("e ENUM('a','x','b','c')") })).toBe(present.definition);
});

test("text columns use the charset from the source's column or from the binlog", () => {
  const target = table("id INT, v VARCHAR(9) CHARACTER SET utf8mb4");
  const present = table("v VARCHAR(9) CHARACTER SET latin1, id INT");
  const charsetOf = (definition: TableDefinition) => definition.columns[1]?.type.charset;
  expect(charsetOf(withSourceCharsets(target, present))).toBe("latin1");
  const map = mapOf(["id", "v"]);
  const logged = { ...map, columns: map.columns.map((column, at) => ({ ...column, collation: at === 1 ? 8 : null })) };
  expect(charsetOf(withLoggedCharsets(target, logged))).toBe("latin1");
  expect(withLoggedCharsets(target, map)).toBe(target);
  const unknown = withSourceCharsets(target, null);
  expect([charsetOf(unknown), charsetOf(withLoggedCharsets(unknown, logged)), charsetOf(withFoundCharsets(unknown, present))]).toEqual([
    undefined,
    "latin1",
    "latin1",
  ]);
  const { literal } = planTable(unknown, target).columns[1] as PlanColumn;
  expect(literal("cafe")).toBe("'cafe'");
  expect(() => literal("caf\xe9")).toThrow(expect.objectContaining({ code: 36106 }));
});

test("a charset that the source's table got since is not that of the rows", () => {
  const own = table("id INT, v VARCHAR(9) CHARACTER SET utf8mb4, w VARCHAR(9) CHARACTER SET latin1");
  const target = table("id INT, v VARCHAR(9) CHARACTER SET latin1, w VARCHAR(9) CHARACTER SET latin1");
  const charsets = (loggedSeconds: number) => {
    const present = { definition: own, sinceSeconds: 100 };
    const map = mapOf([null, null, null]);
    const columns = map.columns.map((column, at) => (at === 0 ? column : { ...column, type: 15, meta: 36 }));
    return firstStructure({ map: { ...map, columns }, loggedSeconds, present, target })?.columns.map(({ type }) => type.charset);
  };
  expect(charsets(150)).toEqual([undefined, "utf8mb4", "latin1"]);
  expect(charsets(50)).toEqual([undefined, undefined, "latin1"]);
});
