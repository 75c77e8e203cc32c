import { describe, expect, test } from "vitest";
import { formattedCluster, runningCluster } from "./testing/simulated-cluster.ts";

describe("starting and stopping", () => {
  test("the database starts in the documented order, and show has its layout", async () => {
    const cluster = await runningCluster();
    const commands = [
      ...cluster
        .process("CSS0")
        .output()
        .matchAll(/\[DB\]: set command \[EP (.+?)\], target DSC(\d)/g),
    ];
    expect(commands.map(([, name, seqno]) => `${name} ${seqno}`).join()).toBe(
      "START 0,START 1,START2 0,START2 1,OPEN 0,OPEN 1,REAL OPEN 0,REAL OPEN 1",
    );
    const shown = await cluster.monitor("show GRP_DSC");
    expect(shown).toContain(
      `${"=".repeat(19)} group[name = grp_dsc, seq = 2, type = DB, Control Node = 0] ${"=".repeat(40)}\n\nn_ok_ep = 2\n`,
    );
    expect(shown).toContain(
      "(1, 1)\n\nsta = OPEN, sub_sta = STARTUP\nbreak ep = NULL\nrecover ep = NULL\n\ncrash process over flag is TRUE\nep:     css_time",
    );
    expect(shown).toContain("    DSC0          0         5236    Control Node OPEN               WORKING      OK           TRUE         ");
    expect(await cluster.monitor("show config")).toContain("        DCR_OGUID            =63635\n");
    expect(await cluster.monitor("show monitor")).toContain("Get monitor connect info from css(seqno:0, name:CSS0).");
    expect(await cluster.monitor("why")).toContain("All nodes are OK");
  });

  test("a group waits for all OK nodes until open force", async () => {
    const cluster = await formattedCluster({ nodes: 3 });
    cluster.start("CSS0", "CSS1", "ASM0", "ASM1");
    await cluster.pass(40);
    expect(await cluster.monitor("why")).toContain("missing: ASM2\n    next: start them, or run: open force GRP_ASM");
    expect(await cluster.monitor("open force grp_asm")).toContain("execute success");
    expect(await cluster.row("ASM2")).toBe("Normal SHUTDOWN SHUTDOWN ERROR FALSE");
    expect(await cluster.monitor("open force grp_asm")).toContain("[-1069]");
  });

  test("DMDCR_AUTO_OPEN_CHECK ends that wait", async () => {
    const cluster = await formattedCluster({ dcrIni: "DMDCR_AUTO_OPEN_CHECK = 30" });
    cluster.start("CSS1", "ASM1");
    await cluster.pass(25);
    expect(cluster.server("ASM1").isOpen).toBe(false);
    await cluster.serves("ASM1");
  });

  test("a node that refuses to start does not hold up the others", async () => {
    const cluster = await formattedCluster();
    cluster.start(...cluster.names);
    cluster.server("DSC1").fails = { step: "start", error: new Error("a parameter differs") };
    await cluster.serves("DSC0");
    expect(await cluster.monitor("why")).toContain("DSC1: not running: a parameter differs");
  });

  test("ep stop leaves the nodes OK, and ep startup brings them back", async () => {
    const cluster = await runningCluster();
    expect(await cluster.monitor("ep stop GRP_ASM", "ep stop GRP_CSS", "ep startup GRP_DSC")).toMatch(/-1037.*-1053.*-1038/s);
    await cluster.monitor("ep stop GRP_DSC", "ep stop GRP_ASM");
    expect(cluster.server("DSC1").stoppedAs).toBe("group");
    expect(await cluster.row("DSC1")).toBe("Normal SHUTDOWN SHUTDOWN OK FALSE");
    expect(await cluster.monitor("why")).toContain("DSC1: not running: its group was stopped\n    next: ep startup GRP_DSC; or on");
    expect(await cluster.monitor("ep startup GRP_DSC", "set GRP_DSC auto restart on")).toMatch(/-1058.*-1077/s);
    expect(await cluster.monitor("ep startup GRP_ASM", "ep startup GRP_DSC")).toContain("EP STARTUP GRP_DSC execute success");
    await cluster.serves("DSC0", "DSC1");
  });

  test("of nodes that stop one by one only the last stays OK, and a database stops before its ASM", async () => {
    const cluster = await runningCluster();
    await cluster.terminate("ASM0");
    await cluster.terminate("DSC1");
    expect(await cluster.row("DSC0")).toBe("Normal SHUTDOWN STOP ERROR FALSE");
    expect(await cluster.row("DSC1")).toBe("Normal SHUTDOWN SHUTDOWN OK FALSE");
  });

  test("a server still exits when every dmcss was stopped first", async () => {
    const cluster = await runningCluster();
    for (const name of ["CSS0", "CSS1", "DSC0"]) await cluster.terminate(name);
    expect(cluster.process("DSC0").output()).toContain("-11815");
  });

  test("auto restart keeps the interval, starts ASM first, and can be turned off", async () => {
    const cluster = await runningCluster({ restartSeconds: 10 });
    await cluster.monitor("ep halt grp_asm.asm1");
    await cluster.pass(8);
    expect(cluster.running()).toEqual(["CSS0", "CSS1", "ASM0", "DSC0"]);
    await cluster.serves("ASM0", "ASM1");
    expect(cluster.running()).not.toContain("DSC1");
    await cluster.serves("DSC0", "DSC1");
    await cluster.monitor("ep stop GRP_DSC");
    await cluster.pass(20);
    expect(cluster.running()).toEqual(["CSS0", "CSS1", "ASM0", "ASM1"]);
  });
});

