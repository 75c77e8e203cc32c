/**
 * A copy of a source that keeps committing, and the replication after it. The source acknowledges late, and its foreign keys cascade.
 * Real are the plan of which tables share a snapshot, the snapshots, the watermarks, the client and replication; only the loop that
 * moves the chunks is this test's. At the end target equals source.
 */
import type { World } from "@skein/base";
import { type Connection, MysqlServerError, type Position, parseCreateTable } from "@skein/mysql";
import { Simulation } from "@skein/sim";
import { expect, test } from "vitest";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { LogOrder } from "../sync/log/core/log-order.ts";
import type { CopyWatermarks } from "../sync/tables/tables.ts";
import { replicate } from "../sync/testing/memory-replication.ts";
import { MemoryLog, rowTexts } from "../sync/testing/memory-source.ts";
import { type MemoryServer, MemoryTarget } from "../sync/testing/memory-target.ts";
import { runSeeds, simulatedSubtask } from "../testing/simulations.ts";
import type { CopyRun } from "./copy-run.ts";
import { planSnapshots } from "./rows/snapshot-tables.ts";
import { openSnapshot } from "./source/snapshot.ts";
import { endOfLog, lowWatermark, openSource } from "./source/source.ts";
import { idCount, JoinedHistory, joinedColumns } from "./testing/joined-history.ts";
import { SimulatedSource } from "./testing/simulated-source.ts";

const { signal } = new AbortController();
const transactionCount = 50;

/** As much of a new copy as planning looks at. The target has none of the tables yet. */
function newRun(world: World, config: SubtaskConfig, names: readonly string[]): CopyRun {
  const tables = names.map((table) => {
    const name = { schema: "s", table };
    return {
      ...name,
      kind: "table",
      route: { ...name, extracted: [] },
      bytesEstimate: 100,
      row: { state: "waiting" },
      state: { kind: "parked" },
    };
  });
  const target = { flavor: config.flavor, queryTable: () => Promise.reject(new MysqlServerError(1146, "42S02", "no such table")) };
  return { world, config, flavor: config.flavor, target, tables, referenced: new Set(), wantsOneMoment: false } as unknown as CopyRun;
}

/** Copies every table at the moments that the real plan and the real watermarks give it. */
async function copyTables(world: World, config: SubtaskConfig, history: JoinedHistory, server: MemoryServer) {
  const marks = new Map<string, { readonly low: Position; readonly high: Position }>();
  const copyRows = async (connection: Connection, table: string) => {
    const chunkIds = world.random.between(2, idCount);
    for (let from = 0; from < idCount; from += chunkIds) {
      const { rows } = await connection.query(`SELECT * FROM s.${table} WHERE id >= ${from} AND id < ${from + chunkIds}`, signal);
      server.run(rowTexts(rows).map((values) => `REPLACE INTO s.${table} (${joinedColumns.join()}) VALUES (${values})`));
      await world.clock.sleep(world.random.below(40));
    }
  };
  await using control = await openSource(world, config.from, signal);
  const lowest = await lowWatermark(world, control, signal);
  const run = newRun(world, config, history.tables);
  const plans = await planSnapshots(run, control, null, signal);
  for (const { table } of run.tables.filter(({ state }) => state.kind === "waiting")) {
    const low = await lowWatermark(world, control, signal);
    await copyRows(control, table);
    marks.set(table, { low, high: await endOfLog(control, signal) });
  }
  for (const { tables } of plans) {
    await using snapshot = await openSnapshot(world, config, { consistency: "auto", connections: 1, tables }, signal);
    for (const { table } of tables) {
      await copyRows(snapshot.connections[0] as Connection, table);
      marks.set(table, { low: snapshot.position, high: snapshot.position });
    }
  }
  return { lowest, end: await lowWatermark(world, control, signal), marks };
}

async function runSeed(seed: number) {
  const sim = new Simulation({ seed });
  const random = sim.random.fork("run");
  const flavor = random.pick(["mysql", "mysql", "mariadb"] as const);
  const history = new JoinedHistory(random, transactionCount);
  const log = new MemoryLog(
    history.transactions.map((steps) => ({ steps, end: "commit" })),
    { file: "bin.000001", isSplit: false, isCompressed: false, random },
  );
  const source = new SimulatedSource(sim.world("source"), {
    flavor,
    history,
    log,
    committed: 20,
    acknowledgeMsMax: random.pick([0, 30, 300]),
    hasProcessPrivilege: random.chance(0.8),
  });
  await source.listen();
  const playing = source.play();

  const world = sim.world("worker");
  const server = history.emptyServer();
  const { lowest, end, marks } = await sim.complete(copyTables(world, simulatedSubtask(flavor, { mode: "all" }), history, server));
  await sim.complete(playing);

  const definitions = history.tables.map((table) => parseCreateTable(history.createText(table), { flavor, schema: "s" }));
  const copy: CopyWatermarks = {
    lowest,
    end,
    table: (_schema, table) => {
      const mark = marks.get(table);
      return mark === undefined ? null : { ...mark, definition: definitions.find(({ name }) => name === table) ?? null };
    },
  };
  const gate = () => world.clock.sleep(random.below(5)).then(() => ({ isUnknown: false }));
  const target = new MemoryTarget({ server, gate, broken: "none" });
  const order = new LogOrder("file");
  await sim.complete(replicate({ world, random, target, copy, definitions, order, log: () => log, isSplit: random.chance(0.5) }));

  for (const table of history.tables)
    expect(server.texts(`s.${table}`, joinedColumns), `rows of ${table}`).toEqual(rowTexts(history.rowsAfter(transactionCount, table)));
  return { endsAhead: source.endsAhead, foreignKeys: server.foreignKeys.length };
}

test("target equals source after a copy that ran while commits waited and keys cascaded", () =>
  runSeeds(
    {
      fixed: 120,
      fresh: 30,
      file: "packages/migration/src/copy/busy-source.simulation.test.ts",
      countsMin: { endsAhead: 300, foreignKeys: 80 },
    },
    runSeed,
  ));
