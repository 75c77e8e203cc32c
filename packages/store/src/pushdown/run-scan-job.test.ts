import { keyText, seededRandom } from "@skein/base";
import { decodeScanOutput, defaultEvalSettings, encodeRow, encodeScanTask } from "@skein/expression";
import { encodeKey } from "@skein/kvproto/keys";
import { expect, test } from "vitest";
import { BufferedEngine } from "../engine/buffered/buffered-engine.ts";
import { CachedEngine } from "../engine/cached/cached-engine.ts";
import { spanOf } from "../engine/cached/page.ts";
import { PageCache } from "../engine/cached/page-cache.ts";
import type { Engine, KeyRange } from "../engine/engine.ts";
import { createMemoryEngine } from "../engine/memory-engine.ts";
import { versionKey } from "../txn/core/keys.ts";
import { encodeLock, encodeWrite, rollbackRecord } from "../txn/core/records.ts";
import { scan } from "../txn/scan.ts";
import { cachedScans } from "./cached-scans.ts";
import { runScanJob } from "./run-scan-job.ts";

const keyOf = (id: number) => encodeKey(Buffer.from(`key ${String(id).padStart(4, "0")}`));
const whole = { start: keyOf(0), end: keyOf(9999) };
const readAt = (ts: bigint) => ({ ts, ignoreLocks: false, mustBeNewest: false, bypass: [], committed: [] });

function taskOf(reverse: boolean, rowsMax: number): Uint8Array {
  const inputs = { ...defaultEvalSettings, parameters: [] };
  return encodeScanTask({ program: { columns: [{ id: 1 }] }, inputs, reverse, rowsMax }) as Uint8Array;
}

async function addVersion(engine: Engine, id: number, ts: bigint, kind: "put" | "delete" | "lock" | "rollback", length = 0): Promise<void> {
  const value = Buffer.from(encodeRow([1], [`${id}@${ts}`.padEnd(length)]), "latin1");
  const write = { ...rollbackRecord(ts - 1n, false), kind, shortValue: kind === "put" && value.length < 256 ? value : null };
  await engine.write([
    { kind: "put", family: "write", key: versionKey(keyOf(id), ts), value: encodeWrite(write) },
    { kind: "put", family: "default", key: versionKey(keyOf(id), ts - 1n), value },
  ]);
}

/** Runs jobs until the range ends or one is declined. */
async function runJobs(engine: Engine, ts: bigint, reverse: boolean, cache = new PageCache(1e6), rowsMax = 7) {
  const values: string[] = [];
  for (let range: KeyRange = whole; ;) {
    const cached = cache.within(spanOf(range), 20_000);
    const outcome = await runScanJob(engine, { task: taskOf(reverse, rowsMax), range, cached, read: readAt(ts) });
    if ("declined" in outcome) return { values, ...outcome };
    for (const page of outcome.loaded) cache.add(page, cache.generation);
    values.push(...(decodeScanOutput(outcome.output).flat() as string[]));
    if (outcome.done === null) return { values };
    range = reverse ? { ...range, end: outcome.done.start } : { ...range, start: outcome.done.end };
  }
}

test.each([false, true])("jobs see what an ordinary scan sees, at every timestamp (reverse: %s)", async (reverse) => {
  const random = seededRandom(1);
  const engine = createMemoryEngine();
  for (let ts = 2n; ts < 800n; ts += 2n) {
    const kind = random.pick(["put", "put", "delete", "lock", "rollback"] as const);
    await addVersion(engine, Math.floor(random.float() * 60), ts, kind, random.pick([0, 300]));
  }
  for (let ts = 1n; ts < 850n; ts += 37n) {
    const pairs = await scan(engine, { ...readAt(ts), range: whole, reverse, limit: 100, keysOnly: false, bytesMax: Infinity });
    const { values } = await runJobs(engine, ts, reverse);
    expect(values.map((value) => encodeRow([1], [value]))).toEqual((pairs as { value: Uint8Array }[]).map(({ value }) => keyText(value)));
  }
});

test("jobs combine cached pages with the gaps between them", async () => {
  const cache = new PageCache(1e6);
  const engine = new CachedEngine(createMemoryEngine(), cache);
  const expected: string[] = [];
  const write = async (id: number, ts: bigint) => {
    await addVersion(engine, id, ts, "put");
    expected[id] = `${id}@${ts}`;
  };
  for (let id = 0; id < 600; id++) for (const ts of [2n, 4n, 6n]) await write(id, ts);
  for (const id of [0, 85, 300, 599, 600]) {
    await write(id, 8n);
    expect(await runJobs(engine, 9n, false, cache, Infinity)).toEqual({ values: expected });
  }
});

test("a job is repeated if a commit changes one of its pages before it starts", async () => {
  const cache = new PageCache(1e6);
  const engine = new CachedEngine(createMemoryEngine(), cache);
  await addVersion(engine, 1, 5n, "put");
  await runJobs(engine, 9n, false, cache);
  const run = cachedScans(
    (job) => addVersion(engine, 1, 7n, "put").then(() => runScanJob(engine, job)),
    cache,
    await BufferedEngine.open(engine),
  );
  const outcome = await run({ task: taskOf(false, 7), range: whole, read: readAt(9n) });
  expect("output" in outcome && decodeScanOutput(outcome.output)).toEqual([["1@7"]]);
});

test("a job stops before a lock that may commit before its timestamp", async () => {
  const engine = createMemoryEngine();
  for (const id of [1, 2, 3]) await addVersion(engine, id, 5n, "put");
  const value = encodeLock({
    kind: "delete",
    primary: keyOf(2),
    startTs: 10n,
    ttlMs: 1,
    shortValue: null,
    forUpdateTs: 0n,
    txnSize: 1,
    minCommitTs: 0n,
    secondaries: null,
    rollbackTs: [],
    lastChange: null,
    source: 0n,
    lockedWithConflict: false,
    generation: 0n,
  });
  await engine.write([{ kind: "put", family: "lock", key: keyOf(2), value }]);
  expect(await runJobs(engine, 9n, false)).toEqual({ values: ["1@5", "2@5", "3@5"] });
  expect(await runJobs(engine, 11n, false)).toEqual({ values: ["1@5"], declined: "the next key is locked" });
  expect(await runJobs(engine, 11n, true)).toEqual({ values: ["3@5"], declined: "the next key is locked" });
  const run = cachedScans((job) => runScanJob(engine, job), new PageCache(0), await BufferedEngine.open(engine));
  expect(await run({ task: taskOf(false, 7), range: whole, read: readAt(11n) })).toMatchObject({ done: { end: keyOf(2) } });
});

test.each(["", "null", '{"version":2}', '{"version":1,"program":7}'])("the task %j is declined", async (text) => {
  expect(await runScanJob(createMemoryEngine(), { task: Buffer.from(text), range: whole, read: readAt(1n) })).toHaveProperty("declined");
});
