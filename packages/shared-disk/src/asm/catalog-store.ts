import { newerFormat, Semaphore } from "@skein/base";
import { readRecord, writeRecord } from "../dcr/checked-record.ts";
import { writeLabel } from "../dcr/disk-label.ts";
import { type Catalog, megabyte } from "./core/catalog.ts";
import { failDisks } from "./core/placement.ts";
import { type DataDisks, DiskFailure, type LabeledDisk } from "./data-disks.ts";
import { asmErrors } from "./errors.ts";
import type { AsmRecord } from "./protocol.ts";

const place = { offset: 2 * megabyte, bytes: megabyte };
/** Files stop growing well before the place is full, so that a failure and its repair can still be recorded. */
const catalogBytesMax = { growth: 600_000, repair: 1_000_000 };

/** The catalogs of all groups. Only the control node has a store, and CSS fences one control node before it names the next. */
export class CatalogStore {
  readonly #disks: DataDisks;
  readonly #saveRecord: (record: AsmRecord) => Promise<void>;
  readonly #catalogs = new Map<string, Catalog>();
  readonly #permits = new Semaphore(1);
  #record: AsmRecord;
  #isRecordSaved = false;

  constructor(disks: DataDisks, record: AsmRecord, saveRecord: (record: AsmRecord) => Promise<void>) {
    this.#disks = disks;
    this.#record = record;
    this.#saveRecord = saveRecord;
  }

  /** Must be held for `mount`, `commit` and `drop`. */
  lock(): Promise<Disposable> {
    return this.#permits.acquire();
  }

  /** Includes groups that only their disks know of, as after `init dcrdisk`. */
  async names(): Promise<string[]> {
    const { currentDisks } = this.#record;
    const unknown = (await this.#disks.scan()).filter(({ label }) => label.group !== "" && !currentDisks[label.group]);
    const known = Object.keys(currentDisks).filter((name) => currentDisks[name]?.length);
    return [...new Set([...known, ...(await this.#readFrom(unknown)).map(({ name }) => name)])].toSorted();
  }

  mounted(name: string): Catalog | undefined {
    return this.#catalogs.get(name);
  }

  async get(name: string): Promise<Catalog> {
    const known = this.mounted(name);
    if (known) return known;
    using _lock = await this.lock();
    return await this.mount(name);
  }

  async mount(name: string): Promise<Catalog> {
    const known = this.mounted(name);
    if (known) return known;
    const current = this.#record.currentDisks[name];
    const found = (await this.#disks.scan()).filter(({ key, label }) => label.group === name && (current?.includes(key) ?? true));
    const [newest] = (await this.#readFrom(found)).toSorted((a, b) => b.generation - a.generation);
    if (newest === undefined) throw current?.length ? asmErrors.noCurrentDisk(name) : asmErrors.noGroup(name);
    // Without a record, any disk that is absent may have gone on alone.
    const isComplete = newest.disks.every(({ key, isFailed }) => isFailed || found.some((disk) => disk.key === key));
    if (!current && !isComplete) throw asmErrors.noCurrentDisk(name);
    // The last change may have reached only some disks.
    await this.commit(newest);
    return newest;
  }

  /** Edits a copy of the catalog and stores it. If a disk fails meanwhile and has mirrors, the edit is repeated without it. */
  async change(name: string, edit: (draft: Catalog) => Promise<void> | void): Promise<void> {
    using _lock = await this.lock();
    for (;;) {
      const before = await this.mount(name);
      const draft = structuredClone(before);
      try {
        await edit(draft);
        if (JSON.stringify(draft) !== JSON.stringify(before)) await this.commit(draft);
        return;
      } catch (error) {
        if (!(error instanceof DiskFailure) || !before.disks.some(({ key, isFailed }) => key === error.key && !isFailed)) throw error;
        const degraded = structuredClone(before);
        failDisks(degraded, [error.key]);
        await this.commit(degraded);
      }
    }
  }

  async commit(catalog: Catalog): Promise<void> {
    checkCatalogSize(catalog, "repair");
    catalog.generation++;
    const keys = catalog.disks.filter(({ isFailed }) => !isFailed).map(({ key }) => key);
    try {
      const results = await Promise.allSettled(
        keys.map((key) => this.#disks.change(key, (device) => writeRecord(device, place, catalog, key))),
      );
      const written = keys.filter((_, index) => results[index]?.status === "fulfilled");
      if (written.length === 0) throw asmErrors.noCurrentDisk(catalog.name);
      await this.#setCurrent(catalog.name, written);
      this.#catalogs.set(catalog.name, catalog);
    } catch (error) {
      // Only the disks can tell whether the change took place.
      this.#catalogs.delete(catalog.name);
      throw error;
    }
  }

  async drop(name: string): Promise<void> {
    this.#catalogs.delete(name);
    await this.#setCurrent(name, []);
    for (const disk of await this.#disks.scan()) if (disk.label.group === name) await this.assign(disk, "");
  }

  assign({ key, path, label }: LabeledDisk, group: string): Promise<void> {
    return this.#disks.change(key, async (device) => {
      await writeRecord(device, place, null, path);
      await writeLabel(device, { ...label, group }, path);
    });
  }

  async #readFrom(disks: readonly LabeledDisk[]): Promise<Catalog[]> {
    const results = await Promise.allSettled(
      disks.map(({ key, path }) => this.#disks.use(key, (device) => readRecord<Catalog>(device, place, path))),
    );
    for (const result of results) if (result.status === "rejected" && newerFormat.is(result.reason)) throw result.reason;
    return results.flatMap((result) => (result.status === "fulfilled" && result.value ? [result.value] : []));
  }

  async #setCurrent(name: string, keys: readonly string[]): Promise<void> {
    if (this.#isRecordSaved && this.#record.currentDisks[name]?.join() === keys.join()) return;
    const record = { ...this.#record, currentDisks: { ...this.#record.currentDisks, [name]: keys } };
    this.#isRecordSaved = false;
    await this.#saveRecord(record);
    this.#record = record;
    this.#isRecordSaved = true;
  }
}

export function checkCatalogSize(catalog: Catalog, purpose: keyof typeof catalogBytesMax): void {
  if (Buffer.byteLength(JSON.stringify(catalog)) > catalogBytesMax[purpose]) throw asmErrors.catalogFull(catalog.name);
}
