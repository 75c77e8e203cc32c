import { expect, test } from "vitest";
import { encodingDifference, modeDifference } from "./session-differences.ts";

test.each([
  ["ORACLE", "g TEXT AS (CONCAT(s, 'x'))", true],
  ["ORACLE", "length INT", false],
  ["", "g TEXT AS (CONCAT(s, 'x'))", false],
  ["EMPTY_STRING_IS_NULL", "s TEXT DEFAULT ''", true],
  ["EMPTY_STRING_IS_NULL", "s TEXT COMMENT ''", false],
])("in mode '%s', translating %s changes it: %s", (sqlMode, column, differs) => {
  expect(modeDifference(`ALTER TABLE t ADD ${column}`, { flavor: "mariadb", sqlMode }) !== null).toBe(differs);
});

test.each([
  ["latin1", "b VARBINARY(9) DEFAULT 'é'", true],
  ["latin1", "s TEXT DEFAULT _latin1'é'", true],
  ["latin1", "b BLOB COMMENT 'é', ADD s TEXT DEFAULT 'é'", false],
  ["utf8", "b VARBINARY(9) DEFAULT 'é'", false],
] as const)("from %s, re-encoding %s changes it: %s", (encoding, column, differs) => {
  const sql = `ALTER TABLE t ADD ${column}`;
  expect(encodingDifference({ sql, sqlBytes: Buffer.from(sql, encoding) }, { flavor: "mariadb", sqlMode: "" }) !== null).toBe(differs);
});

test.each([
  [String.raw`c TEXT DEFAULT ('a\nb')`, true],
  [String.raw`c TEXT AS (CONCAT(LEFT(s, 1), 'a\nb'))`, true],
  [String.raw`c TEXT DEFAULT ('ab'), ADD e ENUM('a\nb') DEFAULT 'a\nb'`, false],
])("in MySQL's NO_BACKSLASH_ESCAPES mode, %s differs: %s", (column, differs) => {
  expect(modeDifference(`ALTER TABLE t ADD ${column}`, { flavor: "mysql", sqlMode: "NO_BACKSLASH_ESCAPES" }) !== null).toBe(differs);
});
