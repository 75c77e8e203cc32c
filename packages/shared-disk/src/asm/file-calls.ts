import { errors } from "../errors.ts";
import { checkCatalogSize } from "./catalog-store.ts";
import type { Control } from "./control.ts";
import { type Catalog, isCurrent, type Layout, locationOf, megabyte, type Run, sliceRuns } from "./core/catalog.ts";
import { addEntry, fileOf, findEntry, groupNameOf, isWithin, parentOf, resolvePath } from "./core/paths.ts";
import { allocate } from "./core/placement.ts";
import { asmErrors } from "./errors.ts";
import type { ControlCalls, Handlers } from "./protocol.ts";

type FileCalls = Pick<ControlCalls, "create" | "makeFolder" | "grow" | "truncate" | "rename" | "remove" | "open">;

export function fileCalls(control: Control): Handlers<FileCalls> {
  const { store, world } = control;
  const change = (written: string, edit: (draft: Catalog, path: string) => Promise<void> | void) => {
    const path = resolvePath(written);
    return store.change(groupNameOf(path), (draft) => edit(draft, path));
  };
  const add = (draft: Catalog, path: string, isFolder: boolean) => {
    addEntry(draft, path, isFolder, world.clock.nowMs());
    checkCatalogSize(draft, "growth");
  };
  return {
    create: (request) =>
      change(request.path, (draft, path) => {
        add(draft, path, false);
        return grow(control, draft, path, request.sizeBytes);
      }),
    makeFolder: (request) => change(request.path, (draft, path) => add(draft, path, true)),
    grow: (request) => change(request.path, (draft, path) => grow(control, draft, path, request.sizeBytes)),
    truncate: (request) => change(request.path, (draft, path) => truncate(control, draft, path, request.sizeBytes)),
    rename: (request) => change(request.path, (draft, path) => rename(control, draft, path, request.name)),
    remove: (request) => change(request.path, (draft, path) => remove(control, draft, path, request.isRecursive === true)),
    open: async ({ path }) => {
      using _lock = await store.lock();
      return layoutOf(await store.mount(groupNameOf(path)), path);
    },
  };
}

export function layoutOf(catalog: Catalog, path: string): Layout {
  const { generation, copyCount, disks } = catalog;
  return { generation, copyCount, disks, entry: fileOf(catalog, path) };
}

export async function isOpen({ askAll }: Control, pathOrFolder: string): Promise<boolean> {
  return [...(await askAll("openPaths")).values()].flat().some((path) => isWithin(path, pathOrFolder));
}

async function grow(control: Control, draft: Catalog, path: string, sizeBytes: number): Promise<void> {
  if (!Number.isSafeInteger(sizeBytes) || sizeBytes < 0) throw asmErrors.badSize(sizeBytes);
  const file = fileOf(draft, path);
  const added = allocate(draft, file, Math.ceil(sizeBytes / megabyte));
  file.sizeBytes = Math.max(file.sizeBytes, sizeBytes);
  checkCatalogSize(draft, "growth");
  for (const run of added) await clear(control, draft, run);
}

/** A new redo log must not show the records of a deleted one. Space that is already clear is not written, so thin disks stay thin. */
async function clear({ disks }: Control, catalog: Catalog, run: Run): Promise<void> {
  const zeros = Buffer.alloc(megabyte);
  for (const copy of run.copies.filter((each) => isCurrent(catalog, each))) {
    for (let mb = 0; mb < run.sizeMb; mb++) {
      const location = locationOf(catalog, copy, mb * megabyte);
      if (!zeros.equals(await disks.read(location, megabyte))) await disks.write(location, zeros);
    }
    await disks.sync(locationOf(catalog, copy).key);
  }
}

async function truncate(control: Control, draft: Catalog, path: string, sizeBytes: number): Promise<void> {
  const file = fileOf(draft, path);
  if (sizeBytes < 0 || sizeBytes % megabyte !== 0) throw asmErrors.badSize(sizeBytes);
  if (sizeBytes > file.sizeBytes) throw asmErrors.cannotTruncate(path);
  if (await isOpen(control, path)) throw asmErrors.fileInUse(path);
  file.sizeBytes = sizeBytes;
  file.runs = sliceRuns(file.runs, 0, sizeBytes / megabyte);
}

async function rename(control: Control, draft: Catalog, path: string, name: string): Promise<void> {
  const file = fileOf(draft, path);
  const target = resolvePath(`./${name}`, parentOf(path));
  if (target === path || parentOf(target) !== parentOf(path)) throw asmErrors.badName(name);
  if (await isOpen(control, path)) throw asmErrors.fileInUse(path);
  if (findEntry(draft, target)) await remove(control, draft, target, false);
  file.path = target;
}

async function remove(control: Control, draft: Catalog, path: string, isRecursive: boolean): Promise<void> {
  const entry = findEntry(draft, path);
  if (entry === undefined) throw errors.notFound(path);
  if (parentOf(path) === "+") throw asmErrors.badName(path);
  if (entry.isFolder && !isRecursive) throw asmErrors.isFolder(path);
  if (await isOpen(control, path)) throw asmErrors.fileInUse(path);
  draft.entries = draft.entries.filter((each) => !isWithin(each.path, path));
}
