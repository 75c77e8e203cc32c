/** Two SQL databases that keep three copies and sync their logs before they acknowledge a commit. */
import { join } from "node:path";
import type { BenchContext } from "@skein/cli";
import { cpuSecondsOf, type SqlEndpoint, startMariadb } from "@skein/servers";
import { startRegionStore } from "./region-store.ts";
import { applyThreads, durableSettings, logEnd, pointReplica, replicaMustRun } from "./replica.ts";

export interface SqlDatabase {
  readonly name: string;
  readonly endpoint: SqlEndpoint;
  /** The first is the process that clients talk to. */
  readonly pids: readonly number[];
  /** Waits for work that a run has left behind, so that it does not slow down the next contender. */
  settle(): Promise<void>;
}

const idlePollMs = 500;
const idleCpuSeconds = 0.1;
const idlePollsMax = 240;

export async function startSkein(context: BenchContext, stack: AsyncDisposableStack, stores = 3): Promise<SqlDatabase> {
  const { world, signal } = context;
  const cluster = stack.use(await startRegionStore(context, "regions", undefined, "loopback", stores));
  const server = await cluster.addSqlServer();
  const [host = "", port] = server.address.split(":");
  const pids = [server, ...cluster.stores, ...cluster.pds].map(({ pid }) => pid);
  const settle = async () => {
    for (let polls = 0; polls < idlePollsMax; polls++) {
      const before = await cpuSecondsOf(world, pids);
      await world.clock.sleep(idlePollMs, signal);
      if ((await cpuSecondsOf(world, pids)) - before < idleCpuSeconds) return;
    }
  };
  return { name: "skein", endpoint: { host, port: Number(port), user: "root", password: "" }, pids, settle };
}

/** A commit waits for one of the two replicas, as Raft waits for one of two followers. */
export async function startSemiSyncMariadb({ world, folder }: BenchContext, stack: AsyncDisposableStack): Promise<SqlDatabase> {
  const start = async (serverId: number, settings: Readonly<Record<string, string>>) =>
    stack.use(
      await startMariadb(world, {
        serverId,
        dataFolder: join(folder, `mariadb-${serverId}`),
        settings: { ...durableSettings, ...settings },
      }),
    );
  const replicaSettings = { "rpl-semi-sync-slave-enabled": "1", "sync-relay-log": "1", "slave-parallel-threads": String(applyThreads) };
  const primary = await start(1, { "sync-binlog": "1", "local-infile": "1", "innodb-buffer-pool-size": "512M" });
  const replicas = [await start(2, replicaSettings), await start(3, replicaSettings)];
  await primary.sql(
    "SET GLOBAL rpl_semi_sync_master_wait_point = AFTER_SYNC, GLOBAL rpl_semi_sync_master_timeout = 3600000, GLOBAL rpl_semi_sync_master_enabled = 1",
  );
  for (const replica of replicas) {
    await pointReplica(replica, primary, await logEnd(primary));
    await replica.sql("START SLAVE");
  }
  const settle = async () => {
    const { file, offset } = await logEnd(primary);
    for (const replica of replicas) {
      await replica.sql(`SELECT MASTER_POS_WAIT('${file}', ${offset}, 600)`);
      await replicaMustRun(replica);
    }
    const [status] = await primary.sql("SHOW GLOBAL STATUS LIKE 'Rpl_semi_sync_master_status'");
    if (status?.Value !== "ON") throw new Error("MariaDB fell back to asynchronous replication");
  };
  return { name: "mariadb", endpoint: primary, pids: [primary, ...replicas].map(({ pid }) => pid), settle };
}
