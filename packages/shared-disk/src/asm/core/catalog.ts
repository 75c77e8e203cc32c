/**
 * The catalog of a disk group: its disks, its files and where their copies are. Every disk of the group stores all of it.
 *
 *   disk: label at 1 MB · catalog at 2 MB · file data from 12 MB
 */
import { assert } from "@skein/base";

export const megabyte = 1024 * 1024;
export const firstDataMb = 12;
export const redundancies = ["EXTERNAL", "NORMAL", "HIGH"] as const;

export interface Catalog {
  readonly name: string;
  readonly id: number;
  readonly copyCount: number;
  generation: number;
  nextDiskId: number;
  disks: GroupDisk[];
  entries: Entry[];
}

export interface GroupDisk {
  readonly id: number;
  /** Identifies the disk's label, because hosts may know the disk by different paths. */
  readonly key: string;
  readonly name: string;
  /** Where the disk was when it joined. */
  readonly path: string;
  readonly failGroup: string;
  readonly sizeMb: number;
  /** Increases when the disk fails, which outdates all copies on it. */
  life: number;
  isFailed: boolean;
  isLeaving: boolean;
}

export interface Entry {
  path: string;
  readonly isFolder: boolean;
  readonly createdMs: number;
  sizeBytes: number;
  runs: Run[];
}

/** A part of a file that is contiguous on each of its disks. */
export interface Run {
  readonly sizeMb: number;
  readonly copies: readonly Copy[];
}

export interface Copy {
  readonly disk: number;
  readonly atMb: number;
  readonly life: number;
}

type Disks = Pick<Catalog, "disks">;

export function diskOf({ disks }: Disks, copy: Copy): GroupDisk {
  const disk = disks.find(({ id }) => id === copy.disk);
  assert(disk !== undefined, "a disk stays in its group while it holds copies");
  return disk;
}

export function isCurrent(group: Disks, copy: Copy): boolean {
  return diskOf(group, copy).life === copy.life;
}

export function runsOf(catalog: Catalog): Run[] {
  return catalog.entries.flatMap(({ runs }) => runs);
}

export function totalMb(parts: readonly { readonly sizeMb: number }[]): number {
  return parts.reduce((sum, { sizeMb }) => sum + sizeMb, 0);
}

export function sliceRuns(runs: readonly Run[], fromMb: number, toMb = Number.POSITIVE_INFINITY): Run[] {
  const parts: Run[] = [];
  let startMb = 0;
  for (const run of runs) {
    const skipMb = Math.max(0, fromMb - startMb);
    const sizeMb = Math.min(run.sizeMb, toMb - startMb) - skipMb;
    if (sizeMb > 0) parts.push({ sizeMb, copies: run.copies.map((copy) => ({ ...copy, atMb: copy.atMb + skipMb })) });
    startMb += run.sizeMb;
  }
  return parts;
}

export function joinRuns(runs: readonly Run[]): Run[] {
  const joined: Run[] = [];
  for (const run of runs) {
    const last = joined.at(-1);
    if (last && isFollowedBy(last, run)) joined[joined.length - 1] = { ...last, sizeMb: last.sizeMb + run.sizeMb };
    else joined.push(run);
  }
  return joined;
}

function isFollowedBy(run: Run, next: Run): boolean {
  return run.copies.every(({ disk, life, atMb }, index) => {
    const copy = next.copies[index];
    return copy?.disk === disk && copy.life === life && copy.atMb === atMb + run.sizeMb;
  });
}

/** All that is needed to read and write one file. */
export interface Layout extends Pick<Catalog, "generation" | "copyCount" | "disks"> {
  readonly entry: Entry;
}

export interface Location {
  readonly key: string;
  readonly life: number;
  readonly offset: number;
}

export interface Piece {
  /** From the start of the range. */
  readonly start: number;
  readonly length: number;
  /** The current copies. */
  readonly locations: readonly Location[];
}

export function locationOf(group: Disks, copy: Copy, skipBytes = 0): Location {
  return { key: diskOf(group, copy).key, life: copy.life, offset: copy.atMb * megabyte + skipBytes };
}

export function piecesOf(layout: Layout, offset: number, length: number): Piece[] {
  let start = 0;
  return sliceRuns(layout.entry.runs, Math.floor(offset / megabyte), Math.ceil((offset + length) / megabyte)).map((run) => {
    const skipBytes = (offset + start) % megabyte;
    const locations = run.copies.filter((copy) => isCurrent(layout, copy)).map((copy) => locationOf(layout, copy, skipBytes));
    const piece = { start, length: Math.min(run.sizeMb * megabyte - skipBytes, length - start), locations };
    start += piece.length;
    return piece;
  });
}
