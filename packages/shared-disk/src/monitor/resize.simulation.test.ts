import { describe, expect, test } from "vitest";
import { DscError } from "../errors.ts";
import { text } from "../text.ts";
import { formattedCluster, runningCluster } from "./testing/simulated-cluster.ts";

const exportLine = "export dcrdisk '/dev/raw/raw1' to '/home/data/bak.ini'";
const importLine = "import dcrdisk '/home/data/bak.ini' to '/dev/raw/raw1'";
const initLine = "init dcrdisk '/dev/raw/raw1' from '/home/data/dmdcr_cfg.ini' identified by 'secret'";

describe("extend dcrdisk", () => {
  test("a wrong file is refused without a write", async () => {
    const cluster = await formattedCluster();
    cluster.onWrite = () => expect.unreachable();
    const refusal = (from: string | RegExp, to: string) => cluster.extendDisk([0, 1, 2], (ini) => ini.replace(from, to));
    expect(await cluster.extendDisk([0, 1, 2, 3])).toContain("code:-11801,desc:the file adds the seqnos {2,3} to GRP_CSS");
    expect(await refusal(/CSS1(.*)CSS2/s, "CSS2$1CSS1")).toContain('code:-11802,desc:DCR_EP_NAME of GRP_CSS[1] must stay "CSS1"');
    expect(await cluster.extendDisk([0, 1])).toContain("code:-11801,desc:the file adds no node to GRP_CSS");
    for (const host of ["10.0.2.1033", "10.0.2", "10.0.2.103:9500"])
      expect(await refusal("10.0.2.103", host), host).toContain("DCR_EP_HOST must be a host name or an IP address");
    const odd = await cluster.extendLine([0, 1, 2], (ini) => ini.replace("10.0.2.103", "10.0.2.104").replace(/(93362.*?)raw/s, "$1rwa"));
    expect(await cluster.asmcmd(`${odd} check`)).toMatch(/WARNING.*DCR_EP_HOST\n.*WARNING.*LOAD_PATH is not \/dev\/raw\n.*can be added/);
    expect(await refusal("9501", "9500")).toContain("CSS2 and ASM2 both have DCR_EP_PORT 9500");
    expect(await refusal(/93362(.*?)103/s, "93361$1102")).toContain("ASM1 and ASM2 both have DCR_EP_SHM_KEY");
    expect(await refusal("{0,1,2}", "{0,1}")).toContain("DCR_GRP_EP_ARR does not match the 3 [GRP_CSS] sections");
    expect(await refusal("N_EP = 3", "N_EP = 2")).toContain("DCR_GRP_N_EP does not match the 3 [GRP_CSS] sections");
    expect(await refusal("N_EP = 3", "N_EP = 9")).toContain("code:-802");
  });

  test("it changes only the disk, and can be repeated and cancelled", async () => {
    const cluster = await runningCluster();
    for (const _ of [1, 2]) expect(await cluster.extendDisk([0, 1, 2])).toContain("success");
    expect(await cluster.extendDisk([0, 1, 3])).toContain("code:-11803");
    await cluster.asmcmd(exportLine);
    expect((await cluster.read(0, "/home/data/bak.ini")).match(/ERR_EP_ARR = .*/g)?.join()).toBe(
      "ERR_EP_ARR = {},ERR_EP_ARR = {2},ERR_EP_ARR = {2}",
    );
    expect(await cluster.monitor("show")).not.toContain("CSS2");
    cluster.start("CSS2");
    await cluster.pass(1);
    expect(cluster.process("CSS2").output()).toContain("node 2 not admitted yet; run extend node");
    await cluster.asmcmd("extend dcrdisk '/dev/raw/raw1' cancel");
    expect(await cluster.monitor("extend node")).toMatch(/DCR holds no new node.*\[-1105\]/s);
  });

  test("of two tools at once, at most one succeeds", async () => {
    const cluster = await formattedCluster();
    const lines = [await cluster.extendLine([0, 1, 2]), await cluster.extendLine([0, 1, 3])];
    const tools = lines.map((line) => cluster.openAsmcmd([line]));
    await cluster.until(() => tools.every((tool) => !tool.isRunning));
    expect(tools.filter((tool) => tool.output().includes("success")).length).toBeLessThan(2);
  });
});

