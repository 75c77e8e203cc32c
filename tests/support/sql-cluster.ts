/** A whole database of real processes: pd-servers, stores and tidb-servers. */
import type { World } from "@skein/base";
import { planTopology, type RegionClusterOptions, type RegionProcess } from "@skein/cli";
import { openSql, type SqlEndpoint, type SqlSession } from "@skein/servers";
import { type OpenCluster, openCluster } from "./region-cluster.ts";

export interface SqlClusterOptions extends Partial<RegionClusterOptions> {
  /** Both default to 1. */
  readonly stores?: number;
  readonly servers?: number;
  /** For tidb-server. */
  readonly flags?: readonly string[];
}

export interface SqlCluster extends OpenCluster {
  /** As root, in the database `test`. Servers count from 0. */
  connect(server?: number): Promise<SqlSession>;
}

export async function openSqlCluster(world: World, name: string, options: SqlClusterOptions = {}): Promise<SqlCluster> {
  const { stores = 1, servers = 1, flags, ...rest } = options;
  await using stack = new AsyncDisposableStack();
  const opened = stack.use(
    await openCluster(world, name, { topology: planTopology({ pds: 1, stores, labels: [] }), network: "loopback", ...rest }),
  );
  for (let started = 0; started < servers; started++) await opened.cluster.addSqlServer(flags);
  stack.move();
  return { ...opened, connect: (server = 0) => openSql(endpointOf(opened.cluster.find(`sql-${server + 1}`)), { database: "test" }) };
}

export function endpointOf({ address }: RegionProcess): SqlEndpoint {
  const [host = "", port] = address.split(":");
  return { host, port: Number(port), user: "root", password: "" };
}
