/** Every key of a topology file. Parsing, defaults, `edit-config`, `template --full` and the reference page all read this table. */
import {
  anything,
  editable,
  type Field,
  type Fields,
  flag,
  hidden,
  integer,
  listener,
  listOf,
  port,
  record,
  required,
  table,
  text,
  textTable,
  withDefault,
  word,
} from "./field.ts";
import type { ForeignRole, Kind, Role, ServerRole } from "./types.ts";

export interface Section {
  /** The key in the file. */
  readonly key: string;
  /** The key in `server_configs`, `component_versions` and `component_sources`. */
  readonly component: string;
  /** The first port among them is the main one. */
  readonly fields: Fields;
}

export const archAliases: Readonly<Record<string, string>> = { x86_64: "amd64", aarch64: "arm64" };

export const hostName = {
  pattern: /^(\w[\w.-]*|[\da-f]*:[\da-f]*:[\da-f:.]*(%\w+)?)$/i,
  expected: "a host name or IP address without a port",
};
const account = { pattern: /^[a-z_][\w.-]{0,31}\$?$/i, expected: "an account name: a letter, then up to 31 letters, digits, _ . or -" };
const memberName = { pattern: /^[^,=]+$/, expected: "a member name: it cannot contain , or =" };
const packageName = { pattern: /^\w[\w.+-]*$/, expected: "a name made of letters, digits, _ . + and -" };
const numbers = { pattern: /^(all|[!+]*\d[\d,-]*)$/, expected: "a list of numbers such as 0,1 or 0-3" };
const localPath = { pattern: /^\//, expected: "an absolute path on the control machine" };
const remotePath = { pattern: /^(?!~)/, expected: "a usable path: ~ is not expanded" };
const period = { pattern: /^(\d+(ms|[smhdwy]))+$/, expected: "a duration such as 15s or 30d" };
const bytes = { pattern: /^\d+([KMGTPE]i?)?B$/, expected: "a size such as 100GB" };
const memory = { pattern: /^(infinity|[\d.]+ ?[BKMGTPE%]?)$/, expected: "a systemd size such as 2G or 50%" };
const percentage = { pattern: /^[\d.]+%$/, expected: "a percentage such as 200%" };
const bandwidth = { pattern: /^\/.* [\d.]+[KMGT]?$/, expected: "a device and a rate, such as /dev/sda 100M" };
const limit = { pattern: /^\w[\w.: ]*$/, expected: "a systemd limit such as 90 or infinity" };

const ignored = hidden(anything("Accepted and ignored"));
const os = word("Operating system", ["linux", "darwin"]);
const arch = word("Processor, detected if unset", ["amd64", "arm64"], archAliases);
const listen_host = editable(text("Address to listen on; all addresses if unset", hostName));
const numa_node = editable(text("NUMA nodes to bind to; needs numactl", numbers));
const numa_cores = editable(text("Cores to bind to, with numa_node", numbers));
const name = text("Member name; made from host and port if unset", memberName);
const offline = hidden(flag("Set while the instance is being scaled in"));
const data_dir = text("Data directory; a relative one is under deploy_dir", remotePath);
const log_dir = text("Log directory; a relative one is under deploy_dir", remotePath);
const additional_args = editable(listOf(text("Extra command-line flags")));
const resource_control = editable(
  record("systemd limits", {
    memory_limit: text("MemoryMax", memory),
    cpu_quota: text("CPUQuota", percentage),
    io_read_bandwidth_max: text("IOReadBandwidthMax", bandwidth),
    io_write_bandwidth_max: text("IOWriteBandwidthMax", bandwidth),
    limit_core: text("LimitCORE", limit),
    timeout_start_sec: text("TimeoutStartSec", limit),
    timeout_stop_sec: text("TimeoutStopSec", limit),
  }),
);

export const globalFields: Fields = {
  user: withDefault("tidb", text("Account that runs the services", account)),
  group: text("Its group; the user's name if unset", account),
  ssh_port: editable(withDefault(22, port("SSH port of new instances"))),
  ssh_type: withDefault("builtin", word("SSH client", ["builtin", "system", "none"])),
  enable_tls: flag("Encrypt traffic and require client certificates; on unless trusted_network is"),
  trusted_network: flag("Run without TLS, and let everyone who reaches a port control the cluster"),
  tls_transition: hidden(flag("Set while TLS is being switched")),
  listen_host,
  deploy_dir: withDefault("deploy", text("Parent of the deploy directories; a relative one is in the user's home", remotePath)),
  data_dir: withDefault("data", text("Parent of the data directories; a relative one is under each deploy_dir", remotePath)),
  log_dir,
  resource_control,
  os: withDefault("linux", os),
  arch,
  systemd_mode: withDefault("system", word("systemd manager", ["system", "user"])),
  pd_mode: editable(hidden(text("`ms` in an existing cluster with PD microservices"))),
  custom: ignored,
};

export const monitoredFields: Fields = {
  node_exporter_port: listener(9100, "Port of node_exporter"),
  blackbox_exporter_port: listener(9115, "Port of blackbox_exporter"),
  node_exporter_version: text("Version; the newest if unset", packageName),
  blackbox_exporter_version: text("Version; the newest if unset", packageName),
  deploy_dir: text("Directory of both exporters", remotePath),
  data_dir,
  log_dir,
  numa_node,
  resource_control,
};

const location: Fields = {
  host: required(text("Address that other members use", hostName)),
  manage_host: editable(text("Address for SSH and status requests; host if unset", hostName)),
  ssh_port: editable(port("SSH port; global.ssh_port if unset")),
};

export const commonFields: Fields = {
  ...location,
  deploy_dir: text("Directory for programs, scripts and configuration", remotePath),
  resource_control,
  ignore_exporter: flag("Deploy no exporters on this host"),
  arch,
  os,
  patched: hidden(flag("Set by patch")),
  imported: hidden(flag("Set by import")),
};

const stateless: Fields = {
  log_dir,
  numa_node,
  source: editable(text("Component to install from the mirror", packageName)),
  config: table("Overrides server_configs for this instance"),
};
const stateful: Fields = { data_dir, ...stateless };

function section(key: string, component: string, fields: Fields): Section {
  return { key, component, fields: { ...location, ...fields, ...commonFields } };
}

const each = (keys: readonly string[], field: Field): Fields => Object.fromEntries(keys.map((key) => [key, field]));
const kept = (...keys: string[]) => each(keys, ignored);
const pdService = { name, port: listener(3379), listen_host, ...stateful, ...kept("advertise_listen_addr") };
const changeFeed = { offline, ...stateful, ...kept("gc-ttl", "tz", "ticdc_cluster_id") };
const spark = { listen_host, ...kept("java_home", "spark_config", "spark_env") };

const foreignSections: Readonly<Record<ForeignRole, Section>> = {
  tso: section("tso_servers", "tso", pdService),
  scheduling: section("scheduling_servers", "scheduling", pdService),
  router: section("router_servers", "router", pdService),
  "resource-manager": section("resource_manager_servers", "resource_manager", pdService),
  "tidb-dashboard": section("tidb_dashboard_servers", "tidb_dashboard", { port: listener(12333), ...stateful }),
  tiproxy: section("tiproxy_servers", "tiproxy", { port: listener(6000), status_port: listener(3080), numa_node, ...kept("config") }),
  pump: section("pump_servers", "pump", { port: listener(8250), offline, ...stateful }),
  drainer: section("drainer_servers", "drainer", { port: listener(8249), offline, ...stateful, ...kept("commit_ts") }),
  tiflash: section("tiflash_servers", "tiflash", {
    tcp_port: listener(9000),
    flash_service_port: listener(3930),
    flash_proxy_port: listener(20170),
    flash_proxy_status_port: listener(20292),
    metrics_port: listener(8234),
    http_port: integer("HTTP port of old versions"),
    offline,
    numa_cores,
    ...stateful,
    ...kept("tmp_path", "learner_config"),
  }),
  cdc: section("cdc_servers", "cdc", { port: listener(8300), ...changeFeed }),
  "tikv-cdc": section("kvcdc_servers", "kvcdc", { port: listener(8600), ...changeFeed }),
  "tikv-worker": section("tikv_worker_servers", "tikv_worker", { port: listener(19000), numa_cores, ...stateful }),
  "tispark-master": section("tispark_masters", "tispark", { port: listener(7077), web_port: listener(8080), ...spark }),
  "tispark-worker": section("tispark_workers", "tispark", { port: listener(7078), web_port: listener(8081), ...spark }),
};

export const sections: Readonly<Record<ServerRole, Section>> = {
  "dm-master": section("master_servers", "master", {
    name,
    port: listener(8261, "Port for dmctl and workers"),
    peer_port: listener(8291, "Port for other masters"),
    v1_source_path: hidden(text("Directory with the sources of DM 1.0; set by import")),
    ...stateful,
  }),
  "dm-worker": section("worker_servers", "worker", { name, port: listener(8262), ...stateful }),
  pd: section("pd_servers", "pd", {
    name,
    client_port: listener(2379, "Port for clients and stores"),
    peer_port: listener(2380, "Port for other placement drivers"),
    listen_host,
    advertise_client_addr: text("Client address to advertise instead of host:client_port"),
    advertise_peer_addr: text("Peer address to advertise instead of host:peer_port"),
    ...stateful,
  }),
  tikv: section("tikv_servers", "tikv", {
    port: listener(20160, "Port for clients and other stores"),
    status_port: listener(20180, "Port for status and metrics"),
    listen_host,
    advertise_addr: text("Address to advertise instead of host:port"),
    advertise_status_addr: text("Address to advertise instead of host:status_port"),
    offline,
    ...stateful,
    numa_cores,
  }),
  tidb: section("tidb_servers", "tidb", {
    port: listener(4000, "Port for SQL clients"),
    status_port: listener(10080, "Port for status and metrics"),
    listen_host,
    advertise_address: text("Host to advertise instead of host"),
    ...stateless,
    numa_cores,
  }),
  prometheus: section("monitoring_servers", "prometheus", {
    port: listener(9090),
    data_dir,
    log_dir,
    numa_node,
    rule_dir: editable(text("Local directory whose `*.rules.yml` replace the packaged rules", localPath)),
    scrape_interval: editable(text("Time between scrapes; 15s if unset", period)),
    scrape_timeout: editable(text("Time limit of a scrape", period)),
    storage_retention_time: editable(text("How long samples are kept; 30d if unset", period)),
    storage_retention: editable(hidden(text("Older name of storage_retention_time", period))),
    storage_retention_size: editable(text("Disk space for samples", bytes)),
    remote_config: editable(record("Remote storage", each(["remote_write", "remote_read"], listOf(table("As in prometheus.yml"))))),
    external_alertmanagers: editable(
      listOf(
        record("Alertmanagers outside the cluster", { host: required(text("Host", hostName)), web_port: withDefault(9093, port("Port")) }),
      ),
    ),
    pushgateway_addrs: editable(listOf(text("Pushgateways to scrape"))),
    additional_scrape_conf: table("Settings added to every scrape job"),
    additional_args,
    ...kept("ng_port", "ng_monitoring_config", "prom_remote_write_to_vm", "enable_prom_agent_mode"),
  }),
  grafana: section("grafana_servers", "grafana", {
    port: listener(3000),
    username: editable(withDefault("admin", text("Administrator's name"))),
    password: editable(text("Administrator's password; generated if unset")),
    dashboard_dir: editable(text("Local directory whose `*.json` replace the packaged dashboards", localPath)),
    anonymous_enable: editable(flag("Allow viewing without a login")),
    org_name: editable(text("Organization of anonymous users")),
    org_role: editable(text("Role of anonymous users")),
    root_url: editable(text("Public URL behind a proxy")),
    domain: editable(text("Public host name; host if unset")),
    default_theme: editable(text("Default theme")),
    config: textTable("Settings of grafana.ini, as `section.key: value`"),
    ...kept("use_vm_as_datasource"),
  }),
  alertmanager: section("alertmanager_servers", "alertmanager", {
    web_port: listener(9093, "Port for Prometheus and browsers"),
    cluster_port: listener(9094, "Port for other Alertmanagers"),
    listen_host,
    data_dir,
    log_dir,
    numa_node,
    config_file: editable(text("Local alertmanager.yml; without one, alerts are sent nowhere", localPath)),
    additional_args,
  }),
  ...foreignSections,
};

const monitoring = ["prometheus", "grafana", "alertmanager"] as const;
const placement = ["pd", "tso", "scheduling", "router", "resource-manager", "tidb-dashboard"] as const;
const database = ["tiproxy", "tikv", "tikv-worker", "pump", "tidb", "tiflash", "drainer", "cdc", "tikv-cdc"] as const;

/** In start order. */
export function rolesOf(kind: Kind): readonly ServerRole[] {
  if (kind === "dm") return ["dm-master", "dm-worker", ...monitoring];
  return [...placement, ...database, ...monitoring, "tispark-master", "tispark-worker"];
}

export function isForeign(role: Role): role is ForeignRole {
  return Object.hasOwn(foreignSections, role);
}

/** The keys of a role's ports, the main one first. */
export function portKeysOf(role: ServerRole): string[] {
  const { fields } = sections[role];
  return Object.keys(fields).filter((key) => fields[key]?.isPort);
}

/** The top-level keys. */
export function fileFields(kind: Kind): Fields {
  const components = kind === "dm" ? ["master", "worker"] : [...placement, ...database].map((role) => sections[role].component);
  const configs = kind === "dm" ? components : [...components, "tiflash-learner", "tikv-worker", "ng_monitoring"];
  const versions = record("Versions that differ from the cluster's", each([...components, ...monitoring], text("Version", packageName)));
  return {
    global: record("Defaults for all instances", globalFields),
    monitored: record("Exporters on every host", monitoredFields),
    server_configs: editable(record("Settings by component", { ...each(configs, table("Settings")), grafana: textTable("Settings") })),
    ...(kind === "cluster" ? { component_versions: editable(versions) } : {}),
    component_sources: editable(record("Components to install from the mirror", each(components, text("Component", packageName)))),
    ...Object.fromEntries(rolesOf(kind).map((role) => [sections[role].key, listOf(record(role, sections[role].fields))])),
  };
}
