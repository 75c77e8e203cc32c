/**
 * Checks every sequence of a transaction's operations on a key against a map, with clients that crash at any request. Acknowledged commits
 * must be present; the others must be applied entirely or not at all.
 */
import type { Random } from "@skein/base";
import { encodeKey } from "@skein/kvproto/keys";
import { Simulation, seeds } from "@skein/sim";
import { describe, expect, test } from "vitest";
import { kvErrors } from "../errors.ts";
import { createSimulatedCluster, type SimulatedCluster } from "../testing/simulated-cluster.ts";
import type { KvTransaction, TransactionOptions } from "./transaction.ts";

type Step = readonly ["lock" | "insert" | "put" | "delete" | "get" | "list", string];
type State = ReadonlyMap<string, string>;

const bytes = (text: string) => new Uint8Array(Buffer.from(text));
const text = (value: Uint8Array | null) => (value === null ? null : Buffer.from(value).toString());
const shown = (steps: readonly Step[]) => steps.map(([what, key]) => `${what} ${key}`).join(", ");
const stateOf = (state: State) => [...state].map(([key, value]) => `${key}=${value}`).sort();

const commits = {
  "two phases": { asyncCommit: false, onePhase: false },
  async: { asyncCommit: true, onePhase: false },
  "one phase": { asyncCommit: false, onePhase: true },
  "async or one phase": {},
} satisfies Record<string, TransactionOptions>;
const ways = Object.entries(commits).flatMap(([name, options]) => [
  { name: `${name}, optimistic`, options },
  { name: `${name}, pessimistic`, options: { ...options, isPessimistic: true } },
]);

/** The model's result; null if an insert hit an existing key. */
function modelOf(before: State, steps: readonly Step[]): State | null {
  const state = new Map(before);
  for (const [at, [what, key]] of steps.entries()) {
    if (what === "insert" && state.has(key)) return null;
    if (what === "insert" || what === "put") state.set(key, `${what} ${at}`);
    else if (what === "delete") state.delete(key);
  }
  return state;
}

async function list(reader: Pick<KvTransaction, "scan">, reverse = false): Promise<string[]> {
  const found: string[] = [];
  for await (const { key, value } of reader.scan({ start: bytes(""), end: bytes(""), reverse })) found.push(`${text(key)}=${text(value)}`);
  return reverse ? found.reverse() : found;
}

/** Runs the steps, checking each read against the model, and commits. */
async function runSteps(transaction: KvTransaction, before: State, steps: readonly Step[]): Promise<"committed" | "exists"> {
  for (const [at, [what, key]] of steps.entries()) {
    if (what === "lock") await transaction.lock([bytes(key)]);
    else if (what === "put" || what === "insert") transaction[what](bytes(key), bytes(`${what} ${at}`));
    else if (what === "delete") transaction.delete(bytes(key));
    else {
      const now = modelOf(before, steps.slice(0, at));
      if (now === null) continue; // it cannot be committed: what it reads is of no consequence
      if (what === "get") expect([shown(steps), text(await transaction.get(bytes(key)))]).toEqual([shown(steps), now.get(key) ?? null]);
      else expect([shown(steps), await list(transaction, at % 2 === 1)]).toEqual([shown(steps), stateOf(now)]);
    }
  }
  try {
    await transaction.commit();
    return "committed";
  } catch (error) {
    if (kvErrors.alreadyExists.is(error)) return "exists";
    throw error;
  }
}

async function fill(cluster: SimulatedCluster, state: State): Promise<void> {
  const transaction = await cluster.client().begin();
  for (const key of ["a", "b", "c"])
    if (state.has(key)) transaction.put(bytes(key), bytes(state.get(key) as string));
    else transaction.delete(bytes(key));
  await transaction.commit();
}

async function stored(cluster: SimulatedCluster): Promise<string[]> {
  return list(await cluster.client().snapshot());
}

describe.each(ways)("$name", ({ options }) => {
  const isPessimistic = "isPessimistic" in options;
  const kinds = ["insert", "put", "delete", ...(isPessimistic ? (["lock"] as const) : [])] as const;

  test.each([undefined, "behind the answer"] as const)("every order of up to three steps on a key, its client dies: %s", async (death) => {
    const simulation = new Simulation({ seed: 1, timeMaxMs: 1e9 });
    using cluster = createSimulatedCluster(simulation);
    await cluster.regions.split([encodeKey(bytes("b"))]);
    const orders: Step[][] = [[]];
    for (const order of orders) if (order.length < 3) for (const what of kinds) orders.push([...order, [what, "a"]]);
    const wrong: string[] = [];
    for (const order of orders)
      for (const before of [new Map(), new Map([["a", "old"]])] as State[])
        for (const steps of [order, [...order, ["put", "b"]] satisfies Step[]]) {
          await simulation.complete(fill(cluster, before));
          const result = await simulation.complete(
            cluster
              .client(death)
              .begin(options)
              .then((it) => runSteps(it, before, steps)),
          );
          const expected = modelOf(before, steps);
          const found = await simulation.complete(stored(cluster));
          const right = expected === null ? ["exists", stateOf(before)] : ["committed", stateOf(expected)];
          if (JSON.stringify([result, found]) !== JSON.stringify(right))
            wrong.push(`${shown(steps)}; a ${before.size === 0 ? "absent" : "there"}: ${result}, ${found.join(" ")}`);
        }
    expect(wrong).toEqual([]);
  });

  test.each(seeds({ fixed: 15, fresh: 5 }))("whichever request its client dies with, seed %i", async (seed) => {
    const simulation = new Simulation({ seed, timeMaxMs: 1e9 });
    const random = simulation.random.fork("steps");
    using cluster = createSimulatedCluster(simulation);
    if (random.chance(0.7)) await cluster.regions.split([encodeKey(bytes("b"))]);
    for (let run = 0; run < 25; run++) await oneLife(simulation, cluster, random, [...kinds, "get", "list"], options);
  });
});

