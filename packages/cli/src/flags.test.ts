import { expect, test } from "vitest";
import { numberFlag } from "./flags.ts";

test("a number must be in range, and whole unless fractions are allowed", () => {
  const bounds = { byDefault: 1, min: 0.01, max: 100 };
  expect(numberFlag("scale", "0.05", { ...bounds, takesFractions: true })).toBe(0.05);
  expect(numberFlag("runs", undefined, bounds)).toBe(1);
  for (const text of ["0.05", "", "x", "101"]) expect(() => numberFlag("runs", text, bounds)).toThrow("--runs must be a whole number");
  expect(() => numberFlag("scale", "NaN", { ...bounds, takesFractions: true })).toThrow("--scale must be a number");
});
