import { parseCreateTable, type Row } from "@skein/mysql";
import { expect, test } from "vitest";
import { listCondition } from "./counted-rows.ts";
import { planTable } from "./table-plan.ts";

const limits = { statementRowsMax: 9, statementBytesMax: 1000, packetBytesMax: 100_000, multipleRows: true };

/** The part of the condition that the optimizer sees, unless that is the whole. */
function lookups(keys: string, rows: readonly Row[]): string | undefined {
  const table = parseCreateTable(`CREATE TABLE t (a INT, b INT, c VARBINARY(9), d BLOB, ${keys})`, { flavor: "mariadb", schema: "s" });
  const condition = listCondition({ plan: planTable(table, table), rows: rows.map((row) => ({ row, count: 1 })), limits });
  return /^(.*) AND IF\(/.exec(condition)?.[1];
}

const rows = [
  [7, 1, null, "x"],
  [7, 2, "", "y"],
  [7, 3, "", "z"],
];

test.each([
  ["KEY (a), KEY (b)", "`b` IN (1,2,3)"],
  ["KEY (a, b)", "`a` IN (7) AND `b` IN (1,2,3)"],
  ["KEY (c)", "(`c` IS NULL OR `c` IS NOT NULL AND `c` IN (''))"],
  ["KEY (a), KEY (d(9))", undefined],
])("rows are looked up in a table with %s by %s", (keys, expected) => {
  expect(lookups(keys, rows)).toBe(expected);
});

test("an index is searched by whole rows if its columns have too many combinations, and the first alone tells too little", () => {
  const many = Array.from({ length: 100 }, (_, at) => [at % 10, at, null, null]);
  expect(lookups("KEY (a, b)", many)).toBeUndefined();
  expect(lookups("KEY (b, a)", many)).toMatch(/^`b` IN \([\d,]+\)$/);
});
