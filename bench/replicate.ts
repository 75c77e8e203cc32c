/**
 * Catching up with a backlog, compared with MariaDB's own replica with four optimistic parallel threads.
 *
 * A source holds three sysbench schemas and three backlogs in its binlog: mixed writes, inserts, updates. Each run starts from
 * a fresh copy of the target as it was before the backlogs, and lasts from the start of replication until the end of the backlog
 * is applied. Both targets: every commit synced (innodb_flush_log_at_trx_commit=1), sync_binlog=0, own binlog on.
 */

import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { createLogger, nodeClock, nodeWorld } from "@skein/base";
import type { BenchCase, BenchContext, Benchmark } from "@skein/cli";
import { type DatabaseServer, makePrivateFolder, memoryOf, startMariadb } from "@skein/servers";
import { type Backlog, catchUp, checkEqual, positionOf } from "./support/catch-up.ts";
import { startMigration } from "./support/migration.ts";
import { applyThreads, copyDataFolder, durableSettings, onTarget, pointReplica, replicaCatchUp } from "./support/replica.ts";
import { sysbench, sysbenchTables } from "./support/sysbench.ts";

const rowsPerTable = 100_000;
const transactions = 200_000;

const workloads = [
  { name: "oltp_write_only backlog", schema: "sb_mixed", script: "oltp_write_only", must: 1, aim: 2 },
  { name: "insert-only backlog", schema: "sb_insert", script: "oltp_insert", must: 1.2, aim: 3 },
  { name: "update-only backlog", schema: "sb_update", script: "oltp_update_index", must: 1.2, aim: 3 },
] as const;

export const benchmark: Benchmark = {
  name: "replicate",
  describe: "Catch-up with backlogs of 200k sysbench transactions, compared with MariaDB's replica with 4 parallel threads.",
  async prepare(context) {
    const { world, folder, scale } = context;
    const rows = Math.round(rowsPerTable * scale);
    const source = await startMariadb(world, {
      dataFolder: join(folder, "source"),
      settings: { ...durableSettings, "innodb-flush-log-at-trx-commit": "2", "max-binlog-size": "1G" },
    });
    try {
      for (const { schema } of workloads) {
        context.say(`filling ${schema}`);
        await source.sql(`CREATE DATABASE ${schema}`);
        await sysbench(context, source, schema, rows, ["oltp_write_only", "prepare"]);
      }
      await source.stop();
      const template = join(folder, "template");
      await copyDataFolder(world, source.dataFolder, template);
      await source.restart();
      const rates: Record<string, number> = {};
      const backlogs = new Map<string, Backlog>();
      for (const { schema, script } of workloads) {
        context.say(`writing the backlog of ${schema}`);
        const from = await positionOf(world, source);
        const written = await sysbench(context, source, schema, rows, [
          script,
          "--time=0",
          `--events=${Math.round(transactions * scale)}`,
          "--threads=8",
          "run",
        ]);
        backlogs.set(schema, { from, to: await positionOf(world, source) });
        rates[`${script} on the source alone, txn/s`] = Math.round(written.transactionsPerSecond);
      }
      const cases: BenchCase[] = workloads.map(({ name, schema, must, aim }) => {
        const backlog = backlogs.get(schema) as Backlog;
        const count = Math.round(transactions * scale);
        return {
          name,
          metrics: [{ name: "transactions", unit: "txn/s", better: "higher" }],
          contenders: [
            {
              name: "skein",
              isOurs: true,
              runsHere: true,
              run: (run) =>
                onTarget(run, { dataFolder: template, password: source.password }, (target) =>
                  ours(run, source, target, schema, backlog, count),
                ),
            },
            {
              name: "MariaDB replica",
              isOurs: false,
              run: (run) =>
                onTarget(run, { dataFolder: template, password: source.password }, (target) =>
                  replica(run, source, target, backlog, count),
                ),
            },
          ],
          goals: { "MariaDB replica": { must, aim } },
        };
      });
      cases.push({
        name: "memory of a dm-worker, all backlogs",
        metrics: [{ name: "rss peak", unit: "MiB", better: "lower" }],
        limits: { "rss peak": { must: 400 } },
        runsMax: 2,
        contenders: [
          {
            name: "skein",
            isOurs: true,
            run: (run) =>
              onTarget(run, { dataFolder: template, password: source.password }, (target) => worker(run, source, target, backlogs)),
          },
        ],
      });
      const bytes = [...backlogs.values()].reduce((sum, { from, to }) => sum + (to.offset - from.offset), 0);
      return {
        facts: {
          server: source.version,
          "transactions per backlog": Math.round(transactions * scale),
          "rows per schema": sysbenchTables * rows,
          "binlog, MB": Math.round(bytes / 1e6),
          "connections / threads": applyThreads,
          ...rates,
        },
        cases,
        [Symbol.asyncDispose]: () => source[Symbol.asyncDispose](),
      };
    } catch (error) {
      await source[Symbol.asyncDispose]();
      throw error;
    }
  },
};

