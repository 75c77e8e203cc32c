import { describe, expect, test } from "vitest";
import type { KeyState, NotedWrite } from "./core/key-state.ts";
import { encodeWrite, type Write } from "./core/records.ts";
import { type LedTerm, RecentWrites } from "./recent-writes.ts";

const region = { id: 1, startKey: new Uint8Array(0), endKey: new Uint8Array(0), confVer: 1, version: 1, peers: [] };
const ledOf = (term: number, floorTs: bigint | null): LedTerm => ({ region, term, floorTs });
const led = ledOf(1, 100n);

const key = (name: string) => Buffer.from(name);

function noted(name: string, commitTs: bigint, kind: Write["kind"] = "put", isAgain = false): NotedWrite {
  const state: KeyState = { userKey: key(name), key: key(name), name, lock: null, versions: null };
  const write = { kind, startTs: commitTs - 1n, shortValue: null, overlappedRollback: false, gcFence: null, lastChange: null, source: 0n };
  return { state, commitTs, kind, record: encodeWrite(write), isAgain };
}

function write(recent: RecentWrites, ...all: NotedWrite[]): void {
  recent.begin(all, led)();
}

describe("versions that are known without the engine", () => {
  test("a key not written since the floor has no newer versions, and its older ones are unknown", () => {
    const recent = new RecentWrites();
    expect(recent.versionsOf(key("a"), led, 101n, false)).toEqual([]);
    expect(recent.versionsOf(key("a"), led, 101n, true)).toBeNull();
    expect(recent.versionsOf(key("a"), led, 100n, false)).toBeNull();
    expect(recent.versionsOf(key("a"), ledOf(1, null), 101n, false)).toBeNull();
  });

  test("later transactions get a written key's newest change; earlier ones must read the engine", () => {
    const recent = new RecentWrites();
    write(recent, noted("a", 200n), noted("b", 200n, "delete"));
    write(recent, noted("a", 210n, "rollback"), noted("c", 210n, "lock"));
    expect(recent.versionsOf(key("a"), led, 211n, true)?.map(({ commitTs }) => commitTs)).toEqual([200n]);
    expect(recent.versionsOf(key("b"), led, 201n, true)?.map(({ write: { kind } }) => kind)).toEqual(["delete"]);
    for (const startTs of [199n, 200n, 205n, 210n]) expect(recent.versionsOf(key("a"), led, startTs, false)).toBeNull();
    expect(recent.versionsOf(key("c"), led, 211n, true)).toBeNull(); // what is below the lock's record is not known
    expect(recent.versionsOf(key("c"), led, 211n, false)).toEqual([]);
  });

  test("a write whose end is not known, or that came under another term, reports its time and nothing else", () => {
    const recent = new RecentWrites();
    write(recent, noted("a", 200n));
    recent.begin([noted("a", 220n)], led);
    expect(recent.versionsOf(key("a"), led, 220n, false)).toBeNull();
    expect(recent.versionsOf(key("a"), led, 221n, false)).toEqual([]);
    expect(recent.versionsOf(key("a"), led, 221n, true)).toBeNull();
    write(recent, noted("b", 200n));
    const later = ledOf(2, 300n);
    expect(recent.versionsOf(key("b"), later, 301n, true)).toBeNull();
    recent.begin([noted("b", 310n, "rollback")], later)();
    expect(recent.versionsOf(key("b"), later, 311n, true)).toBeNull();
  });

  test("a version that is written again is not taken for the newest", () => {
    const recent = new RecentWrites();
    write(recent, noted("a", 150n, "put", true));
    expect(recent.versionsOf(key("a"), led, 201n, true)).toBeNull();
    write(recent, noted("a", 200n), noted("a", 150n, "put", true));
    expect(recent.versionsOf(key("a"), led, 201n, true)?.map(({ commitTs }) => commitTs)).toEqual([200n]);
  });

  test("forgets all versions after a non-transactional deletion", () => {
    const recent = new RecentWrites();
    write(recent, noted("a", 200n));
    recent.forgetAll();
    expect(recent.versionsOf(key("a"), led, 201n, true)).toBeNull();
  });

  test("a write that was under way during such a deletion does not bring an older version back", () => {
    const recent = new RecentWrites();
    write(recent, noted("a", 200n));
    const confirm = recent.begin([noted("a", 210n, "lock")], led);
    recent.forgetAll();
    confirm();
    expect(recent.newestAt(key("a"), led, 211n)).toBeNull();
  });

  test("a command with more keys than fit still records the timestamps of all", () => {
    const recent = new RecentWrites({ writesMax: 10 });
    write(recent, ...Array.from({ length: 100 }, (_, i) => noted(`k${i}`, 200n)));
    for (let i = 0; i < 100; i++) expect(recent.versionsOf(key(`k${i}`), led, 150n, false)).toBeNull();
  });

  test("keeps two generations, and the newest time of what it forgot", () => {
    const recent = new RecentWrites({ writesMax: 10 });
    for (let i = 0; i < 1000; i++) write(recent, noted(`k${i}`, 200n + BigInt(i)));
    expect(recent.size).toBeLessThanOrEqual(20);
    expect(recent.versionsOf(key("k0"), led, 1100n, false)).toBeNull();
    expect(recent.versionsOf(key("k0"), led, 1300n, false)).toEqual([]);
    expect(recent.versionsOf(key("k999"), led, 1300n, true)?.map(({ commitTs }) => commitTs)).toEqual([1199n]);
  });
});
