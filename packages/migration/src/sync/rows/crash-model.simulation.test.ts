/**
 * Workers that die, or freeze and wake, anywhere in replication after a copy, while the source may be another server each time:
 * the reader, the tables, the applier, the net changes, the batches, the guard and the checkpoint are the real ones; source and target
 * are in memory. At the end target equals source.
 */
import { isCodedError, seededRandom, type World } from "@skein/base";
import { type BinlogEvent, type MariadbGtidSet, type Position } from "@skein/mysql";
import { Simulation } from "@skein/sim";
import { describe, expect, test } from "vitest";
import { dmErrors } from "../../errors.ts";
import { createCheckpointStore } from "../../target/checkpoint-store.ts";
import { runSeeds } from "../../testing/simulations.ts";
import { LogOrder } from "../log/core/log-order.ts";
import type { CopyWatermarks } from "../tables/tables.ts";
import { replicate } from "../testing/memory-replication.ts";
import { type MemoryLog, MemorySource, memoryDefinitions, rowTexts } from "../testing/memory-source.ts";
import { type BrokenRule, type GateAnswer, MemoryServer, MemoryTarget } from "../testing/memory-target.ts";

/** A safeguard to disable, to prove that the simulation notices. */
type Rule = BrokenRule | "safeMode" | "tablePlaces" | "gtids" | "changesCounted" | "rollbacks" | "preparedWait" | "engines";

const settle = () => new Promise<void>((resolve) => setImmediate(resolve));

interface Worker {
  readonly target: MemoryTarget;
  readonly gates: { readonly open: (answer: GateAnswer) => void }[];
  outcome: "running" | "done" | { readonly error: unknown };
}

/** Deliberate misreadings of the binlog. */
function misread(event: BinlogEvent, rule: Rule): BinlogEvent {
  if (rule === "rollbacks" && event.kind === "query") {
    if (event.role === "rollback") return { ...event, role: "commit" };
    if (event.role === "savepoint") return { ...event, role: "announced" };
  }
  if (rule === "preparedWait") {
    if (event.kind === "xaPrepare") return { ...event, onePhase: true };
    if (event.kind === "query" && event.role === "xa") return { ...event, role: "commit" };
  }
  return event;
}

