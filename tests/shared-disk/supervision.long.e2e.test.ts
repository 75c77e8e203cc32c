import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { nodeWorld, skeinFolder } from "@skein/base";
import { expect, test } from "vitest";
import { createNetwork } from "../../packages/cli/src/playground/network.ts";
import type { MemberType } from "../../packages/shared-disk/src/dcr/core/cluster-config.ts";
import * as files from "../../packages/shared-disk/src/local/example-files.ts";
import { LocalCluster } from "../../packages/shared-disk/src/local/local-cluster.ts";
import { LocalProcess } from "../../packages/shared-disk/src/local/local-process.ts";

const memberProgram = join(skeinFolder(), "packages/shared-disk/src/monitor/testing/member.main.ts");

test.each([false, true])(
  "real processes are added, killed, frozen, cut off and removed (mirrored: %s)",
  { timeout: 180_000 },
  async (isMirrored) => {
    const world = nodeWorld();
    await using folder = await mkdtempDisposable(join(tmpdir(), "skein-css-"));
    await using network = await createNetwork(world, isMirrored ? "loopback" : "auto");
    const hosts: { readonly address: string; readonly wrapper: readonly string[] }[] = [];
    for (const name of network.whyNoPartition === null ? ["node0", "node1", "node2"] : []) {
      const host = await network.addHost(name);
      const { command, args } = await host.command("env", []);
      hosts.push({ address: host.address, wrapper: [command, ...args] });
    }
    const wrapperOf = (seqno: number) => hosts[seqno]?.wrapper ?? [];
    const apart = hosts.length > 0 && { wrapperOf, hostOf: (seqno: number) => hosts[seqno]?.address ?? "127.0.0.1" };
    await using cluster = new LocalCluster(world, { folder: folder.path, isMirrored, diskCheckSeconds: 10, ...apart });
    await using members = new AsyncDisposableStack();
    const start = async (type: MemberType, seqno: number) => {
      const args = ["--pdeathsig", "SIGKILL", ...wrapperOf(seqno), process.execPath, memberProgram, type];
      const member = new LocalProcess(
        `${type}${seqno}`,
        world.processes.spawn("setpriv", args, { env: cluster.node(seqno).env }),
        world.clock,
      );
      members.defer(() => member.kill("SIGKILL"));
      await member.printed(/EP REAL OPEN/);
      return member;
    };
    await cluster.formatDisks();
    await cluster.startGroup("CSS");
    const [first, second] = await Promise.all([start("DB", 0), start("DB", 1), start("ASM", 0), start("ASM", 1)]);

    await cluster.node(2).write(files.example.dcrIni, files.nodeDcrIni(cluster.layout, 2));
    await cluster.node(0).write("/home/data/three.ini", files.dcrConfigIni(cluster.layout, [0, 1, 2]));
    await cluster.node(0).run("dmasmcmd RET_FLAG=1", "extend dcrdisk '/dev/raw/raw1' from '/home/data/three.ini'\n");
    expect(await cluster.monitor("extend node")).toContain("Command EXTEND NODE execute success");
    const [third] = await Promise.all([start("DB", 2), start("ASM", 2), cluster.node(2).start("CSS")]);

    await first.kill("SIGKILL");
    await third.printed(/crash \{1,2\} lost \{0\}/);
    await expect.poll(() => cluster.monitor("check crash over GRP_DSC"), { timeout: 60_000 }).toContain("flag: TRUE");
    await second.kill("SIGSTOP");
    await third.printed(/crash \{2\} lost \{1\}/);
    expect(await second.child.exited).toMatchObject({ signal: "SIGKILL" });
    expect(await cluster.monitor("why")).toMatch(/DSC0: not running: its process ended.*DSC1: not running: its disk heartbeat stopped/s);
    let [removed] = await Promise.all([start("DB", 0), start("DB", 1)]);

    if (apart) {
      await network.partition(["node0"]);
      await removed.printed(/VTD_CMD_SYS_HALT/);
      await expect.poll(() => cluster.monitor("why"), { timeout: 60_000 }).toContain("ASM0: not running: its MAL link");
      await network.heal();
      [removed] = await Promise.all([start("DB", 0), start("ASM", 0)]);
    }

    expect(await cluster.monitor("shrink node 0")).toContain("Command SHRINK NODE 0 execute success");
    expect(await removed.child.exited).toMatchObject({ code: 0 });
    expect(await cluster.node(0).servers.CSS?.child.exited).toMatchObject({ code: 0 });
    expect(await cluster.monitor("why\nep stop GRP_DSC\nep stop GRP_ASM")).toMatch(/All nodes are OK.*EP STOP GRP_ASM execute success/s);
  },
);
