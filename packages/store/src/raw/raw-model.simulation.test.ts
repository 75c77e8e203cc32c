/** Random raw requests to one region after the other, against maps that do the same; with and without a time to live. */
import { crc64, type Random, seededRandom } from "@skein/base";
import { kvrpcpb } from "@skein/kvproto";
import { Simulation, seeds } from "@skein/sim";
import { describe, expect, test } from "vitest";
import { createMemoryRegions } from "../testing/memory-region-kv.ts";
import { ConcurrencyManager, Leads } from "../txn/concurrency.ts";
import { RawKv } from "./raw-kv.ts";

interface Stored {
  readonly value: string;
  /** In seconds; infinite without an expiry. */
  readonly endsAt: number;
}

const bytes = (text: string) => new Uint8Array(Buffer.from(text, "latin1"));
const text = (value: Uint8Array | undefined) => Buffer.from(value ?? []).toString("latin1");
const names = ["", "a", "a\0", "ab", "b", "b\xff", "c", "d", "dd", "e"];
const families = ["", "write", "lock"];

async function run(seed: number, enableTtl: boolean): Promise<void> {
  const random: Random = seededRandom(seed, "raw");
  const simulation = new Simulation({ seed });
  const { clock } = simulation.world("store");
  const regions = createMemoryRegions();
  const store = regions.store(1);
  const leads = new Leads(new ConcurrencyManager(), { timestamp: async () => 0n, signal: new AbortController().signal });
  store.onLead(leads.began);
  const raw = new RawKv({ kv: store, leads, clock, enableTtl });
  await regions.split(["b", "d"].map(bytes));
  const maps = new Map(families.map((family) => [family, new Map<string, Stored>()]));
  const nowS = () => Math.floor(clock.nowMs() / 1000);

  for (let step = 0; step < 150; step++) {
    if (enableTtl && random.chance(0.2)) await simulation.pass(random.between(1, 20) * 1000);
    const cf = random.pick(families);
    const map = maps.get(cf) as Map<string, Stored>;
    for (const [key, { endsAt }] of map) if (endsAt <= nowS()) map.delete(key);
    const region = random.pick(regions.regions());
    const [low, high] = [text(region.startKey), text(region.endKey)];
    const isHere = (key: string) => key >= low && (high === "" || key < high);
    const here = names.filter(isHere);
    const at = regions.contextFor(region.startKey);
    const key = random.pick(here);
    const ttl = enableTtl && random.chance(0.5) ? random.between(1, 30) : 0;
    const stored = (value: string): Stored => ({ value, endsAt: ttl === 0 ? Number.POSITIVE_INFINITY : nowS() + ttl });
    const what = random.pick([
      "put",
      "put",
      "puts",
      "delete",
      "deletes",
      "range",
      "swap",
      "get",
      "gets",
      "scan",
      "scan",
      "scans",
      "sum",
      "clean",
    ] as const);
    const told = `step ${step}: ${what} ${cf} ${JSON.stringify(key)}`;
    if (what === "put") {
      expect(await raw.put(kvrpcpb.RawPutRequest.complete({ key: bytes(key), value: bytes(`${step}`), cf, ttl }), at)).toEqual({});
      map.set(key, stored(`${step}`));
    } else if (what === "puts") {
      const pairs = here.filter(() => random.chance(0.5)).map((each) => ({ key: bytes(each), value: bytes(`${step}`) }));
      await raw.batchPut(kvrpcpb.RawBatchPutRequest.complete({ pairs, cf, ttls: ttl === 0 ? [] : [ttl] }), at);
      for (const pair of pairs) map.set(text(pair.key), stored(`${step}`));
    } else if (what === "delete") {
      await raw.delete(kvrpcpb.RawDeleteRequest.complete({ key: bytes(key), cf }), at);
      map.delete(key);
    } else if (what === "deletes") {
      const keys = here.filter(() => random.chance(0.3));
      await raw.batchDelete(kvrpcpb.RawBatchDeleteRequest.complete({ keys: keys.map(bytes), cf }), at);
      for (const each of keys) map.delete(each);
    } else if (what === "range") {
      const start = random.pick(here);
      const ends = [...here.filter((each) => each > start), high];
      const end = random.pick(ends);
      expect(
        await raw.deleteRange(kvrpcpb.RawDeleteRangeRequest.complete({ start_key: bytes(start), end_key: bytes(end), cf }), at),
      ).toEqual({});
      for (const each of map.keys()) if (each >= start && (end === "" || each < end)) map.delete(each);
    } else if (what === "swap") {
      const before = map.get(key)?.value;
      const guess = random.chance(0.7) ? before : random.chance(0.5) ? "other" : undefined;
      const expected = guess === undefined ? { previous_not_exist: true } : { previous_value: bytes(guess) };
      const answer = await raw.compareAndSwap(
        kvrpcpb.RawCASRequest.complete({ key: bytes(key), value: bytes(`${step}`), cf, ttl, ...expected }),
        at,
      );
      const found = answer.previous_not_exist === true ? undefined : text(answer.previous_value);
      expect([told, answer.succeed, found]).toEqual([told, guess === before, before]);
      if (guess === before) map.set(key, stored(`${step}`));
    } else if (what === "get") {
      const answer = await raw.get(kvrpcpb.RawGetRequest.complete({ key: bytes(key), cf }), at);
      expect([told, answer.not_found === true ? undefined : text(answer.value)]).toEqual([told, map.get(key)?.value]);
      const left = await raw.getKeyTtl(kvrpcpb.RawGetKeyTTLRequest.complete({ key: bytes(key), cf }), at);
      const endsAt = map.get(key)?.endsAt;
      const right = endsAt === undefined ? { not_found: true } : { ttl: endsAt === Number.POSITIVE_INFINITY ? 0 : endsAt - nowS() };
      expect([told, left]).toEqual([told, right]);
    } else if (what === "gets") {
      const answer = await raw.batchGet(kvrpcpb.RawBatchGetRequest.complete({ keys: here.map(bytes), cf }), at);
      const right = here.flatMap((each) => (map.has(each) ? [`${each}=${map.get(each)?.value}`] : []));
      expect([told, (answer.pairs ?? []).map((pair) => `${text(pair.key)}=${text(pair.value)}`)]).toEqual([told, right]);
    } else if (what === "scan" || what === "scans") {
      const reverse = random.chance(0.5);
      const [key_only, limit] = [random.chance(0.3), random.between(1, 8)];
      const start = random.pick(here);
      const end = random.pick(["", ...names]);
      // Backward the start is the upper bound, and not in the range.
      const range = reverse
        ? { start_key: bytes(start === low ? high : start), end_key: bytes(end) }
        : { start_key: bytes(start), end_key: bytes(end) };
      const [from, to] = reverse ? [end, text(range.start_key)] : [start, end];
      const inRange = [...map]
        .filter(([each]) => isHere(each) && each >= from && (to === "" || each < to))
        .sort(([a], [b]) => (a < b ? -1 : 1));
      if (reverse) inRange.reverse();
      const right = inRange.slice(0, limit).map(([each, { value }]) => `${each}=${key_only ? "" : value}`);
      const { kvs } =
        what === "scan"
          ? await raw.scan(kvrpcpb.RawScanRequest.complete({ ...range, limit, key_only, reverse, cf }), at)
          : await raw.batchScan(kvrpcpb.RawBatchScanRequest.complete({ ranges: [range], each_limit: limit, key_only, reverse, cf }), at);
      const detail = `${told} ${reverse ? "reverse " : ""}${JSON.stringify([from, to])} up to ${limit}`;
      expect([detail, (kvs ?? []).map((pair) => `${text(pair.key)}=${text(pair.value)}`)]).toEqual([detail, right]);
    } else if (what === "sum") {
      const answer = await raw.checksum(
        kvrpcpb.RawChecksumRequest.complete({ ranges: [{ start_key: region.startKey, end_key: region.endKey }] }),
        at,
      );
      const plain = [...(maps.get("") as Map<string, Stored>)].filter(([each, { endsAt }]) => isHere(each) && endsAt > nowS());
      const sum = plain.reduce((all, [each, { value }]) => all ^ crc64(bytes(each), bytes(value)), 0n);
      expect([told, answer.checksum, answer.total_kvs]).toEqual([told, sum, plain.length]);
    } else await raw.clean(at);
  }
}

describe.each([
  ["for ever", false],
  ["with a time to live", true],
] as const)("values %s", (_what, enableTtl) => {
  test.each(seeds({ fixed: 25, fresh: 5 }))("are those of the model, seed %i", (seed) => run(seed, enableTtl));
});
