import { parseCreateTable } from "@skein/mysql";
import { expect, test } from "vitest";
import { missedCascadeRisks, paddedCascadeRisks } from "./missed-cascades.ts";

const rules: Readonly<Record<string, string>> = { ">": "CASCADE", "~": "SET NULL", "|": "RESTRICT" };

test.each([
  ["a>b a>b a>c", null],
  ["a~b a~b b>c", null],
  ["a|b b>c", null],
  ["a>b a>b b>c", "b"],
  ["a>b b>c c>d", "b, c"],
  ["a>a", "a"],
  ["a>b b~a", "b"],
  ["a>b b>c c>d d>e e>f f>g g>h h>i", "b, c, d, e, f and 2 more"],
])("of the keys %s, the warning names %s", (keys, tables) => {
  const links = keys.split(" ").map((key) => ({ parent: key.charAt(0), onDelete: rules[key.charAt(1)], child: key.charAt(2) }));
  expect(missedCascadeRisks(links)).toMatchObject(tables === null ? [] : [{ detail: expect.stringContaining(`rows of ${tables}, or`) }]);
});

test.each([
  ["CHAR", "VARCHAR", "ON UPDATE CASCADE", [26133]],
  ["CHAR", "VARCHAR", "ON DELETE CASCADE", []],
  ["CHAR", "CHAR", "ON UPDATE CASCADE", []],
  ["VARCHAR", "VARCHAR", "ON UPDATE CASCADE", []],
])("a %s parent of a %s child %s has the warnings %j", (parent, child, rule, codes) => {
  const tables = [
    `CREATE TABLE p (code ${parent}(6) PRIMARY KEY)`,
    `CREATE TABLE c (code ${child}(6), CONSTRAINT f FOREIGN KEY (code) REFERENCES p (code) ${rule})`,
  ].map((sql) => parseCreateTable(sql, { flavor: "mysql", schema: "s" }));
  expect(paddedCascadeRisks(tables).map(({ code }) => code)).toEqual(codes);
});
