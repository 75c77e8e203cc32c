import { describe, expect, test } from "vitest";
import { createOnlineTables, defaultShadowRules, defaultTrashRules, OnlineDdl } from "./online-ddl.ts";

const tables = createOnlineTables(defaultShadowRules, defaultTrashRules);
const alter = { kind: "alter", schema: "s", table: "_t_gho", sqlOnReal: "ALTER TABLE `s`.`t` ADD COLUMN `c` int" } as const;
const swap = { kind: "rename", schema: "s", table: "_t_gho", toSchema: "s", toTable: "t", sql: "…" } as const;

test("classifies real, shadow and trash tables by name", () => {
  expect(tables.classify("_t_new")).toEqual({ kind: "shadow", realTable: "t" });
  expect(tables.classify("_t_del")).toEqual({ kind: "trash", realTable: "t" });
  expect(tables.classify("t_new")).toEqual({ kind: "real", realTable: "t_new" });
  expect(() => createOnlineTables(["^_(.+)_(new|gho)$"], [])).toThrow("[code=20048:");
});

describe("a run of a tool", () => {
  test("is seen by gh-ost's signature, and by pt's trigger on the real table; a name alone is not enough", () => {
    const online = new OnlineDdl(tables, []);
    expect(online.isToolTable("s", "_t_new")).toBe(false);
    expect(online.begin("s", "items")).toBeNull();
    expect(online.begin("s", "_t_ghc")).toEqual({ ghostSchema: "s", ghostTable: "_t_ghc", ddls: [] });
    expect(["_t_ghc", "_t_gho", "_t_old", "t"].map((name) => online.isToolTable("s", name))).toEqual([true, false, false, false]);
    expect(online.isToolTable("other", "_t_ghc")).toBe(false);

    expect(online.guess("s", "_u_new", null)).toMatchObject({ isGuess: true, ddls: [] });
    expect(online.guess("s", "_u_new", "x")).toMatchObject({ isGuess: true, ddls: ["x"] });
    expect(online.isToolTable("s", "_u_new")).toBe(false);
    expect(online.guesses("s", "u").map(({ ghostTable }) => ghostTable)).toEqual(["_u_new"]);
    expect(online.confirm("s", "_u_new")).toEqual({ ghostSchema: "s", ghostTable: "_u_new", ddls: ["x"] });
    expect(online.isToolTable("s", "_u_new")).toBe(true);
    expect(online.isToolRename("s", "u", "_u_old")).toBe(true);
    expect(online.isToolRename("s", "t", "_t_old")).toBe(false);
  });

  test("brings the alter of the shadow to the real table when they are swapped", () => {
    const online = new OnlineDdl(tables, []);
    expect(online.handle({ kind: "create", schema: "s", table: "_t_gho" })).toMatchObject({ kind: "save", record: { ddls: [] } });
    expect(online.handle(alter)).toMatchObject({ kind: "save" });
    expect(online.handle(alter)).toMatchObject({ kind: "save", record: { ddls: [alter.sqlOnReal] } }); // read again after a restart
    expect(online.handle({ kind: "rename", schema: "s", table: "t", toSchema: "s", toTable: "_t_del", sql: "…" })).toMatchObject({
      kind: "save",
    });
    const action = online.handle(swap);
    expect(action).toMatchObject({ kind: "execute", ddls: [alter.sqlOnReal], realTable: "t" });
    if (action.kind === "execute") online.forget(action.record);
    expect(online.handle({ kind: "drop", schema: "s", table: "_t_del" })).toMatchObject({ kind: "forget" });
    expect(online.records).toEqual([]);
  });

  test("outlives a restart; a swap without what was saved is 36046", () => {
    const online = new OnlineDdl(tables, []);
    online.restore({ ghostSchema: "s", ghostTable: "_t_gho", ddls: ["x"] });
    expect(["_t_gho", "_t_ghc", "_t_old"].map((name) => online.isToolTable("s", name))).toEqual([true, false, false]);
    expect(online.handle(swap)).toMatchObject({ kind: "execute", ddls: ["x"] });
    expect(() => new OnlineDdl(tables, []).handle(swap)).toThrow("[code=36046:");
  });

  test("renames that make no sense are refused", () => {
    const online = new OnlineDdl(tables, []);
    expect(() => online.handle({ ...swap, table: "t", toTable: "_t_gho" })).toThrow("[code=36044:");
    expect(() => online.handle({ ...swap, toTable: "_u_new" })).toThrow("[code=36045:");
    const at = (table: string) => ({ schema: "s", table });
    const pair = (trash: string, shadow: string) => [
      { from: at("t"), to: at(trash) },
      { from: at(shadow), to: at("t") },
    ];
    expect(() => online.checkSwap(pair("_t_del", "t_copy"), "…")).toThrow("[code=20049:");
    expect(() => online.checkSwap(pair("t_before", "_t_gho"), "…")).toThrow("[code=20049:");
    online.checkSwap(pair("_t_del", "_t_gho"), "…");
  });
});
