import { expect, test } from "vitest";
import { Omissions } from "./omissions.ts";

function setUp() {
  const saved: string[] = [];
  const target = {
    query: async () => ({ columns: [], rows: [] }),
    ensure: async () => {},
    transaction: async (statements: readonly string[]) => {
      saved.push(...statements);
      return [];
    },
  };
  const omissions = new Omissions(target, { metaSchema: "dm_meta", name: "t", sourceId: "s" });
  return { omissions, saved, save: () => omissions.save(new AbortController().signal) };
}

test("filtered rows store their table once, and each statement stores it again", async () => {
  const { omissions, saved, save } = setUp();
  for (let turn = 0; turn < 3; turn++) {
    omissions.noteFilteredRows({ schema: "d", name: "rows" });
    omissions.note({ schema: "d", name: "skipped" }, "operator");
    await save();
  }
  expect(saved.map((sql) => /`d`\.`(\w+)`/.exec(sql)?.[1])).toEqual(["rows", "skipped", "skipped", "skipped"]);
});

test("ever new names end in one record for their schema, which covers them all", async () => {
  const { omissions, saved, save } = setUp();
  for (let number = 0; number < 12_000; number++) omissions.noteFilteredRows({ schema: "d", name: `t${number}` });
  await save();
  expect(saved).toHaveLength(10_001);
  expect(["d", "e"].map((schema) => omissions.causesOf({ schema, name: "t11999" }))).toEqual([["filter"], []]);
});
