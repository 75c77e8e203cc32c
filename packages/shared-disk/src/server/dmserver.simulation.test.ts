import { isLong } from "@skein/sim";
import { expect, test } from "vitest";
import { runDmasmsvr } from "../asm/dmasmsvr.ts";
import { runDmasmtool } from "../asmtool/dmasmtool.ts";
import { runDmctlcvt } from "../database/dmctlcvt.ts";
import { runDisql } from "../disql/disql.ts";
import { asmMalIni, controlPath, diskGroupScript, example } from "../local/example-files.ts";
import { formattedCluster, namesOf, type SimulatedCluster } from "../monitor/testing/simulated-cluster.ts";
import { runDmserver } from "./dmserver.ts";
import { addLogs, bringUp, configFolder, simulatedDatabase } from "./testing/simulated-database.ts";
import { viewColumns } from "./testing/view-columns.ts";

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

test("a joiner that the others cannot reach, or that lacks a disk, is refused with the reason and stalls nobody", async () => {
  await using database = await simulatedDatabase();
  const { cluster } = database;
  const mistakes = [
    { name: "ASM2", path: "/home/data/dmasvrmal.ini", right: "7238", wrong: "7283" },
    { name: "DSC2", path: `${configFolder}/dmmal.ini`, right: "9342", wrong: "9432" },
  ];
  const editOldNodes = (path: string, from: string, to: string) =>
    Promise.all([0, 1].map((host) => cluster.edit(host, path, (ini) => ini.replace(from, to))));
  const refusalOf = async (name: string) => {
    cluster.start(name);
    await cluster.until(() => !cluster.running().includes(name));
    await cluster.pass(1);
    return cluster.monitor("why");
  };
  for (const { path, right, wrong } of mistakes) await editOldNodes(path, right, wrong);
  await database.query(0, addLogs);
  await cluster.extendDisk(seqnos);
  await cluster.monitor("extend node");
  cluster.start("CSS2");
  for (const { name, path, right, wrong } of mistakes) {
    const reason = `mal.ini of \\w+0 has ${name} at 10.0.2.103:${wrong}, but ${name} listens on 10.0.2.103:${right}`;
    expect(await refusalOf(name)).toMatch(new RegExp(`${reason}.*\\n +next: correct that first`));
    await editOldNodes(path, wrong, right);
    if (name === "DSC2") break;
    cluster.unplugged.add(2);
    expect(await refusalOf(name)).toContain("ASM0 cannot reach ASM2 at 10.0.2.103:7238");
    cluster.unplugged.clear();
    cluster.hiddenDisks.set(2, "/dev/raw/raw4");
    expect(await refusalOf(name)).toContain("the disk [DMASMDATA0], which is not in /dev/raw here");
    cluster.hiddenDisks.clear();
    cluster.start(name);
  }
  await bringUp(cluster, seqnos);
  await database.expectServing(...seqnos);
  expect([0, 1].map(database.failuresOf)).toEqual([0, 0]);
  expect(database.longestSilenceMs()).toBeLessThan(1000);
});