describe("CSS", () => {
  test("the first to start has control, and does not get it back after a restart", async () => {
    const cluster = await formattedCluster();
    cluster.start("CSS1");
    await cluster.pass(7);
    cluster.start("CSS0");
    expect(await cluster.row("CSS1")).toMatch(/^Control/);
    expect(await cluster.type("CSS0", "show")).not.toContain("GRP_ASM");
    expect(await cluster.type("CSS1", "show")).toContain("GRP_ASM");
    cluster.kill("CSS1");
    cluster.start("CSS1");
    expect(await cluster.row("CSS0")).toMatch(/^Control/);
    await cluster.type("CSS1", "set master force");
    expect(await cluster.type("CSS0", "halt css 1")).toContain("[-1023]");
    await cluster.type("CSS1", "halt css 0");
    expect(cluster.running()).toEqual(["CSS1"]);
  });

  test("of nodes that start together, the lowest seqno has control", async () => {
    const cluster = await formattedCluster();
    cluster.start("CSS1");
    await cluster.pass(2);
    cluster.start("CSS0");
    expect(await cluster.row("CSS0")).toMatch(/^Control/);
  });

  test("a quick restart costs nothing, but a dead CSS takes its node with it", async () => {
    const cluster = await runningCluster();
    cluster.kill("CSS0");
    cluster.start("CSS0");
    await cluster.pass(20);
    expect(cluster.running()).toEqual(cluster.names);
    cluster.kill("CSS1");
    await cluster.serves("DSC0");
    expect(cluster.process("ASM1").output()).toContain("VTD_CMD_SYS_HALT");
  });

  test("why answers while the control CSS is frozen", async () => {
    const cluster = await runningCluster({ diskCheckSeconds: 20 });
    cluster.freeze("CSS0");
    const startMs = cluster.simulation.clock.nowMs;
    expect(await cluster.monitor("why", "ep halt DSC1")).toMatch(/CSS0: no heartbeat for \d s.*write ep halt group_name.ep_name/s);
    expect(cluster.simulation.clock.nowMs - startMs).toBeLessThan(7000);
    await cluster.pass(20);
    expect(await cluster.monitor("why")).toContain("CSS0: not running, or frozen");
  });

  test("monitors need the OGUID, and there are ten at most", async () => {
    const cluster = await runningCluster();
    for (let count = 0; count < 10; count++) cluster.openMonitor();
    await cluster.pass(1);
    expect(await cluster.monitor("show")).toContain("[-11]");
    await cluster.edit(0, "/home/data/dmcssm.ini", (ini) => ini.replace("63635", "1"));
    expect(await cluster.monitor("show")).toContain("[-11819]");
  });

  test("with auto check off, failures and rejoins wait for the operator", async () => {
    const cluster = await runningCluster();
    expect(await cluster.monitor("ep break GRP_DSC", "css stop", "ep break GRP_DSC")).toMatch(/-1070.*-1075/s);
    cluster.kill("DSC1");
    cluster.start("DSC1");
    await cluster.pass(15);
    await cluster.monitor("ep break GRP_DSC");
    await cluster.serves("DSC0");
    await cluster.monitor("ep recover GRP_DSC");
    await cluster.serves("DSC0", "DSC1");
  });
});

