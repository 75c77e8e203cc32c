/** Random faults strike the whole product, while clients write on every node and an operator adds and removes the third. */
import { assert, type Random } from "@skein/base";
import { runDmasmtool } from "../../asmtool/dmasmtool.ts";
import { example } from "../../local/example-files.ts";
import { faultsOf } from "../../monitor/testing/faults.ts";
import { namesOf, type SimulatedCluster } from "../../monitor/testing/simulated-cluster.ts";
import { addLogs, bringUp, simulatedDatabase } from "./simulated-database.ts";

type Database = Awaited<ReturnType<typeof simulatedDatabase>>;

const seqnos = [0, 1, 2];
const stormCount = 2;
const faultsPerStorm = 6;
const mirrors = [
  { path: "/dev/raw/raw3", online: "DMLOG online asmdisk DMASMLOG0" },
  { path: "/dev/raw/raw6", online: "DMLOG online asmdisk DMASMLOG1" },
  { path: "/dev/raw/raw4", online: "DMDATA online asmdisk DMASMDATA0" },
  { path: "/dev/raw/raw7", online: "DMDATA online asmdisk DMASMDATA1" },
];

/** After each storm, all nodes must come back and have every acknowledged commit. Returns the errors that had no code. */
export async function runChaos(seed: number): Promise<string[]> {
  const dcrIni = ["", "DMDCR_LINK_CHECK_IP = witness", "DMDCR_FENCE_CMD = /sbin/power off"][seed % 3] ?? "";
  const isMirrored = seed % 2 === 0;
  await using database = await simulatedDatabase({ seed, dcrIni, isMirrored, diskCheckSeconds: 5, isArchiving: seed % 5 < 2 });
  const { cluster } = database;
  const random = cluster.simulation.random.fork("harm");
  await database.query(0, addLogs);
  await cluster.extendDisk(seqnos);
  database.addWriter(2);
  for (let count = 0; count < stormCount; count++) {
    const mirror = isMirrored ? random.pick(mirrors) : undefined;
    await storm(database, random, mirror?.path);
    await addThirdNode(cluster);
    if (mirror !== undefined) await bringOnline(cluster, mirror.online);
    await database.expectServing(...seqnos);
  }
  return cluster.unexpectedErrors();
}

async function storm(database: Database, random: Random, mirror: string | undefined): Promise<void> {
  const { cluster } = database;
  const { network } = cluster.simulation;
  const startMissing = () => cluster.start(...namesOf(seqnos).filter((name) => !cluster.running().includes(name)));
  const lossAt = random.below(faultsPerStorm);
  let attach: (() => void) | undefined;
  network.faults = { delayMs: [0, 5], resets: random.pick([0, 0.001]) };
  startMissing();
  for (let count = 0; count < faultsPerStorm; count++) {
    if (mirror !== undefined && count === lossAt) attach = cluster.loseDisk(mirror);
    // It comes back with outdated content, and nobody is told.
    else if (random.chance(0.2)) attach?.();
    random.pick(choresOf(database, random))();
    await cluster.pass(random.pick([0.01, 0.1]) * random.float());
    random.pick([...faultsOf(cluster, random, seqnos), () => cluster.cutPower()])();
    if (random.chance(0.7)) startMissing();
    await cluster.pass(random.pick([0.05, 0.3, 2, 8]) * random.float());
  }
  cluster.onWrite = () => {};
  network.faults = { delayMs: [0, 2] };
  attach?.();
  await cluster.until(() => cluster.isUndisturbed);
}

/** What an operator may be doing when the next fault comes. It may fail. */
function choresOf({ cluster, node }: Database, random: Random): (() => unknown)[] {
  const execute = async (statement: string) => {
    await using connection = await node(random.pick(seqnos)).connect();
    await connection.execute(statement);
  };
  const name = `t${random.below(3)}`;
  const statements = [
    "checkpoint(100)",
    `alter database add logfile '+DMLOG/${name}' size 64`,
    `create table test.${name} as select * from test.entries`,
    `drop table test.${name}`,
  ];
  return [
    () => execute("checkpoint(100)").catch(() => {}),
    () => execute(random.pick(statements)).catch(() => {}),
    () => cluster.openMonitor(["extend node"]),
    () => cluster.openMonitor([random.pick(["extend node", "shrink node 2"])]),
  ];
}

/** The storm may have left it outside, inside, or on its way in or out. */
async function addThirdNode(cluster: SimulatedCluster): Promise<void> {
  for (let attempts = 0; ; attempts++) {
    assert(attempts < 120, cluster.transcript());
    cluster.start(...namesOf(seqnos).filter((name) => !cluster.running().includes(name)));
    await cluster.pass(0.5);
    const verdict = await cluster.monitor("extend node check", "show config");
    if (verdict.includes("DCR holds no new node") && verdict.includes("= DSC2")) return bringUp(cluster, seqnos);
    if (verdict.includes("DCR holds no new node")) await cluster.extendDisk(seqnos);
    await cluster.monitor("extend node");
  }
}

async function bringOnline(cluster: SimulatedCluster, clause: string): Promise<void> {
  const input = [`alter diskgroup ${clause}`, `wait diskgroup ${clause.split(" ")[0]}`];
  const output = await cluster.run(runDmasmtool, { argv: [example.dcrIni], input });
  assert(!output.includes("failed"), output);
}
