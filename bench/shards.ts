/**
 * Eight sources with one table each, merged into one table of one target, compared with eight MariaDB replicas that each apply one
 * source to a server of their own. All eight catch up with a backlog of mixed sysbench writes at the same time. The shards have the
 * same ids, so the route adds the source's name to the merged table's key.
 */

import { join } from "node:path";
import type { BenchContext, Benchmark } from "@skein/cli";
import { type DatabaseServer, startMariadb } from "@skein/servers";
import { expectSources } from "../packages/migration/src/shard/task-locks.ts";
import { testSubtask } from "../packages/migration/src/testing/subtask.ts";
import { type Backlog, catchUp, positionOf } from "./support/catch-up.ts";
import { applyThreads, copyDataFolder, durableSettings, onTarget, pointReplica, replicaCatchUp } from "./support/replica.ts";
import { sysbench } from "./support/sysbench.ts";

const sourceCount = 8;
const rowsPerShard = 50_000;
const transactionsPerShard = 25_000;

interface Shard {
  readonly id: string;
  readonly server: DatabaseServer;
  readonly backlog: Backlog;
}

type Template = Parameters<typeof onTarget>[1];

export const benchmark: Benchmark = {
  name: "shards",
  describe: "Catch-up of 8 sharded sources into one table, compared with 8 MariaDB replicas into 8 servers.",
  async prepare(context) {
    const { world, folder, scale } = context;
    const [rows, transactions] = [Math.ceil(rowsPerShard * scale), Math.ceil(transactionsPerShard * scale)];
    const load = (server: DatabaseServer, ...args: string[]) =>
      sysbench(context, server, "shop", rows, ["oltp_write_only", "--tables=1", ...args]);
    const settings = { ...durableSettings, "innodb-flush-log-at-trx-commit": "2", "innodb-buffer-pool-size": "64M" };
    await using servers = new AsyncDisposableStack();
    const first = servers.use(await startMariadb(world, { dataFolder: join(folder, "template"), settings }));
    await first.sql("CREATE DATABASE shop");
    await load(first, "prepare");
    await first.stop();
    const template = { dataFolder: first.dataFolder, password: first.password };
    const shards: Shard[] = [];
    for (let number = 1; number <= sourceCount; number++) {
      const id = `s${number}`;
      context.say(`writing the backlog of ${id}`);
      await copyDataFolder(world, template.dataFolder, join(folder, id));
      const server = servers.use(await startMariadb(world, { dataFolder: join(folder, id), password: template.password, settings }));
      const from = await positionOf(world, server);
      await load(server, "--time=0", `--events=${transactions}`, "--threads=4", `--rand-seed=${number}`, "run");
      shards.push({ id, server, backlog: { from, to: await positionOf(world, server) } });
    }
    const rate = (seconds: number) => ({ transactions: (sourceCount * transactions) / seconds });
    const started = servers.move();
    return {
      facts: {
        server: first.version,
        "transactions per shard": transactions,
        "rows per shard": rows,
        "connections / threads per shard": applyThreads,
      },
      cases: [
        {
          name: "oltp_write_only backlogs of 8 shards",
          metrics: [{ name: "transactions", unit: "txn/s", better: "higher" }],
          contenders: [
            {
              name: "skein",
              isOurs: true,
              runsHere: true,
              run: async (run) => rate(await onTarget(run, template, (target) => merge(run, shards, target))),
            },
            { name: "8 MariaDB replicas", isOurs: false, run: async (run) => rate(await replicate(run, shards, template, [])) },
          ],
          goals: { "8 MariaDB replicas": { must: 2, aim: 4 } },
        },
      ],
      [Symbol.asyncDispose]: () => started.disposeAsync(),
    };
  },
};

/** Returns the seconds until the last shard has caught up. */
async function merge(context: BenchContext, shards: readonly Shard[], target: DatabaseServer): Promise<number> {
  await target.sql(`USE shop; CREATE TABLE merged LIKE sbtest1;
    ALTER TABLE merged MODIFY id INT NOT NULL, ADD origin CHAR(2) CHARSET ascii COLLATE ascii_bin NOT NULL, DROP PRIMARY KEY, ADD PRIMARY KEY (origin, id)`);
  for (const { id } of shards) await target.sql(`INSERT INTO shop.merged SELECT *, '${id}' FROM shop.sbtest1`);
  const route = { schemaPattern: "shop", tablePattern: "sbtest*", targetSchema: "shop", targetTable: "merged" };
  const extractSource = { regexp: "(.*)", column: "origin" };
  const task = {
    name: "bench",
    shardMode: "pessimistic",
    routes: [{ ...route, extractTable: null, extractSchema: null, extractSource }],
  } as const;
  await expectSources(
    context.world,
    testSubtask(target, target, task),
    shards.map(({ id }) => id),
    context.signal,
  );
  const runs = await Promise.all(
    shards.map(({ id, server, backlog }) => catchUp(context, server, target, backlog, { ...task, sourceId: id })),
  );
  const sum = "SELECT COUNT(*) n, SUM(CRC32(CONCAT_WS(',', id, k, c, pad))) sum FROM shop";
  for (const { id, server } of shards) {
    const [expected, actual] = await Promise.all([server.sql(`${sum}.sbtest1`), target.sql(`${sum}.merged WHERE origin = '${id}'`)]);
    if (JSON.stringify(expected) !== JSON.stringify(actual)) throw new Error(`the merged table differs from shard ${id} after the run`);
  }
  return Math.max(...runs.map(({ seconds }) => seconds));
}

/** Starts a replica for each shard, and then lets them all catch up. */
async function replicate(
  context: BenchContext,
  shards: readonly Shard[],
  template: Template,
  ready: readonly (() => Promise<number>)[],
): Promise<number> {
  const shard = shards[ready.length];
  if (shard === undefined) return Math.max(...(await Promise.all(ready.map((start) => start()))));
  const folder = join(context.folder, `replica-${shard.id}`);
  await context.world.disk.makeFolder(folder);
  return await onTarget({ ...context, folder }, template, async (replica) => {
    await pointReplica(replica, shard.server, shard.backlog.from);
    return await replicate(context, shards, template, [...ready, () => replicaCatchUp(context, replica, shard.backlog.to)]);
  });
}
