/** The versions of all stored data. A program checks the mark before it writes, and refuses a format that it does not know. */
import { join } from "node:path";
import { processErrors } from "./world/errors.ts";
import type { Disk } from "./world/world.ts";

/** Raise a number when an older program would misread the data, and convert the old form at start. docs/formats.md lists the marks. */
export const storedFormats = {
  "store folder": 1,
  "metadata folder": 3,
  "cluster metadata": 3,
  "meta schema": 3,
  "relay log": 3,
  dump: 3,
  "SQL database": 3,
  "shared disk": 3,
  "data file": 3,
  "tiup folder": 3,
} as const;

export type StoredKind = keyof typeof storedFormats;

export const newerFormat = processErrors.newerFormat;

/**
 * Throws `newerFormat` unless this version reads the data. Returns whether it is in the current format already. Data without a mark is
 * older than the marks.
 */
export function checkFormat(kind: StoredKind, place: string, mark: string | number | null | undefined): boolean {
  if (mark === null || mark === undefined) return false;
  const text = String(mark).trim();
  if (!/^\d+$/.test(text) || Number(text) > storedFormats[kind])
    throw newerFormat([kind, place, text.slice(0, 40) || '""', storedFormats[kind]]);
  return Number(text) === storedFormats[kind];
}

const markName = "FORMAT";

/** `checkFormat` for a folder, which need not exist. */
export async function checkFolderFormat(disk: Disk, kind: StoredKind, folder: string): Promise<boolean> {
  const path = join(folder, markName);
  const isMarked = (await disk.stat(folder))?.kind === "folder" && (await disk.stat(path)) !== null;
  return checkFormat(kind, folder, isMarked ? new TextDecoder().decode(await disk.readFile(path, { limitBytes: 4096 })) : null);
}

/** Checks an existing folder and marks it with the current format. Call before anything else is written there. */
export async function markFolderFormat(disk: Disk, kind: StoredKind, folder: string): Promise<void> {
  if (!(await checkFolderFormat(disk, kind, folder)))
    await disk.writeFileAtomic(join(folder, markName), `${storedFormats[kind]}\n`, { mode: 0o644 });
}
