import { type ColumnDefinition, parseCreateTable } from "@skein/mysql";
import { expect, test } from "vitest";
import { changesValue } from "./converted-values.ts";

const column = (type: string) =>
  parseCreateTable(`CREATE TABLE t (a ${type}) DEFAULT CHARSET=utf8mb4`, { flavor: "mariadb", schema: "s" }).columns[0] as ColumnDefinition;

test.each([
  ["DECIMAL(10,4)", "DECIMAL(10,2)", "1.2300", "1.2367"],
  ["DECIMAL(10,4)", "INT", "5.0000", "5.1000"],
  ["DATETIME(6)", "DATETIME", "2024-01-01 10:00:00.000000", "2024-01-01 10:00:00.700000"],
  ["DATETIME", "DATE", "2024-01-01 00:00:00", "2024-01-01 10:00:00"],
  ["DECIMAL(12,2)", "FLOAT", "-1999.90", "1234567.89"],
  ["BIGINT", "DOUBLE", 1_000_000, 9_007_199_254_740_993n],
  ["DOUBLE", "DOUBLE(9,2)", 1.25, 1.255],
  ["DOUBLE", "DOUBLE(16,4)", 0, 5.5e-17],
  ["FLOAT", "FLOAT(9,2)", 0.01, -1e-8],
  ["VARCHAR(9)", "INT", "70", "007"],
  ["VARCHAR(9)", "VARCHAR(3)", "ab ", "abc "],
  ["TEXT CHARSET utf8mb4", "VARCHAR(2)", "\xf0\x9f\x98\x80\n", "\xf0\x9f\x98\x80a\n"],
  ["VARCHAR(9) CHARSET utf16", "VARCHAR(2)", "\0a\0 ", "\0a\0 \0 "],
  ["TEXT", "TINYTEXT", `${"a".repeat(254)} `, `${"a".repeat(255)} `],
  ["VARCHAR(9)", "CHAR(9)", " a", "a "],
  ["VARCHAR(9) CHARSET utf16", "CHAR(9)", "\x20\x20", "\0a\0 "],
  ["VARBINARY(2)", "BINARY(2)", "ab", "a"],
  ["INT", "YEAR", 2005, 5],
  ["VARCHAR(9)", "YEAR", "0000", "0"],
  ["INT", "ENUM('5','2')", 2, 1],
  ["INT", "SET('5','2')", 2, 3],
  ["VARCHAR(9) CHARSET latin1", "ENUM('é','b')", "\xe9", "B"],
  ["VARCHAR(9)", "SET('a','b')", "b,a", "3"],
  ["ENUM('1','y')", "ENUM('x','y')", "y", "1"],
  ["SET('a','b')", "SET('A','b')", "b", "a,b"],
  ["VARCHAR(9)", "DECIMAL(5,2)", "0.500", "1.555"],
  ["VARCHAR(9)", "DECIMAL(5,2)", "7", "007"],
  ["VARCHAR(19)", "DATE", "2024-01-01 00:00:00", "2024-01-01 10:00:00"],
  ["VARCHAR(29)", "DATETIME(1)", "2024-01-01 10:00:00.50", "2024-01-01 10:00:00.55"],
  ["DATETIME", "TIME", null, "2024-01-01 10:00:00"],
  ["TIME", "DATETIME", null, "10:00:00"],
  ["DOUBLE", "FLOAT", 0.5, 1.23456789012],
])("what %s holds and %s would cut is reported", (source, target, kept, changed) => {
  const changes = changesValue(column(source), column(target));
  expect([null, kept, changed].map((value) => changes?.(value))).toEqual([false, false, true]);
  expect(changesValue(column(source), column(source))).toBeNull();
});
