/** The contract of a World's disk; run on real files and in simulations. */
import type { Disk } from "@skein/base";
import { expect, test } from "vitest";

export interface DiskBench extends AsyncDisposable {
  readonly disk: Disk;
  /** An empty folder. */
  readonly root: string;
}

const bytes = (text: string) => new TextEncoder().encode(text);
const text = async (data: Promise<Uint8Array>) => new TextDecoder().decode(await data);

type Refusal = readonly [what: string, code: string, call: (disk: Disk, root: string) => Promise<unknown>];

/** Each starts with `file`, `empty/` and `full/inner`. */
const refusals: readonly Refusal[] = [
  ["opening a missing file", "ENOENT", (disk, root) => disk.open(`${root}/none`)],
  ["creating a file to read it", "ENOENT", (disk, root) => disk.open(`${root}/none`, { create: true, readOnly: true })],
  ["creating a direct file", "ENOENT", (disk, root) => disk.open(`${root}/none`, { create: true, direct: true })],
  ["creating in a missing folder", "ENOENT", (disk, root) => disk.open(`${root}/none/a`, { create: true })],
  ["creating below a file", "ENOTDIR", (disk, root) => disk.open(`${root}/file/a`, { create: true })],
  ["opening a folder", "EISDIR", (disk, root) => disk.open(`${root}/empty`, { create: true })],
  ["reading a missing file", "ENOENT", (disk, root) => disk.readFile(`${root}/none`)],
  ["reading a folder", "EISDIR", (disk, root) => disk.readFile(`${root}/empty`)],
  ["reading below a file", "ENOTDIR", (disk, root) => disk.readFile(`${root}/file/a/b`)],
  ["replacing in a missing folder", "ENOENT", (disk, root) => disk.writeFileAtomic(`${root}/none/a`, "x")],
  ["replacing a folder", "EISDIR", (disk, root) => disk.writeFileAtomic(`${root}/empty`, "x")],
  ["listing a missing folder", "ENOENT", (disk, root) => disk.list(`${root}/none`)],
  ["listing a file", "ENOTDIR", (disk, root) => disk.list(`${root}/file`)],
  ["making a folder over a file", "EEXIST", (disk, root) => disk.makeFolder(`${root}/file`)],
  ["making a folder below a file", "ENOTDIR", (disk, root) => disk.makeFolder(`${root}/file/a/b`)],
  ["renaming a missing file", "ENOENT", (disk, root) => disk.rename(`${root}/none`, `${root}/file`)],
  ["renaming into a missing folder", "ENOENT", (disk, root) => disk.rename(`${root}/file`, `${root}/none/a`)],
  ["renaming a file over a folder", "EISDIR", (disk, root) => disk.rename(`${root}/file`, `${root}/empty`)],
  ["renaming a folder over a file", "ENOTDIR", (disk, root) => disk.rename(`${root}/empty`, `${root}/file`)],
  ["renaming a folder over a full one", "ENOTEMPTY", (disk, root) => disk.rename(`${root}/empty`, `${root}/full`)],
  ["renaming a folder into itself", "EINVAL", (disk, root) => disk.rename(`${root}/full`, `${root}/full/a`)],
  ["removing a folder without `recursive`", "ERR_FS_EISDIR", (disk, root) => disk.remove(`${root}/empty`)],
  ["syncing a missing folder", "ENOENT", (disk, root) => disk.syncFolder(`${root}/none`)],
  ["asking for the space of a missing folder", "ENOENT", (disk, root) => disk.freeSpace(`${root}/none`)],
];

