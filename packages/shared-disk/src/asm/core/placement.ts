/**
 * Where copies go. A copy moves only off a disk that is leaving, and a failed disk keeps its places. So a client that writes by an
 * outdated layout cannot hit another file.
 */
import { asmErrors } from "../errors.ts";
import {
  type Catalog,
  type Copy,
  diskOf,
  type Entry,
  firstDataMb,
  type GroupDisk,
  isCurrent,
  joinRuns,
  type Run,
  runsOf,
  sliceRuns,
  totalMb,
} from "./catalog.ts";
import { fileOf } from "./paths.ts";

interface Gap {
  readonly atMb: number;
  readonly sizeMb: number;
}

/** Disks take turns in parts of this size, which keeps the catalog small. */
const spreadMb = 1024;
const neverWritten = -1;

export function freeMbOf(catalog: Catalog, disk: GroupDisk): number {
  return totalMb(gapsOf(catalog, disk));
}

/** Counts every copy. */
export function requireFree(catalog: Catalog, sizeMb: number): void {
  const freeMb = totalMb(catalog.disks.flatMap((disk) => (disk.isLeaving ? [] : gapsOf(catalog, disk))));
  if (sizeMb * catalog.copyCount > freeMb) throw asmErrors.tooSmall(catalog.name, sizeMb * catalog.copyCount, freeMb);
}

/** Returns the new runs, which still hold old bytes. */
export function allocate(catalog: Catalog, entry: Entry, sizeMb: number): Run[] {
  const oldMb = totalMb(entry.runs);
  if (sizeMb > oldMb) requireFree(catalog, sizeMb - oldMb);
  while (totalMb(entry.runs) < sizeMb) {
    const copies: Copy[] = [];
    let runMb = Math.min(sizeMb - totalMb(entry.runs), spreadMb);
    while (copies.length < catalog.copyCount) {
      const place = placeBeside(catalog, copies);
      copies.push(place.copy);
      runMb = Math.min(runMb, place.sizeMb);
    }
    if (!copies.some((copy) => isCurrent(catalog, copy))) throw asmErrors.noSpace(catalog.name, catalog.copyCount);
    entry.runs = joinRuns([...entry.runs, { sizeMb: runMb, copies }]);
  }
  return sliceRuns(entry.runs, oldMb);
}

export function canLose(catalog: Catalog, keys: readonly string[]): boolean {
  const stays = (disk: GroupDisk) => !disk.isFailed && !keys.includes(disk.key);
  const survives = (copy: Copy) => isCurrent(catalog, copy) && stays(diskOf(catalog, copy));
  return catalog.copyCount > 1 && catalog.disks.some(stays) && runsOf(catalog).every(({ copies }) => copies.some(survives));
}

export function failDisks(catalog: Catalog, keys: readonly string[]): void {
  const disks = catalog.disks.filter(({ key, isFailed }) => keys.includes(key) && !isFailed);
  if (disks.length > 0 && !canLose(catalog, keys)) throw asmErrors.lastCopy(disks.map(({ path }) => path).join(", "));
  for (const disk of disks) {
    disk.isFailed = true;
    disk.life++;
  }
}

export interface Repair {
  readonly path: string;
  readonly fromMb: number;
  readonly sizeMb: number;
  readonly source: Copy;
  readonly target: Copy;
  /** All copies afterwards. */
  readonly copies: readonly Copy[];
}

/** The next copy to bring up to date, or to move off a leaving disk. */
export function nextRepair(catalog: Catalog, sizeMbMax: number): Repair | undefined {
  for (const { path, runs } of catalog.entries) {
    let fromMb = 0;
    for (const run of runs) {
      const old = run.copies.find((copy) => needsRepair(catalog, copy));
      const source = run.copies.find((copy) => isCurrent(catalog, copy));
      if (old && source) {
        const { isLeaving, life } = diskOf(catalog, old);
        const others = run.copies.filter((copy) => copy !== old);
        const { copy: target, sizeMb } = isLeaving ? placeBeside(catalog, others) : { copy: { ...old, life }, sizeMb: run.sizeMb };
        if (!isCurrent(catalog, target)) throw asmErrors.noSpace(catalog.name, catalog.copyCount);
        return { path, fromMb, sizeMb: Math.min(sizeMb, run.sizeMb, sizeMbMax), source, target, copies: [...others, target] };
      }
      fromMb += run.sizeMb;
    }
  }
  return undefined;
}

