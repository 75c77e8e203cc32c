/** A real store on a copy of its folder that is too recent for the placement driver to know it as older. */
import { cp, readFile, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { nodeWorld } from "@skein/base";
import { planTopology, type RegionProcess } from "@skein/cli";
import { expect, test } from "vitest";
import { openCluster } from "../support/region-cluster.ts";
import { until } from "../support/until.ts";

const world = nodeWorld();
const key = (number: number) => Buffer.from(`key-${number}`);

test("it waits for the store that has its last writes, instead of going on without them", { timeout: 180_000 }, async () => {
  await using opened = await openCluster(world, "copied", {
    topology: planTopology({ pds: 1, stores: 3, labels: [] }),
    network: "loopback",
    // Folders do not age during the test.
    storeConfig: '[raftstore]\nraft-base-tick-interval = "200ms"\npd-store-heartbeat-tick-interval = "1h"\n',
  });
  const { cluster, folder } = opened;
  const [copied, witness, behind] = cluster.stores as [RegionProcess, RegionProcess, RegionProcess];
  const raw = opened.client.raw({ patienceMs: 60_000 });
  const logs = (text: string) =>
    until(
      `"${text}"`,
      () => readFile(copied.logFile, "utf8"),
      (log) => log.includes(text),
      { limitMs: 60_000, explain: () => cluster.logs() },
    );

  await raw.put(key(0), key(0));
  await behind.kill("SIGKILL");
  await raw.put(key(1), key(1));
  await copied.kill("SIGSTOP");
  await cp(copied.dataFolder, join(folder, "copy"), { recursive: true, preserveTimestamps: true });
  await copied.kill("SIGCONT");
  await raw.put(key(2), key(2));
  for (const store of [copied, witness]) await store.kill("SIGKILL");
  await rm(copied.dataFolder, { recursive: true });
  await rename(join(folder, "copy"), copied.dataFolder);
  for (const store of [copied, behind]) await store.start();
  await logs("regions have no leader, and wait for all their stores");

  await witness.start();
  await logs("each replica found in the copied data folder has been confirmed or discarded");
  await witness.kill("SIGKILL");
  for (const number of [0, 1, 2]) expect(Buffer.from((await raw.get(key(number))) ?? "")).toEqual(key(number));
});
