/** Opens the folder that the loader's `dir` names. */
import type { World } from "@skein/base";
import { isUrl, parseObjectUrl } from "../config/object-url.ts";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { dmErrors } from "../errors.ts";
import { type DumpFolder, isOwnerFile, ownerFile } from "./dump-folder.ts";

const blockBytes = 256 * 1024;

export async function openDumpFolder(world: World, config: SubtaskConfig, signal: AbortSignal): Promise<DumpFolder> {
  const { dir } = config.loader;
  if (!isUrl(dir)) return diskFolder(world, dir);
  const url = parseObjectUrl(dir);
  const prefix = config.mode === "dump" ? `${url.prefix}${config.name}.${config.sourceId}/` : url.prefix;
  // Loaded on demand: the library is large, and most workers never need it.
  const { ObjectFolder } = await import("./object-folder.ts");
  return new ObjectFolder(world, { ...url, prefix }, signal);
}

function diskFolder({ disk }: World, path: string): DumpFolder {
  return {
    path,
    async list() {
      if ((await disk.stat(path)) === null) return null;
      const sizes = new Map<string, number>();
      for (const name of await disk.list(path)) sizes.set(name, (await disk.stat(`${path}/${name}`))?.sizeBytes ?? 0);
      return sizes;
    },
    async *read(name, from) {
      await using file = await disk.open(`${path}/${name}`, { readOnly: true });
      for (let offset = from; ; ) {
        const block = await file.read(offset, blockBytes);
        if (block.length === 0) return;
        offset += block.length;
        yield block;
      }
    },
    async write(name, data) {
      await disk.makeFolder(path);
      await disk.writeFileAtomic(`${path}/${name}`, data);
    },
    async create(name) {
      await disk.makeFolder(path);
      const file = await disk.open(`${path}/${name}`, { create: true });
      let offset = 0;
      return {
        async append(data) {
          await file.write(offset, data);
          offset += data.length;
        },
        finish: () => file.sync(),
        [Symbol.asyncDispose]: () => file.close(),
      };
    },
    async claim(sourceId) {
      const own = ownerFile(sourceId);
      try {
        await disk.makeFolder(path);
        // Each marks before it looks, so of two that start at once, at least one sees the other.
        await (await disk.open(`${path}/${own}`, { create: true })).close();
      } catch (error) {
        throw dmErrors.loaderDir([path], error);
      }
      const names = (await disk.list(path)).filter((name) => name !== own);
      const other = names.find(isOwnerFile);
      if (other !== undefined) {
        await disk.remove(`${path}/${own}`);
        throw dmErrors.dumpFolderShared([path, other]);
      }
      // First, since a folder that has it counts as a whole dump.
      for (const name of ["metadata", ...names]) await disk.remove(`${path}/${name}`, { recursive: true });
    },
    remove: () => disk.remove(path, { recursive: true }),
    [Symbol.dispose]: () => {},
  };
}
