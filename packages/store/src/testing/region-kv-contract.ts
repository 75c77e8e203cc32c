/** The contract of `RegionKv`; run against the Raft implementation and the fake. */
import { describe, expect, test } from "vitest";
import { type RegionContext, RegionError, type RegionKv, type RegionWrite } from "../region-kv.ts";

export interface RegionKvBench {
  /** At least two stores, each with a replica of every region. */
  readonly stores: readonly { readonly id: number; readonly kv: RegionKv }[];
  /** The context that an up-to-date client would send to the leader of a key's region. */
  context(key: Uint8Array): RegionContext;
  /** Until the store leads the key's region, and serves it. */
  lead(key: Uint8Array, storeId: number): Promise<void>;
  split(key: Uint8Array): Promise<void>;
  /** Waits for the work; lets simulated time pass. */
  complete<T>(work: Promise<T>): Promise<T>;
}

type Store = RegionKvBench["stores"][number];

const bytes = (text: string): Uint8Array => new Uint8Array(Buffer.from(text));
const put = (key: string, value: string): RegionWrite => ({ kind: "put", family: "default", key: bytes(key), value: bytes(value) });
const remove = (key: string): RegionWrite => ({ kind: "delete", family: "default", key: bytes(key) });
const removeRange = (start: string, end: string): RegionWrite => ({
  kind: "deleteRange",
  family: "default",
  start: bytes(start),
  end: bytes(end),
});

