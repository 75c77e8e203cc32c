import { causeText, type DiskFile, newerFormat } from "@skein/base";
import type { Tool } from "../config/tool.ts";
import { type ClusterConfig, endpointOf } from "../dcr/core/cluster-config.ts";
import type { DiskLabel } from "../dcr/disk-label.ts";
import { findDisks } from "../dcr/find-disks.ts";
import { SystemDisk } from "../dcr/system-disk.ts";
import { DscError, errors } from "../errors.ts";
import type { WriteLease } from "../member/write-lease.ts";
import type { Location } from "./core/catalog.ts";

export interface LabeledDisk {
  readonly key: string;
  readonly path: string;
  readonly label: DiskLabel;
}

export class DiskFailure extends DscError {
  readonly key: string;

  constructor(key: string, cause: unknown) {
    super(errors.cannotOpen(key, causeText(cause)), cause);
    this.key = key;
  }
}

export function loadPathOf(config: ClusterConfig, seqno: number): string[] {
  return (endpointOf(config, "ASM", seqno)?.loadPath || config.diskLoadPath).split(",").map((folder) => folder.trim());
}

/** The disks of this host, found by their labels. Every I/O error is a `DiskFailure`. */
export class DataDisks implements AsyncDisposable {
  readonly folders: readonly string[];
  readonly #tool: Tool;
  readonly #lease: Pick<WriteLease, "guard"> | undefined;
  readonly #devices = new Map<string, Promise<DiskFile>>();

  constructor(tool: Tool, folders: readonly string[], lease?: Pick<WriteLease, "guard">) {
    this.#tool = tool;
    this.folders = folders;
    this.#lease = lease;
  }

  async scan(): Promise<LabeledDisk[]> {
    const found = await findDisks(this.#tool, this.folders, { waitsForData: true });
    return found.flatMap(({ path, label }) => (label ? [{ key: `${label.name}@${label.createdMs}`, path, label }] : []));
  }

  read({ key, offset }: Location, length: number): Promise<Uint8Array> {
    return this.use(key, async (device) => {
      const data = await device.read(offset, length);
      if (data.length < length) throw new Error("the disk is smaller than its label says");
      return data;
    });
  }

  write({ key, offset }: Location, data: Uint8Array): Promise<void> {
    return this.change(key, (device) => device.write(offset, data));
  }

  sync(key: string): Promise<void> {
    return this.use(key, (device) => device.sync());
  }

  change(key: string, write: (device: DiskFile) => Promise<void>): Promise<void> {
    return this.#lease ? this.#lease.guard(() => this.use(key, write)) : this.use(key, write);
  }

  async use<Result>(key: string, work: (device: DiskFile) => Promise<Result>): Promise<Result> {
    const device = this.#devices.get(key) ?? this.#open(key);
    this.#devices.set(key, device);
    try {
      return await work(await device);
    } catch (error) {
      // The disk is intact, and must not lose its place in its group.
      if (newerFormat.is(error)) throw error;
      if (this.#devices.get(key) === device) await this.#close(key);
      throw new DiskFailure(key, error);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#devices.keys()].map((key) => this.#close(key)));
  }

  async #open(key: string): Promise<DiskFile> {
    const found = (await this.scan()).find((disk) => disk.key === key);
    if (found === undefined) throw new Error(`the disk is not in ${this.folders.join(", ")}`);
    return (await SystemDisk.open(this.#tool, found.path)).device;
  }

  async #close(key: string): Promise<void> {
    const device = this.#devices.get(key);
    this.#devices.delete(key);
    // Closing a failed disk may fail as well.
    await device?.then((opened) => opened.close()).catch(() => {});
  }
}