async function ours(
  context: BenchContext,
  source: DatabaseServer,
  target: DatabaseServer,
  schema: string,
  backlog: Backlog,
  count: number,
): Promise<Record<string, number>> {
  const { seconds } = await catchUp(context, source, target, backlog);
  await checkEqual(source, target, tablesOf(schema));
  return { transactions: count / seconds };
}

const tablesOf = (schema: string) => Array.from({ length: sysbenchTables }, (_, at) => `${schema}.sbtest${at + 1}`).join(", ");

/** In a process of its own, because this one holds every package and lacks the heap limits that servers start with. */
async function worker(
  context: BenchContext,
  source: DatabaseServer,
  target: DatabaseServer,
  backlogs: ReadonlyMap<string, Backlog>,
): Promise<Record<string, number>> {
  const { world, signal } = context;
  const schemas = [...backlogs.keys()];
  await source.sql("CREATE TABLE IF NOT EXISTS sb_mixed.done (id INT PRIMARY KEY)");
  await using migration = await startMigration(context, source, target);
  await migration.startTask(schemas, [...backlogs.values()][0]?.from ?? null);
  while ((await target.sql("SHOW TABLES FROM sb_mixed LIKE 'done'")).length === 0) {
    await migration.stage();
    await world.clock.sleep(1000, signal);
  }
  await checkEqual(source, target, schemas.map(tablesOf).join(", "));
  return { "rss peak": (await memoryOf(world, migration.worker.pid)).peakMib };
}

async function replica(
  context: BenchContext,
  source: DatabaseServer,
  target: DatabaseServer,
  { from, to }: Backlog,
  count: number,
): Promise<Record<string, number>> {
  await pointReplica(target, source, from);
  const seconds = await replicaCatchUp(context, target, to);
  return { transactions: count / seconds };
}

/** `node bench/replicate.ts [scale]`: one run of each, for a profile. */
if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const world = nodeWorld({
    log: createLogger({
      level: "warn",
      format: "text",
      sink: { write: (line) => process.stderr.write(`${line}\n`) },
      nowMs: () => nodeClock.nowMs(),
    }),
  });
  const folder = await makePrivateFolder(world, "bench-replicate");
  const context: BenchContext = {
    world,
    signal: new AbortController().signal,
    scale: Number(process.argv[2] ?? 0.25),
    folder,
    say: (line) => process.stderr.write(`${line}\n`),
  };
  const prepared = await benchmark.prepare(context);
  try {
    for (const { name, contenders } of prepared.cases) {
      for (const contender of contenders) {
        const figures = await contender.run(context);
        process.stdout.write(`${name}: ${contender.name} ${JSON.stringify(figures)}\n`);
      }
    }
  } finally {
    await prepared[Symbol.asyncDispose]();
    await world.disk.remove(folder, { recursive: true });
  }
}
