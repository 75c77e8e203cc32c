import { expect, test } from "vitest";
import { dmErrors } from "./errors.ts";
import { blockingNames, checkedAccept, findingName } from "./findings.ts";

const filled = dmErrors.targetNotEmpty(["`shop`.`item`"]);

test.each([
  [filled, "26113:shop.item"],
  [dmErrors.targetTrigger(["vat", "`a``b`.`c d`"]), "26112:a`b.c d"],
  [dmErrors.zoneDependentColumn(["`shop`.`item`.`day`"]), "26101:shop.item"],
  [dmErrors.tablesMissed(["without SELECT on `shop`.*"]), "26173:shop"],
  [dmErrors.missedInstruction(["bin.000001:4"]), "36196"],
])("a finding is named by its code and its table: %#", (finding, name) => {
  expect(findingName(finding)).toBe(name);
  expect(blockingNames([finding], checkedAccept([name]))).toEqual([]);
});

test.each([
  ["26113", true],
  ["26113:`shop`.`item`", true],
  ["26113:shop.items", false],
  ["26113:shop", false],
  ["26112", false],
  ["26112:shop.item", false],
])("%s accepts the rows in shop.item: %s", (entry, accepts) => {
  expect(blockingNames([filled], [entry])).toEqual(accepts ? [] : ["26113:shop.item"]);
});

test("a note never blocks, and a code that nobody has classed does", () => {
  const findings = [dmErrors.note(["no key"]), dmErrors.nearestCollation(["a", "b"]), { code: 36999, detail: "new" }];
  expect(blockingNames(findings)).toEqual(["36999"]);
});

test.each(["all", "*", "", "2611", "26113:", "shop.item"])("%j is no name of a finding", (entry) => {
  expect(() => checkedAccept([entry])).toThrow("code=26176");
});
