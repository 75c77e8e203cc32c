import { parseStatements } from "@skein/mysql";
import { expect, test } from "vitest";
import { reusesColumnName } from "./reused-names.ts";

test.each([
  ["CHANGE a b INT, CHANGE B A INT FIRST", true],
  ["DROP b, RENAME COLUMN a TO b, ADD a INT FIRST", true],
  ["CHANGE a A BIGINT", false],
  ["RENAME COLUMN a TO c, ADD d INT", false],
])("%s hands a name on: %s", (changes, expected) => {
  expect(parseStatements(`ALTER TABLE t ${changes}`, { flavor: "mariadb" }).some(reusesColumnName)).toBe(expected);
});
