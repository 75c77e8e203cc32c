import { rolesOf } from "../topology/fields.ts";
import { addressOf } from "../topology/instances.ts";
import { formatYaml } from "../topology/meta.ts";
import type { Instance, Role, Table } from "../topology/types.ts";
import { copyPackaged, namedFiles } from "./packaged.ts";
import { clientTlsOf, flags, generatedNotice, type Launch, listenAddress, type Scene, textOf } from "./scene.ts";

interface Monitoring {
  readonly role: Role;
  /** Dashboards and rules select by this name. */
  readonly job?: string;
  /** How the names of its packaged rule files begin. */
  readonly rules?: string;
  readonly path?: string;
}

const monitoring: readonly Monitoring[] = [
  { role: "dm-master", job: "dm_master", rules: "dm" },
  { role: "dm-worker", job: "dm_worker" },
  { role: "pd", job: "pd", rules: "pd" },
  { role: "tikv", job: "tikv", rules: "tikv" },
  { role: "tidb", job: "tidb", rules: "tidb" },
  { role: "node_exporter", job: "overwritten-nodes", rules: "node" },
  { role: "blackbox_exporter", rules: "blacker" },
  { role: "tiflash", job: "tiflash", rules: "tiflash" },
  { role: "tiproxy", job: "tiproxy", path: "/api/metrics" },
  { role: "cdc", job: "ticdc", rules: "ticdc" },
  { role: "pump", job: "pump", rules: "binlog" },
  ...(["drainer", "tikv-cdc", "tso", "scheduling", "router", "resource-manager"] as const).map((role) => ({ role, job: role })),
];

export function launchPrometheus(scene: Scene, instance: Instance): Launch {
  const present = monitoring.filter(({ role }) => scene.all(role).length > 0);
  const ownRules = scene.inputs.rules.get(textOf(instance, "rule_dir") ?? "");
  const jobs = [...present.flatMap((each) => scrapeJob(scene, instance, each)), ...pushgatewayJob(instance), ...probeJob(scene, instance)];
  const config = {
    global: {
      scrape_interval: textOf(instance, "scrape_interval") ?? "15s",
      scrape_timeout: textOf(instance, "scrape_timeout"),
      evaluation_interval: "15s",
      external_labels: { cluster: scene.name, monitor: "prometheus" },
    },
    rule_files: ownRules === undefined ? rulePatternsOf(present) : Object.keys(ownRules),
    alerting: { alertmanagers: alertmanagersOf(scene, instance) },
    scrape_configs: jobs.map((job) => extended(job, (instance.spec.additional_scrape_conf ?? {}) as Table)),
    ...(instance.spec.remote_config as Table | undefined),
  };
  const options = {
    "config.file": "conf/prometheus.yml",
    "web.listen-address": listenAddress(scene, instance),
    "web.external-url": `http://${instance.id}/`,
    "storage.tsdb.path": instance.dataDirs[0],
    "storage.tsdb.retention.time": textOf(instance, "storage_retention_time") ?? textOf(instance, "storage_retention") ?? "30d",
    "storage.tsdb.retention.size": textOf(instance, "storage_retention_size"),
  };
  // A scale-out may add a role, and only reloads Prometheus. That role's rules must be in place by then.
  const roles: readonly Role[] = rolesOf(scene.topology.kind);
  const possible = monitoring.filter((each) => present.includes(each) || roles.includes(each.role));
  const globs = rulePatternsOf(possible).map((name) => `bin/prometheus/${name}`);
  return {
    args: flags(options, instance.spec.additional_args),
    files: { "conf/prometheus.yml": generatedNotice + formatYaml(config), ...namedFiles(scene.name, ownRules ?? {}, "conf") },
    prepare: ownRules === undefined ? copyPackaged(scene.name, globs, "conf") : [],
  };
}

const rulePatternsOf = (list: readonly Monitoring[]) => list.flatMap(({ rules }) => (rules === undefined ? [] : [`${rules}*.rules.yml`]));

function alertmanagersOf(scene: Scene, prometheus: Instance): Table[] {
  const external = (prometheus.spec.external_alertmanagers ?? []) as { host: string; web_port: number }[];
  const group = (targets: string[], tls: Table = {}) => (targets.length === 0 ? [] : [{ ...tls, static_configs: [{ targets }] }]);
  const own = scene.all("alertmanager").map(({ id }) => id);
  return [...group(own, tlsOf(scene, prometheus)), ...group(external.map(({ host, web_port }) => addressOf(host, web_port)))];
}

function tlsOf({ topology }: Scene, prometheus: Instance): Table {
  return topology.global.enable_tls ? { scheme: "https", tls_config: clientTlsOf(prometheus) } : {};
}

function scrapeJob(scene: Scene, prometheus: Instance, { role, job, path }: Monitoring): Table[] {
  if (job === undefined) return [];
  const portsOf = ({ statusPort, spec }: Instance) => (role === "tiflash" ? [spec.metrics_port as number, statusPort] : [statusPort]);
  const targets = scene.all(role).flatMap((each) => portsOf(each).map((port) => addressOf(each.host, port)));
  const tls = role === "node_exporter" ? {} : tlsOf(scene, prometheus);
  return [{ job_name: job, honor_labels: true, metrics_path: path, ...tls, static_configs: [{ targets }] }];
}

function pushgatewayJob({ spec }: Instance): Table[] {
  const targets = spec.pushgateway_addrs;
  return targets === undefined ? [] : [{ job_name: "overwritten-cluster", honor_labels: true, static_configs: [{ targets }] }];
}

/** Asks a blackbox exporter, preferably the local one, whether each instance's port is open. */
function probeJob(scene: Scene, prometheus: Instance): Table[] {
  const probers = scene.all("blackbox_exporter");
  const prober = probers.find(({ host }) => host === prometheus.host) ?? probers[0];
  if (prober === undefined) return [];
  const roles = [...rolesOf(scene.topology.kind), "node_exporter", "blackbox_exporter"] as const;
  const groups = roles.map((group) => ({
    targets: scene.all(group).map((each) => addressOf(each.host, each.statusPort)),
    labels: { group },
  }));
  return [
    {
      job_name: "port_probe",
      metrics_path: "/probe",
      params: { module: ["tcp_connect"] },
      static_configs: groups.filter(({ targets }) => targets.length > 0),
      relabel_configs: [
        { source_labels: ["__address__"], target_label: "__param_target" },
        { source_labels: ["__address__"], target_label: "instance" },
        { target_label: "__address__", replacement: prober.id },
      ],
    },
  ];
}

/** Lists are appended to: the probe depends on its own relabelling. */
function extended(job: Table, extra: Table): Table {
  const merged = Object.entries(extra).map(([key, value]) => [key, Array.isArray(job[key]) ? job[key].concat(value) : value]);
  return { ...job, ...Object.fromEntries(merged) };
}