/** Runs one seed; throws when the target differs or a frozen worker could write. */
async function runSeed(
  seed: number,
  rule: Rule,
): Promise<{ readonly deaths: number; readonly fenced: number; readonly failovers: number }> {
  const random = seededRandom(seed, "crash-model");
  // Transactions are larger than batches.
  const isSplit = random.chance(0.5);
  const hasFailovers = random.chance(0.6);
  const source = new MemorySource(random, 60);
  const isCompressed = random.chance(0.3);
  const logs = [
    source.on({ file: "bin.000007", isSplit: false, isCompressed, random }),
    source.on({ file: random.pick(["bin.000002", "bin.000031", "other.000007"]), isSplit: true, isCompressed: false, random }),
  ];
  let present = 0;
  let failovers = 0;
  const log = () => logs[present] as MemoryLog;
  const failOver = () => {
    if (!hasFailovers) return;
    present = 1 - present;
    failovers++;
  };
  const simulated = new Simulation({ seed }).world("worker");
  const world: World = { ...simulated, clock: { ...simulated.clock, afterTurn: (run) => void setImmediate(run) } };
  const server = new MemoryServer();
  const isMyisam = random.chance(0.3);
  const definitions = memoryDefinitions(isMyisam && rule !== "engines" ? "MyISAM" : "InnoDB");
  server.create("s.t", [["id"], ["u"]], !isMyisam);
  server.create("s.k", []);

  // The copy: key ranges, each read at some moment between the watermarks; the table without a key as of one moment.
  const low = random.below(20);
  const high = low + random.below(15);
  const snapshot = random.between(low, high);
  const [firstLog] = logs as [MemoryLog];
  const endAt = (count: number) => firstLog.ends[count] as Position;
  const seenAt = (count: number) => source.history[count] as (typeof source.history)[number];
  for (const [from, to] of [
    [0, 3],
    [3, 6],
    [6, 12],
    [12, 9999],
  ] as const) {
    for (const [id, u, n] of seenAt(random.between(low, high)).t) {
      if ((id as number) >= from && (id as number) < to) server.run([`REPLACE INTO s.t (id,u,n) VALUES (${id},${u ?? "NULL"},${n})`]);
    }
  }
  for (const [a, b] of seenAt(snapshot).k) server.run([`INSERT INTO s.k (a,b) VALUES (${a},${b})`]);

  const order = new LogOrder(hasFailovers && rule !== "gtids" ? "gtid" : "file");
  const copy: CopyWatermarks = {
    lowest: endAt(low),
    end: endAt(high),
    table: (_schema, table) => ({
      low: endAt(table === "t" ? low : snapshot),
      high: endAt(table !== "t" ? snapshot : rule === "safeMode" ? low : high),
      definition: definitions.find(({ name }) => name === table) ?? null,
    }),
  };

  async function* events(start: Position): AsyncGenerator<readonly BinlogEvent[], void, void> {
    let next = hasFailovers
      ? Number((start.gtidSet as MariadbGtidSet | null)?.get(0)?.sequence ?? 0n)
      : log().ends.findIndex(({ offset }) => offset === start.offset);
    for (; next < source.length; next++) {
      if (random.chance(0.03)) failOver();
      const all = (log().transactions[next] as BinlogEvent[]).map((event) => misread(event, rule));
      const cut = random.below(all.length);
      for (const part of [all.slice(0, cut), all.slice(cut)]) if (part.length > 0) yield part;
    }
  }

  const without = rule === "safeMode" || rule === "tablePlaces" || rule === "changesCounted" ? rule : undefined;
  const launch = (): Worker => {
    const gates: Worker["gates"] = [];
    const target = new MemoryTarget({
      server,
      gate: () => new Promise((open) => gates.push({ open })),
      broken: rule === "fence" || rule === "oneTransaction" ? rule : "none",
    });
    const worker: Worker = { target, gates, outcome: "running" };
    replicate({ world, random, target, order, copy, definitions, log, events, isSplit, without }).then(
      () => {
        worker.outcome = "done";
      },
      (error: unknown) => {
        worker.outcome = { error };
      },
    );
    return worker;
  };
  const openOne = ({ gates }: Worker) => {
    const [gate] = gates.splice(random.below(gates.length), 1);
    gate?.open({ isUnknown: random.chance(0.1), isCut: isMyisam && random.chance(0.05) });
  };

  const frozen: Worker[] = [];
  let deaths = 0;
  let worker = launch();
  for (let steps = 0; ; steps++) {
    if (steps > 5000) throw new Error("no progress");
    await settle();
    const { outcome } = worker;
    if (outcome === "done") break;
    if (outcome !== "running") {
      const { error } = outcome;
      // A lost COMMIT of what may run only once is an error by design; the subtask is started again.
      if (!isCodedError(error) || error.code !== dmErrors.databaseInvalidConnection([]).code) throw error;
      worker = launch();
      continue;
    }
    if (worker.gates.length === 0) continue;
    if (deaths < 6 && random.chance(0.08)) {
      deaths++;
      // Frozen: all its transactions may still come. Killed: none of them does.
      if (random.chance(0.5)) frozen.push(worker);
      if (random.chance(0.3)) failOver();
      worker = launch();
      continue;
    }
    openOne(worker);
    const woken = frozen.find(({ gates }) => gates.length > 0);
    if (woken !== undefined && random.chance(0.2)) openOne(woken);
  }
  for (const one of frozen) {
    while (one.gates.length > 0) {
      openOne(one);
      await settle();
    }
  }

  const last = seenAt(source.length);
  expect(server.texts("s.t", ["id", "u", "n"])).toEqual(rowTexts(last.t));
  expect(server.texts("s.k", ["a", "b"])).toEqual(rowTexts(last.k));
  const end = await createCheckpointStore(worker.target, "mariadb").load();
  expect(end.global?.position.gtidSet?.toString(), "an old worker wrote the checkpoint").toBe(endAt(source.length).gtidSet?.toString());
  return { deaths, failovers, fenced: frozen.reduce((sum, { target }) => sum + target.fencedCount, 0) };
}

describe("workers that die or freeze while changes are applied", () => {
  test("target equals source, and a replaced worker cannot write", () =>
    runSeeds(
      {
        fixed: 1000,
        fresh: 200,
        file: "packages/migration/src/sync/rows/crash-model.simulation.test.ts",
        countsMin: { deaths: 301, fenced: 101, failovers: 301 },
      },
      (seed) => runSeed(seed, "none"),
    ));

  test.each([
    "safeMode",
    "fence",
    "oneTransaction",
    "tablePlaces",
    "gtids",
    "changesCounted",
    "rollbacks",
    "preparedWait",
    "engines",
  ] as const)("without the rule %s the same runs fail", async (rule) => {
    let failures = 0;
    for (let seed = 1; seed <= 100; seed++) {
      await runSeed(seed, rule).catch(() => {
        failures++;
      });
    }
    expect(failures, `${failures} of 100 runs failed`).toBeGreaterThan(3);
  });
});
