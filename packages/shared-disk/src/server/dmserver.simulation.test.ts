import { isLong } from "@skein/sim";
import { expect, test } from "vitest";
import { runDmasmtool } from "../asmtool/dmasmtool.ts";
import { example } from "../local/example-files.ts";
import { namesOf, type SimulatedCluster } from "../monitor/testing/simulated-cluster.ts";
import { addLogs, bringUp, configFolder, simulatedDatabase } from "./testing/simulated-database.ts";

const seqnos = [0, 1, 2];

test("extend node names every file and log that lacks the node, and succeeds once they are mended", async () => {
  await using database = await simulatedDatabase();
  const { cluster } = database;
  const paths = ["/home/data/dmasvrmal.ini", `${configFolder}/dmmal.ini`];
  for (const path of paths) await cluster.edit(1, path, (ini) => ini.replace(/(ASM|DSC)2/, "$1_2"));
  await cluster.extendDisk(seqnos);
  const refusal = await cluster.monitor("extend node");
  expect(refusal).toMatch(/^ASM1 +FAILED +\[-11804\].*dmasvrmal.ini lacks ASM2/m);
  expect(refusal).toMatch(/^DSC0 +FAILED +\[-11805\]:no redo log set for node 2 in dm.ctl/m);
  expect(refusal).toMatch(/^DSC1 +FAILED +\[-11804\]:MAL file on node DSC1 lacks DSC2.*no redo log set for node 2/m);
  for (const path of paths) await cluster.edit(1, path, (ini) => ini.replace("_2", "2"));
  await database.query(1, addLogs);
  expect(await cluster.monitor("extend node")).toContain("execute success");
  await bringUp(cluster, seqnos);
  await database.expectServing(...seqnos);
  expect([0, 1].map(database.failuresOf)).toEqual([0, 0]);
});

test("the state and the mode cannot change between the votes and the commit", async () => {
  await using database = await simulatedDatabase();
  const { cluster, query } = database;
  await query(0, addLogs);
  await cluster.extendDisk(seqnos);
  cluster.freeze("ASM1");
  const monitor = cluster.openMonitor(["extend node"]);
  await cluster.pass(1);
  for (const word of ["mount", "suspend", "primary", "standby"])
    await expect(query(0, `alter database ${word}`), word).rejects.toMatchObject({ errno: 11803 });
  cluster.thaw("ASM1");
  await cluster.until(() => !monitor.isRunning);
  expect(monitor.output()).toContain("execute success");
  expect(await query(0, "select STATUS$, MODE$ from V$INSTANCE")).toEqual(["OPEN NORMAL"]);
});

test("a new node that dies in its first join costs nobody else anything", async () => {
  await using database = await simulatedDatabase();
  const { cluster } = database;
  await database.query(0, addLogs);
  await cluster.extendDisk(seqnos);
  await cluster.monitor("extend node");
  cluster.start("CSS2", "ASM2", "DSC2");
  await cluster.until(() => cluster.process("CSS0").output().includes("[EP RECOVER], target DSC2"));
  cluster.kill("DSC2");
  await database.expectServing(0, 1);
  expect(await cluster.row("DSC2")).toMatch(/ERROR FALSE$/);
  await bringUp(cluster, seqnos);
  await database.expectServing(...seqnos);
  expect([0, 1].map(database.failuresOf)).toEqual([0, 0]);
});

test("a dead control node's open transaction vanishes, and its commits stay", async () => {
  await using database = await simulatedDatabase();
  const { cluster, complete, query } = database;
  await query(0, "create table test.t (id int primary key)");
  const connection = await complete(database.node(0).connect());
  await complete(
    connection.executeAll(["insert into test.t values (1)", "begin", "insert into test.t values (2)", "delete from test.t where id = 1"]),
  );
  cluster.kill("DSC0");
  await database.expectServing(1);
  expect(await query(1, "select id from test.t for update")).toEqual(["1"]);
  expect(await query(1, "select DSC_ROLE from V$INSTANCE")).toEqual(["Control Node"]);
  expect(database.failuresOf(1)).toBe(0);
});

test("the views show who waits for whom across nodes", async () => {
  await using database = await simulatedDatabase();
  const { cluster, complete, query } = database;
  await query(0, "create table test.t (id int primary key)");
  const [holder, waiter] = await complete(Promise.all([database.node(0).connect(), database.node(1).connect()]));
  await complete(holder.executeAll(["begin", "insert into test.t values (1)"]));
  const waiting = waiter.execute("insert into test.t values (1)");
  await cluster.pass(0.5);
  const join = "from V$DSC_TRXWAIT w join V$DSC_LOCK l on l.ROW_IDX = w.WAIT_FOR_ID";
  const rows = await query(0, `select w.EP_SEQNO, WAIT_SEQNO, l.EP_SEQNO, BLOCKED ${join} where w.WAIT_SEQNO = 0 order by 4`);
  expect(rows).toEqual(expect.arrayContaining(["1 0 0 0", "1 0 1 1"]));
  await complete(Promise.all([holder.execute("rollback"), waiting]));
  expect(await query(1, "select MAL_INST_NAME, MAL_PORT from V$ASM_MAL_INI")).toEqual(["ASM0 7236", "ASM1 7237", "ASM2 7238"]);
});

