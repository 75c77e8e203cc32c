import { expect, test } from "vitest";
import { counterAlter, isCounterAlter } from "./own-alter-text.ts";

const table = { schema: "a`b", name: "注文" };

test("only defaults that are numbers are set again", () => {
  const defaults = new Map<string, number | string>([
    ["lat", 51.507351],
    ["mood", "🙂"],
  ]);
  expect(counterAlter(table, 7n, defaults)).toBe("ALTER TABLE `a``b`.`注文` AUTO_INCREMENT = 7, ALTER COLUMN `lat` SET DEFAULT 51.507351");
});

test.each([0.1, -1.234567e-9, 3.4e38])("the ALTER of a counter is recognized with a default of %s", (value) => {
  expect(isCounterAlter(counterAlter(table, 2n ** 63n, new Map([["a`", value]])))).toBe(true);
});

test("an ALTER that does more is not", () => {
  expect(isCounterAlter(`${counterAlter(table, 7n, null)}, DROP COLUMN \`a\``)).toBe(false);
});
