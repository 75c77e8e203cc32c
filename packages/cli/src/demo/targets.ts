/** The databases that the demo can migrate to. */
import type { World } from "@skein/base";
import { type DatabaseServer, type SqlEndpoint, sql, startMariadb } from "@skein/servers";
import { planTopology } from "../playground/core/topology.ts";
import { startRegionCluster } from "../playground/region-cluster.ts";
import { demoSchemas } from "./core/dataset.ts";

export interface DemoTarget extends SqlEndpoint, AsyncDisposable {
  /** By `schema.table`, for the tables that exist so far. The counts may be estimates. */
  rowCounts(): Promise<Map<string, number>>;
}

export interface TargetKind {
  readonly description: string;
  readonly defaultRows: number;
  readonly transactionsPerSecond: number;
  readonly hasGeometry: boolean;
  start(world: World, folder: string, signal: AbortSignal): Promise<DemoTarget>;
}

export const targetKinds: ReadonlyMap<string, TargetKind> = new Map([
  [
    "mariadb",
    { description: "a MariaDB target", defaultRows: 1_000_000, transactionsPerSecond: 250, hasGeometry: true, start: startMariadbTarget },
  ],
  [
    "tidb",
    {
      description: "a target cluster: pd-server, three tikv-servers and tidb-server",
      defaultRows: 200_000,
      transactionsPerSecond: 50,
      hasGeometry: false,
      start: startClusterTarget,
    },
  ],
]);

export function startDemoMariadb(world: World, dataFolder: string, signal: AbortSignal): Promise<DatabaseServer> {
  return startMariadb(world, { settings: { "innodb-buffer-pool-size": "512M", "innodb-log-file-size": "256M" }, signal, dataFolder });
}

async function startMariadbTarget(world: World, folder: string, signal: AbortSignal): Promise<DemoTarget> {
  const server = await startDemoMariadb(world, folder, signal);
  const { host, port, user, password } = server;
  return { host, port, user, password, rowCounts: () => estimateRows(server), [Symbol.asyncDispose]: () => server[Symbol.asyncDispose]() };
}

async function startClusterTarget(world: World, folder: string, signal: AbortSignal): Promise<DemoTarget> {
  await world.disk.makeFolder(folder);
  const cluster = await startRegionCluster(world, folder, { topology: planTopology({ pds: 1, labels: [] }), network: "loopback", signal });
  try {
    await cluster.untilReady(signal);
    const { hostname, port } = new URL(`mysql://${(await cluster.addSqlServer()).address}`);
    const endpoint = { host: hostname, port: Number(port), user: "root", password: Buffer.from(world.random.bytes(12)).toString("hex") };
    await sql({ ...endpoint, password: "" }, `SET PASSWORD = '${endpoint.password}'`);
    return { ...endpoint, rowCounts: rowCounter(world, endpoint), [Symbol.asyncDispose]: () => cluster[Symbol.asyncDispose]() };
  } catch (error) {
    await cluster[Symbol.asyncDispose]();
    throw error;
  }
}

async function estimateRows(server: SqlEndpoint): Promise<Map<string, number>> {
  const schemas = demoSchemas.map((name) => `'${name}'`).join(", ");
  const tables = await sql(
    server,
    `SELECT CONCAT(TABLE_SCHEMA, '.', TABLE_NAME) n, TABLE_ROWS r FROM information_schema.TABLES WHERE TABLE_SCHEMA IN (${schemas})`,
  );
  return new Map(tables.map((table) => [String(table["n"]), Number(table["r"])]));
}

/** Counting reads every row, so it pauses for this many times as long as it took. */
const countPauseFactor = 3;
const countPauseMsMax = 10_000;

/** tidb-server keeps no row statistics. */
function rowCounter({ clock }: World, server: SqlEndpoint): DemoTarget["rowCounts"] {
  const counts = new Map<string, number>();
  let dueMs = 0;
  return async () => {
    const startMs = clock.monotonicMs();
    if (startMs < dueMs) return counts;
    for (const table of (await estimateRows(server)).keys()) {
      // On a starved machine a count can fail. It only moves a progress bar, so the last one will do.
      const [row] = await sql(server, `SELECT COUNT(*) n FROM ${table}`).catch(() => []);
      if (row !== undefined) counts.set(table, Number(row["n"]));
    }
    dueMs = clock.monotonicMs() + Math.min(countPauseFactor * (clock.monotonicMs() - startMs), countPauseMsMax);
    return counts;
  };
}
