/** Rendered scripts run under bash, with a program that prints its arguments. */
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { parseToml, parseYaml } from "@skein/base";
import { afterAll, expect, test } from "vitest";
import { instancesOf } from "../topology/instances.ts";
import { parseTopology } from "../topology/parse.ts";
import type { Instance, Kind, Role, Table, Texts } from "../topology/types.ts";
import { createRenderer, directoriesOf, entryOf, noInputs } from "./render.ts";

const root = mkdtempSync(join(tmpdir(), "skein-render-"));
afterAll(() => rmSync(root, { recursive: true }));

const awkward = 'it\'s "a" $HOME `id` 100%h \\ * #;é';
const hostA = [{ host: "a" }];

function write(path: string, content: string, mode = 0o644): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, content, { mode });
}

function deploy(kind: Kind, file: Table, global: Table = {}, inputs = noInputs) {
  const deploy_dir = join(mkdtempSync(`${root}/`), awkward);
  const topology = parseTopology(kind, JSON.stringify({ global: { deploy_dir, ...global }, ...file }), "t");
  const renderer = createRenderer({ name: "prod", meta: { user: "tidb", version: "v1", topology }, inputs });
  const instances = instancesOf(topology);
  const run = (role: Role, packaged: Texts = {}, members: readonly Instance[] = []) => {
    const instance = instances.findLast((each) => each.role === role) as Instance;
    const { deployDir } = instance;
    const read = (path: string) => readFileSync(join(deployDir, path), "utf8");
    for (const dir of directoriesOf(instance)) mkdirSync(dir, { recursive: true });
    for (const { path, content, mode } of renderer.files(instance, { join: members })) write(path, content, mode);
    for (const [path, content] of Object.entries(packaged)) write(join(deployDir, path), content);
    write(`${deployDir}/bin/${entryOf(role)}`, '#!/bin/sh\nprintf "%s\\n" "$@" > args; [ ! -e help ] || cat help', 0o755);
    execFileSync(`${deployDir}/scripts/run_${role}.sh`);
    return { deployDir, read, args: read("args").trimEnd().split("\n"), unit: renderer.unit(instance) };
  };
  return { instances, run };
}

test("names, paths and settings reach a master as they were written", () => {
  const { run, instances } = deploy(
    "dm",
    {
      server_configs: { master: { "a.kept": awkward, "a.replaced": 1 } },
      master_servers: [...hostA, { host: "fd00::1", name: awkward, config: { a: { replaced: 2 } } }],
    },
    { trusted_network: true },
  );
  const { args, deployDir, read } = run("dm-master");
  expect(args).toEqual([
    `--name=${awkward}`,
    "--master-addr=[::]:8261",
    "--advertise-addr=[fd00::1]:8261",
    "--peer-urls=http://[::]:8291",
    "--advertise-peer-urls=http://[fd00::1]:8291",
    `--data-dir=${deployDir}/data`,
    `--initial-cluster=dm-a-8261=http://a:8291,${awkward}=http://[fd00::1]:8291`,
    "--config=conf/dm-master.toml",
    `--log-file=${deployDir}/log/dm-master.log`,
  ]);
  expect(parseToml(read("conf/dm-master.toml"), "")).toEqual({ a: { kept: awkward, replaced: 2 } });
  expect(run("dm-master", {}, instances.slice(0, 1)).args).toEqual(args.with(6, "--join=a:8261"));
});

test("a user unit has no account, and an instance's limits override the global ones", () => {
  const global = { systemd_mode: "user", resource_control: { memory_limit: "1G", cpu_quota: "50%" } };
  const { unit } = deploy("cluster", { pd_servers: [{ host: "a", resource_control: { memory_limit: "2G" } }] }, global).run("pd");
  expect(unit.path).toMatch(/tidb\/.config\/systemd\/user\/pd-2379.service$/);
  expect(unit.content.match(/^(MemoryMax|CPUQuota|User|WantedBy)=.*/gm)).toEqual([
    "MemoryMax=2G",
    "CPUQuota=50%",
    "WantedBy=default.target",
  ]);
});

test.each([
  ["dm", "dm-worker", { master_servers: hostA, worker_servers: hostA }],
  ["cluster", "tikv", { pd_servers: hostA, tikv_servers: hostA }],
] as const)("in a %s cluster on a trusted network, %s is told so only if it knows the flag", (kind, role, file) => {
  const { run } = deploy(kind, file, { trusted_network: true });
  const old = run(role, { help: "  -config" });
  expect(old.args.join() + old.read(`conf/${role}.toml`)).not.toContain("trusted");
  expect(run(role, { help: "  -config\n  -trusted-network" }).args).toEqual([...old.args, "--trusted-network"]);
});