describe("offline commands", () => {
  test("they are refused while the cluster runs", async () => {
    const cluster = await runningCluster();
    await cluster.asmcmd(exportLine);
    const wipes = [1, 2].map((disk) => `create asmdisk '/dev/raw/raw${disk}' 'x'`);
    const others = ["init votedisk '/dev/raw/raw2' from '/home/data/bak.ini'", "clear dcrdisk err_ep_arr '/dev/raw/raw1' 'GRP_DSC'"];
    for (const line of [importLine, initLine, ...wipes, ...others]) expect(await cluster.asmcmd(line), line).toContain("code:-11034");
  });

  test("import changes a port and clear forgets the errors", async () => {
    const cluster = await runningCluster();
    await cluster.terminate("DSC1");
    cluster.kill(...cluster.names);
    await cluster.asmcmd(exportLine);
    await cluster.edit(0, "/home/data/bak.ini", (ini) => ini.replace("9351", "9352"));
    expect(await cluster.asmcmd(importLine, "clear dcrdisk err_ep_arr '/dev/raw/raw1' grp_dsc")).not.toContain("failed");
    expect(await cluster.asmcmd(importLine.replace("bak", "dmdcr_cfg"))).toContain("code:-802");
    expect(await cluster.asmcmd(importLine.replace("raw1", "raw2"))).toContain("code:-11009");
    cluster.start("CSS0");
    await cluster.pass(1);
    expect(await cluster.monitor("show config")).toMatch(/9352.*DCR_GRP_ERR_EP_ARR += \{\}/s);
  });

  test("a cluster starts again after init dcrdisk", async () => {
    const cluster = await runningCluster();
    await cluster.extendDisk([0, 1, 2]);
    cluster.kill(...cluster.names);
    expect(await cluster.asmcmd(initLine)).not.toContain("failed");
    cluster.forgetViews();
    cluster.start(...cluster.names);
    await cluster.serves("DSC0", "DSC1");
  });
});

describe("extend node", () => {
  test("a cluster grows to eight nodes, one at a time", async () => {
    const cluster = await runningCluster();
    for (const seqnos = [0, 1]; seqnos.length < 8;) {
      const added = seqnos.push(seqnos.length) - 1;
      await cluster.extendDisk(seqnos);
      expect(await cluster.monitor("extend node")).toContain("Command EXTEND NODE execute success");
      expect(cluster.server("DSC1").committed.at(-1)?.seqno).toBe(added);
      expect(await cluster.row(`CSS${added}`)).toBe("Normal SHUTDOWN SHUTDOWN OK FALSE");
      expect(await cluster.row(`DSC${added}`)).toBe("Normal SHUTDOWN SHUTDOWN ERROR FALSE");
      cluster.start(`DSC${added}`, `ASM${added}`, `CSS${added}`);
      await cluster.serves(...seqnos.map((seqno) => `DSC${seqno}`));
    }
  });

  test("it lists every problem, and succeeds once they are corrected", async () => {
    const cluster = await runningCluster({ nodes: 3 });
    await cluster.extendDisk([0, 1, 2, 3]);
    await cluster.terminate("DSC2");
    cluster.server("ASM0").malDigest = "odd";
    cluster.server("DSC1").fails = { step: "prepareResize", error: new DscError({ code: -11805, text: text("no logs") }) };
    const problems = /ASM0 +FAILED +\[-11804\].*DSC1 +FAILED +\[-11805\].*EP DSC2 is not OK\/OPEN.*\[-1105\]/s;
    for (const command of ["extend node check", "extend node"]) expect(await cluster.monitor(command)).toMatch(problems);
    cluster.server("ASM0").malDigest = "same";
    cluster.server("DSC1").fails = undefined;
    cluster.start("DSC2");
    await cluster.serves("DSC0", "DSC1", "DSC2");
    expect((await cluster.monitor("extend node check")).match(/ OK\n/g)).toHaveLength(9);
    await cluster.until(() => cluster.server("DSC0").prepared === undefined);
    expect(cluster.server("DSC0").committed).toEqual([]);
    expect(await cluster.monitor("extend node")).toContain("execute success");
  });

  test("a node that is stopping does not count as open", async () => {
    const cluster = await runningCluster();
    await cluster.extendDisk([0, 1, 2]);
    cluster.server("DSC1").holds = "stop";
    cluster.process("DSC1").terminate();
    expect(await cluster.monitor("extend node")).toMatch(/EP DSC1 is not OK\/OPEN.*\[-1105\]/s);
  });

  async function preparingCluster() {
    const cluster = await runningCluster();
    await cluster.extendDisk([0, 1, 2]);
    cluster.server("DSC1").holds = "prepareResize";
    const monitor = cluster.openMonitor(["extend node"]);
    await cluster.pass(1);
    const outcome = () => cluster.until(() => !monitor.isRunning).then(monitor.output);
    return { cluster, outcome };
  }

  test("a failure after the votes aborts it, and only that node halts", async () => {
    const { cluster, outcome } = await preparingCluster();
    expect(await cluster.monitor("extend node")).toContain("[-1089]");
    cluster.kill("ASM1");
    expect(await outcome()).toContain("[-1105]");
    await cluster.serves("DSC0");
    expect(cluster.server("DSC0")).toMatchObject({ prepared: undefined, committed: [] });
  });

  test("a new control CSS completes it", async () => {
    const { cluster, outcome } = await preparingCluster();
    cluster.kill("CSS0");
    cluster.start("CSS0");
    cluster.server("DSC1").holds = undefined;
    expect(await outcome()).toContain("execute success");
  });

  test("a member that never votes is named, and stays", async () => {
    const { cluster, outcome } = await preparingCluster();
    expect(await outcome()).toContain("DSC1 did not answer");
    expect(cluster.running()).toEqual(cluster.names);
  });

  test("a new host with the seqno of a running node is refused", async () => {
    const cluster = await runningCluster();
    await cluster.edit(2, "/home/data/dmdcr.ini", (ini) => ini.replace("SEQNO = 2", "SEQNO = 0"));
    cluster.start("CSS2", "DSC2");
    await cluster.pass(15);
    for (const name of ["CSS2", "DSC2"]) expect(cluster.process(name).output()).toMatch(/region 0 is owned by pid \d+ on host host0/);
    expect(cluster.running()).toEqual(cluster.names);
  });
});

