import { expect, test } from "vitest";
import { gapIn } from "./binlog-names.ts";

test.each([
  ["a.000001 a.000002 a.000003", "a.000001", null],
  ["a.000001 a.000004", "a.000001", ["a.000001", "a.000004"]],
  ["a.000001 a.000004", "a.000003", ["a.000001", "a.000004"]],
  ["a.000001 a.000004 a.000005", "a.000004", null],
  ["a.000003 a.000004", "a.000001", null],
  ["a.000001 b.000007", "a.000001", null],
  ["a.999999 a.1000000", "a.999999", null],
  ["a.000001 a.000004", "", null],
])("the gap in %s from %s on", (files, from, gap) => {
  expect(gapIn(files.split(" "), from)).toEqual(gap);
});
