import { expect, test } from "vitest";
import { a, b, on, patiently, startControlMachine } from "./control-machine.ts";

test("commands that are killed at each stage complete when repeated, and a slow login is awaited", { timeout: 1_800_000 }, async () => {
  await using control = await startControlMachine(2);
  const { hosts, oldVersion, newVersion } = control;
  /** A kill can come too late, and the repetition is then refused. So the resulting state counts, not the exit code. */
  const killAtEachStage = async (line: string) => {
    const { stages } = JSON.parse(await control.tiup(`dm ${line} --dry-run --format json`)) as { stages: { title: string }[] };
    for (const { title } of stages) await control.attempt(`dm -y ${line}`, { kill: { at: new RegExp(`] ${title}`), signal: "SIGKILL" } });
    await control.attempt(`dm -y ${line}`);
  };
  const expectStatuses = async (...expected: string[]) => {
    await expect.poll(async () => Object.values(await control.statuses("dm", "prod")), patiently).toEqual(expected);
    expect((await control.attempt("dm display prod")).output).not.toMatch(/Drift|Unfinished/);
  };
  const leftovers = "find ~tidb /etc/systemd/system -name 'dm-*'";

  await control.write("topology.yaml", { master_servers: on(a) });
  await killAtEachStage(`deploy prod ${oldVersion} topology.yaml -i ${hosts.keyFile}`);
  await killAtEachStage("start prod");
  await killAtEachStage(`upgrade prod ${newVersion}`);
  expect(await control.tiup("dm display prod --version")).toContain(newVersion);
  await killAtEachStage(`scale-out prod ${await control.write("scale.yaml", { worker_servers: on(b) })} -i ${hosts.keyFile}`);
  await expectStatuses("Healthy|L", "Free");
  await killAtEachStage(`scale-in prod -N ${b}:8262`);
  await expectStatuses("Healthy|L");
  expect(await hosts.on(b, `${leftovers}; cat ~tidb/.ssh/authorized_keys`)).toBe("");

  // Longer than --ssh-timeout, as when sshd waits for a directory server.
  await hosts.on(a, "echo 'account required pam_exec.so /bin/sleep 7' >>/etc/pam.d/sshd");
  await killAtEachStage("destroy prod");
  expect(await hosts.on(a, leftovers)).toBe("");
  expect(await control.tiup("dm list")).not.toContain("prod");
});
