/** The folder of received snapshots. */
import type { DiskFile, World } from "@skein/base";
import type { LogPosition } from "../../raftlog/region-log.ts";
import type { Region } from "../core/region.ts";
import { raftstoreErrors } from "../errors.ts";

/** A received snapshot, complete and on disk. */
export interface SnapshotFile extends LogPosition {
  readonly region: Region;
}

export class SnapshotFiles {
  readonly #disk: World["disk"];
  readonly #folder: string;
  /** Paths that replicas are being made from. */
  readonly #held = new Set<string>();

  constructor(disk: World["disk"], folder: string) {
    this.#disk = disk;
    this.#folder = folder;
  }

  pathOf({ region, index, term }: SnapshotFile): string {
    return `${this.#folder}/${region.id}-${term}-${index}.snap`;
  }

  /** Removes what an earlier process left, except the files that it was installing. */
  async open(keep: readonly SnapshotFile[]): Promise<void> {
    await this.#disk.makeFolder(this.#folder);
    for (const file of keep) this.#held.add(this.pathOf(file));
    for (const name of await this.#disk.list(this.#folder))
      if (!this.#held.has(`${this.#folder}/${name}`)) await this.#disk.remove(`${this.#folder}/${name}`);
  }

  /** Durably gives a complete file its name. It is removed again unless `offer` finds a use for it. */
  async place(file: SnapshotFile, temporary: string, offer: () => Promise<boolean>): Promise<void> {
    const path = this.pathOf(file);
    if (this.#held.has(path)) throw new Error("a region is being made from it");
    this.#held.add(path);
    let isUsed = false;
    try {
      await this.#disk.rename(temporary, path);
      await this.#disk.syncFolder(this.#folder);
      isUsed = await offer();
    } finally {
      if (!isUsed) await this.remove(file);
    }
  }

  /** A missing file counts as a damaged one. */
  async read(file: SnapshotFile): Promise<DiskFile> {
    try {
      return await this.#disk.open(this.pathOf(file), { readOnly: true });
    } catch (error) {
      throw (error as NodeJS.ErrnoException).code === "ENOENT" ? raftstoreErrors.snapshotDamaged([file.region.id], error) : error;
    }
  }

  remove(file: SnapshotFile): Promise<void> {
    return this.#remove(this.pathOf(file));
  }

  async removeAllOf(regionId: number): Promise<void> {
    for (const name of await this.#disk.list(this.#folder))
      if (name.startsWith(`${regionId}-`)) await this.#remove(`${this.#folder}/${name}`);
  }

  async #remove(path: string): Promise<void> {
    await this.#disk.remove(path);
    this.#held.delete(path);
  }
}
