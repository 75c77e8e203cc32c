import { isLong, seeds } from "@skein/sim";
import { expect, test } from "vitest";
import { faultsOf } from "./testing/faults.ts";
import { namesOf, runningCluster, type SimulatedCluster } from "./testing/simulated-cluster.ts";

const nodes = [0, 1, 2];
const names = namesOf(nodes);

function startMissing(cluster: SimulatedCluster, wanted: readonly string[]): void {
  cluster.start(...wanted.filter((name) => !cluster.running().includes(name)));
}

/** All that an operator does is to start what is not running. */
async function bringUp(cluster: SimulatedCluster, seqnos: readonly number[]): Promise<void> {
  const isWhole = () => cluster.running().length === 3 * seqnos.length && cluster.isServing(...seqnos.map((seqno) => `DSC${seqno}`));
  for (let attempts = 0; attempts < 120 && !isWhole(); attempts++) {
    startMissing(cluster, namesOf(seqnos));
    await cluster.pass(0.5);
  }
  expect(isWhole(), cluster.transcript()).toBe(true);
}

test.each(seeds({ fixed: 4, fresh: isLong ? 2 : 0 }))(
  "views stay safe under any faults, and the cluster comes back, seed %i",
  async (seed) => {
    const dcrIni = ["", "DMDCR_LINK_CHECK_IP = witness", "DMDCR_FENCE_CMD = /sbin/power off"][seed % 3] ?? "";
    const cluster = await runningCluster({ seed, nodes: 3, diskCheckSeconds: 5, isMirrored: seed % 4 === 0, dcrIni });
    const random = cluster.simulation.random.fork("harm");
    cluster.simulation.network.faults = { delayMs: [0, 5], resets: 0.005 };
    for (let round = 0; round < 20; round++) {
      random.pick(faultsOf(cluster, random, nodes))();
      if (random.chance(0.6)) startMissing(cluster, names);
      await cluster.pass(random.pick([0.05, 0.3, 2, 8]) * random.float());
    }
    cluster.onWrite = () => {};
    await cluster.pass(15);
    await bringUp(cluster, nodes);
    expect(cluster.unexpectedErrors()).toEqual([]);
  },
);

/** As an operator would, repeating a step that failed. */
async function addNode(cluster: SimulatedCluster): Promise<void> {
  if (!(await cluster.extendDisk(nodes)).includes("success")) expect(await cluster.extendDisk(nodes)).toContain("success");
  await insist(cluster, "extend node");
  await bringUp(cluster, nodes);
}

async function removeNode(cluster: SimulatedCluster): Promise<void> {
  await insist(cluster, "shrink node 2");
  await bringUp(cluster, [0, 1]);
  expect(await cluster.monitor("show config")).not.toContain("DCR_EP_NAME          = DSC2");
}

async function insist(cluster: SimulatedCluster, command: string): Promise<void> {
  if ((await cluster.monitor(command)).includes("execute success")) return;
  await cluster.pass(3);
  startMissing(cluster, namesOf([0, 1]));
  await cluster.pass(3);
  await cluster.monitor(command);
}

interface Operation {
  readonly nodesBefore: number;
  readonly operate: (cluster: SimulatedCluster) => Promise<void>;
}

/** Returns how many writes the operation took. */
async function killAt(fatalWrite: number, { nodesBefore, operate }: Operation): Promise<number> {
  const cluster = await runningCluster({ nodes: nodesBefore });
  const databases = [0, 1].map((seqno) => cluster.process(`DSC${seqno}`));
  let writes = 0;
  let victim = "";
  cluster.onWrite = (writer) => {
    if (++writes !== fatalWrite) return;
    victim = writer.name;
    writer.kill();
    // As a service manager would. A CSS that stays down takes its node with it.
    if (victim.startsWith("CSS")) cluster.simulation.clock.schedule(1000, () => startMissing(cluster, [victim]));
  };
  await operate(cluster);
  for (const { name, host, isRunning } of databases)
    if (victim !== name && victim !== `ASM${host}`) expect(isRunning, `${name} after write ${fatalWrite} of ${victim}`).toBe(true);
  return writes;
}

test.each([
  { what: "added", nodesBefore: 2, operate: addNode },
  { what: "removed", nodesBefore: 3, operate: removeNode },
])("a kill at any write while a node is $what costs no other node", { timeout: 600_000 }, async (operation) => {
  const writes = await killAt(0, operation);
  expect(writes).toBeGreaterThan(50);
  for (let write = 1; write <= writes; write += isLong ? 1 : 197) await killAt(write, operation);
});
