/** `cp` within ASM, and between ASM and the host. A path that starts with `/` is the host's. */
import { posix } from "node:path";
import type { DiskFile, FileFacts } from "@skein/base";
import { megabyte } from "../asm/core/catalog.ts";
import { isWithin, parentOf, resolvePath } from "../asm/core/paths.ts";
import { asmErrors } from "../asm/errors.ts";
import { wholeBlocks } from "../dcr/checked-record.ts";
import { errors } from "../errors.ts";
import { type Session, treeAt } from "./session.ts";

type File = Pick<DiskFile, "read" | "write" | "size" | "sync"> & AsyncDisposable;

interface FileSystem {
  kindOf(path: string): Promise<FileFacts["kind"] | undefined>;
  list(path: string): Promise<string[]>;
  makeFolder(path: string): Promise<void>;
  open(path: string): Promise<File>;
  create(path: string, sizeBytes: number): Promise<File>;
  rename(from: string, to: string): Promise<void>;
  remove(path: string): Promise<void>;
  padded(data: Uint8Array): Uint8Array;
}

export async function copyTree(session: Session, writtenSource: string, writtenTarget: string, flags: string): Promise<void> {
  const resolve = (path: string) => (path.startsWith("/") ? posix.resolve(path) : resolvePath(path, session.folder));
  const systemOf = (path: string) => (path.startsWith("/") ? hostFiles(session) : asmFiles(session));
  const [root, destination] = [resolve(writtenSource), resolve(writtenTarget)];
  const [from, to] = [systemOf(root), systemOf(destination)];
  const copy = async (source: string, target: string): Promise<void> => {
    const [kind, existing] = [await from.kindOf(source), await to.kindOf(target)];
    if (kind !== "file" && kind !== "folder") throw errors.notFound(source);
    if (isWithin(target, source)) throw asmErrors.copyOntoItself(source);
    if (existing && (existing !== kind || (kind === "file" && !flags.includes("f")))) throw asmErrors.exists(target);
    if (kind === "file") {
      await using file = await from.open(source);
      return await copyFile(session, file, to, target);
    }
    if (!flags.includes("r")) throw asmErrors.isFolder(source);
    await to.makeFolder(target);
    for (const name of await from.list(source)) await copy(`${source}/${name}`, `${target}/${name}`);
  };
  await copy(root, (await to.kindOf(destination)) === "folder" ? posix.join(destination, posix.basename(root)) : destination);
}

/** The copy gets its name when it is complete, so a failure leaves the old target as it was. */
async function copyFile({ tool }: Session, source: File, to: FileSystem, target: string): Promise<void> {
  const sizeBytes = await source.size();
  const partial = `${posix.dirname(target)}/.cp${tool.world.random.u32()}`;
  try {
    {
      await using file = await to.create(partial, sizeBytes);
      for (let offset = 0; offset < sizeBytes; offset += megabyte) {
        tool.signal.throwIfAborted();
        await file.write(offset, to.padded(await source.read(offset, Math.min(megabyte, sizeBytes - offset))));
      }
      await file.sync();
    }
    await to.rename(partial, target);
  } finally {
    if (await to.kindOf(partial)) await to.remove(partial);
  }
}

function hostFiles({ tool }: Session): FileSystem {
  const { disk } = tool.world;
  return {
    kindOf: async (path) => (await disk.stat(path))?.kind,
    list: (path) => disk.list(path),
    makeFolder: (path) => disk.makeFolder(path),
    open: (path) => disk.open(path, { readOnly: true }),
    create: (path) => disk.open(path, { create: true }),
    rename: (from, to) => disk.rename(from, to).then(() => disk.syncFolder(posix.dirname(to))),
    remove: (path) => disk.remove(path),
    padded: (data) => data,
  };
}

function asmFiles(session: Session): FileSystem {
  const { client } = session;
  return {
    kindOf: async (path) => {
      const [entry] = await treeAt(session, path);
      return entry && (entry.isFolder ? "folder" : "file");
    },
    list: async (folder) =>
      (await treeAt(session, folder)).filter(({ path }) => parentOf(path) === folder).map(({ path }) => posix.basename(path)),
    makeFolder: (path) => client.call("makeFolder", { path }),
    open: (path) => client.open(path),
    create: (path, sizeBytes) => client.create(path, sizeBytes),
    rename: (path, to) => client.call("rename", { path, name: posix.basename(to) }),
    remove: (path) => client.call("remove", { path }),
    padded: (data) => Buffer.concat([data], wholeBlocks(data.length)),
  };
}
