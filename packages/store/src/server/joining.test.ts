import { pdClientErrors } from "@skein/kvproto/client";
import { Simulation } from "@skein/sim";
import { expect, test } from "vitest";
import { raftstoreErrors } from "../raftstore/errors.ts";
import { type Claim, claimStore, keepClaim, retryWhileUnavailable } from "./joining.ts";

const never = new AbortController().signal;
const away = () => Promise.reject(pdClientErrors.unavailable(["a store", "p:1", 15_000]));

test("a store waits for a late placement driver, up to the configured limit", async () => {
  const simulation = new Simulation({ seed: 1 });
  const { clock, log } = simulation.world("store");
  const startMs = clock.monotonicMs();
  let isUp = false;
  clock.timer(180_000, () => (isUp = true));
  const ask = () => (isUp ? Promise.resolve("here") : away());
  const retry = retryWhileUnavailable({ clock, log }, { ms: Number.POSITIVE_INFINITY, pauseMs: 300, signal: never });
  expect(await simulation.complete(retry(ask))).toBe("here");
  expect(clock.monotonicMs() - startMs).toBeLessThan(181_000);
  isUp = false;
  const brief = retryWhileUnavailable({ clock, log }, { ms: 3_000, pauseMs: 300, signal: never });
  await expect(simulation.complete(brief(ask))).rejects.toMatchObject({ code: 71901 });
  const ending = new AbortController();
  const ended = retryWhileUnavailable({ clock, log }, { ms: Number.POSITIVE_INFINITY, pauseMs: 300, signal: ending.signal })(ask);
  clock.timer(1_000, () => ending.abort());
  await expect(simulation.complete(ended)).rejects.toMatchObject({ name: "AbortError" });
});

interface Known {
  readonly state?: string;
  readonly address?: string;
  readonly startTimestampS?: number;
  readonly folderAge?: number;
  readonly lastHeartbeatMs?: number;
}

const heartbeatMs = 10_000;

/** The outcome for store 4 at `b`. `there` gives the placement driver's record at a time, or null if it is unreachable. */
async function claim(there: (ms: number) => Known | "none" | null, openMs = 0, own: Partial<Claim> = {}): Promise<string> {
  const simulation = new Simulation({ seed: 2 });
  const { clock, log } = simulation.world("store");
  const startMs = clock.monotonicMs();
  const getStore = async () => {
    const known = there(clock.monotonicMs() - startMs);
    if (known === null) throw pdClientErrors.unavailable(["a store", "p:1", 15_000]);
    return known === "none"
      ? null
      : ({ id: 4, state: "up", address: "a:1", startTimestampS: 7, lastHeartbeatMs: 1_000, ...known } as never);
  };
  const retry = retryWhileUnavailable({ clock, log }, { ms: Number.POSITIVE_INFINITY, pauseMs: 300, signal: never });
  const claimed = async () => {
    const mine: Claim = { storeId: 4, address: "b:1", heartbeatMs, folderAge: 5, whoAnswers: async () => null, ...own };
    const check = await claimStore({ clock, log }, { getStore }, mine, { retry, signal: never });
    const seconds = Math.round((clock.monotonicMs() - startMs) / 1000);
    await clock.sleep(openMs, never);
    await check();
    return `ours after ${seconds} s`;
  };
  return simulation.complete(
    claimed().catch((error: unknown) => {
      const { foreignStore, storeTombstone, olderFolder } = raftstoreErrors;
      if (foreignStore.is(error) || storeTombstone.is(error) || olderFolder.is(error)) return String(error.code);
      throw error;
    }),
  );
}

/** Heard of at each multiple of the interval from then on; before, at `before`. */
const reports = (ms: number, { fromMs = 0, before = 1_000 } = {}) =>
  ms < fromMs ? before : 1_000_000 + Math.floor((ms - fromMs) / heartbeatMs) * heartbeatMs;

test("a store keeps its identity unless another process reports as that store", async () => {
  expect(await claim(() => "none")).toBe("ours after 0 s");
  expect(await claim((ms) => ({ address: "b:1", lastHeartbeatMs: reports(ms) }))).toBe("ours after 0 s");
  expect(await claim(() => ({ state: "tombstone" }))).toBe("72108");
  expect(await claim((ms) => ({ lastHeartbeatMs: reports(ms) }))).toBe("72104");
  // It was moved.
  expect(await claim(() => ({}))).toBe("ours after 15 s");
});

test("an outdated folder is rejected unless explicitly accepted", async () => {
  const at = (address: string, folderAge: number) => () => ({ address, folderAge });
  expect(await claim(at("b:1", 6))).toBe("72110");
  expect(await claim(at("a:1", 6))).toBe("72110");
  expect(await claim(at("b:1", 5))).toBe("ours after 0 s");
  expect(await claim(at("b:1", 6), 0, { mayBeOlder: true })).toBe("ours after 0 s");
  // One that ran until now is at another address, or has reported its age only since.
  expect(await claim((ms) => ({ folderAge: 6, lastHeartbeatMs: reports(ms) }))).toBe("72104");
  expect(await claim((ms) => ({ address: "b:1", folderAge: ms < 20_000 ? 5 : 6 }), 60_000)).toBe("72110");
});

