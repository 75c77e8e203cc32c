/** Every `tiup` command that was run, as JSON lines in numbered files. */
import { join } from "node:path";
import { type Disk, logFile } from "@skein/base";
import { listIfPresent } from "./files.ts";

const prefix = "tiup-history-";
const fileBytesMax = 64 * 1024;

export interface HistoryEntry {
  readonly time: string;
  readonly command: string;
  readonly exit_code: number;
}

export const historyFolder = (home: string): string => join(home, "history");

const fileOf = (home: string, number: number) => join(historyFolder(home), prefix + number);

async function fileNumbers(disk: Disk, home: string): Promise<number[]> {
  const names = (await listIfPresent(disk, historyFolder(home))).filter((name) => name.startsWith(prefix));
  return names
    .map((name) => Number(name.slice(prefix.length)))
    .filter(Number.isInteger)
    .sort((a, b) => a - b);
}

export async function appendHistory(disk: Disk, home: string, entry: HistoryEntry): Promise<void> {
  await disk.makeFolder(historyFolder(home));
  const last = (await fileNumbers(disk, home)).at(-1) ?? 0;
  const isFull = ((await disk.stat(fileOf(home, last)))?.sizeBytes ?? 0) > fileBytesMax;
  logFile(fileOf(home, isFull ? last + 1 : last)).write(`${JSON.stringify(entry)}\n`);
}

/** The last `countMax` entries, oldest first. */
export async function readHistory(disk: Disk, home: string, countMax: number): Promise<HistoryEntry[]> {
  const entries: HistoryEntry[] = [];
  for (const number of (await fileNumbers(disk, home)).reverse()) {
    if (entries.length >= countMax) break;
    entries.unshift(
      ...Buffer.from(await disk.readFile(fileOf(home, number)))
        .toString()
        .split("\n")
        .flatMap(parseEntry),
    );
  }
  return entries.slice(-countMax);
}

function parseEntry(line: string): HistoryEntry[] {
  try {
    const entry = JSON.parse(line) as HistoryEntry;
    return typeof entry.time === "string" && typeof entry.command === "string" ? [entry] : [];
  } catch {
    return []; // cut off by a crash or a full disk
  }
}

/** Removes the files that were last written before `beforeMs`, and returns their number. */
export async function pruneHistory(disk: Disk, home: string, beforeMs: number): Promise<number> {
  let count = 0;
  for (const number of await fileNumbers(disk, home)) {
    if (((await disk.stat(fileOf(home, number)))?.modifiedMs ?? Infinity) >= beforeMs) continue;
    await disk.remove(fileOf(home, number));
    count++;
  }
  return count;
}