test("a locked key has its newest value for every kind of read", async () => {
  const simulation = new Simulation({ seed: 1 });
  using cluster = createSimulatedCluster(simulation);
  const it = async () => {
    await fill(
      cluster,
      new Map([
        ["a", "old"],
        ["b", "old"],
      ]),
    );
    const transaction = await cluster.client().begin({ isPessimistic: true });
    await fill(
      cluster,
      new Map([
        ["b", "new"],
        ["c", "new"],
      ]),
    );
    await transaction.lock(["a", "b", "c"].map(bytes));
    const pairs = await transaction.batchGet(["a", "b", "c"].map(bytes));
    expect(pairs.map(({ key, value }) => `${text(key)}=${text(value)}`)).toEqual(["b=new", "c=new"]);
    expect([await list(transaction), await list(transaction, true)]).toEqual([
      ["b=new", "c=new"],
      ["b=new", "c=new"],
    ]);
    expect(text(await transaction.get(bytes("a")))).toBeNull();
    await transaction.rollback();
  };
  await simulation.complete(it());
});

test("reusing a buffer does not affect earlier writes, locks or reads", async () => {
  const simulation = new Simulation({ seed: 1 });
  using cluster = createSimulatedCluster(simulation);
  const it = async () => {
    await fill(cluster, new Map([["a", "old"]]));
    const transaction = await cluster.client().begin({ isPessimistic: true });
    const [key, value] = [Buffer.from("a"), Buffer.from("1")];
    await transaction.lock([key]);
    const read = (await transaction.get(key)) as Uint8Array;
    read.fill(0);
    expect(text(await transaction.get(bytes("a")))).toBe("old");
    for (const each of ["b", "c"]) {
      key.write(each);
      value.write(each);
      transaction.put(key, value);
    }
    const found = [(await transaction.get(bytes("b"))) as Uint8Array];
    for (const pair of await transaction.batchGet([bytes("b")])) found.push(pair.value);
    for await (const pair of transaction.scan({ start: bytes(""), end: bytes("") })) found.push(pair.key, pair.value);
    for (const each of [key, value, ...found]) each.fill(0);
    await transaction.commit();
    expect(await stored(cluster)).toEqual(["a=old", "b=b", "c=c"]);
  };
  await simulation.complete(it());
});

async function oneLife(
  simulation: Simulation,
  cluster: SimulatedCluster,
  random: Random,
  kinds: readonly Step[0][],
  options: TransactionOptions,
): Promise<void> {
  const before: State = new Map(["a", "b", "c"].filter(() => random.chance(0.4)).map((key) => [key, "old"]));
  const steps = Array.from({ length: random.between(1, 7) }, (): Step => [random.pick(kinds), random.pick(["a", "b", "c"])]);
  await simulation.complete(fill(cluster, before));
  const dies = { at: random.between(1, 9), isDone: random.chance(0.5) };
  const client = cluster.client(dies);
  let result: string | null = null;
  const work = client.begin(options).then((it) => runSteps(it, before, steps));
  work.then(
    (is) => (result = is),
    (error: unknown) => (result = String(error)),
  );
  await simulation.pass(2000);
  const expected = modelOf(before, steps);
  const what = `${shown(steps)}; before: ${stateOf(before).join()}; died with request ${dies.at}, which was ${dies.isDone ? "" : "not "}done`;
  const found = await simulation.complete(stored(cluster));
  const allowed = result === "exists" || expected === null ? [before] : result === "committed" ? [expected] : [before, expected];
  if (result !== null) expect([what, result]).toEqual([what, expected === null ? "exists" : "committed"]);
  expect([what, result, allowed.map(stateOf)]).toEqual([what, result, expect.arrayContaining([found])]);
  // The outcome is stable, and no lock blocks forever.
  await simulation.pass(60_000);
  expect([what, await simulation.complete(stored(cluster))]).toEqual([what, found]);
}