test("the state and the mode cannot change between the votes and the commit", async () => {
  await using database = await simulatedDatabase();
  const { cluster, query } = database;
  await query(0, addLogs);
  await cluster.extendDisk(seqnos);
  // A DCR record and a heartbeat have two copies each. After those writes the members know of the resize.
  let writesLeft = Number.POSITIVE_INFINITY;
  cluster.onWrite = (writer, path) => {
    if (writer.name !== "CSS0") return;
    if (path === "/dev/raw/raw1") writesLeft = Math.min(writesLeft, 4);
    if (--writesLeft === 0) writer.freeze();
  };
  const monitor = cluster.openMonitor(["extend node"]);
  await cluster.pass(2);
  for (const word of ["mount", "suspend", "primary", "standby"])
    await expect(query(0, `alter database ${word}`), word).rejects.toMatchObject({ errno: 11803 });
  cluster.thaw("CSS0");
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

test("disql does not commit the rest of a transaction on another node", async () => {
  await using database = await simulatedDatabase();
  const { cluster, query } = database;
  await query(0, "create table test.t (id int primary key)");
  await cluster.write(0, "/etc/dm_svc.conf", "dsc=(10.0.2.102,10.0.2.101)\nEP_SELECTOR=(1)\n");
  const insert = (id: number) => `insert into t values (${id});`;
  function* input() {
    yield* ["begin;", insert(1)];
    cluster.kill("DSC1");
    yield* [insert(2), insert(3), "rollback to s;", "commit;", insert(4), "commit;"];
  }
  const output = await cluster.run(runDisql, { argv: ["-S", `SYSDBA/${database.password.reveal()}@dsc`], input: input() });
  expect(output.match(/\[-\d+\]/g)).toEqual(["[-70065]", "[-12055]", "[-12055]", "[-12055]"]);
  expect(await query(0, "select id from test.t")).toEqual(["4"]);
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
  const [held, wanted] = await query(
    0,
    "select ID from V$DSC_TRX where ID in (select WAIT_FOR_ID from V$DSC_TRXWAIT) or WAITING order by EP_SEQNO",
  );
  expect(await query(1, `select EP_SEQNO, ACTIVE_ID from V$DSC_TRX_VIEW where SELF_ID = ${wanted}`)).toContain(`1 ${held}`);
  expect(await query(0, "select TOTAL_SUCCESS > 0, TOTAL_WAIT > 0, TOTAL_DEADLOCK from V$DSC_GLS_SYS")).toEqual(["1 1 0"]);
  const counters = "select T_INFO_NUM >= 2, MAX_PURGABLE_TRIXID < NEXT_TRXID from V$DSC_GTV_SYS";
  expect([await query(0, counters), await query(1, counters)]).toEqual([["1 1"], []]);
  const session = (await complete(holder.query("select connection_id()"))).rows[0]?.[0];
  expect(await query(1, `select SESS_ID from V$DSC_TRX where ID = ${held}`)).toEqual([session]);
  expect(await query(0, `select WAIT_TIME between 450 and 900 from V$DSC_TRXWAIT where TRX_ID = ${wanted}`)).toEqual(["1"]);
  await complete(Promise.all([holder.execute("rollback"), waiting]));
  expect(await query(1, "select MAL_INST_NAME, MAL_PORT from V$ASM_MAL_INI")).toEqual(["ASM0 7236", "ASM1 7237", "ASM2 7238"]);
});

test("while a peer is cut off, KILL ends waits for its pages and for snapshots; the views show its latches and its crash", async () => {
  await using database = await simulatedDatabase();
  const { cluster, complete, query } = database;
  await query(1, "create table test.t (id int primary key, n int)");
  await query(1, "insert into test.t values (1, 0)");
  // Each node's undo anchor is a page of its own.
  expect(await query(0, "select PAGE_NO, ACCESS_MAP, FRESH_EP, N_OWNER from V$DSC_GBS_CTL where PAGE_NO = 3")).toEqual(["3 2 1 1"]);
  expect(await query(0, "select TYPE, MODE, EP_SEQNO from V$DSC_GBS_CTL_DETAIL where PAGE_NO = 3")).toEqual(["OWNER 1 1"]);
  expect(await query(1, "select N_CTL from V$DSC_GBS_POOL")).toEqual(["0"]);
  const [killer, waiter] = await complete(Promise.all([database.node(0).connect(), database.node(0).connect()]));
  const id = (await complete(waiter.query("select connection_id()"))).rows[0]?.[0];
  await query(1, "update test.t set n = 1 where id = 1");
  cluster.unplugged.add(1);
  await complete(waiter.execute("begin"));
  for (const statement of ["select * from test.t", "update test.t set n = 2 where id = 1"]) {
    const failure = waiter.execute(statement).catch((error: unknown) => error);
    await cluster.pass(0.5);
    await complete(killer.execute(`kill query ${id}`));
    expect(await complete(failure), statement).toMatchObject({ errno: 1317 });
  }
  expect(await query(0, "select distinct EP_SEQNO from V$DSC_GBS_REQUEST_CTL")).toEqual(["0"]);
  expect(cluster.running()).toContain("DSC1");
  cluster.kill("DSC1");
  await complete(waiter.executeAll(["update test.t set n = n + 10 where id = 1", "commit"]));
  expect(await query(0, "select n from test.t")).toEqual(["11"]);
  const crashes = "select EP_SEQNO, OK_FLAG, MIN_FIRST_MODIFIED_LSN is null, CRASH_LSN is null from V$DSC_CRASH_OVER_INFO";
  expect(await query(0, crashes)).toEqual(["0 1 0 1", "1 0 1 0"]);
});

test("why names a silent MAL link; one that returns in time costs nothing, and one that does not costs the named node", async () => {
  await using database = await simulatedDatabase();
  const { cluster } = database;
  cluster.separated = ["ASM0", "ASM1"];
  await cluster.pass(4);
  expect(await cluster.monitor("why")).toMatch(
    /ASM0-ASM1: the MAL link has been silent for [34] s.*in about 3[01] s CSS will halt ASM1, DSC1\n.*10.0.2.101:7236 and 10.0.2.102:7237.*ep halt GRP_ASM.ASM1/,
  );
  await cluster.pass(24);
  cluster.separated = [];
  await cluster.pass(9);
  expect(await cluster.monitor("why")).toContain("All nodes are OK");

  cluster.separated = ["DSC0", "DSC1"];
  await cluster.pass(4);
  expect(await cluster.monitor("why")).toMatch(/DSC0-DSC1: .* for [34] s.*in about 1[01] s CSS will halt DSC1\n.*dmmal.ini/);
  await cluster.pass(12);
  expect(await cluster.monitor("why")).toContain("DSC1: not running: its MAL link");
  await database.expectServing(0);
});

const logFiles = "select PATH, RLOG_SIZE >> 20 from V$RLOGFILE";

test("a node's log gets another file, grows and moves while it commits", async () => {
  await using database = await simulatedDatabase();
  const { cluster, query } = database;
  const [first, second] = await query(1, "select PATH from V$RLOGFILE");
  await query(1, "alter database add logfile '+DMLOG/third' size 64");
  await query(1, `alter database resize logfile '${first}' to 80`);
  const rename = `alter database rename logfile '${first}' to '+DMLOG/moved'`;
  for (const [seqno, statement, errno] of [
    [1, "alter database add logfile '+DMLOG/third' size 64", 12001],
    [1, `alter database resize logfile '${first}' to 70`, 12024],
    [0, `alter database resize logfile '${first}' to 99`, 12023],
    [1, rename, 514],
  ] as const)
    await expect(query(seqno, statement), statement).rejects.toMatchObject({ errno });
  await database.expectServing(0, 1);
  expect([0, 1].map(database.failuresOf)).toEqual([0, 0]);
  for (const statement of ["alter database mount", rename, "alter database open"]) await query(1, statement);
  expect(await query(1, logFiles)).toEqual(["+DMLOG/moved 80", `${second} 64`, "+DMLOG/third 64"]);
  expect(await query(0, `select PATH from V$ASMFILE where PATH = '${first}'`)).toEqual([]);
  await database.expectServing(1);
  cluster.kill("DSC1");
  await database.expectServing(0);
});

if (isLong)
  test.each(["add logfile '+DMLOG/new' size 64", "resize logfile '$first' to 65", "rename logfile '$first' to '+DMLOG/new'"])(
    "a kill at any write of %s loses no row",
    { timeout: 1_800_000 },
    async (clause) => {
      for (let fatalWrite = 1, isKilled = true; isKilled; fatalWrite++) {
        await using database = await simulatedDatabase();
        const { cluster, query } = database;
        const [first = ""] = await query(1, "select PATH from V$RLOGFILE");
        await database.expectServing(1);
        if (clause.startsWith("rename")) await query(1, "alter database mount");
        let writes = 0;
        cluster.onWrite = (writer, path) =>
          void (writer.name === "DSC1" && path !== "/dev/raw/raw2" && ++writes === fatalWrite && writer.kill());
        await Promise.allSettled([query(1, `alter database ${clause.replace("$first", first)}`)]);
        isKilled = !cluster.running().includes("DSC1");
        cluster.onWrite = () => {};
        cluster.kill("DSC1");
        await database.expectServing(0);
        await bringUp(cluster, [0, 1]);
        await database.expectServing(0, 1);
      }
    },
  );

test("why names a failed disk until it is replaced", async () => {
  await using database = await simulatedDatabase({ isMirrored: true });
  const { cluster } = database;
  cluster.loseDisk("/dev/raw/raw4");
  await cluster.pass(3);
  expect(await cluster.monitor("why")).toMatch(/^DMASMDATA0: this disk of DMDATA has failed.*\n +next: .*replace asmdisk DMASMDATA0/m);
  await cluster.asmcmd("create emptyfile '/dev/raw/new.asm' size 64", "create asmdisk '/dev/raw/new.asm' 'DATA2'");
  expect(await database.query(0, "select DISK_NAME, DISK_ID, STATUS from V$ASMDISK where DISK_NAME like '%DATA%'")).toEqual([
    "DMASMDATA0 0 FAIL",
    "DMASMDATA1 1 NORMAL",
    "DMASMDATA2 -1 NORMAL",
  ]);
  const tooSmall = ["alter diskgroup DMLOG replace asmdisk DMASMLOG0 with '/dev/raw/new.asm'"];
  expect(await cluster.run(runDmasmtool, { argv: [example.dcrIni], input: tooSmall })).toContain("room for 52 MB, but must hold 256 MB");
  // A slow disk, so that the copy takes a while.
  cluster.onWrite = ({ name }, path) => {
    if (!path.endsWith("new.asm") || !name.startsWith("ASM")) return;
    cluster.freeze(name);
    cluster.simulation.clock.schedule(200, () => cluster.thaw(name));
  };
  const input = ["alter diskgroup DMDATA replace asmdisk DMASMDATA0 with '/dev/raw/new.asm'"];
  await cluster.run(runDmasmtool, { argv: [example.dcrIni], input });
  await cluster.pass(3);
  expect(await cluster.monitor("why")).toMatch(/^DMASMDATA0: this failed disk is leaving DMDATA.*\n +next: .*wait diskgroup DMDATA/m);
  await cluster.run(runDmasmtool, { argv: [example.dcrIni], input: ["wait diskgroup DMDATA"] });
  await cluster.pass(3);
  expect(await cluster.monitor("why")).not.toContain("DMASMDATA0");
  await database.expectServing(0, 1);
});

test("a disk that has left its group is refused while servers may still write to it", async () => {
  await using database = await simulatedDatabase();
  const disk = "'/dev/raw/new.asm'";
  await database.cluster.asmcmd(`create emptyfile ${disk} size 64`, `create asmdisk ${disk} 'DATA2'`);
  const alter = (verb: string) => `alter diskgroup DMDATA ${verb} asmdisk ${disk}`;
  const input = [alter("add"), alter("drop"), "wait diskgroup DMDATA", alter("add")];
  expect(await database.cluster.run(runDmasmtool, { argv: [example.dcrIni], input })).toMatch(
    /-11036.*was removed from group.*add another disk/,
  );
});

test("dm.ctl cannot be removed while it is in use, is read from a mirror, and keeps the logs that hold commits", async () => {
  await using database = await simulatedDatabase({ isMirrored: true });
  const { cluster } = database;
  expect(await cluster.run(runDmasmtool, { argv: [example.dcrIni], input: [`rm ${controlPath}`] })).toContain("-11021");
  await database.expectServing(1);
  cluster.kill("DSC0", "DSC1");
  cluster.wipe("/dev/raw/raw4", "dbMagic");
  const convert = (type: number, source: string, target: string) =>
    cluster.run(runDmctlcvt, { argv: [`TYPE=${type}`, `SRC=${source}`, `DEST=${target}`, `DCR_INI=${example.dcrIni}`] });
  expect(await convert(1, controlPath, "/home/data/ctl.txt")).toContain("success");
  const text = await cluster.read(0, "/home/data/ctl.txt");
  const swapped = text.replace(/DSC1_log01(.*)DSC1_log02/s, "DSC1_log02$1DSC1_log01");
  for (const edited of [text.slice(0, text.lastIndexOf("ts_name=")), swapped]) {
    await cluster.write(0, "/home/data/ctl.txt", edited);
    expect(await convert(2, "/home/data/ctl.txt", controlPath)).toContain("[-12004]");
  }
  await bringUp(cluster, [0, 1]);
  await database.expectServing(0, 1);
});

test("a lost dm.ctl is restored from its newest copy, but not from one that lacks a log with commits", async () => {
  await using database = await simulatedDatabase();
  const { cluster, query } = database;
  await query(0, addLogs);
  await cluster.extendDisk(seqnos);
  await cluster.monitor("extend node");
  database.addWriter(2);
  await bringUp(cluster, seqnos);
  await database.expectServing(2);
  const [oldest, newest] = await query(0, "select PATH from V$ASMFILE where PATH like '%/ctl_bak/%' order by 1");
  const restore = (copy = "") => cluster.run(runDmasmtool, { argv: [example.dcrIni], input: [`cp -f ${copy} ${controlPath}`] });
  const servers = ["DSC0", "DSC1", "DSC2"];
  cluster.kill(...servers);
  await restore(oldest);
  cluster.start(...servers);
  await cluster.until(() => !cluster.running().some((name) => servers.includes(name)));
  expect(await cluster.monitor("why")).toContain(`log of node 2; in dmasmtool, replace it with cp -f by ${newest}`);
  await restore(newest);
  await bringUp(cluster, seqnos);
  await database.expectServing(...seqnos);
});

test("an idle dmserver halts when it loses its dmasmsvr, even if CSS sees no failure", async () => {
  await using database = await simulatedDatabase();
  const { cluster } = database;
  await database[Symbol.asyncDispose]();
  await cluster.pass(3);
  await cluster.monitor("css stop");
  cluster.kill("ASM1");
  await cluster.pass(3);
  expect(cluster.process("DSC1").output()).toContain("[-11041]");
});

test("dmasmtool waits for a dmasmsvr that is starting, but not for ever", async () => {
  const cluster = await formattedCluster({ servers: { ASM: runDmasmsvr, DB: runDmserver } });
  const createGroups = () =>
    cluster.run(runDmasmtool, { argv: [example.dcrIni], input: [...diskGroupScript(cluster.layout).split("\n"), "lsdg"] });
  for (const host of [0, 1]) await cluster.write(host, "/home/data/dmasvrmal.ini", asmMalIni([0, 1]));
  expect(await createGroups()).toContain("[-11041]");
  cluster.start("CSS0", "CSS1", "ASM0", "ASM1");
  await cluster.until(() => cluster.process("ASM1").output().includes("is Ready"));
  expect(await createGroups()).toMatch(/name: DMDATA/);
});

test("every view has DM's columns", async () => {
  await using database = await simulatedDatabase();
  const { query } = database;
  await database.expectServing(0, 1);
  for (const [name, columns] of Object.entries(viewColumns)) {
    const found = await query(0, `show columns from information_schema.${name}`);
    expect(found.map((row) => row.split(" ")[0]).join(" "), name).toBe(columns);
    await query(0, `select * from ${name}`);
  }
  expect(await query(0, "select GROUP_ID, GROUP_NAME from V$ASMGROUP order by 1")).toEqual(["0 DMLOG", "1 DMDATA", "125 VOTE", "126 DCR"]);
  const slowest = "select max(REQUEST_TIME) from V$DSC_REQUEST_PAGE_STATISTIC where TYPE = 'diskRead'";
  const times = `select MAX_REQUEST_TIME = (${slowest}), MIN_REQUEST_TIME <= AVERAGE_REQUEST_TIME from V$DSC_REQUEST_STATISTIC`;
  expect(await query(0, `${times} where TYPE = 'diskRead'`)).toEqual(["1 1"]);
});

test("adding log files can be repeated after the server was killed in the middle of it", async () => {
  await using database = await simulatedDatabase();
  const { cluster, query } = database;
  let catalogWrites = 0;
  cluster.onWrite = ({ name }, path) =>
    void (name === "ASM0" && path === "/dev/raw/raw3" && ++catalogWrites === 12 && cluster.kill("DSC1"));
  await expect(query(1, addLogs)).rejects.toThrow();
  await database.expectServing(0);
  for (const _ of [1, 2]) await query(0, addLogs);
  await expect(query(0, addLogs.replace("64", "80"))).rejects.toMatchObject({ errno: 12014 });
  await expect(query(0, "alter database add logfile '+dmlog/log/DSC1_log01.log' size 64")).rejects.toThrow("(RLOG 1) and must stay");
  await expect(query(0, "alter database add logfile '+DMLOG/c' size 8000")).rejects.toThrow(/8000 MB are needed .* has 116 MB free/);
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

test("an idle dmasmsvr finds a replaced DCRV disk when it must record a failed mirror", async () => {
  await using database = await simulatedDatabase({ isMirrored: true });
  const { cluster } = database;
  cluster.loseDisk("/dev/raw/raw1");
  const disk = "'/dev/raw/new.asm'";
  await cluster.asmcmd(`create emptyfile ${disk} size 64`, `create dcrvdisk ${disk} 'new'`, "recover dcrvdisk '/dev/raw'");
  await cluster.pass(2);
  for (const lost of ["raw2", "raw3"]) cluster.loseDisk(`/dev/raw/${lost}`);
  await database.expectServing(0, 1);
  await cluster.pass(2);
  expect([database.failuresOf(0), database.failuresOf(1)]).toEqual([0, 0]);
});

test("a new ASM control node reads from the current DCRV disks, although the old ones still answer", async () => {
  await using database = await simulatedDatabase({ isMirrored: true });
  const { cluster } = database;
  for (const old of ["raw1", "raw2", "raw5"]) {
    cluster.wipe(`/dev/raw/${old}`, "");
    const disk = `'/dev/raw/${old}.asm'`;
    await cluster.asmcmd(`create emptyfile ${disk} size 64`, `create dcrvdisk ${disk} 'new'`, "recover dcrvdisk '/dev/raw'");
    await cluster.pass(11);
  }
  cluster.kill("ASM0");
  await database.expectServing(1);
  await bringUp(cluster, [0, 1]);
  await database.expectServing(0, 1);
});

test("after most DCRV disks are lost, the one that is left gives the configuration for new ones", async () => {
  await using database = await simulatedDatabase({ isMirrored: true });
  const { cluster } = database;
  const relabel = "create dcrvdisk '/dev/raw/raw5' 'dcrv2'";
  cluster.freeze(...cluster.running());
  for (const lost of ["raw1", "raw2"]) cluster.loseDisk(`/dev/raw/${lost}`);
  expect(await cluster.asmcmd(relabel)).toContain("code:-11034");
  cluster.kill(...cluster.running());
  const disks = ["'/dev/raw/a.asm'", "'/dev/raw/b.asm'"];
  const output = await cluster.asmcmd(
    "export dcrdisk '/dev/raw' to '/home/data/saved.ini'",
    ...disks.flatMap((disk, at) => [`create emptyfile ${disk} size 64`, `create dcrvdisk ${disk} 'dcrv${at}'`]),
    relabel,
    `create system diskgroup asmdisk ${disks.join()},'/dev/raw/raw5' attribute config='/home/data/saved.ini', passwd='new'`,
  );
  expect(output).toContain("[WARNING]most DCRV disks are missing");
  expect(output).not.toContain("failed");
  cluster.forgetViews();
  await bringUp(cluster, [0, 1]);
  await database.expectServing(0, 1);
});

test("a DCRV disk that hangs stops nobody, gets no more calls, and is replaced while it hangs", async () => {
  await using database = await simulatedDatabase({ isMirrored: true });
  const { cluster } = database;
  const waitingCalls = cluster.hangDisk("/dev/raw/raw1");
  await cluster.pass(13);
  expect(await cluster.monitor("why")).toContain("2 of 3 DCRV disks are intact (/dev/raw/raw2, /dev/raw/raw5)");
  const count = waitingCalls();
  await cluster.pass(12);
  expect(waitingCalls()).toBe(count);
  const disk = "'/dev/raw/new.asm'";
  await cluster.asmcmd(`create emptyfile ${disk} size 64`, `create dcrvdisk ${disk} 'new'`, "recover dcrvdisk '/dev/raw'");
  expect(await cluster.monitor("why")).not.toContain("DCRV");
  await database.expectServing(0, 1);
  expect(database.longestSilenceMs()).toBeLessThan(1000);
});

test("why tells when the archive is stuck, and a lost redo file needs a salvage that says what it gave up", async () => {
  await using database = await simulatedDatabase({ isArchiving: true });
  const { cluster, query } = database;
  const asmtool = (line: string) => cluster.run(runDmasmtool, { argv: [example.dcrIni], input: [line] });
  await asmtool("create asmfile '+DMLOG/arch/DSC1' size 1");
  await database.expectServing(1);
  await expect(query(1, "checkpoint(100)")).rejects.toThrow();
  await cluster.pass(1);
  expect(await cluster.monitor("why")).toContain("DSC1: it cannot archive");
  await asmtool("delete asmfile '+DMLOG/arch/DSC1'");
  await query(1, "checkpoint(100)");
  await cluster.pass(1);
  expect(await cluster.monitor("why")).toContain("All nodes are OK");

  await cluster.monitor("ep stop GRP_DSC");
  await cluster.pass(1);
  await asmtool("delete asmfile '+DMLOG/log/DSC1_log01.log'");
  cluster.start("DSC0", "DSC1");
  await cluster.until(() => !cluster.running().some((name) => name.startsWith("DSC")));
  expect(await cluster.monitor("why")).toContain("the redo file +DMLOG/log/DSC1_log01.log is missing");
  await asmtool("create asmfile '+DMLOG/log/DSC1_log01.log' size 64");
  database.serverOptions.push("-SALVAGE");
  await bringUp(cluster, [0, 1]);
  expect(cluster.transcript()).toContain("-SALVAGE has given up the damaged redo of node 1");
  await database.expectServing(0, 1);
  await query(1, "checkpoint(100)");
  // The new log starts at position 0, like the one before.
  expect((await asmtool("ls +DMLOG/arch/DSC1")).match(/_EP1_\d{14}_0{10}_/g)).toHaveLength(2);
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
  // The successor of a killed CSS goes on with an order that was stored, and may complete it meanwhile.
  await bringUp(cluster, [0, 1], 2);
  let answer = await step();
  for (let seconds = 0; seconds < 10 && answer.includes("[-1089]"); seconds++) answer = await cluster.pass(1).then(step);
  if (answer.includes("DCR holds no new node")) expect(await cluster.monitor("show config")).toContain("DSC2");
  else expect(answer).toMatch(/(DCRDISK|execute) success/);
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
