import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { nodeWorld } from "@skein/base";
import { expect, test } from "vitest";
import type { MemberType } from "../dcr/core/cluster-config.ts";
import * as files from "../local/example-files.ts";
import { LocalCluster } from "../local/local-cluster.ts";
import { LocalProcess } from "../local/local-process.ts";

test.each([false, true])(
  "real processes are added, killed, frozen and removed (mirrored: %s)",
  { timeout: 180_000 },
  async (isMirrored) => {
    const world = nodeWorld();
    await using folder = await mkdtempDisposable(join(tmpdir(), "skein-css-"));
    await using cluster = new LocalCluster(world, { folder: folder.path, isMirrored, diskCheckSeconds: 10 });
    await using members = new AsyncDisposableStack();
    const start = async (type: MemberType, seqno: number) => {
      const args = ["--pdeathsig", "SIGKILL", process.execPath, join(import.meta.dirname, "testing/member.main.ts"), type];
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
    const [removed] = await Promise.all([start("DB", 0), start("DB", 1)]);

    expect(await cluster.monitor("shrink node 0")).toContain("Command SHRINK NODE 0 execute success");
    expect(await removed.child.exited).toMatchObject({ code: 0 });
    expect(await cluster.node(0).servers.CSS?.child.exited).toMatchObject({ code: 0 });
    expect(await cluster.monitor("why\nep stop GRP_DSC\nep stop GRP_ASM")).toMatch(/All nodes are OK.*EP STOP GRP_ASM execute success/s);
  },
);
