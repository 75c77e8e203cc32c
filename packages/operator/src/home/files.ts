/** File operations that the home folder and mirrors share. */
import { createHash } from "node:crypto";
import { basename, dirname } from "node:path";
import { type Disk, decodeText, isCodedError, markFolderFormat, type World } from "@skein/base";
import { tiupErrors } from "../errors/tiup-errors.ts";

const chunkBytes = 1024 * 1024;

/** For names that become part of a path. */
export function checkName(what: string, name: string): string {
  if (!/^[a-z\d][\w.-]{0,127}$/i.test(name)) throw tiupErrors.badName([what, name]);
  return name;
}

export const exists = async (disk: Disk, path: string): Promise<boolean> => (await disk.stat(path)) !== null;

export const listIfPresent = async (disk: Disk, folder: string): Promise<string[]> =>
  (await disk.stat(folder))?.kind === "folder" ? disk.list(folder) : [];

export const readText = async (disk: Disk, path: string): Promise<string> => decodeText(await disk.readFile(path), path);

export const readIfPresent = (disk: Disk, path: string): Promise<string | null> =>
  readText(disk, path).catch((error: NodeJS.ErrnoException) => {
    if (error.code === "ENOENT" || error.code === "ENOTDIR") return null;
    throw error;
  });

/** Atomic, and creates the folder. */
export async function writeText(disk: Disk, path: string, text: string, mode = 0o644): Promise<void> {
  try {
    await disk.makeFolder(dirname(path), { mode: 0o755 });
    await disk.writeFileAtomic(path, text, { mode });
  } catch (cause) {
    throw tiupErrors.cannotWrite([path], cause);
  }
}

/** Creates the home or a component's storage if need be, and marks its format. Throws `newerFormat`. */
export async function markTiupFolder(disk: Disk, folder: string): Promise<void> {
  try {
    await disk.makeFolder(folder, { mode: 0o755 });
    await markFolderFormat(disk, "tiup folder", folder);
  } catch (cause) {
    throw isCodedError(cause) ? cause : tiupErrors.cannotWrite([folder], cause);
  }
}

/** Lets `build` create a file or folder under a temporary name, so that `path` appears complete or not at all. */
export async function buildAtomically(world: World, path: string, build: (temporary: string) => Promise<void>): Promise<void> {
  const temporary = `${path}~${Buffer.from(world.random.bytes(6)).toString("hex")}`;
  try {
    await world.disk.makeFolder(dirname(path), { mode: 0o755 });
    await build(temporary);
    await world.disk.rename(temporary, path);
    await world.disk.syncFolder(dirname(path));
  } catch (cause) {
    if (await exists(world.disk, temporary)) await world.disk.remove(temporary, { recursive: true });
    throw isCodedError(cause) || cause instanceof DOMException ? cause : tiupErrors.cannotWrite([path], cause);
  }
}

export async function* readChunks(disk: Disk, path: string): AsyncGenerator<Uint8Array> {
  await using file = await disk.open(path, { readOnly: true });
  for (let offset = 0; ; offset += chunkBytes) {
    const chunk = await file.read(offset, chunkBytes);
    yield chunk;
    if (chunk.length < chunkBytes) return;
  }
}

export const sha256Of = (data: string | Uint8Array): string => createHash("sha256").update(data).digest("hex");

export interface Checksum {
  readonly sha256: string;
  readonly length: number;
}

export async function checksumOf(disk: Disk, path: string): Promise<Checksum> {
  const hash = createHash("sha256");
  let length = 0;
  for await (const chunk of readChunks(disk, path)) {
    hash.update(chunk);
    length += chunk.length;
  }
  return { sha256: hash.digest("hex"), length };
}

/** The file appears only if its content has the expected checksum. */
export function writeVerified(
  world: World,
  path: string,
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  expected: Checksum,
): Promise<void> {
  return buildAtomically(world, path, async (temporary) => {
    await using file = await world.disk.open(temporary, { create: true, mode: 0o644 });
    const hash = createHash("sha256");
    let length = 0;
    for await (const chunk of chunks) {
      hash.update(chunk);
      await file.write(length, chunk);
      length += chunk.length;
      if (length > expected.length) break;
    }
    const found = hash.digest("hex");
    if (found !== expected.sha256) throw tiupErrors.checksum([basename(path), expected.sha256, found]);
    await file.sync();
  });
}
