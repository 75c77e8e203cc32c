/** What the engine expects of its files: from ASM, and from the files in memory that its own simulations run on. */
import { Simulation } from "@skein/sim";
import { describe, expect, test } from "vitest";
import { connectOnceStarted } from "../asm/asm-client.ts";
import { runDmasmsvr } from "../asm/dmasmsvr.ts";
import { asmErrors } from "../asm/errors.ts";
import { runDmasmtool } from "../asmtool/dmasmtool.ts";
import { dcrIniOf } from "../config/dcr-ini.ts";
import { readIni } from "../config/read-ini.ts";
import { faultless } from "../engine/testing/memory-database.ts";
import { MemoryFile } from "../engine/testing/memory-file.ts";
import * as example from "../local/example-files.ts";
import { formattedCluster, type SimulatedCluster } from "../monitor/testing/simulated-cluster.ts";
import { testTool } from "../testing/test-tool.ts";
import type { DataFile } from "./files.ts";
import { blockBytes } from "./seal.ts";

interface Bench {
  /** A new file of two blocks, as two nodes have opened it. */
  readonly files: readonly [DataFile, DataFile];
  complete<T>(work: Promise<T>): Promise<T>;
  /** Returns the file as it is found afterwards. */
  cutPower(): Promise<DataFile>;
}

const path = "+DMDATA/main.dbf";
const megabyte = 1024 * 1024;
const diskBytes = 64 * megabyte;
const blocksOf = (...fills: number[]) => Buffer.concat(fills.map((fill) => Buffer.alloc(blockBytes, fill)));

/** The distinct bytes of each block. */
async function fillsAt(file: DataFile, offset: number, count: number, copy?: number): Promise<number[]> {
  const bytes = await file.read(offset, count * blockBytes, copy);
  return Array.from({ length: count }, (_, index) => [...new Set(bytes.subarray(index * blockBytes, (index + 1) * blockBytes))]).flat();
}

async function inMemory(isMirrored: boolean): Promise<Bench> {
  const simulation = new Simulation({ seed: 1 });
  const file = new MemoryFile(path, 2 * blockBytes, isMirrored ? new MemoryFile(path, 2 * blockBytes) : undefined);
  file.sizeBytesMax = diskBytes;
  const open = () => file.open({ ...faultless(simulation.world("node")), delayMsMax: 1 });
  return {
    files: [open(), open()],
    complete: (work) => simulation.complete(work),
    cutPower: async () => {
      file.cutPower(simulation.random);
      return open();
    },
  };
}

async function inAsm(isMirrored: boolean): Promise<Bench> {
  const cluster = await formattedCluster({ isMirrored, servers: { ASM: runDmasmsvr, DB: runDmasmsvr } });
  const complete = <T>(work: Promise<T>) => cluster.simulation.complete(work);
  for (const host of [0, 1]) await cluster.write(host, "/home/data/dmasvrmal.ini", example.asmMalIni([0, 1]));
  await startAsm(cluster);
  await cluster.run(runDmasmtool, { argv: [example.example.dcrIni], input: example.diskGroupScript(cluster.layout).split("\n") });
  const connect = async (seqno: number) => {
    const tool = testTool(cluster.clientWorld(seqno));
    return await complete(connectOnceStarted(tool, dcrIniOf(await readIni(tool, example.example.dcrIni))));
  };
  const [first, second] = [await connect(0), await connect(1)];
  return {
    files: [await complete(first.create(path, 2 * blockBytes)), await complete(second.open(path))],
    complete,
    cutPower: async () => {
      cluster.cutPower();
      await startAsm(cluster);
      return await complete((await connect(0)).open(path));
    },
  };
}

async function startAsm(cluster: SimulatedCluster): Promise<void> {
  cluster.start("CSS0", "CSS1", "ASM0", "ASM1");
  await cluster.until(() => ["ASM0", "ASM1"].every((name) => cluster.process(name).output().includes("REAL OPEN")));
}

describe.each([
  ["a file in memory", inMemory, 1],
  ["a mirrored file in memory", inMemory, 2],
  ["an ASM file", inAsm, 1],
  ["a mirrored ASM file", inAsm, 2],
])("%s", (_name, open, copyCount) => {
  const copies = [...Array(copyCount).keys()];
  const check = (name: string, body: (own: DataFile, other: DataFile) => Promise<void>) =>
    test(name, async () => {
      const bench = await open(copyCount > 1);
      await bench.complete(body(...bench.files));
    });

  check("starts as zeros; another node sees a write on every copy without a sync", async (own, other) => {
    expect([own.path, own.copyCount]).toEqual([path, copyCount]);
    const data = blocksOf(7);
    await own.write(blockBytes, data);
    data.fill(8);
    (await own.read(blockBytes, blockBytes)).fill(9);
    for (const copy of copies) expect(await fillsAt(other, 0, 2, copy)).toEqual([0, 7]);
  });

  check("grows by zeros for all nodes, to the largest size that one asks for", async (own, other) => {
    await own.write(0, blocksOf(1, 2));
    await Promise.all([own.grow(3 * megabyte), other.grow(2 * megabyte)]);
    await own.grow(blockBytes);
    await other.write(3 * megabyte - blockBytes, blocksOf(3));
    expect(await fillsAt(own, 0, 3)).toEqual([1, 2, 0]);
    expect(await fillsAt(own, 3 * megabyte - 2 * blockBytes, 2)).toEqual([0, 3]);
  });

  check("refuses what does not fit, and stays as it was", async (own) => {
    await expect(own.grow(2 * diskBytes)).rejects.toMatchObject({ code: asmErrors.noSpace.code });
    await expect(own.read(blockBytes, 2 * blockBytes)).rejects.toMatchObject({ code: asmErrors.pastEnd.code });
    await expect(own.write(blockBytes, blocksOf(1, 2))).rejects.toMatchObject({ code: asmErrors.pastEnd.code });
    await expect(own.write(512, blocksOf(1))).rejects.toThrow("whole blocks");
    await expect(own.write(0, new Uint8Array(512).fill(1))).rejects.toThrow("whole blocks");
    for (const copy of copies) expect(await fillsAt(own, 0, 2, copy)).toEqual([0, 0]);
  });

  test("a sync saves what a node has read from a power cut, even if another has added and written it", async () => {
    const bench = await open(copyCount > 1);
    const [own, other] = bench.files;
    const fills = Array.from({ length: 16 }, (_, index) => index + 1);
    await bench.complete(other.grow(2 * megabyte));
    await bench.complete(other.write(megabyte, blocksOf(...fills)));
    await bench.complete(own.read(megabyte, fills.length * blockBytes));
    await bench.complete(own.sync());
    const file = await bench.cutPower();
    for (const copy of copies) expect(await bench.complete(fillsAt(file, megabyte, fills.length, copy))).toEqual(fills);
  });
});