export function applyRepair(catalog: Catalog, { path, fromMb, sizeMb, copies }: Repair): void {
  const file = fileOf(catalog, path);
  file.runs = joinRuns([...sliceRuns(file.runs, 0, fromMb), { sizeMb, copies }, ...sliceRuns(file.runs, fromMb + sizeMb)]);
}

export function repairMbOf(catalog: Catalog): number {
  return totalMb(runsOf(catalog).filter(({ copies }) => copies.some((copy) => needsRepair(catalog, copy))));
}

/** Throws unless the disks that stay can hold all copies. */
export function checkRoom(catalog: Catalog): void {
  const staying = catalog.disks.filter(({ isLeaving }) => !isLeaving);
  if (new Set(staying.map(({ failGroup }) => failGroup)).size < catalog.copyCount || staying.every(({ isFailed }) => isFailed))
    throw asmErrors.noSpace(catalog.name, catalog.copyCount);
  if (staying.length === catalog.disks.length) return;
  if (new Set(staying.map(({ failGroup }) => failGroup)).size === catalog.copyCount && catalog.copyCount > 1) {
    // Then every failure group holds a copy of everything.
    const neededMb = totalMb(runsOf(catalog));
    for (const [failGroup, disks] of Map.groupBy(staying, (disk) => disk.failGroup)) {
      const roomMb = totalMb(disks) - disks.length * firstDataMb;
      if (roomMb < neededMb) throw asmErrors.failGroupTooSmall(failGroup, catalog.name, neededMb, roomMb);
    }
  }
  const trial = structuredClone(catalog);
  for (let repair = nextRepair(trial, spreadMb); repair; repair = nextRepair(trial, spreadMb)) applyRepair(trial, repair);
}

export function stateOf(catalog: Catalog, disk: GroupDisk): "NORMAL" | "FAIL" | "RECONNECT" | "DELETED" {
  if (disk.isLeaving) return "DELETED";
  if (disk.isFailed) return "FAIL";
  const isBehind = runsOf(catalog).some(({ copies }) => copies.some((copy) => copy.disk === disk.id && copy.life !== disk.life));
  return isBehind ? "RECONNECT" : "NORMAL";
}

function needsRepair(catalog: Catalog, copy: Copy): boolean {
  const { isLeaving, isFailed } = diskOf(catalog, copy);
  return isLeaving || (!isFailed && !isCurrent(catalog, copy));
}

/** On the emptiest disk of another failure group. A failed disk is the last choice; it gets the data when it returns. */
function placeBeside(catalog: Catalog, others: readonly Copy[]): { readonly copy: Copy; readonly sizeMb: number } {
  const taken = others.map((copy) => diskOf(catalog, copy).failGroup);
  const rank = (disk: GroupDisk) => (disk.isFailed ? -1 : Math.floor(freeMbOf(catalog, disk) / spreadMb));
  const candidates = catalog.disks.filter(({ isLeaving, failGroup }) => !isLeaving && !taken.includes(failGroup));
  for (const disk of candidates.toSorted((a, b) => rank(b) - rank(a))) {
    const [gap] = gapsOf(catalog, disk);
    if (gap) return { copy: { disk: disk.id, atMb: gap.atMb, life: disk.isFailed ? neverWritten : disk.life }, sizeMb: gap.sizeMb };
  }
  throw asmErrors.noSpace(catalog.name, catalog.copyCount);
}

function gapsOf(catalog: Catalog, { id, sizeMb: endMb }: GroupDisk): Gap[] {
  const used = runsOf(catalog).flatMap(({ sizeMb, copies }) =>
    copies.filter(({ disk }) => disk === id).map(({ atMb }) => ({ atMb, sizeMb })),
  );
  const gaps: Gap[] = [];
  let atMb = firstDataMb;
  for (const next of [...used.toSorted((a, b) => a.atMb - b.atMb), { atMb: endMb, sizeMb: 0 }]) {
    if (next.atMb > atMb) gaps.push({ atMb, sizeMb: next.atMb - atMb });
    atMb = next.atMb + next.sizeMb;
  }
  return gaps;
}
