/**
 * Writes a dump to a folder on disk. Every file enters or leaves it by a rename through the claim's own subfolder, which the next claim
 * removes. So the file system refuses an earlier worker, wherever that was interrupted.
 */
import type { World } from "@skein/base";
import { dmErrors } from "../../errors.ts";
import { isNamedLikeDump } from "./core/dump-files.ts";
import { claimLost, type DumpClaim, isClaimName, isOwnerFile, metadataFirst, newClaimName, ownerFile } from "./dump-folder.ts";

const nameBytesMax = 255;

export async function claimDiskFolder(world: World, path: string, sourceId: string): Promise<DumpClaim> {
  const { disk } = world;
  await markOwner(world, path, sourceId);
  const claimName = newClaimName(world);
  const own = `${path}/${claimName}`;
  const held = <T>(work: Promise<T>): Promise<T> =>
    work.catch(async (error: unknown) => {
      throw (await disk.stat(own)) === null ? claimLost(path) : error;
    });
  const discard = async (name: string) => {
    await held(disk.rename(`${path}/${name}`, `${own}/old`));
    await disk.remove(`${own}/old`, { recursive: true });
  };
  const publish = (name: string) => held(disk.rename(`${own}/${name}`, `${path}/${name}`));
  const create: DumpClaim["create"] = async (name) => {
    if (Buffer.byteLength(name) > nameBytesMax)
      throw dmErrors.dumpRun([
        `the file name ${name} is longer than ${nameBytesMax} bytes. Leave this table out, or use task-mode full or all, which need no files`,
      ]);
    const file = await held(disk.open(`${own}/${name}`, { create: true }));
    let offset = 0;
    return {
      async append(data) {
        await file.write(offset, data);
        offset += data.length;
      },
      finish: () => file.sync().then(() => publish(name)),
      [Symbol.asyncDispose]: () => file.close(),
    };
  };
  const write: DumpClaim["write"] = async (name, data) => {
    await using file = await create(name);
    await file.append(typeof data === "string" ? Buffer.from(data) : data);
    await file.finish();
  };

  await disk.makeFolder(own);
  for (const name of await disk.list(path)) if (isClaimName(name) && name !== claimName) await discard(name);
  for (const name of metadataFirst((await disk.list(path)).filter(isNamedLikeDump))) await discard(name);
  return {
    write,
    create,
    async finish(metadata) {
      await disk.syncFolder(path);
      await write("metadata", metadata);
      await disk.remove(own, { recursive: true });
      await disk.syncFolder(path);
    },
  };
}

/** Each source marks before it looks, so of two that start at once, at least one sees the other. */
async function markOwner({ disk }: World, path: string, sourceId: string): Promise<void> {
  const own = ownerFile(sourceId);
  try {
    await disk.makeFolder(path);
    await (await disk.open(`${path}/${own}`, { create: true })).close();
  } catch (error) {
    throw dmErrors.loaderDir([path], error);
  }
  const other = (await disk.list(path)).find((name) => name !== own && isOwnerFile(name));
  if (other === undefined) return;
  await disk.remove(`${path}/${own}`);
  throw dmErrors.dumpFolderShared([path, other]);
}
