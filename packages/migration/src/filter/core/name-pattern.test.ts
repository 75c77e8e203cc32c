import { expect, test } from "vitest";
import { compilePattern } from "./name-pattern.ts";

test.each([
  ["İller", "iller"],
  ["?ller", "İller"],
  ["ΟΔΟΣ", "οδοσ"],
  ["ΟΔΟΣ", "οδος"],
  ["ΟΔΟΣ*", "ΟΔΟΣΑ"],
  ["straße", "STRAẞE"],
])("%s matches %s when case is ignored", (pattern, name) => {
  expect(compilePattern(pattern, false).matches(name)).toBe(true);
});