describe("shrink node", () => {
  test("it stops and removes the control node, whose seqno can be used again", async () => {
    const cluster = await runningCluster({ nodes: 3, restartSeconds: 1 });
    expect(await cluster.monitor("shrink node 0 check", "shrink node 5")).toMatch(/execute success.*-1081/s);
    expect(cluster.running()).toEqual(cluster.names);
    const output = await cluster.monitor("shrink node 0");
    expect(output).toContain("drop node logfile 0");
    expect(output.match(/EP \S+ has stopped/g)).toEqual(["EP DSC0[0] has stopped", "EP ASM0[0] has stopped"]);
    expect(cluster.server("DSC0").stoppedAs).toBe("node");
    expect(cluster.running().join()).toBe("CSS1,CSS2,ASM1,ASM2,DSC1,DSC2");
    await cluster.extendDisk([1, 2, 0]);
    expect(await cluster.monitor("extend node"), "its host is no node now").toContain("[-11822]");
    await cluster.write(1, "/home/data/dmcssm.ini", await cluster.read(0, "/home/data/dmcssm.ini"));
    await cluster.simulation.complete(cluster.openMonitor(["extend node"], 1).ended.promise);
    expect(await cluster.extendDisk([1, 2, 0])).toMatch(/already added.*success/s);
    expect(await cluster.monitor("why")).toMatch(/ASM0: never started.*DSC0: never started/s);
    expect(await cluster.row("DSC0")).toBe("Normal SHUTDOWN SHUTDOWN ERROR FALSE");
    cluster.start("CSS0");
    await cluster.serves("DSC0", "DSC1", "DSC2");
  });

  test("it names ep crash instead of waiting for a host that has vanished", async () => {
    const cluster = await runningCluster({ nodes: 3 });
    cluster.powerOff(2);
    await cluster.pass(20);
    for (const command of ["shrink node 2", "shrink node 2 check"])
      expect(await cluster.monitor(command)).toMatch(/-11817.*ep crash GRP_ASM.ASM2.*ep crash GRP_DSC.DSC2.*-11820/s);
    expect(await cluster.monitor("ep crash GRP_ASM.ASM2", "ep crash GRP_DSC.DSC2", "shrink node 2")).toContain("logfile 2");
    await cluster.serves("DSC0", "DSC1");
  });

  test("it removes dead nodes, but never the last one that serves", async () => {
    const cluster = await runningCluster({ nodes: 3 });
    cluster.kill("CSS1", "CSS2");
    await cluster.serves("DSC0");
    expect(await cluster.monitor("shrink node 0")).toContain("[-11820]");
    expect(await cluster.monitor("shrink node 1", "shrink node 2", "shrink node 0")).toMatch(/logfile 1.*logfile 2.*only DB node/s);
    await cluster.serves("DSC0");
  });
});
