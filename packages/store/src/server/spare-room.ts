/**
 * Reserves disk space in the zero-filled file `SPARE`. If the disk fills up completely, the store deletes it, which leaves enough to open
 * its files, elect leaders, read and delete. The file is recreated once there is space.
 */
import type { Disk, World } from "@skein/base";

const name = "SPARE";
const mebibyte = 1024 * 1024;
/** Two files of the log and a table of the engine fit into it. */
const bytesMax = 64 * mebibyte;
/** The largest share of a small disk. */
const partMax = 1 / 8;
/** The reserve is released when less than this fraction of it is free on the disk. */
const lastPart = 1 / 4;

type Place = Pick<World, "disk" | "log">;

const bytesOn = ({ totalBytes }: { readonly totalBytes: number }): number => Math.floor(Math.min(bytesMax, totalBytes * partMax));

async function heldBytes(disk: Disk, folder: string): Promise<number> {
  return (await disk.stat(`${folder}/${name}`))?.sizeBytes ?? 0;
}

/** How much of the reserved space is missing. */
export async function missingSpareRoom({ disk }: Pick<World, "disk">, folder: string): Promise<number> {
  return Math.max(0, bytesOn(await disk.freeSpace(folder)) - (await heldBytes(disk, folder)));
}

/** Before a store opens its files. */
export async function giveUpSpareRoom(place: Place, folder: string, part = 1): Promise<void> {
  const { disk, log } = place;
  const held = await heldBytes(disk, folder);
  if (held === 0) return;
  const space = await disk.freeSpace(folder);
  if (space.availableBytes >= bytesOn(space) * part) return;
  await disk.remove(`${folder}/${name}`);
  log.warn("the disk is full: releasing the reserved space", { availableBytes: space.availableBytes, bytes: held });
}

/** While it runs: `hasRoom` as for writes, of which `reservedBytes` are kept free. */
export async function lookAfterSpareRoom(place: Place, folder: string, hasRoom: boolean, reservedBytes: number): Promise<void> {
  if (!hasRoom) return giveUpSpareRoom(place, folder, lastPart);
  const { disk } = place;
  const space = await disk.freeSpace(folder);
  const bytes = bytesOn(space);
  const held = await heldBytes(disk, folder);
  if (held >= bytes || space.availableBytes - bytes + held < reservedBytes) return;
  await using file = await disk.open(`${folder}/${name}`, { create: true });
  for (let at = held; at < bytes; at += mebibyte) {
    await file.write(at, new Uint8Array(Math.min(mebibyte, bytes - at)));
    await file.sync(); // in pieces, because one large sync would delay the log's syncs
  }
}
