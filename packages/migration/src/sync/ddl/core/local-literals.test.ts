import { expect, test } from "vitest";
import { localLiterals, withTimes } from "./local-literals.ts";

const find = (sql: string) => localLiterals(sql, { flavor: "mariadb", version: 101_100, sqlMode: "" });
const marked = (sql: string) => {
  const { literals } = find(sql);
  return withTimes(
    sql,
    literals,
    literals.map(() => "X"),
  );
};

test.each([
  ["ADD `A b` TIMESTAMP(3) NULL DEFAULT '2020-07-01 10:00:00.25' AFTER id", "ADD `A b` TIMESTAMP(3) NULL DEFAULT 'X.25' AFTER id", ["a b"]],
  [
    "(a TIMESTAMP DEFAULT \"2020-7-1\", b DATETIME DEFAULT '2020-07-01')",
    "(a TIMESTAMP DEFAULT 'X', b DATETIME DEFAULT '2020-07-01')",
    ["a"],
  ],
  ["CHANGE a timestamp TIMESTAMP NOT NULL DEFAULT '2020-07-01 10:00'", "CHANGE a timestamp TIMESTAMP NOT NULL DEFAULT 'X'", ["timestamp"]],
  ["(PARTITION p VALUES LESS THAN (UNIX_TIMESTAMP('2020-07-01')))", "(PARTITION p VALUES LESS THAN (UNIX_TIMESTAMP('X')))", []],
])("%s has local times", (sql, expected, columns) => {
  expect(marked(sql)).toBe(expected);
  expect(find(sql)).toMatchObject({ columns, hasAllBounds: true });
});

test.each([
  "ADD timestamp DATETIME DEFAULT '2020-07-01'",
  "ADD (a TIMESTAMP NULL) COMMENT 'x', ALTER b SET DEFAULT '2020-07-01'",
  "ADD a DATE CHECK (a AND timestamp NOT IN (1, 2)) DEFAULT '2020-07-01'",
  "ADD a TIMESTAMP DEFAULT '2020-07-01' ' 10:00'",
  "ADD a TIMESTAMP DEFAULT '2020-07-01 10:00:00+02:00'",
  "ADD a TIMESTAMP NULL COMMENT \"DEFAULT '2020-07-01'\" /* DEFAULT '2020-07-01' */",
  "ADD a BIGINT DEFAULT UNIX_TIMESTAMP('2020-07-01')",
])("%s has none", (sql) => {
  expect(find(sql)).toMatchObject({ literals: [], columns: [] });
});

test("a bound of another form is not covered", () => {
  expect(find("VALUES LESS THAN (UNIX_TIMESTAMP('2020-07-01' + INTERVAL 1 DAY))")).toMatchObject({ literals: [], hasAllBounds: false });
});
