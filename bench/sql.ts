/**
 * One tidb-server on three stores, compared with MariaDB with two semi-synchronous replicas. CPU time is per transaction or row and
 * includes the work that replicas do afterwards; on a busy machine it says more than the rate.
 */
import type { BenchCase, BenchContext, Benchmark, Contender } from "@skein/cli";
import { cpuSecondsOf, sql } from "@skein/servers";
import { once } from "./support/once.ts";
import { prepareOrders, scanOrders } from "./support/orders.ts";
import { type SqlDatabase, startSemiSyncMariadb, startSkein } from "./support/sql-databases.ts";
import { sysbench, sysbenchTables } from "./support/sysbench.ts";

/** Returns the number of transactions or rows. */
type Work = (database: SqlDatabase) => Promise<number>;

const schema = "bench";
const clients = 32;

export const benchmark: Benchmark = {
  name: "sql",
  describe: "sysbench, a scan and LOAD DATA on tidb-server with three stores, beside MariaDB with two semi-synchronous replicas.",
  async prepare(context) {
    const rowsPerTable = Math.ceil(25_000 * context.scale);
    const bulkRows = Math.ceil(1_000_000 * context.scale);
    const seconds = Math.ceil(8 * context.scale);
    await using stack = new AsyncDisposableStack();
    const databases = [await startSkein(context, stack), await startSemiSyncMariadb(context, stack)];
    const loadOrders = await prepareOrders(context, bulkRows);
    const load: Work = ({ endpoint }) => loadOrders(endpoint, schema).then(() => bulkRows);
    const scan: Work = ({ endpoint }) => scanOrders(endpoint, schema, bulkRows);
    const loadAndScan: Work = async (database) => {
      if ((await sql(database.endpoint, `SHOW TABLES FROM ${schema} LIKE 'orders'`)).length === 0) await load(database);
      await database.settle();
      const { rows = 0 } = await measure(context, database, "rows", scan);
      context.say(`${database.name} scans ${Math.round(rows)} rows/s the first time`);
      return bulkRows;
    };
    const oltp =
      (script: string): Work =>
      async ({ endpoint }) => {
        const args = [script, `--threads=${clients}`, `--time=${seconds}`, "--db-ps-mode=auto", "--rand-type=uniform", "run"];
        return (await sysbench(context, endpoint, schema, rowsPerTable, args)).transactions;
      };
    for (const database of databases) {
      await sql(database.endpoint, `CREATE DATABASE ${schema}`);
      await sysbench(context, database.endpoint, schema, rowsPerTable, ["oltp_common", `--threads=${sysbenchTables}`, "prepare"]);
      await database.settle();
    }
    const compare = (name: string, unit: string, must: number, aim: number, work: Work, warmUp: Work | null = work): BenchCase => ({
      name,
      metrics: [
        { name: unit, unit: "/s", better: "higher" },
        { name: "cpu of the SQL server", unit: "µs", better: "lower" },
        { name: "cpu of all servers", unit: "µs", better: "lower" },
      ],
      contenders: databases.map((each) => contender(context, each, unit, work, warmUp)),
      goals: { mariadb: { must, aim } },
    });
    const owned = stack.move();
    return {
      facts: { copies: 3, clients, tables: sysbenchTables, rowsPerTable, bulkRows, "seconds per run": seconds },
      cases: [
        compare("oltp_point_select", "transactions", 0.25, 0.5, oltp("oltp_point_select")),
        compare("oltp_read_only", "transactions", 0.2, 0.5, oltp("oltp_read_only")),
        compare("oltp_write_only", "transactions", 0.3, 1, oltp("oltp_write_only")),
        { ...compare("LOAD DATA", "rows", 0.1, 0.5, load, null), runsMax: 3 },
        compare("scan with aggregate", "rows", 0.1, 0.5, scan, loadAndScan),
      ],
      [Symbol.asyncDispose]: () => owned.disposeAsync(),
    };
  },
};

/** `warmUp` runs once and is not measured. It fills caches and lets the JavaScript compiler finish. */
function contender(context: BenchContext, database: SqlDatabase, unit: string, work: Work, warmUp: Work | null): Contender {
  const warmedUp = once(async () => await warmUp?.(database).then(() => database.settle()));
  return {
    name: database.name,
    isOurs: database.name === "skein",
    run: async () => {
      await warmedUp();
      return measure(context, database, unit, work);
    },
  };
}

async function measure({ world }: BenchContext, database: SqlDatabase, unit: string, work: Work): Promise<Record<string, number>> {
  const cpu = async () => ({ server: await cpuSecondsOf(world, database.pids.slice(0, 1)), all: await cpuSecondsOf(world, database.pids) });
  const before = await cpu();
  const startMs = world.clock.monotonicMs();
  const count = await work(database);
  const seconds = (world.clock.monotonicMs() - startMs) / 1000;
  await database.settle();
  const after = await cpu();
  return {
    [unit]: count / seconds,
    "cpu of the SQL server": ((after.server - before.server) / count) * 1e6,
    "cpu of all servers": ((after.all - before.all) / count) * 1e6,
  };
}
