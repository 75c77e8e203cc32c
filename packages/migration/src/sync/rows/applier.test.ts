import { parseCreateTable } from "@skein/mysql";
import { Simulation } from "@skein/sim";
import { expect, test } from "vitest";
import { createCheckpointStore } from "../../target/checkpoint-store.ts";
import { LogOrder } from "../log/core/log-order.ts";
import { PositionGuard } from "../log/core/position-guard.ts";
import { MemoryServer, MemoryTarget } from "../testing/memory-target.ts";
import { Applier } from "./applier.ts";
import { planTable } from "./core/table-plan.ts";

test("while batches follow each other, the checkpoint moves every few seconds whatever the flush interval", async () => {
  const server = new MemoryServer();
  server.create("s.t", [["id"]]);
  const target = new MemoryTarget({ server, gate: async () => ({ isUnknown: false }), broken: "none" });
  await target.takeOver();
  let nowMs = 0;
  const simulated = new Simulation({ seed: 1 }).world("worker");
  const order = new LogOrder("file");
  const store = createCheckpointStore(target, "mariadb");
  const at = (offset: number) => ({ file: "bin.000001", offset, gtidSet: null });
  const applier = new Applier({
    world: { ...simulated, clock: { ...simulated.clock, monotonicMs: () => nowMs } },
    target,
    store,
    order,
    guard: new PositionGuard({ order, always: false, safeUntil: null, safeUntilSeconds: null }),
    limits: { lanesMax: 2, statementRowsMax: 9, statementBytesMax: 1000, packetBytesMax: 100_000, laneRowsMin: 1, multipleRows: true },
    batchChangesMax: 2,
    batchBytesMax: 1000,
    flushIntervalMs: 30_000,
    start: at(0),
    extraStatements: () => [],
    placeStatement: () => "",
    signal: new AbortController().signal,
  });
  const table = parseCreateTable("CREATE TABLE t (id INT PRIMARY KEY)", { flavor: "mariadb", schema: "s" });
  const saved: (number | undefined)[] = [];
  for (let batch = 1; batch <= 5; batch++, nowMs += 1000) {
    applier.addRows("insert", planTable(table, table), [[batch], [-batch]], { isSafe: false, sizeBytes: 1, committedMs: 0 });
    applier.advance({ end: at(batch), gtid: null, rowsEvent: 0, changes: new Map() }, true);
    await applier.drain();
    saved.push((await store.load()).global?.position.offset);
  }
  expect(saved).toEqual([0, 0, 2, 2, 4]);
});
