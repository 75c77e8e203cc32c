import { expect, test } from "vitest";
import { asmErrors } from "../asm/errors.ts";
import type { Archive } from "../redo/log-ring.ts";
import { read, rowsOf, write } from "./testing/rows.ts";
import { type SimulatedNodes, startNodes } from "./testing/simulated-nodes.ts";

const megabyte = 1024 * 1024;
const quick = { diskDelayMsMax: 0, cacheBytes: 64 * 4096 };
const purgeMs = 5000;
const deletions = (rows: ReadonlyMap<string, string>) => [...rows.keys()].map((key) => [key, null] as const);

/** Adds rows until a commit fails. */
async function fill(nodes: SimulatedNodes, prefix: string, stored: Map<string, string>): Promise<unknown> {
  for (let batch = 100; batch < 999; batch++) {
    const rows = rowsOf(`${prefix}${batch}`, 60, 600);
    const error = await write(nodes, 0, rows).catch((failure: unknown) => failure);
    if (error !== undefined) return error;
    for (const [key, value] of rows) stored.set(key, value);
  }
  return undefined;
}

test("full disks refuse a commit with a code, and take deletions, whose space is used again", async () => {
  const nodes = await startNodes(quick);
  nodes.database.data.sizeBytesMax = 2 * megabyte;
  const stored = new Map<string, string>();
  for (const prefix of ["ta", "tb"]) {
    stored.clear();
    expect(await fill(nodes, prefix, stored)).toMatchObject({ errno: 11100, message: expect.stringContaining("add a disk") });
    expect(stored.size).toBeGreaterThan(1500);
    await nodes.restart();
    expect(await read(nodes, 1)).toEqual(stored);
    for (let from = 0; from < stored.size; from += 400) {
      await write(nodes, 1, deletions(stored).slice(from, from + 400));
      await nodes.simulation.pass(purgeMs);
    }
  }
  nodes.database.data.sizeBytesMax = Infinity;
  const more = rowsOf("tc", 300, 4000);
  await write(nodes, 0, more);
  expect(await read(nodes, 1)).toEqual(more);
  await nodes.countPages();
});

test("while the archive is full, the log fills up and commits fail with a code; then all redo is archived in order", async () => {
  let isFull = false;
  const archived = [0, 0];
  const archive: Archive = async ({ seqno, position, bytes }) => {
    if (isFull) throw asmErrors.noSpace("DMARCH", 1);
    expect(position).toBe(archived[seqno]);
    archived[seqno] = position + bytes.length;
  };
  const nodes = await startNodes({ ...quick, logFileBytes: 64 * 4096, archive });
  const stored = new Map<string, string>();
  isFull = true;
  expect(await fill(nodes, "ta", stored)).toMatchObject({ errno: 11100, message: expect.stringContaining("DMARCH") });
  expect(await read(nodes, 1)).toEqual(stored);
  isFull = false;
  await write(nodes, 0, rowsOf("tb", 60, 600));
  await nodes.simulation.complete(nodes.node(0).engine.checkpoint());
  expect(archived[0]).toBe(nodes.node(0).engine.status().log.durable);
  await nodes.restart();
  expect(await read(nodes, 1)).toEqual(new Map([...stored, ...rowsOf("tb", 60, 600)]));
});

test("a transaction may be larger than the cache, but not than the log; a value may fill many pages", async () => {
  const nodes = await startNodes({ ...quick, logFileBytes: 2 * megabyte });
  const rows = new Map([...rowsOf("ta", 10_000, 100), ...rowsOf("tb", 1, megabyte), [`tc${"k".repeat(20_000)}`, ""]]);
  await write(nodes, 0, rows);
  await expect(write(nodes, 1, rowsOf("ta", 4, megabyte))).rejects.toMatchObject({ errno: 11904 });
  expect(() => write(nodes, 1, rowsOf("ta", 1, 7 * megabyte))).toThrow(expect.objectContaining({ errno: 8025 }));
  expect(() => write(nodes, 1, rowsOf("ta", 21, 5 * megabyte))).toThrow(expect.objectContaining({ errno: 8004 }));
  expect(nodes.node(1).engine.status().transactions).toEqual([]);
  nodes.crash(nodes.node(0));
  expect(await read(nodes, 1)).toEqual(rows);
  await nodes.countPages();
});

test("the space of old versions, deleted rows and dropped tables is used again, also that of a node that is away", async () => {
  const nodes = await startNodes(quick);
  const totals = [];
  for (let round = 0; round < 4; round++) {
    const rows = new Map([...rowsOf(`ta${round}`, 200, 300), ...rowsOf(`tb${round}`, 5, 9000)]);
    for (const seqno of [0, 1]) await write(nodes, seqno, rows);
    await write(nodes, 1, deletions(rows));
    await write(nodes, 0, rowsOf(`tc${round}`, 200, 300));
    await nodes.simulation.complete(nodes.node(1).engine.storage.dropSpaces([`tc${round}`]));
    nodes.crash(nodes.node(1));
    await nodes.simulation.pass(purgeMs);
    const { total, free } = await nodes.countPages();
    expect(total - free).toBeLessThan(32);
    totals.push(total);
    await nodes.restart();
  }
  expect(Math.max(...totals)).toBeLessThan(1.1 * (totals[0] ?? 0));
});

test("a named version is readable on every member, and refused by a node that may have missed its purge", async () => {
  const nodes = await startNodes(quick);
  const old = rowsOf("ta", 100, 300);
  await write(nodes, 0, old);
  const asOf = await nodes.simulation.complete(nodes.node(0).engine.storage.currentVersion());
  await write(nodes, 1, rowsOf("ta", 100, 400));
  await nodes.simulation.pass(purgeMs);
  for (const seqno of [0, 1]) expect(await read(nodes, seqno, { asOf })).toEqual(old);
  await nodes.restart();
  await nodes.simulation.pass(purgeMs);
  await nodes.restart();
  await expect(read(nodes, 1, { asOf })).rejects.toMatchObject({ errno: 9006 });
});
