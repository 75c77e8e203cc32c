import type { DiskFile } from "@skein/base";
import { blockBytes, readRecord, writeRecord } from "./checked-record.ts";

export interface DiskLabel {
  readonly kind: "DCR" | "VOTE" | "DCRV" | "DATA";
  /** With the prefix DMASM. */
  readonly name: string;
  readonly version: 4099 | 4100;
  readonly sizeMb: number;
  readonly createdMs: number;
  /** The disk group of a data disk; empty while it has none. */
  readonly group: string;
}

/** Behind the first megabyte, which partitioning tools overwrite. */
const place = { offset: 1024 * 1024, bytes: blockBytes };

export function readLabel(file: DiskFile, path: string): Promise<DiskLabel | null> {
  return readRecord(file, place, path);
}

export function writeLabel(file: DiskFile, label: DiskLabel, path: string): Promise<void> {
  return writeRecord(file, place, label, path);
}