test("a cluster on loopback without TLS keeps its peer port there", () => {
  const { run } = deploy("dm", { master_servers: [{ host: "127.0.0.1" }] }, { enable_tls: false });
  const { args } = run("dm-master", { help: "-trusted-network" });
  expect(args).toContain("--peer-urls=http://127.0.0.1:8291");
  expect(args).not.toContain("--trusted-network");
});

test("Prometheus scrapes the cluster's members and gets only their rules", () => {
  const prometheus = {
    host: "a",
    additional_args: ["--storage.tsdb.retention.time '7d'"],
    additional_scrape_conf: { relabel_configs: [{ action: "labeldrop" }] },
    external_alertmanagers: [{ host: "x" }],
  };
  const { run } = deploy("cluster", { pd_servers: hostA, tikv_servers: hostA, monitoring_servers: [prometheus] });
  const { args, read, deployDir } = run("prometheus", {
    "bin/prometheus/pd.rules.yml": "env: ENV_LABELS_ENV",
    "bin/prometheus/dm_worker.rules.yml": "",
  });
  expect(args.join(" ").match(/--storage.tsdb.retention.time.\w+/g)).toEqual(["--storage.tsdb.retention.time=7d"]);
  expect([readdirSync(`${deployDir}/conf`), read("conf/pd.rules.yml")]).toEqual([["pd.rules.yml", "prometheus.yml"], "env: prod"]);
  expect(parseYaml(read("conf/prometheus.yml"), "")).toMatchObject({
    alerting: { alertmanagers: [{ static_configs: [{ targets: ["x:9093"] }] }] },
    scrape_configs: [
      { job_name: "pd", scheme: "https", tls_config: { ca_file: `${deployDir}/tls/ca.crt` } },
      { job_name: "tikv", static_configs: [{ targets: ["a:20180"] }] },
      { job_name: "overwritten-nodes", static_configs: [{ targets: ["a:9100"] }] },
      { job_name: "port_probe", relabel_configs: [{}, {}, { replacement: "a:9115" }, { action: "labeldrop" }] },
    ],
  });
});

test("Alertmanager takes calls and gossip only with a certificate, or only on loopback", () => {
  const layoutOn = (host: string) => ({ master_servers: [{ host }], monitoring_servers: [{ host }], alertmanager_servers: [{ host }] });
  const { run } = deploy("dm", layoutOn("a"));
  const { args, read } = run("alertmanager");
  for (const flag of ["--web.config.file=", "--cluster.tls-config="])
    expect(read(args.find((arg) => arg.startsWith(flag))?.slice(flag.length) ?? "")).toContain("RequireAndVerifyClientCert");
  expect(parseYaml(run("prometheus").read("conf/prometheus.yml"), "")).toMatchObject({
    alerting: { alertmanagers: [{ scheme: "https" }] },
  });
  expect(deploy("dm", layoutOn("127.0.0.1"), { enable_tls: false }).run("alertmanager").args).toContain(
    "--web.listen-address=127.0.0.1:9093",
  );
});

test.each([
  [{}, "generated"],
  [{ password: null }, "generated"],
  [{ password: "admin" }, "generated"],
  [{ password: "own", config: { "security.admin_password": "" } }, "generated"],
  [{ password: "own" }, "own"],
  [{ config: { security: { admin_password: 1234 } } }, "1234"],
])("a viewer with %j gets the password %s", (spec, password) => {
  const file = { master_servers: hostA, monitoring_servers: hostA, grafana_servers: [{ host: "a", ...spec }] };
  const { read } = deploy("dm", file, {}, { ...noInputs, viewerPassword: "generated" }).run("grafana");
  expect(read("conf/grafana.ini")).toContain(`admin_password = ${password}\n`);
});

test.each([
  ["dm", undefined, "DM-Monitor.json"],
  ["cluster", undefined, "pd.json"],
  ["cluster", "/mine", `${awkward}.json`],
] as const)("Grafana of a %s with dashboard_dir %s shows %s", (kind, dashboard_dir, shown) => {
  const dashboard = `"\${DS_TEST-CLUSTER}"`;
  const inputs = { ...noInputs, dashboards: new Map([["/mine", { [shown]: dashboard }]]) };
  const grafana_servers = [{ host: "a", dashboard_dir, password: awkward, config: { "auth.anonymous.enabled": true } }];
  const file = { [kind === "dm" ? "master_servers" : "pd_servers"]: hostA, monitoring_servers: hostA, grafana_servers };
  const packaged = { "bin/DM-Monitor.json": dashboard, "bin/pd.json": dashboard, ...(dashboard_dir && { "dashboards/pd.json": "" }) };
  const { read, deployDir } = deploy(kind, file, {}, inputs).run("grafana", packaged);
  expect([readdirSync(`${deployDir}/dashboards`), read(`dashboards/${shown}`)]).toEqual([[shown], '"prod"']);
  expect(read("conf/grafana.ini")).toContain(`admin_password = """${awkward}"""\n`);
  expect(read("conf/grafana.ini")).toContain("[auth.anonymous]\nenabled = true\n");
});
