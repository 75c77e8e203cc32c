/** Checks reads of random histories against a model that sees all versions, with locks of every kind and concurrent garbage collection. */
import { type Random, seededRandom } from "@skein/base";
import { kvrpcpb } from "@skein/kvproto";
import { encodeKey } from "@skein/kvproto/keys";
import { Simulation, seeds } from "@skein/sim";
import { expect, test } from "vitest";
import type { EngineWrite } from "../engine/engine.ts";
import { createMemoryRegions } from "../testing/memory-region-kv.ts";
import type { KeyError } from "./core/key-state.ts";
import { versionKey } from "./core/keys.ts";
import { encodeLock, encodeWrite, type LockKind, type Write } from "./core/records.ts";
import { LeaderDetector } from "./deadlock.ts";
import { Transactions } from "./transactions.ts";

interface Version {
  readonly kind: Write["kind"];
  readonly startTs: bigint;
  readonly commitTs: bigint;
  readonly value: string;
}
interface Held {
  readonly kind: LockKind;
  readonly startTs: bigint;
  readonly minCommitTs: bigint;
}
interface History {
  readonly key: string;
  /** Newest first. */
  readonly versions: readonly Version[];
  readonly lock: Held | null;
}

const bytes = (text: string) => new Uint8Array(Buffer.from(text, "latin1"));
const text = (value: Uint8Array | undefined) => Buffer.from(value ?? []).toString("latin1");
const empty = { overlappedRollback: false, gcFence: null, lastChange: null, source: 0n };
const timeMax = 2000;

/** Keys that are prefixes of each other, and that end on eight-byte group boundaries. */
const names = ["a", "a\0", "aa", "abcdefgh", "abcdefgh\0", "abcdefghi", "b", "b\xff", "b\xff\xff", "c"];

function historyOf(key: string, random: Random): History {
  const count = random.chance(0.3) ? random.between(65, 300) : random.below(6);
  const times = [...new Set(Array.from({ length: count * 2 }, () => random.between(1, timeMax)))].sort((a, b) => a - b);
  const versions: Version[] = [];
  for (let at = 0; at + 1 < times.length; at += 2) {
    const [start, commit] = [BigInt(times[at] as number), BigInt(times[at + 1] as number)];
    const kind = random.pick(["put", "put", "put", "delete", "lock", "rollback"] as const);
    versions.unshift({
      kind,
      startTs: start,
      commitTs: kind === "rollback" ? start : commit,
      value: `${key}@${start}`.padEnd(random.pick([1, 300])),
    });
  }
  const startTs = BigInt(timeMax + random.between(-50, 20));
  const lock = random.chance(0.3) && (versions[0]?.commitTs ?? 0n) < startTs;
  const kind = random.pick(["put", "delete", "lock", "pessimistic"] as const);
  return { key, versions, lock: lock ? { kind, startTs, minCommitTs: random.chance(0.5) ? startTs + 30n : 0n } : null };
}

function recordsOf({ key, versions, lock }: History): EngineWrite[] {
  const encoded = encodeKey(bytes(key));
  const writes = versions.flatMap(({ kind, startTs, commitTs, value }): EngineWrite[] => {
    const isLong = value.length > 255;
    const record = encodeWrite({ ...empty, kind, startTs, shortValue: kind === "put" && !isLong ? bytes(value) : null });
    const write = { kind: "put", family: "write", key: versionKey(encoded, commitTs), value: record } as const;
    return kind === "put" && isLong
      ? [write, { ...write, family: "default", key: versionKey(encoded, startTs), value: bytes(value) }]
      : [write];
  });
  if (lock === null) return writes;
  const plain = {
    primary: bytes("primary"),
    ttlMs: 1000,
    shortValue: lock.kind === "put" ? bytes("locked") : null,
    forUpdateTs: 0n,
    txnSize: 1,
  };
  const rest = { secondaries: null, rollbackTs: [], lastChange: null, source: 0n, lockedWithConflict: false, generation: 0n };
  return [...writes, { kind: "put", family: "lock", key: encoded, value: encodeLock({ ...plain, ...rest, ...lock }) }];
}

type Isolation = "SI" | "RC" | "RCCheckTS";

