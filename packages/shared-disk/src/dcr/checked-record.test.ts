import type { DiskFile } from "@skein/base";
import { expect, test } from "vitest";
import { readRecord, writeRecord } from "./checked-record.ts";

const path = "/dev/raw/raw1";
const place = { offset: 0, bytes: 8192 };
const [older, newer] = [{ text: "a".repeat(5000) }, { text: "b".repeat(5000) }];

/** Loses everything after the first `budgetBytes` that are written. */
function fileOver(bytes: Uint8Array, budgetBytes = Number.POSITIVE_INFINITY): DiskFile {
  const file: Partial<DiskFile> = {
    read: async (offset, length) => bytes.subarray(offset, offset + length),
    write: async (offset, data) => {
      bytes.set(data.subarray(0, Math.max(0, budgetBytes)), offset);
      budgetBytes -= data.length;
    },
    sync: async () => {},
  };
  return file as DiskFile;
}

test("power cuts at any sector, twice in a row, leave a whole value and never an earlier one", async () => {
  for (let cut = 0; cut <= 2 * place.bytes; cut += 512) {
    const bytes = new Uint8Array(2 * place.bytes);
    await writeRecord(fileOver(bytes), place, older, path);
    await writeRecord(fileOver(bytes, cut), place, newer, path);
    await writeRecord(fileOver(bytes, 512), place, { text: "c".repeat(5000) }, path);
    expect(await readRecord(fileOver(bytes), place, path)).toEqual(cut < 5120 ? older : newer);
  }
});

test("a flipped byte in either copy changes nothing", async () => {
  const bytes = new Uint8Array(2 * place.bytes);
  for (const text of ["old", "new"]) await writeRecord(fileOver(bytes), place, { text }, path);
  for (const start of [0, place.bytes])
    for (let at = start; at < start + 24; at++)
      expect(await readRecord(fileOver(bytes.with(at, ~(bytes[at] ?? 0))), place, path)).toEqual({ text: "new" });
});
