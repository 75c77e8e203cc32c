import { chmod, cp, link, mkdir, mkdtemp, readdir, rename, rm, utimes, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { newerFormat, nodeWorld } from "@skein/base";
import { afterEach, describe, expect, test } from "vitest";
import { storeErrors } from "../errors.ts";
import { explainDenied, openDataDir } from "./data-dir.ts";

const world = nodeWorld();
const made: string[] = [];
afterEach(async () => {
  for (const path of made.splice(0)) await rm(path, { recursive: true, force: true });
});
async function folder(): Promise<string> {
  const path = await mkdtemp(join(tmpdir(), "skein-"));
  made.push(path);
  return path;
}
const open = (path: string, enableTtl = false) => openDataDir(world, { path, enableTtl, cacheBytes: 1024 * 1024 });
const codeOf = async (work: Promise<AsyncDisposable>): Promise<number> => {
  try {
    await using _opened = await work;
    return 0;
  } catch (error) {
    return (error as { readonly code: number }).code;
  }
};

test("an empty folder is claimed by a store for good", async () => {
  const path = join(await folder(), "new");
  expect(await codeOf(open(path))).toBe(0);
  expect(await codeOf(open(path))).toBe(0);
  expect(await readdir(path)).toEqual(["STORE", "db"]);
});

describe("a folder that may lack its store's last writes", () => {
  /** Opens and closes it in order. */
  async function isInDoubt(path: string, trustsCopy = false): Promise<boolean> {
    await using opened = await openDataDir(world, { path, enableTtl: false, cacheBytes: 1024 * 1024, trustsCopy });
    return opened.confirmCopy !== undefined;
  }
  /** Leaves the folder as a crash does. */
  async function crash(path: string): Promise<void> {
    {
      await using _running = await open(path);
      await link(join(path, "RUNNING"), join(path, "left"));
    }
    await rename(join(path, "left"), join(path, "RUNNING"));
  }
  async function copyOf(path: string): Promise<string> {
    const copy = await folder();
    await cp(path, copy, { recursive: true, preserveTimestamps: true });
    return copy;
  }
  async function copyOfRunning(): Promise<string> {
    const path = await folder();
    await using _running = await open(path);
    return await copyOf(path);
  }

  test("is one copied from a running store, at every start until it is confirmed", async () => {
    const copy = await copyOfRunning();
    expect([await isInDoubt(copy), await isInDoubt(copy)]).toEqual([true, true]);
    {
      await using opened = await open(copy);
      await opened.confirmCopy?.();
    }
    expect(await isInDoubt(copy)).toBe(false);
  });

  test("is one whose log was replaced with its old times, unless that was before the store's last start", async () => {
    const path = await folder();
    const segment = join(path, "raft", "log", "1.rlog");
    const restoreLog = async () => {
      await mkdir(dirname(segment), { recursive: true });
      await rm(segment, { force: true });
      await writeFile(segment, "");
      await utimes(segment, 1, 1);
    };
    await isInDoubt(path);
    await restoreLog();
    await crash(path);
    expect(await isInDoubt(path)).toBe(false);
    await crash(path);
    await utimes(join(path, "RUNNING"), 2, 2);
    await restoreLog();
    expect(await isInDoubt(path)).toBe(true);
    await writeFile(segment, "the store has written since");
    expect(await isInDoubt(path)).toBe(true);
  });

  test("is accepted for good once the operator trusts it", async () => {
    const copy = await copyOfRunning();
    expect([await isInDoubt(copy, true), await isInDoubt(copy)]).toEqual([false, false]);
  });

  test("is not one copied after an orderly stop", async () => {
    const path = await folder();
    await isInDoubt(path);
    expect(await isInDoubt(await copyOf(path))).toBe(false);
  });

  test("is not the folder of a crashed store, even with another name and other permissions", async () => {
    const [path, moved] = [join(await folder(), "old"), join(await folder(), "new")];
    await crash(path);
    await chmod(join(path, "STORE"), 0o640);
    await rename(path, moved);
    expect(await isInDoubt(moved)).toBe(false);
  });
});

test.each(["STORE", "RUNNING"])("a disk without room for %s is reported as in a running store, and frees the lock", async (name) => {
  const path = await folder();
  const writeFileAtomic: typeof world.disk.writeFileAtomic = async (file, data) => {
    if (file.endsWith(name)) throw new Error("ENOSPC: no space left on device, write");
    await world.disk.writeFileAtomic(file, data);
  };
  const full = { ...world, disk: { ...world.disk, writeFileAtomic } };
  expect(await codeOf(openDataDir(full, { path, enableTtl: false, cacheBytes: 1024 * 1024 }))).toBe(72102);
  expect(await codeOf(open(path))).toBe(0);
});

test("two processes cannot use one folder", async () => {
  const path = await folder();
  await using _first = await open(path);
  expect(await codeOf(open(path))).toBe(storeErrors.dataDirLocked.code);
});

test("a lock file that cannot be written is not blamed on another process", async () => {
  const path = await folder();
  expect(await codeOf(open(path))).toBe(0);
  await rm(join(path, "db", "LOCK"));
  await mkdir(join(path, "db", "LOCK"));
  expect(await codeOf(open(path))).toBe(storeErrors.badDataDir.code);
});

test("another program's folder is left untouched", async () => {
  const path = await folder();
  await mkdir(join(path, "raft-engine"));
  await writeFile(join(path, "db.data"), "x");
  expect(await codeOf(open(path))).toBe(storeErrors.foreignDataDir.code);
  expect(await readdir(path)).toEqual(["db.data", "raft-engine"]);
  const other = await folder();
  await writeFile(join(other, "STORE"), "a list of things to buy");
  expect(await codeOf(open(other))).toBe(storeErrors.foreignDataDir.code);
});

test("a supervisor's files in the folder are tolerated", async () => {
  const path = await folder();
  await writeFile(join(path, "tikv.log"), "");
  await writeFile(join(path, "tikv.toml"), "");
  expect(await codeOf(open(path))).toBe(0);
});

test("a newer format, and values in another form, are refused", async () => {
  const path = await folder();
  await writeFile(join(path, "STORE"), '{"format":9,"enableTtl":false}');
  expect(await codeOf(open(path))).toBe(newerFormat.code);
  const other = await folder();
  expect(await codeOf(open(other))).toBe(0);
  expect(await codeOf(open(other, true))).toBe(storeErrors.ttlChanged.code);
});

test("a path that cannot be a folder is named", async () => {
  const path = join(await folder(), "file");
  await writeFile(path, "");
  expect(await codeOf(open(join(path, "below")))).toBe(storeErrors.badDataDir.code);
});

test("a denied file in the folder gets the folder's error, and other failures keep theirs", () => {
  const failure = (code: string) => Object.assign(new Error(`${code}: mkdir 'kv/raft/log'`), { code });
  expect(explainDenied("kv", failure("EACCES"))).toMatchObject({ code: 72306, detail: expect.stringContaining("kv/raft/log") });
  expect(explainDenied("kv", failure("EIO"))).toMatchObject({ code: "EIO" });
});
