/** Replication of a backlog with and without full validation, both in the benchmark's own process. */
import { join } from "node:path";
import { TaskGroup } from "@skein/base";
import type { BenchContext, Benchmark } from "@skein/cli";
import { createSyncUnit } from "@skein/migration";
import { formatPosition } from "@skein/mysql";
import { type DatabaseServer, startMariadb } from "@skein/servers";
import { plainStart, testSubtask } from "../packages/migration/src/testing/subtask.ts";
import { Validator } from "../packages/migration/src/validation/validator.ts";
import { type Backlog, checkEqual, positionOf } from "./support/catch-up.ts";
import { durableSettings } from "./support/replica.ts";

const transactionRows = 100;
const runMsMax = 600_000;
const setup =
  "DROP DATABASE IF EXISTS dm_meta; CREATE OR REPLACE DATABASE b; CREATE TABLE b.t (id INT PRIMARY KEY, k INT, c CHAR(64), KEY (k))";

export const benchmark: Benchmark = {
  name: "validation",
  describe: "Replication of a million inserted rows with full validation, compared with replication alone.",
  async prepare({ world, folder, scale }) {
    await using starting = new AsyncDisposableStack();
    const source = starting.use(await startMariadb(world, { dataFolder: join(folder, "source") }));
    const target = starting.use(await startMariadb(world, { dataFolder: join(folder, "target"), settings: durableSettings }));
    const transactions = Math.ceil(10_000 * scale);
    const rows = transactions * transactionRows;
    await source.sql(setup);
    const from = await positionOf(world, source);
    await source.sql(`BEGIN NOT ATOMIC FOR n IN 1..${transactions} DO
      INSERT INTO b.t SELECT n * ${transactionRows} + seq, RAND() * 1e6, SHA2(RAND(), 256) FROM b.seq_1_to_${transactionRows}; END FOR; END`);
    const backlog = { from, to: await positionOf(world, source), rows };
    const run = (validates: boolean) => (context: BenchContext) => replicate(context, source, target, backlog, validates);
    const servers = starting.move();
    return {
      facts: { server: source.version, rows },
      cases: [
        {
          name: "catching up",
          metrics: [
            { name: "throughput", unit: "rows/s", better: "higher" },
            { name: "behind", unit: "s", better: "lower" },
          ],
          contenders: [
            { name: "validated", isOurs: true, runsHere: true, run: run(true) },
            { name: "alone", isOurs: false, runsHere: true, run: run(false) },
          ],
          goals: { alone: { must: 0.85 } },
          limits: { behind: { must: 30 } },
        },
      ],
      [Symbol.asyncDispose]: () => servers.disposeAsync(),
    };
  },
};

/** `behind` is the time from the last replicated row to the last validated one. */
async function replicate(
  { world, signal }: BenchContext,
  source: DatabaseServer,
  target: DatabaseServer,
  backlog: Backlog & { readonly rows: number },
  validates: boolean,
) {
  const { from, to, rows } = backlog;
  await target.sql(setup);
  const task = testSubtask(source, target, { meta: { binlogName: from.file, binlogPos: from.offset, binlogGtid: "" } });
  // With the default of 10 s, replication could finish before validation has begun.
  const common = { world, worker: "bench", config: { ...task, validator: { ...task.validator, validateIntervalMs: 500 } } };
  await using unit = createSyncUnit({ ...common, start: plainStart, signal, copy: null });
  await using group = new TaskGroup(AbortSignal.any([signal, AbortSignal.timeout(runMsMax)]));
  const replication = () => {
    const status = unit.status();
    return status.kind === "Sync" ? status.sync : null;
  };
  const secondsUntil = async (isDone: () => boolean) => {
    const startedMs = world.clock.monotonicMs();
    while (!isDone()) await world.clock.sleep(20, group.signal);
    return (world.clock.monotonicMs() - startedMs) / 1000;
  };
  const validator = new Validator();
  group.spawn((inner) => unit.run(inner));
  if (validates) group.spawn((inner) => validator.run({ ...common, mode: "full", start: from, sharesTarget: false, replication }, inner));
  const seconds = await secondsUntil(() => replication()?.syncerBinlog === formatPosition(to));
  const behind = await secondsUntil(() => !validates || (validator.processed.insert === rows && validator.live?.open.length === 0));
  await checkEqual(source, target, "b.t");
  return { throughput: rows / seconds, behind };
}
