/**
 * A record replaces the middle of a page: id (4 bytes), LSN (6), cells kept at the front (2) and back (2), length (2), cells.
 * One that keeps nothing is a full image. It builds only on records of the same log since its checkpoint, so logs need no merging.
 */
import { assert } from "@skein/base";
import { type Cell, cellsBytes, type Page, readCells, writeCells } from "../../pages/page.ts";

const headerBytes = 16;

export function encodeRecord(id: number, before: readonly Cell[], { lsn, cells }: Page): Buffer {
  const shared = Math.min(before.length, cells.length);
  let front = 0;
  while (front < shared && before[front] === cells[front]) front++;
  let back = 0;
  while (front + back < shared && before[before.length - 1 - back] === cells[cells.length - 1 - back]) back++;
  const middle = cells.slice(front, cells.length - back);
  const record = Buffer.allocUnsafe(headerBytes + cellsBytes(middle));
  record.writeUInt32LE(id, 0);
  record.writeUIntLE(lsn, 4, 6);
  record.writeUInt16LE(front, 10);
  record.writeUInt16LE(back, 12);
  record.writeUInt16LE(record.length - headerBytes, 14);
  writeCells(record, headerBytes, middle);
  return record;
}

export function applyRecords(pages: Map<number, { lsn: number; cells: Cell[] }>, records: Buffer): void {
  for (let at = 0; at < records.length;) {
    const id = records.readUInt32LE(at);
    const front = records.readUInt16LE(at + 10);
    const back = records.readUInt16LE(at + 12);
    const end = at + headerBytes + records.readUInt16LE(at + 14);
    const cells = pages.get(id)?.cells ?? [];
    assert(front + back <= cells.length, "a page's first record is a full image");
    cells.splice(front, cells.length - front - back, ...readCells(records.subarray(at + headerBytes, end)));
    pages.set(id, { lsn: records.readUIntLE(at + 4, 6), cells });
    at = end;
  }
}
