/** Opens the folder that the loader's `dir` names. */
import type { World } from "@skein/base";
import { isUrl, parseObjectUrl } from "../../config/object-url.ts";
import type { SubtaskConfig } from "../../config/subtask-config.ts";
import { claimDiskFolder } from "./disk-claim.ts";
import { type DumpFolder, isClaimName, isOwnerFile, metadataFirst } from "./dump-folder.ts";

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

function diskFolder(world: World, path: string): DumpFolder {
  const { disk } = world;
  return {
    path,
    async list() {
      if ((await disk.stat(path)) === null) return null;
      const sizes = new Map<string, number>();
      for (const name of await disk.list(path))
        if (!isClaimName(name)) sizes.set(name, (await disk.stat(`${path}/${name}`))?.sizeBytes ?? 0);
      return sizes;
    },
    async *read(name, from) {
      await using file = await disk.open(`${path}/${name}`, { readOnly: true });
      for (let offset = from; ;) {
        const block = await file.read(offset, blockBytes);
        if (block.length === 0) return;
        offset += block.length;
        yield block;
      }
    },
    claim: (sourceId) => claimDiskFolder(world, path, sourceId),
    async remove(isUnwanted) {
      const unwanted = (await disk.list(path)).filter((name) => isUnwanted(name) || isClaimName(name) || isOwnerFile(name));
      for (const name of metadataFirst(unwanted)) await disk.remove(`${path}/${name}`, { recursive: isClaimName(name) });
      if ((await disk.list(path)).length === 0) await disk.remove(path, { recursive: true });
    },
    [Symbol.dispose]: () => {},
  };
}
