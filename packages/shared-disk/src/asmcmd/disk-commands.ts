/** The commands that prepare and list disks. */
import { posix } from "node:path";
import { causeText } from "@skein/base";
import type { Tool } from "../config/tool.ts";
import { type DiskLabel, writeLabel } from "../dcr/disk-label.ts";
import { DiskSet } from "../dcr/disk-set.ts";
import { dcrErrors } from "../dcr/errors.ts";
import { findDisks } from "../dcr/find-disks.ts";
import { type FoundDisk, inspectDisk, SystemDisk } from "../dcr/system-disk.ts";
import { errors } from "../errors.ts";
import { refuseIfInUse } from "./offline.ts";

export interface LabelRequest {
  readonly kind: DiskLabel["kind"];
  readonly path: string;
  readonly name: string;
  /** The whole disk by default. */
  readonly sizeMb: number | undefined;
  readonly isOldFormat: boolean;
  /** Also erases a disk of a disk group. */
  readonly isForced: boolean;
}

const megabyte = 1024 * 1024;
const sizeMbMin = { system: 32, data: 64 };

export async function createEmptyFile({ world: { disk } }: Tool, path: string, sizeMb: number): Promise<void> {
  if (!path.endsWith(".asm")) throw dcrErrors.badFileName(path);
  if (sizeMb < sizeMbMin.system) throw dcrErrors.tooSmall(path, sizeMbMin.system);
  if (await disk.stat(path)) throw dcrErrors.fileExists(path);
  await using file = await disk
    .open(path, { create: true })
    .catch((error: unknown) => Promise.reject(errors.cannotOpen(path, causeText(error))));
  await file.truncate(sizeMb * megabyte);
  await file.sync();
}

export async function labelDisk(tool: Tool, request: LabelRequest): Promise<void> {
  const { kind, path, isOldFormat } = request;
  if (!/^[\w$-]{1,27}$/.test(request.name)) throw dcrErrors.badDiskName(request.name);
  await using disk = await SystemDisk.open(tool, path);
  const wholeMb = Math.floor((await disk.device.size()) / megabyte);
  const { sizeMb = wholeMb } = request;
  const neededMb = Math.max(sizeMb, kind === "DATA" ? sizeMbMin.data : sizeMbMin.system);
  if (Math.min(sizeMb, wholeMb) < neededMb) throw dcrErrors.tooSmall(path, neededMb);
  const found = await inspectDisk(tool, path);
  await refuseIfLive(tool, found);
  if (found.label?.group && !request.isForced) throw dcrErrors.holdsData(path, found.label.group);
  const name = `DMASM${request.name}`;
  await disk.writeHeader(null);
  await writeLabel(
    disk.device,
    { kind, name, version: isOldFormat ? 4099 : 4100, sizeMb, createdMs: tool.world.clock.nowMs(), group: "" },
    path,
  );
  tool.say(`[TRACE]The ASM initialize ${kind === "DATA" ? "asm" : kind.toLowerCase()}disk ${path} to name ${name}`);
}

export async function listDisks(tool: Tool, folders: readonly string[]): Promise<void> {
  for (const folder of folders) if ((await tool.world.disk.stat(folder))?.kind !== "folder") throw errors.notFound(folder);
  const disks = await findDisks(tool, folders);
  for (const { path, label, header } of disks) {
    const isCurrent = header !== null && !disks.some((other) => DiskSet.replaces(other.header, header));
    if (label === null) tool.say(`[${path}]: NORMAL DISK`);
    else
      tool.say(
        `[${path}]: ${isCurrent || label.group ? "USED" : "UNUSED"} ASMDISK, name:[${label.name}], type:[${label.kind}], size:[${label.sizeMb}M]`,
      );
  }
}

/** A disk of a disk group is live while the cluster in its folder runs. */
async function refuseIfLive(tool: Tool, disk: FoundDisk): Promise<void> {
  const witnesses = disk.label?.group ? await findDisks(tool, [posix.dirname(disk.path)]) : [disk];
  for (const witness of witnesses) await refuseIfInUse(tool, witness, disk.path);
}
