/** Routine work on thirteen instances, some of which share a host, with each SSH client. Each test continues from the previous one. */
import { mkdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { a, b, type ControlMachine, c, d, on, startControlMachine } from "./control-machine.ts";

describe.each(["builtin", "system"])("with the %s client", { timeout: 1_200_000 }, (client) => {
  let control: ControlMachine;
  const local = (name: string) => join(control.hosts.folder, name);
  const dm = (line: string, input = "") =>
    control.tiup(`dm ${line}`, {
      input,
      env: { TIUP_NATIVE_SSH: String(client === "system"), TIUP_SSH_PATH: local("ssh"), EDITOR: "sed -i -f -" },
    });
  const inDeploy = (script: string, host: string = a) => control.hosts.on(host, `cd ~tidb/deploy; ${script}`);

  beforeAll(async () => {
    control = await startControlMachine(4);
    await control.write("ssh", '#!/bin/sh\n[ "$1" != -M ] || printf . >>"$0.logins"\nexec ssh "$@"\n');
    await control.write("ssh.logins", "");
    await mkdir(local("own"));
    await control.write("own/own.rules.yml", { groups: [{ name: "own-rules", rules: [] }] });
    await control.write("own/own.json", { title: "own-dashboard", panels: [] });
    const receivers = await control.write("am.yml", { route: { receiver: "own-receiver" }, receivers: [{ name: "own-receiver" }] });
    await control.write("topology.yaml", {
      server_configs: { master: { "log-level": "info" } },
      master_servers: [...on(a, b, c, d), { host: a, port: 8361, peer_port: 8391, data_dir: "/srv/elsewhere" }],
      worker_servers: [...on(a, b, c, d), { host: a, port: 8362 }],
      monitoring_servers: [{ host: a, rule_dir: local("own") }],
      grafana_servers: [{ host: a, dashboard_dir: local("own") }],
      alertmanager_servers: [{ host: a, config_file: receivers }],
    });
  });
  afterAll(() => control?.[Symbol.asyncDispose]());

  test("deploy installs the user's own files and no exporters, and is recorded", async () => {
    await dm(`--yes deploy big ${control.oldVersion} topology.yaml -i ${control.hosts.keyFile}`);
    await expect(dm(`exec big -N ${a} --command 'ls /etc/systemd/system/*_exporter-*'`)).rejects.toThrow("No such file");
    expect(await dm("list")).toMatch(/^big /m);
    expect(await dm(`audit ${/^(\S+) .* deploy big v/m.exec(await dm("audit"))?.[1]}`)).toContain("Deployed cluster");
    expect(
      await inDeploy("cat prometheus-9090/conf/*.rules.yml grafana-3000/dashboards/*.json alertmanager-9093/conf/alertmanager.yml"),
    ).toMatch(/own-rules.*own-dashboard.*own-receiver/s);
    expect(await inDeploy("grep -hoP 'data-dir=\\K\\S+' dm-master-*/scripts/run_dm-master.sh")).toBe(
      `${(await inDeploy("pwd")).trim()}/dm-master-8261/data\n/srv/elsewhere\n`,
    );
  });

  test("start, disable, enable, stop and restart", async () => {
    await dm("start big");
    for (const verb of ["disable", "enable"]) {
      await dm(`${verb} big -R dm-master`);
      expect(await inDeploy("systemctl is-enabled dm-master-8361 dm-worker-8362")).toBe(`${verb}d\nenabled\n`);
    }
    await dm("--yes stop big");
    await dm("--yes restart big");
    expect(await dm("display big --uptime")).toMatch(/Since.*Total nodes: 13/s);
  });

  test.each([
    ["master_servers", "dm-master", a, 8261],
    ["worker_servers", "dm-worker", b, 8262],
    ["grafana_servers", "grafana", a, 3000],
  ])("one of the %s leaves and returns", async (section, role, host, port) => {
    const isScraped = async () => (await inDeploy("cat prometheus-9090/conf/prometheus.yml")).includes(`${host}:${port}`);
    await dm(`scale-in big -N ${host}:${port}`, "y\n");
    await dm("prune big --yes");
    expect([await dm("display big"), await isScraped()]).toEqual([expect.stringContaining("Total nodes: 12"), false]);
    await dm(`scale-out big ${await control.write("scale.yaml", { [section]: on(host) })}`, "y\n");
    expect(await inDeploy(`systemctl is-enabled ${role}-${port}`, host)).toBe("enabled\n");
    if (role === "grafana") expect(await inDeploy("ls grafana-3000/dashboards")).toBe("dm.json\n");
    else expect(await isScraped()).toBe(true);
  });

  test("upgrade hands the leadership over; edit-config lets the editor read standard input", async () => {
    await dm(`--yes upgrade big ${control.newVersion} --transfer-timeout 60`);
    expect(await dm("exec big -R dm-master --command 'cat {{.LogDir}}/dm-master.log'")).toContain("stops campaigning");
    await dm("edit-config -y big", "s/log-level: info/log-level: warn/\n");
    await dm(`--yes reload big -N ${a}:8261`);
    expect(await inDeploy("cat dm-master-8261/conf/dm-master.toml")).toContain('log-level = "warn"');
  });

  test("destroy revokes the key, and a monitored cluster gets both exporters", async () => {
    await dm("--yes destroy big");
    for (const host of [a, b, c, d]) expect(await control.hosts.on(host, "cat ~tidb/.ssh/authorized_keys")).toBe("");
    await control.write("small.yaml", { monitored: { node_exporter_port: 39100, blackbox_exporter_port: 39115 }, master_servers: on(a) });
    await dm(`--yes deploy small ${control.oldVersion} small.yaml -i ${control.hosts.keyFile}`);
    expect(await inDeploy("systemctl is-enabled node_exporter-39100 blackbox_exporter-39115")).toBe("enabled\nenabled\n");
  });

  test("every login used that client", async () => {
    const logs = await Promise.all(
      [a, b, c, d].map((host) => control.hosts.on(host, "journalctl --sync; journalctl -t sshd | grep Accepted")),
    );
    const accepted = logs.join("").trim().split("\n").length;
    // `display` gives up on a slow host, so there may be more attempts than logins.
    const attempts = (await readFile(local("ssh.logins"))).length;
    if (client === "system") expect(attempts).toBeGreaterThanOrEqual(accepted);
    else expect(attempts).toBe(0);
  });
});