export function regionKvContract(open: () => Promise<RegionKvBench>): void {
  /** The first store leads all keys. */
  const started = async () => {
    const bench = await open();
    const [first, second] = bench.stores as [Store, Store];
    await bench.lead(bytes("k"), first.id);
    const to = (key: string, more: Partial<RegionContext> = {}): RegionContext => ({ ...bench.context(bytes(key)), ...more });
    const termOf = async (store: Store, context: RegionContext): Promise<number> => {
      using snapshot = await bench.complete(store.kv.snapshot(context));
      return snapshot.term;
    };
    const write = async (store: Store, context: RegionContext, writes: readonly RegionWrite[], term?: number) =>
      bench.complete(store.kv.write(context, term ?? (await termOf(store, context)), writes));
    const read = async (store: Store, key: string, more: Partial<RegionContext> = {}): Promise<string | null> => {
      using snapshot = await bench.complete(store.kv.snapshot(to(key, more)));
      const value = snapshot.reader.get("default", bytes(key));
      return value === null ? null : Buffer.from(value).toString();
    };
    const refusal = async (work: Promise<unknown>): Promise<RegionError["reason"] | null> => {
      try {
        await bench.complete(work);
        return null;
      } catch (error) {
        if (error instanceof RegionError) return error.reason;
        throw error;
      }
    };
    return { bench, first, second, to, termOf, write, read, refusal };
  };

  test("what was acknowledged is in the next snapshot, all of it, and not in an older one", async () => {
    const { bench, first, to, write, read } = await started();
    await write(first, to("a"), [put("a", "1"), put("b", "1"), put("c", "1")]);
    using before = await bench.complete(first.kv.snapshot(to("a")));
    await write(first, to("a"), [put("a", "2"), remove("b"), removeRange("c", "d"), put("c", "3")]);
    expect([await read(first, "a"), await read(first, "b"), await read(first, "c")]).toEqual(["2", null, "3"]);
    expect(["a", "b", "c"].map((key) => Buffer.from(before.reader.get("default", bytes(key)) ?? []).toString())).toEqual(["1", "1", "1"]);
  });

  describe("a write of keys that are not the region's is refused, all of it", () => {
    test.each([
      ["a put behind its end", [put("c", "x"), put("k", "x")]],
      ["a put far behind it", [put("z", "x")]],
      ["a delete behind its end", [put("c", "x"), remove("p")]],
      ["a range that begins behind it", [removeRange("p", "q")]],
      ["a range that ends behind it", [removeRange("c", "p")]],
      ["a range without an end", [removeRange("c", "")]],
    ])("%s", async (_what, writes) => {
      const { bench, first, to, write, read, refusal } = await started();
      await write(first, to("p"), [put("c", "old"), put("p", "old")]);
      await bench.split(bytes("k"));
      const reason = await refusal(write(first, to("c"), writes));
      expect(reason?.kind === "keyNotInRegion" && Buffer.from(reason.region.endKey).toString()).toBe("k");
      expect([await read(first, "c"), await read(first, "p"), await read(first, "k"), await read(first, "z")]).toEqual([
        "old",
        "old",
        null,
        null,
      ]);
    });

    test("a put before its start; up to its bounds it is taken", async () => {
      const { bench, first, to, write, read, refusal } = await started();
      await write(first, to("c"), [put("c", "old")]);
      await bench.split(bytes("k"));
      expect(await refusal(write(first, to("k"), [put("c", "x")]))).toMatchObject({ kind: "keyNotInRegion" });
      expect(await refusal(write(first, to("k"), [removeRange("c", "l")]))).toMatchObject({ kind: "keyNotInRegion" });
      expect(await read(first, "c")).toBe("old");
      await write(first, to("k"), [put("k", "1"), put("z", "1"), removeRange("l", "")]);
      await write(first, to("a"), [removeRange("", "k")]);
      expect([await read(first, "c"), await read(first, "k"), await read(first, "z")]).toEqual([null, "1", null]);
    });
  });

  test("after a split, the old epoch is rejected with the current regions", async () => {
    const { bench, first, to, termOf, refusal } = await started();
    const old = to("c");
    const term = await termOf(first, old);
    await bench.split(bytes("k"));
    const refused = [await refusal(first.kv.snapshot(old)), await refusal(first.kv.write(old, term, [put("c", "x")]))];
    for (const reason of refused) {
      expect(reason?.kind).toBe("epochNotMatch");
      const current = reason?.kind === "epochNotMatch" ? reason.current : [];
      expect(current.map(({ startKey }) => Buffer.from(startKey).toString()).sort()).toEqual(["", "k"]);
    }
  });

  test("a follower names the leader, and the wrong store identifies itself", async () => {
    const { bench, first, second, to, termOf, refusal } = await started();
    const [context, term] = [to("a"), await termOf(first, to("a"))];
    const [leaderId, regionId] = [context.peerId, context.regionId];
    expect(leaderId).toBeGreaterThan(0);
    const elsewhere = { ...context, storeId: 0, peerId: 0 };
    const notLeader = { kind: "notLeader", regionId, leader: { id: leaderId, storeId: first.id } };
    expect(await refusal(second.kv.snapshot(elsewhere))).toEqual(notLeader);
    expect(await refusal(second.kv.write(elsewhere, term, [put("a", "x")]))).toEqual(notLeader);
    const storeNotMatch = { kind: "storeNotMatch", requestStoreId: first.id, actualStoreId: second.id };
    expect(await refusal(second.kv.snapshot(context))).toEqual(storeNotMatch);
    const mismatchPeerId = { kind: "mismatchPeerId", requestPeerId: 99_999, storePeerId: leaderId };
    expect(await refusal(first.kv.snapshot({ ...context, peerId: 99_999 }))).toEqual(mismatchPeerId);
    expect(await refusal(first.kv.write({ ...context, regionId: 99_999 }, term, []))).toEqual({ kind: "regionNotFound", regionId: 99_999 });
    expect(bench.stores.length).toBeGreaterThan(1);
  });

  test("a write that was decided in an old term is refused, also by the same leader", async () => {
    const { bench, first, second, to, termOf, read, refusal } = await started();
    const term = await termOf(first, to("a"));
    const told: number[] = [];
    first.kv.onLead((_region, newTerm) => told.push(newTerm));
    await bench.lead(bytes("a"), second.id);
    await bench.lead(bytes("a"), first.id);
    expect(await refusal(first.kv.write(to("a"), term, [put("a", "x")]))).toEqual({ kind: "staleCommand" });
    expect(await read(first, "a")).toBeNull();
    const now = await termOf(first, to("a"));
    expect(now).toBeGreaterThan(term);
    expect(told.at(-1)).toBe(now);
  });

  test("a replica has what was acknowledged, and its leader learns of the read first", async () => {
    const { bench, first, second, to, write, read } = await started();
    const heard: bigint[] = [];
    const gate = Promise.withResolvers<void>();
    first.kv.onReplicaRead((_region, readTs) => {
      heard.push(readTs);
      return readTs === 7n ? gate.promise : null;
    });
    await write(first, to("a"), [put("a", "1")]);
    const asked = { storeId: 0, peerId: 0, replicaRead: true };
    expect(await read(second, "a", asked)).toBe("1");
    expect(await read(second, "a", { ...asked, readTs: 5n })).toBe("1");
    const late = second.kv.snapshot(to("a", { ...asked, readTs: 7n }));
    await write(first, to("a"), [put("a", "2")]);
    gate.resolve();
    using snapshot = await bench.complete(late);
    expect(Buffer.from(snapshot.reader.get("default", bytes("a")) ?? []).toString()).toBe("2");
    expect(heard.filter((ts) => ts !== 0n)).toEqual([5n, 7n]);
  });

  test("a safe point is known before it is acknowledged, to later listeners at once, and never falls", async () => {
    const { bench, first, to } = await started();
    const [early, late]: [bigint[], bigint[]] = [[], []];
    first.kv.onSafePoint((safePoint) => early.push(safePoint));
    await bench.complete(first.kv.noteSafePoint(to("a"), 20n));
    await bench.complete(first.kv.noteSafePoint(to("a"), 10n));
    first.kv.onSafePoint((safePoint) => late.push(safePoint));
    expect([early.at(-1), late]).toEqual([20n, [20n]]);
  });
}
