import { parseCreateTable } from "@skein/mysql";
import { expect, test } from "vitest";
import { compileExpression } from "./compile.ts";
import { localTimeOf } from "./local-time.ts";
import { toText } from "./values.ts";

const table = parseCreateTable(
  "CREATE TABLE t (`rank` INT UNSIGNED, west VARCHAR(9) CHARSET latin1, east VARCHAR(9) CHARSET gbk, broken TEXT, stamp TIMESTAMP(3))",
  { schema: "d", flavor: "mariadb" },
);
const row = [0, "\xe9a", "\xb0\xa1", "{", "2024-07-01 22:30:00.250"];

function evaluate(text: string): string | null {
  compileExpression(text, null, localTimeOf(""));
  const value = compileExpression(text, table, localTimeOf("Europe/Berlin"))(row);
  return value === null ? null : toText(value);
}

test.each([
  ["rank = 0 AND 'rank' = CONCAT('ra', 'nk')", "1"],
  ["west = 'ÉA' AND LENGTH(west) = 2", "1"],
  ["east = '啊'", "1"],
  ["east COLLATE gbk_bin", "啊"],
  ["broken->'$.a'", null],
  ["JSON_VALUE(broken, '$.a')", null],
  ["UNIX_TIMESTAMP(stamp)", "1719873000.250"],
  ["(rank, 1, 2) <= (0, 1, 2)", "1"],
])("%s is %j", (text, expected) => {
  expect(evaluate(text)).toBe(expected);
});

test.each([
  ["rank - 1 < 0", "out of range"],
  ["rank IN (SELECT 1)", "subqueries"],
  [`${"CASE ".repeat(20)}rank${" WHEN 1 THEN 1 WHEN 2 THEN 2 END".repeat(20)}`, "too complex"],
])("refusal %#", (text, part) => {
  expect(() => evaluate(text)).toThrow(part);
});
