/** Every node in a network namespace of its own, on mirrored disks, with writers on all nodes throughout. */
import { readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { nodeWorld, skeinFolder } from "@skein/base";
import { groupTypes, type LocalNode, monitorLine } from "@skein/shared-disk";
import { expect, test } from "vitest";
import { namespaceHosts, patiently, query, rejoin, sharedDiskCluster } from "../support/shared-disk-cluster.ts";

const { network, placement } = await namespaceHosts(3);
const { cluster, ledger, expectServing } = await sharedDiskCluster({
  ...placement,
  isMirrored: true,
  diskCheckSeconds: 20,
  env: { DM_TIME_SCALE: "1" },
});
const [first, second, third] = [cluster.node(0), cluster.node(1), cluster.node(2)];

/** Afterwards every node has every acknowledged commit, and only the victim's writer may have seen a failure. */
async function harming(victim: LocalNode | null, harm: (others: LocalNode[]) => Promise<void>): Promise<void> {
  const others = cluster.nodes.filter((node) => node !== victim);
  const failures = () => others.map(({ seqno }) => ledger.figures.get(seqno)).map((each) => `${each?.failures} ${each?.lastFailure}`);
  const before = failures();
  await harm(others);
  await expectServing(...cluster.nodes);
  expect(failures()).toEqual(before);
}

/** Runs the commands of a section of the troubleshooting page: its first block in dmasmcmdm, and a second one in dmasmtoolm. */
async function followRunbook(heading: string, blockCount: number): Promise<void> {
  const page = await readFile(join(skeinFolder(), "docs/shared-disk/troubleshooting.md"), "utf8");
  const blocks = page.slice(page.indexOf(`## ${heading}`)).match(/(^ASM> .*\n)+/gm) ?? [];
  for (const [index, program] of ["dmasmcmdm", "dmasmtoolm DCR_INI=/home/data/dmdcr.ini"].slice(0, blockCount).entries())
    await second.run(`${program} RET_FLAG=1`, (blocks[index] ?? "missing").replaceAll("ASM> ", ""));
}

async function swapDisk(lost: string, added: string, sizeMb: number): Promise<void> {
  await rm(first.realPath(lost));
  await using disk = await nodeWorld().disk.open(first.realPath(added), { create: true });
  await disk.truncate(sizeMb * 2 ** 20);
}

test("a monitor on a host that is no node yet sees the cluster, and changes it only after a login", async () => {
  await third.write("/home/data/cssm/dmcssm.ini", await first.read("/home/data/cssm/dmcssm.ini"));
  await first.run("dmasmtoolm DCR_INI=/home/data/dmdcr.ini RET_FLAG=1", "password chosen\n");
  const output = await third.run(monitorLine, "show\ncss stop\nlogin ASMSYS/chosen\ncss stop\n");
  expect(output).toMatch(/DSC1 .*\[-11822\].*Login success.*CSS STOP execute success/s);
  expect(await second.run(monitorLine, "css startup\n")).toContain("CSS STARTUP execute success");
});

test("a node is added", () =>
  harming(null, async () => {
    ledger.addWriter(await cluster.addNode());
  }));

test("the control node's dmserver is killed, and rejoins", () =>
  harming(first, async (others) => {
    await first.servers.DB?.kill("SIGKILL");
    await expectServing(...others);
    expect(await cluster.monitor("check crash over GRP_DSC\nwhy")).toMatch(/flag: TRUE.*DSC0: not running: its process ended/s);
    await rejoin(first);
  }));

test("a dmserver is frozen, fenced, and rejoins", () =>
  harming(second, async (others) => {
    await second.servers.DB?.kill("SIGSTOP");
    expect(await second.servers.DB?.child.exited).toMatchObject({ signal: "SIGKILL" });
    await expectServing(...others);
    expect(await cluster.monitor("why")).toContain("DSC1: not running: its disk heartbeat stopped");
    await rejoin(second);
  }));

test("all processes of the new node are killed, and it rejoins", () =>
  harming(third, async (others) => {
    await third[Symbol.asyncDispose]();
    await expectServing(...others);
    await rejoin(third);
  }));

test("a node is cut off from the network, halted, and rejoins", () =>
  harming(third, async (others) => {
    await network.partition(["node2"]);
    await third.servers.DB?.printed(/VTD_CMD_SYS_HALT/);
    await expectServing(...others);
    await expect.poll(() => cluster.monitor("why"), patiently).toMatch(/DSC2: not running: .*(MAL link|dmasmsvr)/);
    await third[Symbol.asyncDispose]();
    await network.heal();
    await rejoin(third);
  }));

test("a data disk is lost and replaced as the runbook says", () =>
  harming(null, async (all) => {
    await swapDisk("/dev/raw/raw4", "/dev/raw/raw9", 4096);
    const states = () => query(first, "select DISK_NAME, STATUS from V$ASMDISK where DISK_NAME like '%DATA%' order by 1");
    await expect.poll(states, patiently).toEqual(["DMASMDATA0 FAIL", "DMASMDATA1 NORMAL"]);
    await expectServing(...all);
    await followRunbook("A data disk is lost", 2);
    expect(await states()).toEqual(["DMASMDATA1 NORMAL", "DMASMDATA2 NORMAL"]);
    // From here on, the data exists only on the new disk.
    await rm(first.realPath("/dev/raw/raw7"));
    await expect.poll(states, patiently).toEqual(["DMASMDATA1 FAIL", "DMASMDATA2 NORMAL"]);
  }));

test("a DCRV disk is lost and replaced as the runbook says", () =>
  harming(null, async () => {
    await swapDisk("/dev/raw/raw1", "/dev/raw/raw8", 64);
    await followRunbook("A DCR, voting or DCRV disk is lost", 1);
  }));

test("the first node is removed", () =>
  harming(first, async () => {
    await cluster.removeNode(0);
    for (const type of groupTypes) expect(await first.servers[type]?.child.exited, type).toMatchObject({ code: 0 });
    expect(await cluster.monitor("why")).toContain("All nodes are OK");
  }));

test("the rest stop in order, and start again from the replaced disks", async () => {
  expect(await cluster.monitor("ep stop GRP_DSC\nep stop GRP_ASM")).toMatch(/GRP_DSC execute success.*GRP_ASM execute success/s);
  await cluster[Symbol.asyncDispose]();
  for (const type of groupTypes) await cluster.startGroup(type);
  await expectServing(second, third);
});
