import { parseCreateTable } from "@skein/mysql";
import { expect, test } from "vitest";
import type { Pairing } from "../../compare/catalog.ts";
import { emptyTableFilter, type SubtaskConfig } from "../../config/subtask-config.ts";
import { selectionOf } from "../../filter/core/table-selection.ts";
import { formerCollations, leftOutOnReturn, reverseSubtask, type Sides } from "./reverse-task.ts";

function wayBack(pairings: readonly Pairing[], sides: Partial<Sides>) {
  const empty = { inTarget: [], inSource: [], databases: [], withExtraRows: new Set<string>(), ignoresCase: { old: false, now: false } };
  return selectionOf(reverseSubtask({ name: "t" } as SubtaskConfig, pairings, { ...empty, ...sides }));
}

test("the way back leaves alone every table that is not migrated, on whichever side it is", () => {
  const old = (name: string) => ({ server: 0, schema: "shop", name });
  const now = (name: string) => ({ server: 1, schema: "store", name });
  const pairings = [{ id: "`store`.`orders`", sources: [old("ord")], target: now("orders") } as unknown as Pairing];
  const { filter } = wayBack(pairings, { inTarget: ["orders", "theirs"].map(now), inSource: ["ord", "history"].map(old) });
  expect(["orders", "theirs", "ord", "history", "later"].filter((name) => filter.tableAllowed("store", name))).toEqual(["orders", "later"]);
});

test("the way back leaves alone a sequence that the new side did not get, but not a table with filtered rows", () => {
  const [sequence, filtered] = [
    { server: 0, schema: "d", name: "s" },
    { server: 0, schema: "d", name: "f" },
  ];
  const pairings = [sequence, filtered].map(
    (place) => ({ id: `\`d\`.\`${place.name}\``, sources: [place], target: place, isSkipped: true }) as unknown as Pairing,
  );
  const { filter } = wayBack(pairings, { inTarget: [filtered], inSource: [sequence, filtered] });
  expect(["s", "f"].filter((name) => filter.tableAllowed("d", name))).toEqual(["f"]);
});

test("the way back covers a migrated database that has no tables yet", () => {
  const { filter, router } = wayBack([], { databases: [["store", "shop"]] });
  expect([filter.tableAllowed("store", "later"), filter.tableAllowed("other", "later")]).toEqual([true, false]);
  expect(router.route("store", "later")).toMatchObject({ schema: "shop", table: "later" });
});

test.each([
  ["has tables of its own", ["crm", "shop"]],
  ["has none", ["shop"]],
])("new tables return to a database that %s, although a route has moved another's table into it", (_, origins) => {
  const pairings = origins.map((schema) => {
    const name = `of_${schema}`;
    return { id: `\`crm\`.\`${name}\``, sources: [{ schema, name }], target: { schema: "crm", name } } as unknown as Pairing;
  });
  const databases = ["crm", "shop"].map((name) => [name, name] as const);
  const { router } = wayBack(pairings, { databases });
  expect(["notes", "of_shop"].map((table) => router.route("crm", table).schema)).toEqual(["crm", "shop"]);
});

test.each([
  ["User", "user"],
  ["İller", "iller"],
  ["ΟΔΟΣ", "οδοσ"],
])("the way back restores the capitals of %s, which the new side has dropped", (name, folded) => {
  const old = { server: 0, schema: "Shop", name };
  const pairings = [{ id: `\`Shop\`.\`${name}\``, sources: [old], target: { ...old, server: 1 } } as unknown as Pairing];
  const [inTarget, inSource] = [[{ server: 1, schema: "shop", name: folded }], [old, { ...old, name: "Log" }]];
  const { filter, router } = wayBack(pairings, { inTarget, inSource, ignoresCase: { old: false, now: true } });
  expect([folded, "log"].filter((each) => filter.tableAllowed("shop", each))).toEqual([folded]);
  expect(router.route("shop", folded)).toMatchObject({ schema: "Shop", table: name });
});

test("the way back leaves alone every spelling of a table that is not migrated, if the old side ignores case", () => {
  const place = (name: string) => ({ server: 0, schema: "d", name });
  const pairings = [{ id: "`d`.`Log`", sources: [place("x")], target: place("Log") } as unknown as Pairing];
  const inSource = ["x", "log", "audit", "ä.b"].map(place);
  const { filter } = wayBack(pairings, { inTarget: [place("Log")], inSource, ignoresCase: { old: true, now: false } });
  const names = ["Log", "log", "Audit", "Audits", "Ä.B", "ä_b"];
  expect(names.filter((name) => filter.tableAllowed("d", name))).toEqual(["Log", "Audits", "ä_b"]);
});

test("a return names the new tables that the task's list leaves out", () => {
  const blockAllowList = { ...emptyTableFilter, doTables: [{ schema: "shop", table: "orders" }] };
  const forward = { name: "t", metaSchema: "dm_meta", sourceId: "s", caseSensitive: false, routes: [], blockAllowList };
  const pairings = ["orders", "notes"].map((name) => ({ id: name, target: { schema: "shop", name } }) as unknown as Pairing);
  expect(leftOutOnReturn(forward, pairings)).toEqual(["notes"]);
});

const tableWith = (collation: string) =>
  parseCreateTable(`CREATE TABLE t (s VARCHAR(9)) CHARSET utf8mb4 COLLATE utf8mb4_${collation}`, { flavor: "mariadb", schema: "s" });

test.each([
  [["uca1400_ai_ci"], "0900_ai_ci", ["utf8mb4_uca1400_ai_ci"]],
  [["uca1400_ai_ci", "uca1400_nopad_ai_ci", "uca1400_nopad_ai_ci"], "0900_ai_ci", ["utf8mb4_uca1400_nopad_ai_ci", "utf8mb4_uca1400_ai_ci"]],
  [["uca1400_ai_ci"], "uca1400_ai_ci", undefined],
  [["0900_ai_ci"], "0900_ai_ci", undefined],
])("tables with %s on the old side and %s on the new one give the way back %s", (old, now, former) => {
  expect(formerCollations(old.map((collation) => [tableWith(collation), tableWith(now)]))).toEqual(former);
});
