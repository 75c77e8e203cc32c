/** What the cluster expects of a shared disk: from a real file that serves as one, and from the simulated storage. */
import { mkdtemp, rm, truncate, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Disk, nodeWorld } from "@skein/base";
import { describe, expect, onTestFinished, test } from "vitest";
import { blockBytes } from "../../dcr/checked-record.ts";
import { SimulatedStorage } from "./simulated-storage.ts";

const world = nodeWorld();
const sizeBytes = 64 * 1024 * 1024;
const block = (fill: number) => new Uint8Array(blockBytes).fill(fill);
const fillsOf = async (bytes: Promise<Uint8Array>) => [...new Set(await bytes)];

/** `folder` holds one empty disk, `raw1`. */
type Bench = { readonly disk: Disk; readonly folder: string };

async function real(): Promise<Bench> {
  const folder = await mkdtemp(join(tmpdir(), "skein-raw-"));
  onTestFinished(() => rm(folder, { recursive: true }));
  await writeFile(`${folder}/raw1`, "");
  await truncate(`${folder}/raw1`, sizeBytes);
  return { disk: world.disk, folder };
}

async function simulated(): Promise<Bench> {
  const storage = new SimulatedStorage();
  storage.disks.set("/dev/raw/raw1", new Map());
  const disk = storage.attach(world, { local: world.disk, systemFile: () => undefined, survivesWrite: () => true, isHidden: () => false });
  return { disk, folder: "/dev/raw" };
}

describe.each([
  ["a real file", real],
  ["the simulated storage", simulated],
])("%s", (_name, open) => {
  test("is listed with its size, and starts as zeros", async () => {
    const { disk, folder } = await open();
    expect(await disk.list(folder)).toEqual(["raw1"]);
    expect(await disk.stat(`${folder}/raw1`)).toMatchObject({ kind: "file", sizeBytes });
    await using device = await disk.open(`${folder}/raw1`);
    expect(await device.size()).toBe(sizeBytes);
    expect(await fillsOf(device.read(0, blockBytes))).toEqual([0]);
  });

  test("shows a write to all that have it open, and shares no memory with them", async () => {
    const { disk, folder } = await open();
    await using writer = await disk.open(`${folder}/raw1`);
    await using reader = await disk.open(`${folder}/raw1`);
    const data = block(1);
    await writer.write(blockBytes - 512, data);
    data.fill(2);
    (await writer.read(blockBytes, blockBytes)).fill(3);
    expect([...(await reader.read(blockBytes - 513, 2))]).toEqual([0, 1]);
    expect(await fillsOf(reader.read(blockBytes, blockBytes))).toEqual([1, 0]);
  });

  test("is read only up to its end", async () => {
    const { disk, folder } = await open();
    await using device = await disk.open(`${folder}/raw1`);
    expect((await device.read(sizeBytes - blockBytes, 2 * blockBytes)).length).toBe(blockBytes);
    expect((await device.read(sizeBytes + blockBytes, blockBytes)).length).toBe(0);
  });

  test("keeps its content when it is opened with `create`", async () => {
    const { disk, folder } = await open();
    await using device = await disk.open(`${folder}/raw1`);
    await device.write(0, block(1));
    await using again = await disk.open(`${folder}/raw1`, { create: true });
    expect(await fillsOf(again.read(0, blockBytes))).toEqual([1]);
  });

  test("refuses a write if it is read-only, and everything once it is closed", async () => {
    const { disk, folder } = await open();
    const device = await disk.open(`${folder}/raw1`, { readOnly: true });
    await expect(device.write(0, block(1))).rejects.toMatchObject({ code: "EBADF" });
    await device.close();
    await expect(device.read(0, blockBytes)).rejects.toMatchObject({ code: "EBADF" });
    await expect(device.sync()).rejects.toMatchObject({ code: "EBADF" });
  });
});
