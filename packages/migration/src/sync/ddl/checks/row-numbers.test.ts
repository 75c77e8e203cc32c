import { expect, test } from "vitest";
import { haveChangedPlaces } from "./row-numbers.ts";

const rows = (...contents: readonly string[]) => contents.map((sum, index) => [String(index + 1), sum]);

test.each([
  ["the same rows", rows("a", "b", "b"), rows("a", "b", "b"), false],
  ["a row that was changed since", rows("a", "b", "c"), rows("a", "z", "c"), false],
  ["rows that changed places", rows("b", "a", "c"), rows("a", "b", "c"), true],
  ["rows that changed places, one of them changed since", rows("b", "c", "a"), rows("a", "z", "c"), true],
  ["a row that is gone since", rows("a", "b"), rows("a"), false],
] as const)("%s: %o, %o", (_name, here, there, expected) => {
  expect(haveChangedPlaces(here, there)).toBe(expected);
});
