import { expect, test } from "vitest";
import { missedByCascades } from "./missed-cascades.ts";

const rules: Readonly<Record<string, string>> = { ">": "CASCADE", "~": "SET NULL", "|": "RESTRICT" };

test.each([
  ["a>b b>c", ""],
  ["a>b a>b", ""],
  ["a>b a>b b>c", "b"],
  ["a>b a~b b>c", "b"],
  ["a>b a|b b>c", ""],
  ["a~b a~b b>c", ""],
  ["a>c b>c c>d", ""],
  ["a>b a>c b>c c>d", "c"],
  ["a>b b>b", ""],
  ["a>a a>b", "a"],
  ["a>b b~a", "a"],
])("of the keys %s, the server may miss rows of [%s]", (keys, tables) => {
  const links = keys.split(" ").map((key) => ({ parent: key.charAt(0), onDelete: rules[key.charAt(1)], child: key.charAt(2) }));
  expect([...missedByCascades(links)].join()).toBe(tables);
});
