import { parseCreateTable } from "@skein/mysql";
import { expect, test } from "vitest";
import type { Pairing } from "../../compare/catalog.ts";
import { emptyTableFilter, type SubtaskConfig } from "../../config/subtask-config.ts";
import { selectionOf } from "../../filter/core/table-selection.ts";
import { formerCollations, leftOutOnReturn, reverseSubtask } from "./reverse-task.ts";

test("the way back leaves alone every table that is not migrated, on whichever side it is", () => {
  const old = (name: string) => ({ server: 0, schema: "shop", name });
  const now = (name: string) => ({ server: 1, schema: "store", name });
  const pairings = [{ id: "`store`.`orders`", sources: [old("ord")], target: now("orders") } as unknown as Pairing];
  const back = reverseSubtask({ name: "t" } as SubtaskConfig, pairings, ["orders", "theirs"].map(now), ["ord", "history"].map(old), []);
  const { filter } = selectionOf(back);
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
  const { filter } = selectionOf(reverseSubtask({ name: "t" } as SubtaskConfig, pairings, [filtered], [sequence, filtered], []));
  expect(["s", "f"].filter((name) => filter.tableAllowed("d", name))).toEqual(["f"]);
});

test("the way back covers a migrated database that has no tables yet", () => {
  const { filter, router } = selectionOf(reverseSubtask({ name: "t" } as SubtaskConfig, [], [], [], [["store", "shop"]]));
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
  const { router } = selectionOf(reverseSubtask({ name: "t" } as SubtaskConfig, pairings, [], [], databases));
  expect(["notes", "of_shop"].map((table) => router.route("crm", table).schema)).toEqual(["crm", "shop"]);
});

test("the way back restores the capitals that the new side has dropped", () => {
  const old = { server: 0, schema: "Shop", name: "User" };
  const pairings = [{ id: "`Shop`.`User`", sources: [old], target: { ...old, server: 1 } } as unknown as Pairing];
  const [inTarget, inSource] = [[{ server: 1, schema: "shop", name: "user" }], [old, { ...old, name: "Log" }]];
  const { filter, router } = selectionOf(
    reverseSubtask({ name: "t" } as SubtaskConfig, pairings, inTarget, inSource, [], { old: false, now: true }),
  );
  expect(["user", "log"].filter((name) => filter.tableAllowed("shop", name))).toEqual(["user"]);
  expect(router.route("shop", "user")).toMatchObject({ schema: "Shop", table: "User" });
});

test("the way back leaves alone every spelling of a table that is not migrated, if the old side ignores case", () => {
  const place = (name: string) => ({ server: 0, schema: "d", name });
  const pairings = [{ id: "`d`.`Log`", sources: [place("x")], target: place("Log") } as unknown as Pairing];
  const inSource = ["x", "log", "audit", "ä.b"].map(place);
  const back = reverseSubtask({ name: "t" } as SubtaskConfig, pairings, [place("Log")], inSource, [], { old: true, now: false });
  const names = ["Log", "log", "Audit", "Audits", "Ä.B", "ä_b"];
  expect(names.filter((name) => selectionOf(back).filter.tableAllowed("d", name))).toEqual(["Log", "Audits", "ä_b"]);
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
