/**
 * Workers that die, or freeze and wake, anywhere in replication after a copy, while the source may be another server each time:
 * the reader, the tables, the applier, the net changes, the batches, the guard and the checkpoint are the real ones; source and target
 * are in memory. At the end target equals source.
 */
import { isCodedError, seededRandom, type World } from "@skein/base";
import { type BinlogEvent, type MariadbGtidSet, type Position, parseCreateTable, type Row } from "@skein/mysql";
import { repeatCommand, Simulation, seeds } from "@skein/sim";
import { describe, expect, test } from "vitest";
import { dmErrors } from "../errors.ts";
import { createCheckpointStore } from "../target/checkpoint-store.ts";
import { Applier } from "./applier.ts";
import { LogOrder } from "./core/log-order.ts";
import { Operators } from "./core/operators.ts";
import { PositionGuard } from "./core/position-guard.ts";
import { TablePlaces } from "./core/table-places.ts";
import { TransactionOutline } from "./core/transaction-outline.ts";
import { LogReader, type LogReaderOptions } from "./log-reader.ts";
import { Structures } from "./structures.ts";
import type { CopyWatermarks } from "./tables.ts";
import { type MemoryLog, MemorySource } from "./testing/memory-source.ts";
import { memoryTables } from "./testing/memory-tables.ts";
import { type BrokenRule, type GateAnswer, MemoryServer, MemoryTarget } from "./testing/memory-target.ts";

/** A safeguard to disable, to prove that the simulation notices. */
type Rule = BrokenRule | "safeMode" | "tablePlaces" | "gtids" | "changesCounted" | "rollbacks" | "preparedWait" | "engines";

const definitionOf = (sql: string) => parseCreateTable(sql, { flavor: "mariadb", schema: "s" });
const keyed = "CREATE TABLE t (id INT NOT NULL, u INT, n INT, PRIMARY KEY (id), UNIQUE KEY (u))";
const keyless = definitionOf("CREATE TABLE k (a INT, b INT)");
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

/** Looks into the log that the source has now. */
function historyOf(log: () => MemoryLog): LogReaderOptions["history"] {
  const outlineOf = (events: readonly BinlogEvent[]) => {
    const outline = new TransactionOutline();
    for (const event of events) {
      if (event.kind === "rows") outline.addRows();
      else if (event.kind === "query" && event.role === "savepoint") outline.addSavepoint(event.sql);
    }
    return outline;
  };
  return {
    endOf: async (start) => {
      const events = log().transactions.find(([first]) => first?.startOffset === start.offset && first.end.file === start.file) ?? [];
      const last = events.at(-1);
      const isRolledBack = last?.kind === "query" && last.role === "rollback";
      return { kind: isRolledBack ? "rolledBack" : last?.kind === "xaPrepare" ? "prepared" : "committed", outline: outlineOf(events) };
    },
    async *preparedRows(xid) {
      const events = log().transactions.find((all) => all.some((event) => event.kind === "xaPrepare" && event.xid === xid)) ?? [];
      for (const event of events) if (event.kind === "rows") yield { event, mayBeUndone: false };
    },
  };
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
  const definitions = [definitionOf(`${keyed} ENGINE = ${isMyisam && rule !== "engines" ? "MyISAM" : "InnoDB"}`), keyless];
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

  const launch = (): Worker => {
    const gates: Worker["gates"] = [];
    const target = new MemoryTarget({
      server,
      gate: () => new Promise((open) => gates.push({ open })),
      broken: rule === "fence" || rule === "oneTransaction" ? rule : "none",
    });
    const worker: Worker = { target, gates, outcome: "running" };
    const replicate = async () => {
      await target.takeOver();
      const store = createCheckpointStore(target, "mariadb", log().transactions[0]?.[0]?.end.file ?? "");
      const checkpoint = await store.load();
      const { global } = checkpoint;
      const structures = new Structures(store, order, checkpoint);
      const places = rule === "tablePlaces" ? new TablePlaces(order) : structures.places;
      const start = global?.position ?? endAt(low);
      const safeUntil = global === null || rule === "safeMode" ? null : order.leftBy(global, log().ends.at(-1) as Position);
      const guard = new PositionGuard({ order, always: false, safeUntil, safeUntilSeconds: null });
      const { signal } = new AbortController();
      const applier = new Applier({
        world,
        target,
        store,
        order,
        guard,
        limits: { lanesMax: 4, statementRowsMax: 3, statementBytesMax: 1000, packetBytesMax: 100_000, laneRowsMin: 1, multipleRows: true },
        batchChangesMax: isSplit ? 1 : random.between(4, 12),
        batchBytesMax: 1_000_000,
        flushIntervalMs: random.chance(0.5) ? 0 : 1_000_000,
        start,
        extraStatements: () => (random.chance(0.2) ? [structures.keepStatement(keyless, applier.applied)] : []),
        placeStatement: ({ schema, table }, place) =>
          structures.placeStatement(schema, table, rule === "changesCounted" ? { ...place, changes: place.rowsEvent } : place, keyless),
        signal,
      });
      const reader = new LogReader({
        log: world.log,
        clock: world.clock,
        open: () => events(start),
        start,
        order,
        applier,
        guard,
        tables: memoryTables(target, order, copy, definitions),
        places,
        statements: {
          handle: async () => {
            throw new Error("this log has no statements");
          },
        },
        operators: new Operators(),
        history: historyOf(log),
        progress: { events: 0, bytes: 0, rows: 0, transactions: 0, blocker: null, notePending: () => {} },
        limits: { heldBytesMax: random.pick([0, 20, 1_000_000]), preparedBytesMax: random.pick([0, 1_000_000]) },
      });
      await reader.follow(signal);
    };
    replicate().then(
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
  const texts = (rows: readonly Row[]) => rows.map((row) => row.map((value) => String(value ?? "NULL")).join()).sort();
  const found = (name: string, columns: readonly string[]) =>
    (server.tables.get(name)?.rows ?? []).map((row) => columns.map((column) => row[column]).join()).sort();
  expect(found("s.t", ["id", "u", "n"])).toEqual(texts(last.t));
  expect(found("s.k", ["a", "b"])).toEqual(texts(last.k));
  const end = await createCheckpointStore(worker.target, "mariadb").load();
  expect(end.global?.position.gtidSet?.toString(), "an old worker wrote the checkpoint").toBe(endAt(source.length).gtidSet?.toString());
  return { deaths, failovers, fenced: frozen.reduce((sum, { target }) => sum + target.fencedCount, 0) };
}

describe("workers that die or freeze while changes are applied", () => {
  test("target equals source, and a replaced worker cannot write", async () => {
    let deaths = 0;
    let fenced = 0;
    let failovers = 0;
    for (const seed of seeds({ fixed: 1000, fresh: 200 })) {
      try {
        const run = await runSeed(seed, "none");
        deaths += run.deaths;
        fenced += run.fenced;
        failovers += run.failovers;
      } catch (error) {
        throw new Error(`seed ${seed}: ${repeatCommand(seed, "packages/migration/src/sync/crash-model.simulation.test.ts")}`, {
          cause: error,
        });
      }
    }
    if (process.env["SKEIN_SEED"] === undefined) {
      expect(deaths).toBeGreaterThan(300);
      expect(fenced).toBeGreaterThan(100);
      expect(failovers).toBeGreaterThan(300);
    }
  });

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
