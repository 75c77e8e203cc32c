import { once } from "node:events";
import { join } from "node:path";
import type { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";
import { a, b, c, d, on, patiently, startControlMachine } from "./control-machine.ts";

test("a region store accepts every write while it is upgraded, scaled out, scaled in and pruned", { timeout: 1_500_000 }, async () => {
  await using control = await startControlMachine(4);
  const { hosts, oldVersion, newVersion } = control;
  const pdCtl = (line: string) => control.tiup(`ctl:${oldVersion} pd -u http://${b}:2379 ${line}`);
  await control.write("topology.yaml", { pd_servers: on(a, b, c), tikv_servers: on(a, b, c) });
  await control.tiup(`cluster deploy live ${oldVersion} topology.yaml -y -i ${hosts.keyFile}`);
  await control.tiup("cluster start live");
  await expect.poll(async () => (await pdCtl("region")).match(/"Voter"/g)?.length, patiently).toBeGreaterThanOrEqual(4);

  const client = hosts.world.processes.spawn(process.execPath, [join(import.meta.dirname, "store-client.ts"), `${b}:2379`, `${c}:2379`], {
    env: { TIUP_HOME: control.home },
  });
  onTestFinished(() => client.kill("SIGKILL"));
  const verdict = text(client.stderr as Readable);
  await Promise.race([once(client.stdout as Readable, "data"), client.exited]);

  const upgrade = await control.attempt(`cluster upgrade live ${newVersion} -y --post-upgrade-script 'echo $ROLE >> restarted'`);
  expect(upgrade).toMatchObject({ code: 0, output: expect.not.stringContaining("Warning") });
  expect(await hosts.on(a, "head -n 2 ~tidb/restarted; cat ~tidb/deploy/tikv-20160/bin/.version")).toBe(`pd\ntikv\n${newVersion}\n`);
  expect(await pdCtl("scheduler show")).not.toContain("evict-leader");

  await control.write("scale.yaml", { pd_servers: on(d), tikv_servers: on(d) });
  await control.tiup(`cluster scale-out live scale.yaml --stage1 -y -i ${hosts.keyFile}`);
  expect(await hosts.on(d, "systemctl is-active tikv-20160 || true")).toBe("inactive\n");
  await control.tiup("cluster scale-out live --stage2 -y");
  await control.tiup(`cluster scale-in live -y -N ${a}:2379,${a}:20160`);
  await expect.poll(() => control.statuses("cluster", "live"), patiently).toMatchObject({ [`${a}:20160`]: "Tombstone" });
  await control.tiup("cluster prune live", { input: "y\n" });
  expect(await control.metaOf("cluster", "live")).not.toContain(a);
  expect(await hosts.on(a, "ls ~tidb; cat ~tidb/.ssh/authorized_keys; find /etc/systemd/system -name '*-[0-9]*.service'")).toBe(
    "restarted\n",
  );

  client.stdin?.end();
  expect(await verdict).toMatch(/^verified \d{2,} writes/);
  await control.tiup("cluster destroy live -y");
});
