/** The disks and configuration files of two nodes of version 0.2.0, which lost power after each had committed a row to `shop.items`. */
import { open, readFile } from "node:fs/promises";
import { join } from "node:path";
import { crc32, nodeWorld, Secret } from "@skein/base";
import { openConnection } from "@skein/mysql";
import { expect, test } from "vitest";
import { LocalCluster } from "../../packages/shared-disk/src/local/local-cluster.ts";
import { unpackOldData } from "./packed-folder.ts";

const world = nodeWorld();
const labelOffset = 1024 * 1024;

const clusterIn = (folder: string) => new LocalCluster(world, { folder, nodes: 2, env: { DM_TIME_SCALE: "4" } });

/** Gives the label of a disk the format 99, in a third generation of its first copy. */
async function relabelAsNewer(path: string): Promise<void> {
  await using disk = await open(path, "r+");
  const { buffer: copy } = await disk.read(Buffer.alloc(4096), 0, 4096, labelOffset);
  const label = JSON.parse(copy.toString("utf8", 16, copy.readUInt32LE(4))) as object;
  const length = 16 + copy.write(JSON.stringify({ ...label, format: 99 }), 16);
  copy.writeUInt32LE(length, 4);
  copy.writeDoubleLE(copy.readDoubleLE(8) + 1, 8);
  copy.writeUInt32LE(crc32(copy.subarray(4, length)));
  await disk.write(copy, 0, copy.length, labelOffset);
}

test("disks of the second format are recovered and served by both nodes", async () => {
  await using cluster = clusterIn(await unpackOldData("shared-disk-2"));
  await cluster.startGroup("CSS");
  // The disks were written on another machine, so only an operator can state that its servers are dead.
  for (const server of ["GRP_ASM.ASM0", "GRP_ASM.ASM1", "GRP_DSC.DSC0", "GRP_DSC.DSC1"])
    await expect.poll(() => cluster.monitor(`ep crash ${server}`)).not.toMatch(/[[:]-\d+/);
  await cluster.startGroup("ASM");
  await cluster.startGroup("DB");
  const connect = (seqno: number) =>
    openConnection(world, { ...cluster.node(seqno).endpoint, password: new Secret("DMdba_123") }, { mode: "text" });
  await using first = await connect(0);
  await using second = await connect(1);
  await second.execute("INSERT INTO shop.items VALUES (3, 'salt')");
  await expect(second.execute("INSERT INTO shop.items VALUES (4, 'bread')")).rejects.toMatchObject({ errno: 1062 });
  expect((await first.query("SELECT name FROM shop.items ORDER BY id")).rows.flat()).toEqual(["bread", "milk", "salt"]);
});

test("a disk of a newer format is refused by name, and stays as it is", async () => {
  const folder = await unpackOldData("shared-disk-2");
  const path = join(folder, "disks/raw1");
  await relabelAsNewer(path);
  const before = await readFile(path);
  await using cluster = clusterIn(folder);
  const node = cluster.node(0);
  const refusal = "the shared disk /dev/raw/raw1 has format 99";
  await expect(node.run("dmcss dcr_ini=/home/data/dmdcr.ini")).rejects.toThrow(refusal);
  for (const command of ["listdisks '/dev/raw'", "create dcrdisk '/dev/raw/raw1' 'dcr'"])
    await expect(node.run("dmasmcmd RET_FLAG=1", `${command}\n`)).rejects.toThrow(refusal);
  expect(before.equals(await readFile(path))).toBe(true);
});
