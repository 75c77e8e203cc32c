import { join } from "node:path";
import { nodeWorld } from "@skein/base";
import { enableDrAutoSync, type RegionProcess, twoCentresTopology, untilDrState, westStores, whyNoNamespaces } from "@skein/cli";
import { serverErrors } from "@skein/servers";
import { expect, test } from "vitest";
import { openSqlCluster } from "../../support/sql-cluster.ts";
import { Workload } from "./workload.ts";

const world = nodeWorld();
const patiently = { timeout: 1_200_000 };
const storeConfig = '[raftstore]\nraft-base-tick-interval = "250ms"\nraft-store-max-leader-lease = "2s"\n';
/** More than one prewrite request holds. */
const largeTransactionRows = 1100;

test.each(["stores and PD", "SQL servers"])(
  "snapshot isolation holds while %s fail, and garbage is collected",
  patiently,
  async (failing) => {
    await using database = await openSqlCluster(world, "sql-failures", { stores: 3, servers: 0, storeConfig });
    const { cluster, client, folder } = database;
    const config = join(folder, "frequent-gc.toml");
    await world.disk.writeFileAtomic(config, '[gc]\nlife-time = "5s"\nrun-interval = "1s"\n');
    const first = await cluster.addSqlServer([`--config=${config}`]);
    const second = await cluster.addSqlServer([`--config=${config}`]);
    await using workload = new Workload(world, database);
    const crash = async (victims: readonly RegionProcess[], survivors?: RegExp) => {
      await Promise.all(victims.map((victim) => victim.kill("SIGKILL")));
      if (survivors !== undefined) await workload.progress(3, survivors);
      await Promise.all(victims.map((victim) => victim.start()));
      await workload.progress(2, /transfers|increments|reads/);
    };
    await workload.start(largeTransactionRows);
    const startTs = await client.timestamp();
    await workload.progress(1);
    await expect.poll(() => client.pd.gcSafePoint(), { timeout: 120_000 }).toBeGreaterThan(startTs);

    if (failing === "stores and PD") {
      for (const store of cluster.stores) await crash([store], /transfers/);
      await crash([...cluster.pds, ...cluster.stores]);
    } else {
      // The frozen server wakes up with open transactions, after the schema has changed without it.
      await second.kill("SIGSTOP");
      await workload.progress(2, /sql-1/);
      await second.kill("SIGCONT");
      await workload.progress(2, /sql-2/);
      await crash([first], /sql-2/);
    }
    await workload.progress(1);

    expect(await workload.finish()).toEqual([]);
    expect(cluster.processes.filter(({ hasEndedByItself }) => hasEndedByItself)).toEqual([]);
  },
);

test("snapshot isolation holds while a data centre and its SQL server are cut off", patiently, async () => {
  const missing = await whyNoNamespaces(world);
  if (missing !== null) throw serverErrors.programMissing([`network namespaces (${missing})`]);
  const topology = twoCentresTopology(1);
  await using database = await openSqlCluster(world, "sql-centres", { topology, servers: 2, network: "namespaces", storeConfig });
  const { cluster } = database;
  await enableDrAutoSync(cluster, "5s");
  // The replicas have moved when the east alone has a majority of every region.
  const westLoss = async () => (await untilDrState(world, cluster, "sync")).failures.find(({ of }) => of === "centre west")?.writes;
  await expect.poll(westLoss, { timeout: 300_000, interval: 200 }).toMatch(/^wait/);
  await using workload = new Workload(world, database);
  await workload.start();
  await workload.progress(1);

  await cluster.network.partition([...westStores, "sql-2"]);
  await untilDrState(world, cluster, "async");
  await workload.progress(2, /sql-1/);
  await cluster.network.heal();
  await untilDrState(world, cluster, "sync");
  await workload.progress(2);

  expect(await workload.finish()).toEqual([]);
  expect(cluster.processes.filter(({ hasEndedByItself }) => hasEndedByItself)).toEqual([]);
});
