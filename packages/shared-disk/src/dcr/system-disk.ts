import { causeText, type DiskFile } from "@skein/base";
import type { Tool } from "../config/tool.ts";
import { errors } from "../errors.ts";
import { readRecord, writeRecord } from "./checked-record.ts";
import { type Place, places } from "./core/layout.ts";
import { type DiskLabel, readLabel } from "./disk-label.ts";

/** Written last when a disk is initialized or rebuilt: a disk without one does not count. */
export interface Header {
  readonly setId: number;
  readonly index: number;
  readonly count: number;
  /** A replacement has a higher one than the disk that it replaces, which may come back. */
  readonly incarnation: number;
  /** Where the other disks of the set are. */
  readonly folders: readonly string[];
}

export interface Stored<Value = unknown> {
  /** Orders the copies on different disks. */
  readonly sequence: number;
  readonly value: Value;
}

/** One DCR, voting or DCRV disk, as JSON records. */
export class SystemDisk implements AsyncDisposable {
  readonly path: string;
  readonly device: DiskFile;

  constructor(path: string, device: DiskFile) {
    this.path = path;
    this.device = device;
  }

  static async open(tool: Tool, path: string): Promise<SystemDisk> {
    try {
      // Files are for clusters on one machine, where all processes share the page cache.
      const direct = (await tool.world.disk.stat(path))?.kind === "other";
      return new SystemDisk(path, await tool.world.disk.open(path, { direct }));
    } catch (error) {
      throw errors.cannotOpen(path, causeText(error));
    }
  }

  label(): Promise<DiskLabel | null> {
    return readLabel(this.device, this.path);
  }

  async header(): Promise<Header | null> {
    return (await this.read<Header | null>(places.header))?.value ?? null;
  }

  writeHeader(value: Header | null): Promise<void> {
    return this.write(places.header, { sequence: 0, value });
  }

  read<Value>(place: Place): Promise<Stored<Value> | null> {
    return readRecord(this.device, place, this.path);
  }

  write(place: Place, stored: Stored): Promise<void> {
    return writeRecord(this.device, place, stored, this.path);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.device[Symbol.asyncDispose]();
  }
}

export interface FoundDisk {
  readonly path: string;
  readonly label: DiskLabel | null;
  readonly header: Header | null;
}

export async function inspectDisk(tool: Tool, path: string): Promise<FoundDisk> {
  await using disk = await SystemDisk.open(tool, path);
  const label = await disk.label();
  return { path, label, header: label === null || label.kind === "DATA" ? null : await disk.header() };
}