describe("failures", () => {
  test("control moves from a dead node, which rejoins only after crash over and outside MOUNT", async () => {
    const cluster = await runningCluster();
    const survivor = cluster.server("DSC1");
    survivor.isCrashOver = false;
    cluster.kill("DSC0");
    await cluster.serves("DSC1");
    expect(await cluster.row("DSC0")).toBe("Normal OPEN SYSHALT ERROR FALSE");
    cluster.start("DSC0");
    await cluster.pass(5);
    expect(await cluster.monitor("check crash over GRP_DSC", "why")).toMatch(/flag: FALSE.*DSC0: the last crash handling is not over/s);
    Object.assign(survivor, { isCrashOver: true, status: "MOUNT" });
    await cluster.pass(5);
    expect(await cluster.monitor("check crash over GRP_DSC", "why")).toMatch(/flag: TRUE.*DSC0: waiting for DSC1.*alter database open/s);
    survivor.status = "OPEN";
    await cluster.serves("DSC0", "DSC1");
    expect(await cluster.row("DSC0")).toBe("Normal OPEN WORKING OK TRUE");
  });

  test("a short freeze is tolerated, and a long one ends with KILL before recovery", async () => {
    const cluster = await runningCluster();
    cluster.freeze("DSC0");
    await cluster.pass(7);
    cluster.thaw("DSC0");
    await cluster.pass(10);
    expect(cluster.running()).toEqual(cluster.names);
    cluster.freeze("DSC0");
    await cluster.serves("DSC1");
    expect(cluster.process("CSS0").output()).toMatch(/\[KILL\], target DSC0.*can no longer write.*\[EP_CRASH\]/s);
    expect(cluster.running()).not.toContain("DSC0");
  });

  test("a silent host is waited for until the operator confirms its death", async () => {
    const cluster = await runningCluster();
    expect(await cluster.monitor("ep crash GRP_DSC.DSC1")).toContain("[-11818]");
    cluster.freeze("CSS0", "ASM0", "DSC0");
    await cluster.pass(40);
    expect(await cluster.monitor("why")).toContain("power that host off, then run: ep crash GRP_DSC.DSC0");
    cluster.kill("CSS0", "ASM0", "DSC0");
    await cluster.monitor("ep crash GRP_ASM.ASM0", "ep crash GRP_DSC.DSC0");
    await cluster.serves("DSC1");
  });

  test("the reboot of a host is proof too", async () => {
    const cluster = await runningCluster();
    cluster.powerOff(1);
    cluster.start("CSS1");
    await cluster.serves("DSC0");
  });

  test("a new container is no proof, and why does not ask for the dmcss that already runs", async () => {
    const cluster = await runningCluster();
    cluster.removeContainer(1);
    cluster.start("CSS1");
    await cluster.pass(40);
    expect(await cluster.monitor("why")).toMatch(/next: wait for dmcss on .* old container is gone.* ep crash GRP_DSC.DSC1/);
    await cluster.monitor("ep crash GRP_ASM.ASM1", "ep crash GRP_DSC.DSC1");
    await cluster.serves("DSC0");
  });

  test("DMDCR_FENCE_CMD replaces the operator, but only when it succeeds", async () => {
    const cluster = await runningCluster({ dcrIni: "DMDCR_FENCE_CMD = /sbin/power off" });
    cluster.isPowerSwitchBroken = true;
    cluster.freeze("CSS1", "ASM1", "DSC1");
    await cluster.pass(30);
    expect(cluster.server("DSC0").view?.members).toEqual([0, 1]);
    expect(await cluster.monitor("why")).toContain("next: wait for DMDCR_FENCE_CMD");
    cluster.isPowerSwitchBroken = false;
    await cluster.serves("DSC0");
  });

  test("a failure during crash handling restarts it for both nodes", async () => {
    const cluster = await runningCluster({ nodes: 3 });
    cluster.server("DSC1").holds = "changeView";
    cluster.kill("DSC0");
    await cluster.until(() => cluster.server("DSC1").step === "changeView");
    cluster.kill("DSC1");
    await cluster.serves("DSC2");
    expect(cluster.server("DSC2").view).toMatchObject({ kind: "crash", lost: [0, 1], control: 2 });
  });

  test.each([
    { nodes: 2, dcrIni: "", survivors: ["DSC0"] },
    { nodes: 2, dcrIni: "DMDCR_LINK_CHECK_IP = witness", survivors: ["DSC1"] },
    { nodes: 3, dcrIni: "", survivors: ["DSC1", "DSC2"] },
  ])("node 0 of $nodes loses its network: $survivors stay $dcrIni", async ({ survivors, ...options }) => {
    const cluster = await runningCluster(options);
    cluster.unplugged.add(0);
    await cluster.serves(...survivors);
  });

  test("why blames a frozen node and not its links, and tells what a silent link leads to", async () => {
    const cluster = await runningCluster({ dcrIni: "DMDCR_LINK_CHECK_IP = witness" });
    cluster.freeze("DSC0");
    await cluster.pass(5);
    expect(await cluster.monitor("why")).not.toContain("MAL link");
    cluster.thaw("DSC0");
    cluster.separated = ["DSC0", "DSC1"];
    await cluster.pass(2);
    expect(await cluster.monitor("why", "css stop", "why")).toMatch(/DMDCR_LINK_CHECK_IP, or else DSC1.*halts no node until css startup/s);
    expect(await cluster.monitor("why")).toContain("ep halt GRP_DSC.<the node that has lost its network>");
    await cluster.monitor("ep halt GRP_DSC.DSC1");
    await cluster.serves("DSC0");
  });

  test("a monitor names the control CSS that it cannot reach", async () => {
    const cluster = await runningCluster();
    cluster.unplugged.add(1);
    await cluster.type("CSS1", "set master force");
    expect(await cluster.monitor("why")).toMatch(/CSS1 is still the control CSS, but does not answer at 10.0.2.102/);
  });

  test("a lost network, a silent host and a cluster that has ended are reported in DM's words", async () => {
    const cluster = await runningCluster({ nodes: 3 });
    const monitor = cluster.openMonitor();
    cluster.unplugged.add(2);
    await cluster.serves("DSC0", "DSC1");
    expect(cluster.process("ASM2").output()).toContain("Network interface with IP address 10.0.2.103 no longer running.");
    expect(monitor.output()).toContain("Network connect to IP address 10.0.2.103 has been disconnected.");
    expect(monitor.output()).toContain("The [0]th subnet of network connectivity of [ASM2]:[2] ERROR");
    expect(monitor.output()).not.toMatch(/All processers|all EP inactive/);
    expect(await cluster.monitor("why")).toContain("reach each other's MAL_HOST and MAL_PORT in dmasvrmal.ini");
    cluster.powerOff(1);
    await cluster.pass(15);
    expect(monitor.output()).toContain("All processers on EP[1] have detected disk heartbeat issues.");
    for (const host of [0, 2]) cluster.powerOff(host);
    await cluster.until(() => monitor.output().includes("CSSM detected all EP inactive"));
  });

  test("why names a voting disk that has lost its label", async () => {
    const cluster = await runningCluster();
    cluster.wipe("/dev/raw/raw2", "DMASMvote");
    expect(await cluster.monitor("why")).toContain("[/dev/raw/raw2] has lost its header");
  });

  test("everything halts without the voting disk", async () => {
    const cluster = await runningCluster();
    cluster.loseDisk("/dev/raw/raw2");
    await cluster.until(() => cluster.running().length === 0);
    expect(cluster.process("DSC0").output()).toContain("[DSC0][!!!DSC INFO!!!]Unable to access VOTING DISK!");
  });

  test("DCRV disks are lost and replaced one after the other", async () => {
    const cluster = await runningCluster({ isMirrored: true });
    for (const lost of ["raw1", "raw2", "raw5"]) {
      cluster.loseDisk(`/dev/raw/${lost}`);
      expect(await cluster.asmcmd("check dcrvdisk '/dev/raw'")).toContain("code:-11809");
      const [, intact] = /2 of 3 DCRV disks are intact \((.*)\)/.exec(await cluster.monitor("why")) ?? [];
      expect(intact?.split(", ").filter((path) => path !== `/dev/raw/${lost}`)).toHaveLength(2);
      const disk = `'/dev/raw/${lost}.asm'`;
      const steps = [
        `create emptyfile ${disk} size 64`,
        `create dcrvdisk ${disk} 'new'`,
        "recover dcrvdisk '/dev/raw'",
        `check dcrvdisk ${disk}`,
      ];
      expect(await cluster.asmcmd(...steps)).not.toContain("failed");
      await cluster.pass(2);
    }
    cluster.kill("DSC0");
    await cluster.serves("DSC1");
  });

  test("a replaced DCRV disk that comes back is listed as unused", async () => {
    const cluster = await runningCluster({ isMirrored: true });
    const restore = cluster.loseDisk("/dev/raw/raw1");
    const disk = "'/dev/raw/new.asm'";
    await cluster.asmcmd(`create emptyfile ${disk} size 64`, `create dcrvdisk ${disk} 'new'`, "recover dcrvdisk '/dev/raw'");
    restore();
    const listing = await cluster.asmcmd("listdisks '/dev/raw'");
    expect(listing).toContain("raw1]: UNUSED");
    for (const name of ["raw2", "raw5", "new.asm"]) expect(listing).toContain(`${name}]: USED`);
  });

  test("why names a data disk that hangs", async () => {
    const cluster = await runningCluster({ isMirrored: true });
    cluster.hangDisk("/dev/raw/raw3");
    await cluster.pass(21);
    expect(await cluster.monitor("why")).toContain("/dev/raw/raw3 does not answer");
  });
});
