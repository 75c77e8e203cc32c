/**
 * Concurrent transactions under every commit protocol, with lost responses, leader changes, splits, and clients that crash at any request.
 * The combined history must satisfy snapshot isolation.
 */

import { encodeKey } from "@skein/kvproto/keys";
import { checkSnapshotIsolation, type RecordedTransaction, Simulation, seeds } from "@skein/sim";
import { expect, test } from "vitest";
import { kvErrors } from "../errors.ts";
import { createSimulatedCluster } from "../testing/simulated-cluster.ts";
import type { Coordinator } from "./coordinator.ts";
import type { KvTransaction, TransactionOptions } from "./transaction.ts";

const bytes = (text: string) => new Uint8Array(Buffer.from(text));
const text = (value: Uint8Array | null) => (value === null ? null : Buffer.from(value).toString());
const keys = ["a", "b", "c", "d", "e", "f"];

type Recorded = { -readonly [K in "reads" | "writes"]: RecordedTransaction[K][number][] } & {
  /** Keys whose first write was an insert. */
  readonly inserts: string[];
};

/** When a key was locked: what is read and written under the lock is based on that. */
const lockedAt = (transaction: KvTransaction, key: string): bigint | undefined =>
  (transaction as unknown as { coordinator: Coordinator }).coordinator.held.get(key)?.forUpdateTs;

async function run(seed: number) {
  const simulation = new Simulation({ seed, timeMaxMs: 1e9 });
  const random = simulation.random.fork("workload");
  const network = simulation.random.fork("network");
  const { clock } = simulation.world("workload");
  const storeIds = [1, 2, 3];
  // Now and then for longer than locks live.
  const slow = () =>
    clock.sleep(network.chance(0.005) ? network.float() * 30_000 : network.chance(0.05) ? network.float() * 400 : network.float() * 3);
  using cluster = createSimulatedCluster(simulation, {
    regions: { storeIds, random: simulation.random.fork("regions"), pause: () => clock.sleep(network.float()) },
    pause: slow,
    breaks: () => network.chance(0.02),
  });
  await cluster.regions.split(["c", "e"].map((key) => encodeKey(bytes(key))));
  const history: RecordedTransaction[] = [];
  let serial = 0;

  const work = async (transaction: KvTransaction, recorded: Recorded, name: string): Promise<void> => {
    const seen = new Set<string>();
    const read = (key: string, value: string | null) => {
      if (recorded.writes.some((write) => write.key === key)) return;
      recorded.reads.push({ key, value, ts: lockedAt(transaction, key) ?? transaction.startTs });
      seen.add(key);
    };
    for (let step = random.between(1, 5); step > 0; step--) {
      const key = random.pick(keys);
      const what = random.pick(["get", "batch", "scan", "put", "put", "insert", "delete", "lock"] as const);
      if (what === "get") read(key, text(await transaction.get(bytes(key))));
      else if (what === "batch") {
        const found = new Map((await transaction.batchGet(keys.map(bytes))).map((pair) => [text(pair.key), text(pair.value)]));
        for (const each of keys) read(each, found.get(each) ?? null);
      } else if (what === "scan") {
        const found = new Map<string | null, string | null>();
        const scan = { start: bytes(""), end: bytes(""), reverse: random.chance(0.5) };
        for await (const pair of transaction.scan(scan)) found.set(text(pair.key), text(pair.value));
        for (const each of keys) read(each, found.get(each) ?? null);
      } else if (what === "lock" && !seen.has(key)) {
        const value = text(await transaction.getForUpdate(bytes(key), { waitMs: 500 }).catch(unlessNotPessimistic));
        if (lockedAt(transaction, key) !== undefined) read(key, value);
      } else if (what === "put" || what === "insert" || what === "delete") {
        const value = what === "delete" ? null : `${name}/${step}`;
        if (value === null) transaction.delete(bytes(key));
        else transaction[what as "put" | "insert"](bytes(key), bytes(value));
        if (what === "insert" && !recorded.writes.some((write) => write.key === key)) recorded.inserts.push(key);
        recorded.writes = recorded.writes.filter((write) => write.key !== key);
        recorded.writes.push({ key, value, baseTs: 0n });
      }
    }
  };

  const attempt = async (): Promise<void> => {
    const name = `t${++serial}`;
    const client = cluster.client(random.chance(0.2) ? { at: random.between(1, 12), isDone: random.chance(0.5) } : undefined);
    const options: TransactionOptions = {
      asyncCommit: random.chance(0.5),
      onePhase: random.chance(0.5),
      isPessimistic: random.chance(0.5),
      patienceMs: 20_000,
    };
    const beganMs = clock.nowMs();
    const transaction = await client.begin(options);
    const recorded: Recorded = { reads: [], writes: [], inserts: [] };
    let outcome: RecordedTransaction["outcome"] = "unknown";
    let commitTs: bigint | null = null;
    const life = async () => {
      try {
        await work(transaction, recorded, name);
        // An unlocked key that was inserted and then deleted is a check, not a write.
        const isWrite = ({ key, value }: Recorded["writes"][number]) =>
          value !== null || !recorded.inserts.includes(key) || lockedAt(transaction, key) !== undefined;
        recorded.writes = recorded.writes.filter(isWrite);
        recorded.writes = recorded.writes.map((write) => ({ ...write, baseTs: lockedAt(transaction, write.key) ?? transaction.startTs }));
        commitTs = await transaction.commit();
        outcome = "committed";
        // Each says that the key was not there.
        for (const key of recorded.inserts)
          recorded.reads.push({ key, value: null, ts: lockedAt(transaction, key) ?? transaction.startTs });
      } catch (error) {
        if (kvErrors.resultUndetermined.is(error)) return;
        const isAborted = [
          kvErrors.alreadyExists,
          kvErrors.writeConflict,
          kvErrors.deadlock,
          kvErrors.transactionLost,
          kvErrors.lockWaitTimedOut,
          kvErrors.timedOut,
        ];
        if (!isAborted.some(({ is }) => is(error))) throw error;
        outcome = "aborted";
        await transaction.rollback();
      }
    };
    await Promise.race([life(), client.death]);
    history.push({ name, startTs: transaction.startTs, outcome, commitTs, ...recorded, beganMs, endedMs: clock.nowMs() });
  };
  const worker = async () => {
    for (let i = 0; i < 12; i++) await attempt();
  };
  const trouble = async () => {
    for (let i = 0; i < 15; i++) {
      await clock.sleep(random.float() * 300);
      if (random.chance(0.6)) await cluster.regions.transferLeader(random.pick(cluster.regions.regions()).id, random.pick(storeIds));
      else await cluster.regions.split([encodeKey(bytes(`${random.pick(keys)}${random.chance(0.5) ? "" : "0"}`))]);
    }
  };
  await simulation.complete(Promise.all([worker(), worker(), worker(), worker(), trouble()]));
  // The final read resolves all leftover locks.
  await simulation.complete(attempt());
  return history;
}

function unlessNotPessimistic(error: unknown): null {
  if (error instanceof TypeError) return null;
  throw error;
}

test.each(seeds({ fixed: 40, fresh: 10 }))("the client's transactions keep snapshot isolation, seed %i", async (seed) => {
  const history = await run(seed);
  expect(checkSnapshotIsolation(history)).toEqual([]);
  expect(history.filter(({ outcome }) => outcome === "committed").length).toBeGreaterThan(10);
});
