import { expect, test } from "vitest";
import { presentChanges } from "./present-rows.ts";

const now = "2038-01-19 03:14:07.999999";
const then = "2026-12-19 18:24:56.150079";

test("only the current rows of a system-versioned table count, and ending a row's period deletes it", () => {
  expect(
    presentChanges(
      {
        action: "insert",
        rows: [
          [1, now],
          [1, then],
        ],
      },
      1,
    ),
  ).toEqual([{ action: "insert", rows: [[1, now]] }]);
  expect(presentChanges({ action: "delete", rows: [[1, then]] }, 1)).toEqual([{ action: "delete", rows: [] }]);
  const rows = [
    [1, now],
    [2, now],
    [3, now],
    [3, then],
    [4, now],
    [4, then],
    [5, then],
    [5, then],
    [6, now],
    [7, "2106-02-07 06:28:15.999999"],
  ];
  expect(presentChanges({ action: "update", rows }, 1)).toEqual([
    { action: "update", rows: rows.slice(0, 2) },
    { action: "delete", rows: [rows[2], rows[4]] },
    { action: "update", rows: rows.slice(8) },
  ]);
});