test("a copy that was given the address of its original ends while that one answers there", async () => {
  const answers = (storeId: number | null) => claim(() => ({ address: "b:1" }), 0, { whoAnswers: async () => storeId });
  expect([await answers(4), await answers(null), await answers(9)]).toEqual(["72104", "ours after 0 s", "ours after 0 s"]);
});

test("a running store with no recent heartbeat is not assumed to have moved", async () => {
  expect(await claim((ms) => ({ lastHeartbeatMs: reports(ms, { fromMs: 900, before: 0 }) }))).toBe("72104");
  expect(await claim((ms) => ({ lastHeartbeatMs: reports(ms, { fromMs: 9_900 }) }))).toBe("72104");
  // It starts at that moment.
  expect(await claim((ms) => ({ startTimestampS: ms < 5_000 ? 7 : 8 }))).toBe("72104");
});

test("a report that the placement driver missed is waited for again", async () => {
  // It was away from 8 s to 18 s, and the store's report of 10 s with it; it receives the one at 20 s.
  const away = (ms: number) => ms >= 8_000 && ms < 18_000;
  expect(await claim((ms) => (away(ms) ? null : { lastHeartbeatMs: ms < 20_000 ? 1_000 : 21_000 }))).toBe("72104");
  expect(await claim((ms) => (away(ms) ? null : {}))).toBe("ours after 33 s");
  // Another member leads, which knows what was last made durable.
  expect(await claim((ms) => ({ lastHeartbeatMs: ms < 8_000 ? 1_000 : ms < 17_000 ? 500 : 17_000 }))).toBe("72104");
});

test("a store that was slow to open checks again before registering", async () => {
  expect(await claim((ms) => ({ address: ms < 20_000 ? "b:1" : "c:1" }), 60_000)).toBe("72104");
  expect(await claim((ms) => ({ startTimestampS: ms < 20_000 ? 7 : 8 }), 60_000)).toBe("72104");
  expect(await claim((ms) => (ms < 20_000 ? "none" : { address: "c:1" }), 60_000)).toBe("72104");
  expect(await claim(() => ({}), 60_000)).toBe("ours after 15 s");
});

/** A store of age 5 that runs at `b` since 100; `growth` counts how often its age was reported. */
function running() {
  const simulation = new Simulation({ seed: 3 });
  const known = { answer: async (): Promise<unknown> => ({ state: "up", address: "b:1" }) };
  const ends: Error[] = [];
  let folderAge = 5;
  const growOlder = async () => void folderAge++;
  const kept = keepClaim(
    simulation.world("store"),
    { getStore: () => known.answer() as never },
    { storeId: 4, address: "b:1", startTimestampS: 100, heartbeatMs, folderAge: () => folderAge, growOlder },
    { end: (error) => void ends.push(error), signal: never },
  );
  return { simulation, known, ends, kept, age: () => folderAge };
}

test("a store exits if another has its identity, but not while the placement driver is down or does not know", async () => {
  const { simulation, known, ends, kept } = running();
  await simulation.pass(30_000);
  known.answer = away;
  await simulation.pass(30_000);
  known.answer = async () => null;
  await simulation.pass(30_000);
  expect(ends).toEqual([]);
  known.answer = async () => ({ state: "up", address: "a:1" });
  await simulation.pass(heartbeatMs);
  await kept;
  expect(ends).toMatchObject([{ code: 72104 }]);
});

test("a store exits if another has registered at its address, but not after the placement driver was restored", async () => {
  for (const [there, isEnd] of [
    [{ folderAge: 6, startTimestampS: 100 }, true],
    [{ folderAge: 5, startTimestampS: 101 }, true],
    [{ folderAge: 5, startTimestampS: 100 }, false],
    [{ folderAge: 3, startTimestampS: 50 }, false],
    [{ startTimestampS: 50 }, false],
  ] as const) {
    const { simulation, known, ends } = running();
    known.answer = async () => ({ state: "up", address: "b:1", ...there });
    await simulation.pass(heartbeatMs + 1);
    expect([there, ends.length > 0]).toEqual([there, isEnd]);
  }
});

test("a store that moved after its placement driver's backup was made reports its address again", async () => {
  const { simulation, known, ends, age } = running();
  let told = 3;
  known.answer = async () => ({ state: "up", address: age() === 5 ? "a:1" : "b:1", startTimestampS: 50, folderAge: told });
  await simulation.pass(heartbeatMs + 1);
  expect([age(), ends]).toEqual([6, []]);
  // Another one that took its place has a later age.
  told = 7;
  known.answer = async () => ({ state: "up", address: "a:1", startTimestampS: 200, folderAge: told });
  await simulation.pass(heartbeatMs);
  expect(ends).toMatchObject([{ code: 72104 }]);
});

test("the folder of a store that runs grows older with each heartbeat, where the placement driver keeps its age", async () => {
  const keeps = running();
  keeps.known.answer = async () => ({ state: "up", address: "b:1", startTimestampS: 100, folderAge: keeps.age() });
  await keeps.simulation.pass(185_000);
  expect([keeps.age(), keeps.ends]).toEqual([23, []]);
  const { simulation, age } = running();
  await simulation.pass(185_000);
  expect(age()).toBe(5);
});
