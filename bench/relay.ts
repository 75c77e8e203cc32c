/** Pulls a backlog of binlog to disk, compared with MariaDB's own tool. Ours includes `start-relay` and syncs its files; the peer does not sync. */
import { join } from "node:path";
import type { BenchContext, Benchmark } from "@skein/cli";
import { cpuSecondsOf, cpuSecondsOfEndedChildren, type DatabaseServer, openSql, startMariadb } from "@skein/servers";
import { startMigration } from "./support/migration.ts";

const firstFile = "mysql-bin.000001";

interface Backlog {
  readonly sizeBytes: number;
  /** How long the source took to write it, at full speed. */
  readonly seconds: number;
}

export const benchmark: Benchmark = {
  name: "relay",
  describe: "Pulling 200k transactions into a relay log, compared with mariadb-binlog --raw.",
  async prepare(context) {
    await using stack = new AsyncDisposableStack();
    const source = stack.use(
      await startMariadb(context.world, { settings: { "innodb-flush-log-at-trx-commit": "0", "sync-binlog": "0" } }),
    );
    const backlog = await write(context, source);
    const live = await coresWhileFollowing(context, source);
    const sizeBytes = backlog.sizeBytes + live.sizeBytes;
    const owned = stack.move();
    const figures = ({ seconds, cpuSeconds }: Cost) => ({ binlog: sizeBytes / 1e6 / seconds, cpu: cpuSeconds });
    return {
      facts: {
        "the source's full rate, MB/s": Number((backlog.sizeBytes / 1e6 / backlog.seconds).toFixed(1)),
        "cores of a relay that follows it (must be under 0.3)": Number(live.cores.toFixed(2)),
      },
      cases: [
        {
          name: "backlog to disk",
          metrics: [
            { name: "binlog", unit: "MB/s", better: "higher" },
            { name: "cpu", unit: "s", better: "lower" },
          ],
          contenders: [
            { name: "skein", isOurs: true, run: async () => figures(await relay(context, source)) },
            { name: "mariadb-binlog --raw", isOurs: false, run: async () => figures(await peer(context, source)) },
          ],
        },
      ],
      [Symbol.asyncDispose]: () => owned.disposeAsync(),
    };
  },
};

interface Cost {
  readonly seconds: number;
  readonly cpuSeconds: number;
}

async function cost({ world }: BenchContext, cpu: () => Promise<number>, act: () => Promise<unknown>): Promise<Cost> {
  const [before, startedMs] = [await cpu(), world.clock.monotonicMs()];
  await act();
  return { seconds: (world.clock.monotonicMs() - startedMs) / 1000, cpuSeconds: (await cpu()) - before };
}

/** Transactions of five rows, from a loop inside the server. */
async function write({ world, scale }: BenchContext, source: DatabaseServer): Promise<Backlog> {
  await using sql = await openSql(source);
  const size = async () => (await sql.query("SHOW BINARY LOGS")).reduce((sum, row) => sum + Number(row["File_size"]), 0);
  await sql.query("CREATE OR REPLACE DATABASE bench; USE bench; CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, v CHAR(192))");
  const [before, startedMs] = [await size(), world.clock.monotonicMs()];
  await sql.query(`FOR n IN 1..${Math.ceil(100_000 * scale)} DO INSERT t (v) SELECT REPEAT(MD5(n), 6) FROM seq_1_to_5; END FOR`);
  return { seconds: (world.clock.monotonicMs() - startedMs) / 1000, sizeBytes: (await size()) - before };
}

async function coresWhileFollowing(context: BenchContext, source: DatabaseServer) {
  await using migration = await startMigration(context, source, source);
  await migration.relay();
  const cpu = () => cpuSecondsOf(context.world, [migration.worker.pid]);
  const before = await cpu();
  const { sizeBytes, seconds } = await write(context, source);
  await migration.relay();
  return { sizeBytes, cores: ((await cpu()) - before) / seconds };
}

async function relay(context: BenchContext, source: DatabaseServer): Promise<Cost> {
  await using migration = await startMigration(context, source, source);
  return await cost(
    context,
    () => cpuSecondsOf(context.world, [migration.worker.pid]),
    () => migration.relay(),
  );
}

async function peer(context: BenchContext, { host, port, user, password }: DatabaseServer): Promise<Cost> {
  const { world, folder } = context;
  const args = [
    "--no-defaults",
    "--raw",
    "-R",
    "--to-last-log",
    `-h${host}`,
    `-P${port}`,
    `-u${user}`,
    `-r${join(folder, "raw-")}`,
    firstFile,
  ];
  return cost(
    context,
    () => cpuSecondsOfEndedChildren(world),
    async () => {
      const { code, stderr } = await world.processes.run("mariadb-binlog", args, { env: { MYSQL_PWD: password } });
      if (code !== 0) throw new Error(`mariadb-binlog failed: ${stderr}`);
    },
  );
}
