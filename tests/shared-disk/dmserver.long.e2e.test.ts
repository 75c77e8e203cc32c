import { groupTypes } from "@skein/shared-disk";
import { expect, test } from "vitest";
import { patiently, query, sharedDiskCluster } from "../support/shared-disk-cluster.ts";

const { cluster, ledger, expectServing } = await sharedDiskCluster();
const [first, second] = [cluster.node(0), cluster.node(1)];
const addLogs = (a: string, b: string) => `alter database add node logfile '${a}' size 64, '${b}' size 64`;
const convert = (type: number, from: string, to: string) =>
  first.run(`dmctlcvt TYPE=${type} SRC=${from} DEST=${to} DCR_INI=/home/data/dmdcr.ini`);
const controlPath = "+DMDATA/data/dsc/dm.ctl";

test.each([
  ["alter database add node logfile '+DMLOG/a' size 64", 2007],
  [addLogs("+DMLOG/a", "/home/data/b"), 12013],
  [addLogs("+DMLOG/a", "+DMLOG/log/DSC0_log01.log"), 12001],
  ["alter database drop node logfile 1", 12015],
  ["alter database standby", 514],
])("%s is refused", async (statement, errno) => {
  await expect(query(first, statement)).rejects.toMatchObject({ errno });
});

test("adding a node's log files can be repeated and undone on any node", async () => {
  await Promise.all([first, second].map((node) => query(node, addLogs("+DMLOG/a", "+DMLOG/b"))));
  await expect(query(first, addLogs("+DMLOG/c", "+DMLOG/d"))).rejects.toMatchObject({ errno: 12014 });
  await query(second, "alter database drop node logfile 2");
});

test("an ordinary account logs in, but cannot see or change the cluster", async () => {
  await query(first, "create user app identified by 'pw'");
  const output = await first.run("disql app/pw@10.0.2.101:5236", "select * from V$DCR_INFO;\nstop instance;\n");
  expect(output).toMatch(/state is open.*PROCESS.*SUPER/s);
  await expect(first.run("disql root@10.0.2.101:5236")).rejects.toThrow("[-1045]");
});

test("every view can be read", async () => {
  const views = await query(first, "show tables from information_schema like '%V$%'");
  expect(views).toContain("V$DSC_TRX");
  for (const view of views) await query(second, `select * from ${view}`);
  expect(await query(second, "select name, dsc_role from gv$instance")).toEqual(["DSC0 Control Node", "DSC1 Normal Node"]);
});

test("the tools leave a running database alone", async () => {
  await convert(1, controlPath, "/home/data/dmctl.txt");
  await expect(convert(2, "/home/data/dmctl.txt", controlPath)).rejects.toThrow("DSC0 is running");
  await expect(first.run("dminit control=/home/data/dminit.ini")).rejects.toThrow("DSC0 is running");
});

test("when the control node is killed, the other fails no statement, takes its clients and changes the schema", async () => {
  await first.write("/home/data/dm_svc.conf", "dsc=(10.0.2.101,10.0.2.102)\nEP_SELECTOR=(1)\n");
  const disql = first.spawn(`disql SYSDBA/${first.endpoint.password.reveal()}@dsc`);
  await disql.ask("select NAME from V$INSTANCE;", /DSC0/);
  await first.servers.DB?.kill("SIGKILL");
  await disql.ask("select 1;\nselect NAME from V$INSTANCE;", /\[-70065\].*DSC1/s);
  await query(second, "alter table test.total add column note int");
  await expectServing(second);
  await first.start("DB");
  await expectServing(first, second);
  expect(ledger.figures.get(1)?.lastFailure).toBe("");
});

test("a frozen node is fenced and rejoins, while the other only waits", async () => {
  await first.servers.DB?.kill("SIGSTOP");
  await first.servers.DB?.child.exited;
  await expectServing(second);
  await first.start("DB");
  await expectServing(first, second);
  expect(ledger.figures.get(1)?.lastFailure).toBe("");
});

