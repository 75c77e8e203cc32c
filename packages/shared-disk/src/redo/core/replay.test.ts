import { expect, test } from "vitest";
import { type Cell, cellsBytes, linkCell } from "../../pages/page.ts";
import { encodePackage, headOf, recordsOf } from "./packages.ts";
import { applyRecords, encodeRecord } from "./records.ts";
import { mustRestore, planReplay, type ReplayedLog } from "./replay.ts";

const pageOf = (lsn: number, cells: readonly Cell[] = []) => ({ lsn, cells, bytes: cellsBytes(cells) });
const logOf = (checkpointLsn: number, lsnByPage: Record<number, number>): ReplayedLog => ({
  checkpointLsn,
  pages: new Map(Object.entries(lsnByPage).map(([id, lsn]) => [Number(id), pageOf(lsn)])),
});

test("each page gets its newest version from any log, and may be outdated only if another log was freed later", () => {
  const { lsn, images } = planReplay([logOf(30, { 1: 31, 2: 25 }), logOf(10, { 1: 12, 2: 35, 3: 20 }), logOf(0, {})]);
  expect(lsn).toBe(35);
  expect([...images].map(([id, { page, mayBeOutdated }]) => [id, page.lsn, mayBeOutdated])).toEqual([
    [1, 31, false],
    [2, 35, false],
    [3, 20, true],
  ]);
});

test("empty logs keep the LSN of their checkpoints", () => {
  expect(planReplay([logOf(4, {}), logOf(9, {})])).toEqual({ lsn: 9, images: new Map() });
});

test.each([
  [true, 19, true],
  [true, 20, true],
  [true, 21, false],
  [true, null, false],
  [false, 999, true],
  [false, null, true],
])("an image of LSN 20, perhaps outdated: %s, over a page that claims %s: %s", (mayBeOutdated, storedLsn, isRestored) => {
  expect(mustRestore({ page: pageOf(20), mayBeOutdated }, storedLsn)).toBe(isRestored);
});

test("records hold only the changed cells, and a package with any damaged byte counts for nothing", () => {
  const [a, b, c] = [linkCell(1, "a"), { key: 77, value: "b", stamp: 5, link: 0 }, linkCell(3, "c")];
  const records = [
    encodeRecord(9, [], pageOf(1, [a, c])),
    encodeRecord(9, [a, c], pageOf(2, [a, b, c])),
    encodeRecord(9, [a, b, c], pageOf(3, [b, c])),
  ];
  expect(records.map(({ length }) => length)).toEqual([50, 37, 16]);
  const head = { salt: 5, position: 8192, recordBytes: 103 };
  const bytes = encodePackage(head, records);
  expect(headOf(bytes)).toEqual(head);
  const pages = new Map<number, { lsn: number; cells: Cell[] }>();
  applyRecords(pages, recordsOf(bytes) as Buffer);
  expect([...pages]).toEqual([[9, { lsn: 3, cells: [b, c] }]]);
  for (const at of [0, 5, 9, 15, 40, 4095]) expect(recordsOf(Buffer.from(bytes.with(at, 0xee)))).toBeNull();
});
