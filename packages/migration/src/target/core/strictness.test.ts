import { type ColumnDefinition, parseCreateTable } from "@skein/mysql";
import { expect, test } from "vitest";
import { takesSameValues, valuesNotHeld } from "./strictness.ts";

const table = (columns: string) =>
  parseCreateTable(`CREATE TABLE t (${columns}) DEFAULT CHARSET=utf8mb4`, { flavor: "mariadb", schema: "s" });

test.each([
  ["a INT", "a INT", true],
  ["a INT", "a BIGINT", true],
  ["a INT", "a SMALLINT", false],
  ["a INT UNSIGNED", "a INT", false],
  ["a INT", "a INT NOT NULL", false],
  ["a INT NOT NULL", "a INT", true],
  ["a DECIMAL(10,2)", "a DECIMAL(12,4)", true],
  ["a DECIMAL(10,2)", "a DECIMAL(10,4)", false],
  ["a DATETIME(3)", "a DATETIME", false],
  ["a ENUM('x','y')", "a ENUM('x','y','z')", true],
  ["a ENUM('x','y')", "a ENUM('y','x')", false],
  ["a VARCHAR(20)", "a VARCHAR(10)", false],
  ["a VARCHAR(20) CHARACTER SET latin1", "a VARCHAR(20)", true],
  ["a VARCHAR(20)", "a VARCHAR(20) CHARACTER SET latin1", false],
  ["a VARCHAR(1000)", "a TINYTEXT", false],
  ["a VARCHAR(1000)", "a TEXT", true],
  ["a VARCHAR(20000)", "a TEXT", false],
  ["a TINYTEXT", "a TINYTEXT", true],
  ["a TINYTEXT CHARACTER SET latin1", "a TINYTEXT", false],
  ["a TINYTEXT CHARACTER SET latin1", "a TEXT", true],
  ["a TEXT CHARACTER SET latin1", "a TEXT", false],
  ["a LONGTEXT", "a LONGTEXT", true],
  ["a VARBINARY(1000)", "a TINYBLOB", false],
  ["a TINYBLOB", "a BLOB", true],
  ["a UUID", "a CHAR(36) CHARSET ascii", true],
  ["a UUID", "a CHAR(32)", false],
  ["a UUID", "a BINARY(16)", false],
  ["a INET6", "a VARCHAR(39)", true],
  ["a INT", "a INT, b INT", true],
  ["a INT", "a INT, b INT NOT NULL", false],
  ["a INT", "a INT, b INT NOT NULL DEFAULT 1", true],
  ["a INT, g INT", "a INT, g INT AS (a) STORED", false],
  ["a INT, g INT AS (a) STORED", "a INT, g INT AS (a) STORED", true],
])("every value of %s fits %s unchanged: %s", (source, target, expected) => {
  expect(takesSameValues(table(source), table(target))).toBe(expected);
});

test("MariaDB holds only vectors with all the dimensions of their column", () => {
  const column = table("v VECTOR(3)").columns[0] as ColumnDefinition;
  const values = valuesNotHeld(column, column, "mariadb");
  expect([8, 12].map((bytes) => values?.has("?".repeat(bytes)))).toEqual([true, false]);
});