export function diskContract(open: () => Promise<DiskBench>): void {
  const check = (name: string, body: (disk: Disk, root: string) => Promise<void>) =>
    test(name, async () => {
      await using bench = await open();
      await body(bench.disk, bench.root);
    });

  check("a file is written and read at offsets, with zeros in its gaps", async (disk, root) => {
    await using file = await disk.open(`${root}/a`, { create: true });
    await file.write(2, bytes("abc"));
    await file.write(4, bytes("XY"));
    await file.write(50, bytes(""));
    await file.sync();
    expect(await file.size()).toBe(6);
    expect(await text(file.read(0, 100))).toBe("\0\0abXY");
    expect(await text(file.read(3, 2))).toBe("bX");
    expect(await text(file.read(9, 2))).toBe("");
    await file.truncate(3);
    await file.truncate(5);
    expect(await text(disk.readFile(`${root}/a`))).toBe("\0\0a\0\0");
  });

  check("the disk shares no bytes with its callers", async (disk, root) => {
    await using file = await disk.open(`${root}/a`, { create: true });
    const data = Buffer.from("abc");
    await file.write(0, data);
    for (const held of [data, await file.read(0, 3), await disk.readFile(`${root}/a`)]) held.fill(0);
    expect(await text(file.read(0, 3))).toBe("abc");
  });

  check("`create` keeps a file that exists, and other handles see writes before a sync", async (disk, root) => {
    await disk.writeFileAtomic(`${root}/a`, "old");
    await using writer = await disk.open(`${root}/a`, { create: true });
    await using reader = await disk.open(`${root}/a`, { readOnly: true });
    await writer.write(3, bytes("er"));
    await expect(reader.write(0, bytes("x"))).rejects.toMatchObject({ code: "EBADF" });
    await expect(reader.truncate(0)).rejects.toMatchObject({ code: "EINVAL" });
    expect(await text(reader.read(0, 9))).toBe("older");
  });

  check("several callers may create one file at once", async (disk, root) => {
    const files = await Promise.all(Array.from({ length: 8 }, () => disk.open(`${root}/a`, { create: true })));
    for (const [at, file] of files.entries()) {
      await file.write(at, bytes("x"));
      await file.close();
    }
    expect(await text(disk.readFile(`${root}/a`))).toBe("xxxxxxxx");
  });

  check("a closed file can only be closed again", async (disk, root) => {
    const file = await disk.open(`${root}/a`, { create: true });
    await file.close();
    await file[Symbol.asyncDispose]();
    for (const call of [() => file.read(0, 1), () => file.sync(), () => file.truncate(1), () => file.size()])
      await expect(call()).rejects.toMatchObject({ code: "EBADF" });
    // Node's code for this one depends on the size of the write.
    await expect(file.write(0, bytes("x"))).rejects.toThrow();
  });

  check("an open file outlives its name", async (disk, root) => {
    await disk.writeFileAtomic(`${root}/a`, "old");
    await using file = await disk.open(`${root}/a`);
    await disk.rename(`${root}/a`, `${root}/b`);
    await file.write(0, bytes("O"));
    expect(await text(disk.readFile(`${root}/b`))).toBe("Old");
    await disk.writeFileAtomic(`${root}/b`, "new");
    await disk.remove(`${root}/b`);
    expect(await text(file.read(0, 9))).toBe("Old");
  });

  check("`readFile` takes a file up to its limit", async (disk, root) => {
    await disk.writeFileAtomic(`${root}/a`, "né");
    expect(await text(disk.readFile(`${root}/a`, { limitBytes: 3 }))).toBe("né");
    await expect(disk.readFile(`${root}/a`, { limitBytes: 2 })).rejects.toThrow(RangeError);
  });

  check("of simultaneous replacements one wins whole, and no other name is touched", async (disk, root) => {
    await disk.writeFileAtomic(`${root}/a.tmp`, "mine");
    await Promise.all([disk.writeFileAtomic(`${root}/a`, "the long one"), disk.writeFileAtomic(`${root}/a`, bytes("short"))]);
    expect(["the long one", "short"]).toContain(await text(disk.readFile(`${root}/a`)));
    expect(await disk.list(root)).toEqual(["a", "a.tmp"]);
  });

  check("folders are made with their parents, and list their own names in order", async (disk, root) => {
    await disk.makeFolder(`${root}/b/c/`);
    await disk.makeFolder(`${root}/b`);
    for (const name of ["a9", "a10", "Z", "b/c/d"]) await disk.writeFileAtomic(`${root}/${name}`, "abc");
    await disk.syncFolder(`${root}/b/`);
    expect(await disk.list(`${root}/`)).toEqual(["Z", "a10", "a9", "b"]);
    expect(await disk.list(`${root}//b/./c`)).toEqual(["d"]);
    expect(await disk.stat(`${root}/b/`)).toMatchObject({ kind: "folder" });
    expect(await disk.stat(`${root}/Z`)).toMatchObject({ kind: "file", sizeBytes: 3 });
    expect((await disk.stat(`${root}/Z`))?.modifiedMs).toBeGreaterThan(Date.UTC(2020, 0));
    expect([await disk.stat(`${root}/none`), await disk.stat(`${root}/Z/below`)]).toEqual([null, null]);
  });

  check("a rename replaces a file or an empty folder, and takes a folder's contents along", async (disk, root) => {
    for (const name of ["a/deep", "ab", "b"]) await disk.makeFolder(`${root}/${name}`);
    for (const name of ["x", "a/deep/y"]) await disk.writeFileAtomic(`${root}/${name}`, name);
    await disk.rename(`${root}/x`, `${root}/a/deep/y`);
    await disk.rename(`${root}/a`, `${root}/b`);
    await disk.rename(`${root}/b`, `${root}/b`);
    expect(await disk.list(root)).toEqual(["ab", "b"]);
    expect(await text(disk.readFile(`${root}/b/deep/y`))).toBe("x");
  });

  check("a removal takes all that is below the name, and succeeds if there is nothing", async (disk, root) => {
    for (const name of ["a/deep", "ab"]) await disk.makeFolder(`${root}/${name}`);
    await disk.remove(`${root}/a`, { recursive: true });
    await disk.remove(`${root}/a/deep`);
    expect(await disk.list(root)).toEqual(["ab"]);
  });

  check("the free space is a part of the whole", async (disk, root) => {
    const { totalBytes, availableBytes } = await disk.freeSpace(root);
    expect(availableBytes).toBeGreaterThan(0);
    expect(availableBytes).toBeLessThanOrEqual(totalBytes);
  });

  for (const [what, code, call] of refusals)
    check(`${what} fails with ${code} and changes nothing`, async (disk, root) => {
      for (const name of ["empty", "full/inner"]) await disk.makeFolder(`${root}/${name}`);
      await (await disk.open(`${root}/file`, { create: true })).close();
      await expect(call(disk, root)).rejects.toMatchObject({ code });
      const names = await Promise.all(["", "/empty", "/full"].map((name) => disk.list(root + name)));
      expect(names).toEqual([["empty", "file", "full"], [], ["inner"]]);
    });
}