test("a stopped instance returns only with the same MUST_SYNC parameters", async () => {
  const file = "/home/data/dsc0_config/dm.ini";
  const original = await first.read(file);
  await query(first, "stop instance");
  expect(await first.servers.DB?.child.exited).toMatchObject({ code: 0 });
  await first.write(file, `${original}ISOLATION_LEVEL = 3\n`);
  await expect(first.start("DB")).rejects.toThrow("MUST_SYNC");
  await first.write(file, original);
  await first.start("DB");
  await expectServing(first, second);
});

test("a node is added and removed without a failed statement on another", async () => {
  const added = await cluster.addNode();
  ledger.addWriter(added);
  await expectServing(added);
  await cluster.removeNode(added.seqno);
  await expectServing(first, second);
  expect(ledger.figures.get(1)?.lastFailure).toBe("");
});

test("the status belongs to one instance, and the mode to all", async () => {
  await query(first, "alter database mount");
  await expect(query(first, "select * from test.total")).rejects.toMatchObject({ errno: 510 });
  await query(first, "alter database standby");
  await expect.poll(() => query(second, "select STATUS$, MODE$ from V$INSTANCE"), patiently).toEqual(["OPEN STANDBY"]);
  await expect(query(second, "drop table test.total")).rejects.toMatchObject({ errno: 12012 });
  for (const word of ["normal", "open"]) await query(first, `alter database ${word}`);
  await expectServing(first, second);
});

test("exit stops all instances, and they start again from a converted control file", async () => {
  first.servers.DB?.type("exit");
  for (const node of cluster.nodes) expect(await node.servers.DB?.child.exited).toMatchObject({ code: 0 });
  await convert(1, controlPath, "/home/data/dmctl.txt");
  await convert(2, "/home/data/dmctl.txt", controlPath);
  await cluster.startGroup("DB");
  await expectServing(first, second);
});

test("with archives, a new node needs sections on all nodes, and a survivor archives its last redo", async () => {
  const writeArchIni = (own: number, seqnos: readonly number[]) => {
    const start = (seqno: number) => (seqno === own ? "LOCAL\nARCH_DEST" : `REMOTE\nARCH_DEST = DSC${seqno}\nARCH_INCOMING_PATH`);
    const sections = seqnos.map((seqno) => `[A${seqno}]\nARCH_TYPE = ${start(seqno)} = +DMDATA/arch/DSC${seqno}\n`);
    return cluster.node(own).write(`/home/data/dsc${own}_config/dmarch.ini`, sections.join(""));
  };
  await query(first, "sp_set_para_value(2, 'ARCH_INI', 1)");
  await cluster.monitor("ep stop GRP_DSC");
  for (const node of cluster.nodes) {
    await node.servers.DB?.child.exited;
    await writeArchIni(node.seqno, [0, 1]);
  }
  await cluster.startGroup("DB");
  const added = await cluster.prepareNode();
  const planned = await second.read("/home/data/dsc1_config/dmarch.ini");
  await writeArchIni(1, [0, 1]);
  expect(await cluster.monitor("extend node")).toContain("DSC2 needs exactly one REMOTE section");
  await second.write("/home/data/dsc1_config/dmarch.ini", planned);
  await cluster.admitNode(added);
  await expectServing(added, first, second);
  await added.servers.DB?.kill("SIGKILL");
  await expectServing(first, second);
  for (const node of [first, second]) await query(node, "alter system archive log current");
  const archived = () => query(first, "select left(PATH, 17) from V$ASMFILE where PATH like '%ARCHIVE%' and SIZE_BYTES > 0 order by 1");
  await expect.poll(archived, patiently).toEqual(["+DMDATA/arch/DSC0", "+DMDATA/arch/DSC1", "+DMDATA/arch/DSC2"]);
});

test("every acknowledged commit survives kill -9 of all processes", async () => {
  await cluster[Symbol.asyncDispose]();
  for (const type of groupTypes) await cluster.startGroup(type);
  await expectServing(first, second);
});

test("formatting the DCR and the voting disk again keeps the data", async () => {
  await cluster[Symbol.asyncDispose]();
  const script = (await first.read("/home/data/asmcmd.txt")).replaceAll(/^create.*/gm, "").replaceAll("dmdcr_cfg", "dmdcr_cfg_bak");
  await first.run("dmasmcmd RET_FLAG=1", script);
  for (const type of groupTypes) await cluster.startGroup(type);
  await expectServing(...cluster.nodes);
});
