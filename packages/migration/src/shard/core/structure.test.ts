import { type ColumnDefinition, parseCreateTable } from "@skein/mysql";
import { expect, test } from "vitest";
import { fillsAlike } from "./structure.ts";

test.each([
  ["0.1", false],
  ["0.5", true],
  ["NULL", true],
])("a FLOAT and a DOUBLE with the default %s fill rows alike: %s", (value, expected) => {
  const sql = `CREATE TABLE t (a FLOAT DEFAULT ${value}, b DOUBLE DEFAULT ${value})`;
  const [float, double] = parseCreateTable(sql, { flavor: "mariadb", schema: "s" }).columns;
  expect(fillsAlike(float as ColumnDefinition, double as ColumnDefinition)).toBe(expected);
});
