import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { a, b, type ControlMachine, on, patiently, startControlMachine } from "./control-machine.ts";

/** Means something to bash, to systemd, and in TOML, YAML and INI files. */
const awkwardDir = `/srv/it's "5%h" $HOME #1`;

async function get({ hosts }: ControlMachine, url: string): Promise<string> {
  return (await hosts.world.processes.run("curl", ["-s", "--noproxy", "*", url])).stdout;
}

/** `job scheme health` of everything that Prometheus scrapes. */
async function targets(control: ControlMachine): Promise<string[]> {
  const { data } = JSON.parse(await get(control, `http://${a}:9090/api/v1/targets`)) as {
    data: { activeTargets: Record<string, string>[] };
  };
  return [
    ...new Set(data.activeTargets.map((one) => `${one.scrapePool} ${one.scrapeUrl?.split(":")[0]} ${one.lastError || one.health}`)),
  ].sort();
}

test("a monitored region store switches TLS on and off, is renamed and cleaned", { timeout: 1_800_000 }, async () => {
  await using control = await startControlMachine(2);
  const { hosts, oldVersion } = control;
  const expectScraped = (scheme: string) =>
    expect
      .poll(() => targets(control), patiently)
      .toEqual(["overwritten-nodes http up", `pd ${scheme} up`, "port_probe http up", `tikv ${scheme} up`]);
  const clusterId = async () => /"id": *(\d+)/.exec(await get(control, `http://${a}:2379/pd/api/v1/cluster`))?.[1];
  await control.write("topology.yaml", {
    global: { trusted_network: true, deploy_dir: awkwardDir, resource_control: { memory_limit: "4G" } },
    server_configs: { pd: { "replication.location-labels": ["rack"] }, tikv: { "server.grpc-compression-type": "gzip" } },
    pd_servers: on(a),
    tikv_servers: [{ host: a, config: { "server.labels": { rack: 7 } } }],
    monitoring_servers: [{ host: a, scrape_interval: "5s" }],
    grafana_servers: [{ host: a, password: "a#b;c" }],
    alertmanager_servers: on(a),
  });
  await control.tiup(`cluster deploy old ${oldVersion} topology.yaml -y -i ${hosts.keyFile}`);
  await control.tiup("cluster start old");
  await expectScraped("http");
  expect(await get(control, `http://${a}:2379/pd/api/v1/stores`)).toMatch(/"rack",\s*"value": *"7"/);
  const firstId = await clusterId();

  await control.tiup("cluster tls old enable -y");
  await expectScraped("https");
  expect(await clusterId()).toBeUndefined();
  await control.write("pd.yaml", { pd_servers: [{ host: b, ignore_exporter: true }] });
  await control.tiup(`cluster scale-out old pd.yaml -y -i ${hosts.keyFile}`);
  expect(await control.statuses("cluster", "old")).toMatchObject({ [`${b}:2379`]: expect.stringMatching(/^Up/) });
  await control.tiup(`cluster scale-in old -y -N ${b}:2379`);
  const certificate = () => hosts.on(a, "cat /srv/*/tikv-20160/tls/tikv.crt");
  const firstCertificate = await certificate();
  await control.tiup("cluster tls old enable --reload-certificate -y");
  expect(await certificate()).not.toBe(firstCertificate);
  await control.tiup("cluster tls old disable --clean-certificate -y");
  expect([await clusterId(), await hosts.on(a, "find /srv -name '*.pem'")]).toEqual([firstId, ""]);

  await control.tiup("cluster rename old new -y");
  expect(await get(control, `http://${a}:9090/api/v1/rules`)).toContain('"env":"new"');
  await control.tiup("cluster clean new --all --ignore-role prometheus -y");
  expect(await hosts.on(a, "cd /srv/*; find */data */log -type f | cut -d/ -f1 | sort -u")).toBe("prometheus-9090\n");
  await control.tiup("cluster start new");
  await expectScraped("http");
  expect([undefined, firstId]).not.toContain(await clusterId());
});

test("a DM cluster is deployed with TLS and its user's own rules and receivers", { timeout: 900_000 }, async () => {
  await using control = await startControlMachine(2);
  const { hosts, oldVersion } = control;
  await mkdir(join(hosts.folder, "rules"));
  await control.write("rules/own.rules.yml", {
    groups: [{ name: "own", interval: "2s", rules: [{ alert: "Always", expr: "vector(1)" }] }],
  });
  await control.write("topology.yaml", {
    master_servers: on(a, b),
    worker_servers: on(b),
    monitoring_servers: [{ host: a, scrape_interval: "5s", rule_dir: join(hosts.folder, "rules") }],
    alertmanager_servers: [
      { host: a, config_file: await control.write("am.yml", { route: { receiver: "night" }, receivers: [{ name: "night" }] }) },
      ...on(b),
    ],
  });
  await control.tiup(`dm deploy safe ${oldVersion} topology.yaml -y -i ${hosts.keyFile}`);
  await control.tiup("dm start safe");
  expect(await control.statuses("dm", "safe")).toMatchObject({ [`${b}:8262`]: "Free" });
  await expect.poll(() => targets(control), patiently).toEqual(["dm_master https up", "dm_worker https up"]);
  const amtool = (host: string, line: string) =>
    hosts.on(
      host,
      `cd ~tidb/deploy/alertmanager-9093; bin/alertmanager/amtool --alertmanager.url=https://${host}:9093 --http.config.file=conf/amtool.yml ${line}`,
    );
  await expect.poll(() => amtool(a, "alert query --receiver night"), patiently).toContain("Always");
  await amtool(a, "silence add --comment=gossiped Always");
  await expect.poll(() => amtool(b, "silence query"), patiently).toContain("gossiped");
  const [ca, cert, key] = control.certificatesOf("dm", "safe");
  const status = async (...flags: string[]) => {
    const args = ["-so/dev/null", "-w%{http_code}", "--noproxy", "*", "--cacert", ca, ...flags, `https://${a}:9093/api/v2/silences`];
    return (await hosts.world.processes.run("curl", args)).stdout;
  };
  expect([await status("--cert", cert, "--key", key), await status()]).toEqual(["200", "000"]);
});
