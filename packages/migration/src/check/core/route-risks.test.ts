import { expect, test } from "vitest";
import type { RouteRule } from "../../config/subtask-config.ts";
import { routeRisks } from "./route-risks.ts";

const plain = { tablePattern: "", targetTable: "", extractTable: null, extractSchema: null, extractSource: null };
const to = (schemaPattern: string, targetSchema: string): RouteRule => ({ ...plain, schemaPattern, targetSchema });
const risks = (routes: RouteRule[], ...names: string[]) =>
  routeRisks(
    { routes, caseSensitive: false, sourceId: "east-1" },
    names.map((name) => ({ schema: name.split(".")[0] ?? "", table: name.split(".")[1] ?? "" })),
  );

test.each([
  ["an exception after the general rule", [to("shop_*", "shop"), to("shop_old", "archive")], 1],
  ["rules that overlap in part", [to("shop_*", "shop"), to("~_old$", "archive")], 1],
  ["one pattern with two targets", [to("shop_old", "shop"), to("shop_old", "archive")], 1],
  ["an exception before the general rule", [to("shop_old", "archive"), to("shop_*", "shop")], 0],
  ["rules with one target", [to("shop_*", "shop"), to("shop_old", "shop")], 0],
  ["a table rule beside a schema rule", [{ ...to("shop_*", "shop"), tablePattern: "t" }, to("shop_old", "archive")], 0],
])("schema routes: %s", (_name, routes, count) => {
  expect(risks(routes, "shop_1.t", "shop_old.t", "crm_old.t")).toEqual(
    Array.from({ length: count }, () => expect.stringContaining("both match shop_old, which goes to shop;")),
  );
});

test.each([
  [String.raw`t_(\d+)`, "s.t_eu", /does not match for `s`.`t_eu`, whose rows get an empty origin/],
  [String.raw`t_(\d+)`, "s.T_3", /does not match for `s`.`T_3`/],
  [String.raw`t_(\d+)_(\d+)`, "s.t_2025_01", /gives `s`.`t_2025_01` the value "2025": only the first group/],
  [String.raw`t_(\d+)(?:_\d+)?`, "s.t_2025_01", /^$/],
  [String.raw`t_(\d+)`, "s.other", /^$/],
])("extract-table %s of %s", (regexp, name, expected) => {
  const rule = { ...to("s", "s"), tablePattern: "t_*", extractTable: { regexp, column: "origin" } };
  expect(risks([rule], name).join("\n")).toMatch(expected);
});

test.each([
  ["~^(shop)$", "$1_new", 1],
  ["~^(shop)$", String.raw`new_\1`, 1],
  ["shop*", "new_*", 1],
  ["shop", "$1_new", 0],
  ["~^(shop)$", "new$", 0],
])("a route from %s to %s gives %i warnings of a name that is taken literally", (pattern, target, count) => {
  expect(risks([to(pattern, target)], "shop.t")).toEqual(Array(count).fill(expect.stringContaining(`"${target}" is taken literally`)));
});
