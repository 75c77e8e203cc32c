/**
 * Reproducible .tar.gz files. Every file is a gzip member of its own, which readers of gzip join silently. So Node and
 * the other large programs are compressed once per machine, however many packages contain them.
 */
import { hash } from "node:crypto";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { gzip, gzipSync } from "node:zlib";
import { assert, type Disk } from "@skein/base";
import { cacheFolder } from "@skein/servers";
import { Header } from "tar";

const blockBytes = 512;
const cachedBytesMin = 8 * 1024 * 1024;
const fileBytesMax = 1024 * 1024 * 1024;

export type PackedFile = { readonly path: string; readonly isProgram?: boolean } & (
  | { readonly source: string }
  | { readonly content: string | Uint8Array }
);

export const inFolder = (folder: string, files: readonly PackedFile[]): PackedFile[] =>
  files.map((file) => ({ ...file, path: join(folder, file.path) }));

/** A file, or all files below a folder. Links are followed; those that lead nowhere are left out. */
export async function filesAt(disk: Disk, source: string, path: string): Promise<PackedFile[]> {
  const kind = (await disk.stat(source))?.kind;
  if (kind !== "folder") return kind === "file" ? [{ path, source }] : [];
  return (await Promise.all((await disk.list(source)).map((name) => filesAt(disk, join(source, name), join(path, name))))).flat();
}

export type Packer = (files: readonly PackedFile[]) => Promise<Uint8Array>;

/** Sources must not change while the packer is in use. */
export function createPacker(disk: Disk): Packer {
  const bySource = new Map<string, Body>();
  const bodyOf = async (file: PackedFile) => {
    if ("content" in file) return compress(disk, Buffer.from(file.content));
    const body = bySource.get(file.source) ?? (await compress(disk, await disk.readFile(file.source, { limitBytes: fileBytesMax })));
    bySource.set(file.source, body);
    return body;
  };
  return async (files) => {
    const sorted = files.toSorted((a, b) => (a.path < b.path ? -1 : 1));
    const members = [...new Set(sorted.flatMap(({ path }) => parentsOf(path)))].map((folder) => header(`${folder}/`, 0o755, 0));
    for (const file of sorted) {
      const { size, compressed } = await bodyOf(file);
      members.push(header(file.path, file.isProgram === true ? 0o755 : 0o644, size), compressed);
    }
    return Buffer.concat([...members, gzipSync(Buffer.alloc(2 * blockBytes))]);
  };
}

interface Body {
  readonly size: number;
  readonly compressed: Uint8Array;
}

const parentsOf = (path: string): string[] => (dirname(path) === "." ? [] : [...parentsOf(dirname(path)), dirname(path)]);

function header(path: string, mode: number, size: number): Uint8Array {
  const block = Buffer.alloc(blockBytes);
  const type = path.endsWith("/") ? "Directory" : "File";
  const needsExtension = new Header({ path, type, mode, size, uid: 0, gid: 0, mtime: new Date(0) }).encode(block);
  assert(!needsExtension, `${path} fits into a tar header`);
  return gzipSync(block);
}

async function compress(disk: Disk, bytes: Uint8Array): Promise<Body> {
  const size = bytes.length;
  const run = () =>
    promisify(gzip)(Buffer.concat([bytes], Math.ceil(size / blockBytes) * blockBytes), { chunkSize: Math.max(1024, size >> 2) });
  if (size < cachedBytesMin) return { size, compressed: await run() };
  const cached = join(cacheFolder, "compressed", `${hash("sha256", bytes)}-${process.versions.zlib}.gz`);
  if ((await disk.stat(cached)) === null) {
    await disk.makeFolder(dirname(cached));
    await disk.writeFileAtomic(cached, await run());
  }
  return { size, compressed: await disk.readFile(cached, { limitBytes: fileBytesMax }) };
}
