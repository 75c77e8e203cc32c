import { expect, test } from "vitest";
import { pageBytes } from "./testing/memory-database.ts";
import type { MemoryFile } from "./testing/memory-file.ts";
import { read, rowsOf, write } from "./testing/rows.ts";
import { type SimulatedNodes, startNodes } from "./testing/simulated-nodes.ts";

const checkpoint = (nodes: SimulatedNodes, seqno: number) => nodes.simulation.complete(nodes.node(seqno).engine.checkpoint());
const firstLog = (nodes: SimulatedNodes) => nodes.database.logs[0]?.[0] as MemoryFile;

test("a damaged page gives a code, leaves other pages usable, and is read again once it is mended", async () => {
  const nodes = await startNodes();
  const rows = new Map([...rowsOf("ta", 50, 300), ["tb", "marked"]]);
  await write(nodes, 0, rows);
  await nodes.restart();
  const at = nodes.database.data.bytes.indexOf("marked");
  nodes.database.data.flipByte(at);
  const error = { errno: 11901, message: expect.stringContaining(`page ${Math.floor(at / pageBytes) - 1} of +DMDATA/main.dbf `) };
  for (const seqno of [0, 1]) await expect(read(nodes, seqno)).rejects.toMatchObject(error);
  await expect(write(nodes, 1, [["tb", "other"]])).rejects.toMatchObject(error);
  await write(nodes, 1, [["ta", "other"]]);
  nodes.database.data.flipByte(at);
  expect(await read(nodes, 0)).toEqual(rows.set("ta", "other"));
});

test("damaged free pages are simply overwritten", async () => {
  const nodes = await startNodes();
  await write(nodes, 0, [["u", "marked".repeat(5000)]]);
  await nodes.simulation.complete(nodes.node(0).engine.storage.dropSpaces(["u"]));
  await nodes.simulation.pass(3000);
  await nodes.restart();
  const { data } = nodes.database;
  expect(data.bytes.includes("markedmarked")).toBe(true);
  for (let at = 0; at < data.bytes.length; at += pageBytes)
    if (data.bytes.subarray(at, at + pageBytes).includes("marked")) data.flipByte(at);
  const rows = rowsOf("ta", 3, 30_000);
  await write(nodes, 1, rows);
  expect(await read(nodes, 0)).toEqual(rows);
  await nodes.countPages();
});

test.each([
  ["its cells", 100],
  ["its header", 5],
  ["its LSN", 12],
])("recovery mends a page from the newest redo, but not from older redo, after damage to %s", async (_, offset) => {
  const nodes = await startNodes();
  const damage = (value: string) => {
    const at = nodes.database.data.bytes.indexOf(value);
    nodes.database.data.flipByte(at - (at % pageBytes) + offset);
  };
  await write(nodes, 0, [["ta", "first"]]);
  await checkpoint(nodes, 0);
  await write(nodes, 0, [["ta", "second"]]);
  damage("first");
  await nodes.restart();
  expect(await read(nodes, 1)).toEqual(new Map([["ta", "second"]]));

  await write(nodes, 0, [["ta", "third"]]);
  await write(nodes, 1, [["ta", "fourth"]]);
  await checkpoint(nodes, 1);
  damage("fourth");
  nodes.cutPower();
  await nodes.start();
  await nodes.settle();
  expect(nodes.node(0).haltedBy).toMatchObject({ errno: 11901 });
});

test.each([
  ["a small package", 1, "ta000000"],
  ["the end of a large package", 700, "ta000699"],
])("damage to %s in the middle of a log stops the recovery with a code", async (_, rowCount, marker) => {
  const nodes = await startNodes({ logFileBytes: 8 << 20, cacheBytes: 64 << 20, diskDelayMsMax: 0 });
  const rows = rowsOf("ta", rowCount, 4000);
  await write(nodes, 0, rows);
  await write(nodes, 0, [["tb", "later"]]);
  const at = firstLog(nodes).bytes.lastIndexOf(marker + marker);
  firstLog(nodes).flipByte(at);
  await nodes.restart();
  expect(nodes.node(0).haltedBy).toMatchObject({ code: -11902 });
  firstLog(nodes).flipByte(at);
  await nodes.restart();
  expect(await read(nodes, 1)).toEqual(rows.set("tb", "later"));
});

test.each([0, 4096])("a log survives damage to its header at offset %i", async (offset) => {
  const nodes = await startNodes();
  await write(nodes, 0, [["ta", "before"]]);
  await checkpoint(nodes, 0);
  await write(nodes, 0, [["tb", "after"]]);
  firstLog(nodes).flipByte(offset + 12);
  await nodes.restart();
  expect([...(await read(nodes, 1)).values()]).toEqual(["before", "after"]);
});