test("adding log files can be repeated after the server was killed in the middle of it", async () => {
  await using database = await simulatedDatabase();
  const { cluster, query } = database;
  let catalogWrites = 0;
  cluster.onWrite = ({ name }, path) =>
    void (name === "ASM0" && path === "/dev/raw/raw3" && ++catalogWrites === 12 && cluster.kill("DSC1"));
  await expect(query(1, addLogs)).rejects.toThrow();
  await database.expectServing(0);
  await query(0, addLogs);
  const sizes = await query(
    0,
    "select PATH, SIZE_BYTES >> 20 from V$ASMFILE where PATH like '+DMLOG/%' and PATH not like '%/log%' order by 1",
  );
  expect(sizes).toEqual(["+DMLOG/a 64", "+DMLOG/b 64"]);
});

test("a full disk group fails statements with a coded error, until it has room again", async () => {
  await using database = await simulatedDatabase();
  const { cluster, query } = database;
  const asmtool = (line: string) => cluster.run(runDmasmtool, { argv: [example.dcrIni], input: [line] });
  const [freeMb] = await query(0, "select FREE_MB from V$ASMGROUP where GROUP_NAME = 'DMDATA'");
  await asmtool(`create asmfile '+DMDATA/filler' size ${freeMb}`);
  await query(0, "create table test.t (id int primary key, content longtext)");
  const insert = "insert into test.t values (1, repeat('x', 5000000))";
  await expect(query(1, insert)).rejects.toMatchObject({ errno: 11100 });
  await asmtool("delete asmfile '+DMDATA/filler'");
  await query(1, insert);
  expect(await query(0, "select length(content) from test.t")).toEqual(["5000000"]);
  await database.expectServing(0, 1);
});

test("a host that wakes up after it was expelled begins no write but heartbeats, and exits", async () => {
  await using database = await simulatedDatabase();
  const { cluster } = database;
  const frozen = namesOf([1]);
  cluster.freeze(...frozen);
  await cluster.pass(20);
  expect(await cluster.monitor("why")).toContain("DSC1: expelled, but it may still write");
  cluster.thaw("ASM1", "DSC1");
  // A write that was already on its way lands now, which is why recovery has waited.
  await cluster.pass(0);
  const disks = new Set<string>();
  cluster.onWrite = ({ name }, path) => void (frozen.includes(name) && disks.add(path));
  await cluster.until(() => !cluster.running().includes("DSC1"));
  expect(cluster.process("DSC1").output()).toContain("VTD_CMD_SYS_HALT");
  await database.expectServing(0);
  expect([...disks]).toEqual(["/dev/raw/raw2"]);
  expect(database.failuresOf(0)).toBe(0);
});

/** As an operator would, repeating a step that failed. */
async function insist(cluster: SimulatedCluster, step: () => Promise<string>): Promise<void> {
  if (/(DCRDISK|execute) success/.test(await step())) return;
  await bringUp(cluster, [0, 1]);
  expect(await step()).toMatch(/(DCRDISK|execute) success/);
}

test("a kill at any write while a node is added loses no row, and fails no statement on another node", { timeout: 7_200_000 }, async () => {
  await using database = await simulatedDatabase();
  const { cluster, failuresOf } = database;
  await database.query(0, addLogs);

  /** Returns the process that was killed, or null if there were fewer writes. */
  async function addAndRemove(fatalWrite: number): Promise<string | null> {
    const before = [0, 1].map(failuresOf);
    const fault: { writes: number; victim: string | null } = { writes: 0, victim: null };
    cluster.onWrite = (writer) => {
      if (++fault.writes !== fatalWrite) return;
      fault.victim = writer.name;
      writer.kill();
      // As a service manager would. A CSS that stays down takes its node with it.
      if (/^CSS[01]/.test(writer.name)) cluster.start(writer.name);
    };
    await insist(cluster, () => cluster.extendDisk(seqnos));
    await insist(cluster, () => cluster.monitor("extend node"));
    await bringUp(cluster, seqnos);
    cluster.onWrite = () => {};
    const where = `write ${fatalWrite}, by ${fault.victim}`;
    await database.expectServing(...seqnos);
    expect(await cluster.monitor("shrink node 2"), where).toContain("execute success");
    await cluster.until(() => cluster.running().length === 6);
    for (const seqno of [0, 1])
      if (fault.victim !== `DSC${seqno}` && fault.victim !== `ASM${seqno}`) expect(failuresOf(seqno), where).toBe(before[seqno]);
    return fault.victim;
  }

  const victims = new Set<string | null>();
  for (let write = 1; !victims.has(null); write += isLong ? 1 : 197) victims.add(await addAndRemove(write));
  expect([...victims]).toEqual(expect.arrayContaining(["dmasmcmd", ...(isLong ? namesOf(seqnos) : [])]));
});
