/** A region store of real processes with a client, in a folder that is removed with it. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { World } from "@skein/base";
import { type RegionCluster, type RegionClusterOptions, startRegionCluster } from "@skein/cli";
import { createKvClient, type KvClient } from "@skein/kvclient";

export interface OpenCluster extends AsyncDisposable {
  readonly folder: string;
  readonly cluster: RegionCluster;
  readonly client: KvClient;
}

/** Ready for reads and writes. `name` becomes part of the folder's name. */
export async function openCluster(world: World, name: string, options: RegionClusterOptions): Promise<OpenCluster> {
  await using stack = new AsyncDisposableStack();
  const folder = await mkdtemp(join(tmpdir(), `skein-${name}-`));
  stack.defer(() => rm(folder, { recursive: true, force: true }));
  const cluster = stack.use(await startRegionCluster(world, folder, options));
  await cluster.untilReady();
  const client = stack.use(
    createKvClient(world, { endpoints: cluster.pdEndpoints, ...(options.tls === undefined ? {} : { tls: options.tls }) }),
  );
  const owned = stack.move();
  return { folder, cluster, client, [Symbol.asyncDispose]: () => owned.disposeAsync() };
}