/** Null if absent. Errors are shown in brackets. */
function readOf({ versions, lock }: History, ts: bigint, isolation: Isolation): string | null {
  const hasData = lock !== null && (lock.kind === "put" || lock.kind === "delete");
  if (hasData && isolation === "SI" && lock.startTs <= ts && lock.minCommitTs <= ts) return "[locked]";
  if (hasData && isolation === "RCCheckTS") return "[newer]";
  const changes = versions.filter(({ kind }) => kind === "put" || kind === "delete");
  if (isolation === "RCCheckTS" && changes.some(({ commitTs }) => commitTs > ts)) return "[newer]";
  const found = changes.find(({ commitTs }) => commitTs <= ts);
  return found?.kind === "put" ? found.value : null;
}

const errorText = (error: KeyError) =>
  error.locked ? "[locked]" : error.conflict?.reason === "RcCheckTs" ? "[newer]" : JSON.stringify(error.abort);

test.each(seeds({ fixed: 40, fresh: 10 }))("every kind of read is that of the model, seed %i", async (seed) => {
  const random = seededRandom(seed, "reads");
  const { clock } = new Simulation({ seed }).world("store");
  const regions = createMemoryRegions();
  const signal = new AbortController().signal;
  const options = { kv: regions.store(1), clock, detector: new LeaderDetector({ clock }), timestamp: async () => 1n, signal };
  const transactions = new Transactions(options);
  const histories = names.map((key) => historyOf(key, random));
  await regions.engine.write(histories.flatMap(recordsOf));
  const at = regions.contextFor(bytes(""));
  let safePoint = 0;
  for (let round = 0; round < 60; round++) {
    if (round % 15 === 14) {
      safePoint = random.between(safePoint, timeMax - 60);
      await transactions.gc(BigInt(safePoint), at);
    }
    const isolation = random.pick(["SI", "SI", "RC", "RCCheckTS"] as const);
    const ts = BigInt(random.between(safePoint, timeMax + 60));
    const context = kvrpcpb.Context.complete({ isolation_level: isolation });
    const expected = histories.map((history) => ({ key: history.key, value: readOf(history, ts, isolation) }));
    const what = `${isolation} at ${ts}, safe point ${safePoint}`;

    const { key, value } = random.pick(expected);
    const got = await transactions.get(kvrpcpb.GetRequest.complete({ context, key: bytes(key), version: ts }), at);
    const gotText = got.error ? errorText(got.error) : got.not_found === true ? null : text(got.value);
    expect([what, key, gotText]).toEqual([what, key, value]);

    const keys = names.filter(() => random.chance(0.6));
    const batch = await transactions.batchGet(kvrpcpb.BatchGetRequest.complete({ context, keys: keys.map(bytes), version: ts }), at);
    const found = new Map((batch.pairs ?? []).map((pair) => [text(pair.key), pair.error ? errorText(pair.error) : text(pair.value)]));
    expect([what, keys.map((each) => found.get(each) ?? null)]).toEqual([
      what,
      keys.map((each) => expected.find(({ key }) => key === each)?.value),
    ]);

    const [low = "", high = ""] = [random.pick(["", ...names]), random.pick(["", ...names])].sort();
    const [reverse, limit] = [random.chance(0.5), random.between(1, 12)];
    const range = reverse ? { start_key: bytes(high), end_key: bytes(low) } : { start_key: bytes(low), end_key: bytes(high) };
    const scan = await transactions.scan(kvrpcpb.ScanRequest.complete({ context, ...range, version: ts, limit, reverse }), at);
    const inRange = expected.filter((each) => each.value !== null && each.key >= low && (high === "" || each.key < high));
    if (reverse) inRange.reverse();
    const asked = inRange.slice(0, limit);
    const refused = asked.some((each) => each.value === "[newer]");
    const pairs = (scan.pairs ?? []).map((pair) => `${text(pair.key)}=${pair.error ? errorText(pair.error) : text(pair.value)}`);
    const right = refused ? ["=[newer]"] : asked.map((each) => `${each.key}=${each.value}`);
    expect([what, low, high, reverse, limit, pairs]).toEqual([what, low, high, reverse, limit, right]);
  }
});
