/** The whole product on simulated hosts: the real dmasmsvr and dmserver instead of model servers, and SQL clients. */
import { assert, type Secret } from "@skein/base";
import { openConnection } from "@skein/mysql";
import { runDmasmsvr } from "../../asm/dmasmsvr.ts";
import { runDmasmtool } from "../../asmtool/dmasmtool.ts";
import type { Program } from "../../config/tool.ts";
import { runDminit } from "../../database/dminit.ts";
import { shownPassword } from "../../dcr/password.ts";
import * as files from "../../local/example-files.ts";
import { Ledger } from "../../local/ledger.ts";
import { type ClusterOptions, formattedCluster, namesOf, type SimulatedCluster } from "../../monitor/testing/simulated-cluster.ts";
import { runDmserver } from "../dmserver.ts";

/** The same on every host. */
export const configFolder = files.configFolder(0);
export const addLogs = "alter database add node logfile '+DMLOG/a' size 64, '+DMLOG/b' size 64";

const { dcrIni } = files.example;

/** Two nodes with a writer each. All files already name a third. */
export async function simulatedDatabase({ isArchiving = false, ...options }: ClusterOptions & { readonly isArchiving?: boolean } = {}) {
  const serverOptions: string[] = [];
  const runDatabase: Program = (tool) => runDmserver({ ...tool, argv: [`${configFolder}/dm.ini`, `dcr_ini=${dcrIni}`, ...serverOptions] });
  const cluster = await formattedCluster({ ...options, servers: { ASM: runDmasmsvr, DB: runDatabase } });
  const password = await createDatabase(cluster, isArchiving);
  await bringUp(cluster, [0, 1]);
  const world = cluster.clientWorld();
  const complete = <T>(work: Promise<T>) => cluster.simulation.complete(work);
  const node = (seqno: number) => ({
    seqno,
    connect: () => openConnection(world, { ...files.example, host: files.innerHost(seqno), password }, { mode: "text" }),
  });
  const rowsOf = async (seqno: number, statement: string) => {
    await using connection = await node(seqno).connect();
    return (await connection.query(statement)).rows.map((row) => row.join(" "));
  };
  const ledger = await complete(Ledger.create(world.clock, node(0), { pauseMs: 250 }));
  for (const seqno of [0, 1]) ledger.addWriter(node(seqno));
  const commitsOf = (seqno: number) => ledger.figures.get(seqno)?.commits ?? 0;
  return {
    cluster,
    /** SYSDBA's. */
    password,
    /** For the dmservers that start from now on. */
    serverOptions,
    complete,
    node,
    /** Each row as its values with blanks between them. */
    query: (seqno: number, statement: string) => complete(rowsOf(seqno, statement)),
    addWriter: (seqno: number) => ledger.addWriter(node(seqno)),
    longestSilenceMs: () => ledger.longestSilenceMs,
    failuresOf: (seqno: number) => ledger.figures.get(seqno)?.failures,
    /** Waits for a further commit of each node's writer, and checks that each node sees all acknowledged ones. */
    expectServing: async (...seqnos: number[]) => {
      for (const seqno of seqnos) {
        const before = commitsOf(seqno);
        if (ledger.figures.has(seqno)) await cluster.until(() => commitsOf(seqno) > before);
        const { lost, totalOffBy } = await complete(ledger.check(node(seqno)));
        assert(lost === 0 && totalOffBy === 0, `node ${seqno} lacks ${lost} commits, and its total is off by ${totalOffBy}`);
      }
    },
    [Symbol.asyncDispose]: () => complete(ledger[Symbol.asyncDispose]()),
  };
}

/** All that an operator does is to start what is not running. The node `joiner` may be a member that has yet to be started. */
export async function bringUp(cluster: SimulatedCluster, seqnos: readonly number[], joiner?: number): Promise<void> {
  const isWell = (why: string) =>
    why.includes("All nodes are OK") ||
    (joiner !== undefined &&
      why
        .match(/^\w+(?=: )/gm)
        ?.sort()
        .join() === namesOf([joiner]).toSorted().join());
  const isReady = (seqno: number) => cluster.process(`DSC${seqno}`).output().includes("SYSTEM IS READY");
  const missing = () => namesOf(seqnos).filter((name) => !cluster.running().includes(name));
  const isWhole = () => missing().length === 0 && seqnos.every(isReady);
  for (let attempts = 0; !(isWhole() && isWell(await cluster.monitor("why")) && isWhole()); attempts++) {
    assert(attempts < 600, cluster.transcript());
    cluster.start(...missing());
    await cluster.pass(0.2);
  }
}

async function createDatabase(cluster: SimulatedCluster, isArchiving: boolean): Promise<Secret> {
  const hosts = [0, 1, 2];
  for (const host of hosts) await cluster.write(host, "/home/data/dmasvrmal.ini", files.asmMalIni(hosts));
  cluster.start("CSS0", "CSS1", "ASM0", "ASM1");
  await cluster.until(() => cluster.process("ASM1").output().includes("REAL OPEN"));
  await cluster.run(runDmasmtool, { argv: [dcrIni], input: files.diskGroupScript(cluster.layout).split("\n") });
  await cluster.write(0, "/home/data/dminit.ini", files.initIni(cluster.layout).replaceAll("_size = 128", "_size = 4"));
  const output = await cluster.run(runDminit, { argv: ["control=/home/data/dminit.ini"] });
  const dm = await cluster.read(0, `${configFolder}/dm.ini`);
  const mal = `${await cluster.read(0, `${configFolder}/dmmal.ini`)}[third]\nmal_inst_name = DSC2\nmal_host = 10.0.2.103\nmal_port = 9342\n`;
  for (const host of hosts) {
    const own = `INSTANCE_NAME = DSC${host}\nLISTEN_IP = ${files.innerHost(host)}\nARCH_INI = ${Number(isArchiving)}\n`;
    await cluster.write(host, `${configFolder}/dm.ini`, dm + own);
    await cluster.write(host, `${configFolder}/dmarch.ini`, hosts.map((seqno) => archiveSection(seqno, host)).join(""));
    await cluster.write(host, `${configFolder}/dmmal.ini`, mal);
  }
  return shownPassword(output, files.example.user);
}

function archiveSection(seqno: number, host: number): string {
  const place = seqno === host ? "LOCAL\nARCH_DEST" : `REMOTE\nARCH_DEST = DSC${seqno}\nARCH_INCOMING_PATH`;
  return `[ARCHIVE${seqno}]\nARCH_TYPE = ${place} = +DMLOG/arch/DSC${seqno}\n`;
}
