import { expect, test } from "vitest";
import { sharedSnapshots, snapshotGroups, type TableFacts } from "./snapshot-groups.ts";

const table = (name: string, from: readonly string[] = [], more: Partial<TableFacts> = {}): TableFacts => {
  const [schema = "", own = ""] = name.split(".");
  const carriedFrom = from.map((other) => ({ schema: other.split(".")[0] as string, table: other.split(".")[1] as string }));
  return { schema, table: own, isAlone: false, carriedFrom, bytes: 10, ...more };
};
const names = (groups: readonly (readonly TableFacts[])[]) => groups.map((group) => group.map((one) => `${one.schema}.${one.table}`));

test("tables joined by cascading keys form one group, across schemas and through tables that are not copied", () => {
  const groups = snapshotGroups([
    table("a.free"),
    table("a.club"),
    table("b.member", ["a.Club"]),
    table("a.fee", ["b.member"]),
    table("a.tree", ["a.tree"]),
    table("a.keyless", [], { isAlone: true }),
    table("c.left", ["x.filtered"]),
    table("c.right", ["x.filtered"]),
    table("a.other"),
  ]);
  expect(names(groups)).toEqual([["a.club", "b.member", "a.fee"], ["a.tree"], ["a.keyless"], ["c.left", "c.right"]]);
});

test("small groups share a snapshot, a large one has its own", () => {
  const groups = [["a.a", "a.b"], ["a.c"], ["a.large"], ["a.d"]].map((group) =>
    group.map((name) => table(name, [], name === "a.large" ? { bytes: 100 } : {})),
  );
  expect(names(sharedSnapshots(groups, 30))).toEqual([["a.a", "a.b", "a.c"], ["a.large"], ["a.d"]]);
  expect(sharedSnapshots([], 30)).toEqual([]);
});
