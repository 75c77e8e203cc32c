/** Copies of a store's whole data, for simulations in which it is started on one. */
import { copyBytes, type Disk } from "@skein/base";
import type { EngineWrite } from "../../engine/engine.ts";
import { MemoryPlatter } from "../../engine/memory-engine.ts";
import type { Machine, StoreCluster } from "./cluster.ts";

export interface Backup {
  readonly pairs: readonly EngineWrite[];
  readonly files: ReadonlyMap<string, Uint8Array>;
}

const folders = ["/data/log", "/data/snap"];

/** A folder that was just made may have gone with the process. */
async function filesIn(disk: Disk, folder: string): Promise<readonly string[]> {
  try {
    return await disk.list(folder);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return [];
    throw error;
  }
}

/** The store must be stopped, or the copy would be inconsistent. */
export async function backUp(cluster: StoreCluster, { name, platter }: Machine): Promise<Backup> {
  const pairs: EngineWrite[] = [];
  const engine = platter.open();
  for (const family of ["default", "lock", "write", "local"] as const)
    for await (const block of engine.scan(family, { start: new Uint8Array(0), end: new Uint8Array(0) }))
      for (const { key, value } of block) pairs.push({ kind: "put", family, key: copyBytes(key), value: copyBytes(value) });
  const disk: Disk = cluster.sim.node(name).disk;
  const files = new Map<string, Uint8Array>();
  for (const folder of folders)
    for (const file of await filesIn(disk, folder)) files.set(`${folder}/${file}`, await disk.readFile(`${folder}/${file}`));
  return { pairs, files };
}

export async function restore(cluster: StoreCluster, machine: Machine, { pairs, files }: Backup): Promise<void> {
  machine.platter = new MemoryPlatter();
  await machine.platter.open().write(pairs, { sync: true });
  const disk: Disk = cluster.sim.node(machine.name).disk;
  for (const folder of folders) for (const file of await filesIn(disk, folder)) await disk.remove(`${folder}/${file}`);
  for (const [path, content] of files) await disk.writeFileAtomic(path, content);
}