const harms = {
  "a changed byte": (file: MemoryFile, at: number) => file.flipByte(at),
  "a wiped sector": (file: MemoryFile, at: number) => file.wipe(at - (at % 512), 512),
  "a wiped block": (file: MemoryFile, at: number) => file.wipe(at - (at % 4096), 4096),
  "a wiped end": (file: MemoryFile, at: number) => file.wipe(at - (at % 4096), file.bytes.length - at + (at % 4096)),
};

test.each(Object.entries(harms).flatMap(([name, harm]) => [0, 70].map((commitCount) => ({ name, harm, commitCount }))))(
  "$name in the last package after $commitCount commits stops the recovery, until the operator gives up that commit",
  async ({ harm, commitCount }) => {
    const nodes = await startNodes({ logFileBytes: 32 * 4096, diskDelayMsMax: 0, isUnwatched: true });
    for (let count = 0; count <= commitCount; count++) await write(nodes, 0, [["ta", "kept"]]);
    await write(nodes, 0, [["tb", "marked".repeat(100)]]);
    nodes.cutPower();
    const file = nodes.database.logs[0]?.find(({ bytes }) => bytes.includes("marked")) as MemoryFile;
    harm(file, file.bytes.lastIndexOf("marked"));
    await nodes.restart();
    expect(nodes.node(0).haltedBy).toMatchObject({ code: -11902, message: expect.stringContaining(`${file.path} is damaged from byte`) });
    for (const isSalvaging of [true, false]) {
      nodes.settings = { ...nodes.settings, isSalvaging };
      await nodes.restart();
      expect(await read(nodes, 1)).toEqual(new Map([["ta", "kept"]]));
    }
  },
);

test.each([
  ["one log", [1]],
  ["all logs", [0, 1]],
])("wiping %s with the headers stops the recovery; a salvage keeps what had reached the data file", async (_, seqnos) => {
  const nodes = await startNodes({ isUnwatched: true });
  await write(nodes, 0, [["ta", "older"]]);
  for (const value of ["newer", "newest"]) await write(nodes, 1, [["ta", value]]);
  await checkpoint(nodes, 1);
  nodes.cutPower();
  for (const file of seqnos.flatMap((seqno) => nodes.database.logs[seqno] ?? [])) file.wipe(0, file.bytes.length);
  await nodes.restart();
  expect(nodes.node(0).haltedBy).toMatchObject({ code: -11902, message: expect.stringContaining("-SALVAGE") });
  const rows = new Map([["ta", "newest"]]);
  for (const isSalvaging of [true, false]) {
    nodes.settings = { ...nodes.settings, isSalvaging };
    await nodes.restart();
    expect(await read(nodes, 0)).toEqual(rows);
    await write(nodes, 1, rows.set("tb", "later"));
  }
});

test("a package that the disk has lost, while it kept a later one, stops the recovery", async () => {
  const nodes = await startNodes();
  await write(nodes, 0, [["ta", "first"]]);
  const log = firstLog(nodes);
  const before = Buffer.from(log.bytes);
  await write(nodes, 0, [["tb", "marked"]]);
  const at = log.bytes.indexOf("marked") & ~511;
  await write(nodes, 0, [["tc", "later"]]);
  for (const bytes of [log.bytes, log.durable]) before.copy(bytes, at, at, at + 512);
  await nodes.restart();
  expect(nodes.node(0).haltedBy).toMatchObject({ code: -11902 });
});

test.each([
  ["the root", 1],
  ["a page that is new in the older log", 60],
])("wiping %s does not bring back its version from older redo", async (_, rowCount) => {
  const nodes = await startNodes();
  await write(nodes, 0, [...rowsOf("ta", rowCount, 300), ["tb", "older"]]);
  await write(nodes, 1, [["tb", "newer"]]);
  await checkpoint(nodes, 1);
  nodes.cutPower();
  const { data } = nodes.database;
  const at = data.bytes.indexOf("newer");
  data.wipe(at - (at % pageBytes), pageBytes);
  await nodes.restart();
  const failure = nodes.node(0).haltedBy ?? (await read(nodes, 0).catch((error: unknown) => error));
  expect(failure).toMatchObject({ errno: 11901, message: expect.stringContaining(data.path) });
});

test.each(Object.entries(harms))("with mirrors, %s in a page, a package or a header costs nothing", async (_, harm) => {
  const nodes = await startNodes({ hasMirrors: true });
  const { data } = nodes.database;
  const rows = new Map([...rowsOf("ta", 50, 300), ["tb", "in a page"]]);
  await write(nodes, 0, rows);
  await nodes.restart();
  await write(nodes, 0, [["ta", "in the log"]]);
  nodes.cutPower();
  const [page, logged] = [data.bytes.indexOf("in a page"), firstLog(nodes).bytes.indexOf("in the log")];
  for (const at of [page, 9]) harm(data, at);
  for (const at of [logged, 4096 + 12, 12]) harm(firstLog(nodes), at);
  await nodes.restart();
  expect(await read(nodes, 1)).toEqual(rows.set("ta", "in the log"));
  await checkpoint(nodes, 1);
  expect(data.bytes.indexOf("in a page")).toBe(page);
});
