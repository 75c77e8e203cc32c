import { assert, isCodedError, seededRandom } from "@skein/base";
import { expect, test } from "vitest";
import {
  type Decision,
  emptyState,
  repair,
  type SchedulerEvent,
  type SchedulerState,
  sourcesOfWorker,
  stateFrom,
  step,
  workerOf,
  workerStage,
} from "./scheduler.ts";

const run = (state: SchedulerState, ...events: SchedulerEvent[]) => events.reduce((present, event) => step(present, event).state, state);
const join = (name: string): SchedulerEvent[] => [
  { kind: "register", name, addr: name },
  { kind: "online", worker: name },
];
const leave = (worker: string): SchedulerEvent => ({ kind: "offline", worker, evict: true });
const add = (source: string): SchedulerEvent => ({ kind: "addSource", source, toml: "", worker: "" });
const relay = (source: string, worker: string, isOn = true): SchedulerEvent => ({
  kind: "switchRelay",
  source,
  toml: "",
  workers: [worker],
  isOn,
});

test("waiting sources get workers in the order they began to wait", () => {
  const state = run(emptyState, ...join("w0"), add("a"), add("z"), add("m"), leave("w0"), ...join("w1"), ...join("w2"));
  expect(["z", "m", "a"].map((source) => workerOf(state, source))).toEqual(["w1", "w2", null]);
});

test("a relay worker serves its own source only, and gets it first", () => {
  const state = run(emptyState, ...join("w1"), ...join("w2"), ...join("w3"), add("a"), relay("a", "w3"));
  expect(workerOf(run(state, leave("w1")), "a")).toBe("w3");
  const full = run(state, add("b"), add("c"));
  expect(full.waiting).toEqual(["c"]);
  expect(workerOf(run(full, relay("a", "w3", false)), "c")).toBe("w3");
  expect(() => run(full, relay("b", "w3"))).toThrow("code=46020");
  expect(() => run(full, relay("a", "w2"))).toThrow("code=46021");
  expect(() => run(full, relay("b", "w3", false))).toThrow("code=46022");
  expect(() => run(full, { kind: "removeSource", source: "a" })).toThrow("code=46023");
  expect(() => run(full, { kind: "transfer", source: "b", worker: "w3" })).toThrow("code=46027");
});

test.each([
  [100, 1, 600],
  [100, 3, 600],
  [5, 2, 3000],
  [6, 3, 3000],
])("%i sources and workers come and go, with up to %i sources each", (count, sourcesPerWorkerMax, stepCount) => {
  const random = seededRandom(count + sourcesPerWorkerMax);
  const [worker, source] = [() => `w${random.below(count)}`, () => `s${random.below(count)}`];
  const draws: (() => SchedulerEvent)[] = [
    () => ({ kind: "online", worker: worker() }),
    () => leave(worker()),
    () => (random.below(5) === 0 ? { kind: "removeSource", source: source() } : add(source())),
    () => ({ kind: "transfer", source: source(), worker: worker() }),
    () => relay(source(), worker(), random.below(4) === 0),
    () => ({ kind: "loadTask", source: source(), task: "t", worker: random.below(4) === 0 ? worker() : null }),
  ];
  const store = new Map<string, string>();
  let state = { ...emptyState, sourcesPerWorkerMax };
  const commit = (decision: Decision) => {
    for (const each of decision.operations)
      if (each.op === "put") store.set(each.key, String(each.value));
      else if ("key" in each.select) store.delete(each.select.key);
    state = decision.state;
    check(state);
  };
  for (let n = 0; n < count; n++) for (const event of [...join(`w${n}`), add(`s${n}`)]) commit(step(state, event));
  for (let n = 0; n < stepCount; n++) {
    try {
      commit(step(state, (draws[random.below(draws.length)] as () => SchedulerEvent)()));
    } catch (error) {
      if (!isCodedError(error)) throw error;
    }
    if (n % 50 !== 0) continue;
    const stored = {
      ...stateFrom(
        [...store].map(([key, text]) => ({ key, text })),
        (key) => expect.unreachable(key),
      ),
      sourcesPerWorkerMax,
      loadTasks: state.loadTasks,
    };
    expect({ ...stored, workers: state.workers }).toEqual(state);
    commit(repair(stored, new Set([...state.workers.keys()].filter(() => random.below(3) > 0))));
  }
});

function check(state: SchedulerState): void {
  const placed = [...state.bounds.values(), ...state.extraBounds.keys(), ...state.waiting];
  assert(placed.toSorted().join() === [...state.sources.keys()].toSorted().join(), "each source has one worker or waits");
  const canSpread = [...state.extraBounds.keys()].some((source) => !state.loadTasks.has(source));
  for (const { name, isOnline } of state.workers.values()) {
    const [own, relayed] = [sourcesOfWorker(state, name), state.relays.get(name)];
    assert(own.length <= (isOnline ? state.sourcesPerWorkerMax : 0), "a worker stays within its limit");
    assert(relayed === undefined || own.every((source) => source === relayed), "a relay worker has no other source");
    const hasRoom = isOnline && own.length < state.sourcesPerWorkerMax;
    assert(!hasRoom || !state.waiting.some((source) => source === (relayed ?? source)), "no source waits while there is room");
    assert(!canSpread || workerStage(state, name) !== "free", "no worker is shared while another is free");
  }
}
