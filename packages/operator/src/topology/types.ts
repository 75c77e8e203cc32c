/** A topology in memory. Properties in snake_case are the keys of the file; `fields.ts` describes each of them. */

export type Kind = "dm" | "cluster";

export type ExporterRole = "node_exporter" | "blackbox_exporter";

/** Roles that have a section in a topology file. */
export type ServerRole = "dm-master" | "dm-worker" | "pd" | "tikv" | "tidb" | "prometheus" | "grafana" | "alertmanager" | ForeignRole;

/** Servers that Skein does not ship. An existing cluster keeps them, but their files are never rewritten. */
export type ForeignRole =
  | "tso"
  | "scheduling"
  | "router"
  | "resource-manager"
  | "tidb-dashboard"
  | "tiproxy"
  | "pump"
  | "tiflash"
  | "drainer"
  | "cdc"
  | "tikv-cdc"
  | "tikv-worker"
  | "tispark-master"
  | "tispark-worker";

export type Role = ServerRole | ExporterRole;

export type Table = Readonly<Record<string, unknown>>;
export type Texts = Readonly<Record<string, string>>;

export interface GlobalOptions {
  readonly user: string;
  readonly group?: string;
  readonly ssh_port: number;
  readonly ssh_type: "builtin" | "system" | "none";
  readonly enable_tls?: boolean;
  readonly trusted_network?: boolean;
  readonly tls_transition?: boolean;
  readonly listen_host?: string;
  readonly deploy_dir: string;
  readonly data_dir: string;
  readonly log_dir?: string;
  readonly resource_control?: Texts;
  readonly os: string;
  readonly arch?: string;
  readonly systemd_mode: "system" | "user";
  readonly pd_mode?: string;
}

export interface Monitored {
  readonly node_exporter_port: number;
  readonly blackbox_exporter_port: number;
  readonly node_exporter_version?: string;
  readonly blackbox_exporter_version?: string;
  readonly deploy_dir: string;
  readonly data_dir: string;
  readonly log_dir: string;
  readonly numa_node?: string;
  readonly resource_control?: Texts;
}

/** One entry of a `*_servers` section, with defaults filled in and absolute directories. */
export interface Spec extends Table {
  readonly host: string;
  readonly manage_host?: string;
  readonly listen_host?: string;
  readonly ssh_port: number;
  readonly name?: string;
  readonly peer_port?: number;
  readonly status_port?: number;
  readonly cluster_port?: number;
  readonly deploy_dir: string;
  readonly data_dir?: string;
  readonly log_dir?: string;
  readonly source?: string;
  readonly numa_node?: string;
  readonly numa_cores?: string;
  readonly config?: Table;
  readonly resource_control?: Texts;
  readonly additional_args?: readonly string[];
  readonly arch?: string;
  readonly os?: string;
  readonly patched?: boolean;
  readonly offline?: boolean;
  readonly imported?: boolean;
  readonly ignore_exporter?: boolean;
}

export interface Server {
  readonly role: ServerRole;
  readonly spec: Spec;
}

export interface Topology {
  readonly kind: Kind;
  readonly global: GlobalOptions;
  /** Absent in a DM cluster without exporters. */
  readonly monitored?: Monitored;
  readonly server_configs: Readonly<Record<string, Table>>;
  readonly component_versions: Texts;
  readonly component_sources: Texts;
  /** In start order. */
  readonly servers: readonly Server[];
  /** Top-level keys of a meta.yaml that this version does not know; they are written back unchanged. */
  readonly unknown?: Table;
}

/** The content of a cluster's meta.yaml. */
export interface Meta {
  readonly user: string;
  readonly version: string;
  readonly topology: Topology;
}

/** One systemd service on one host. */
export interface Instance {
  /** `host:port` */
  readonly id: string;
  readonly role: Role;
  /** The member name of masters, workers and placement drivers; otherwise the id. */
  readonly name: string;
  /** The address that peers use. */
  readonly host: string;
  /** The address for SSH and API calls. */
  readonly manageHost: string;
  readonly sshPort: number;
  readonly port: number;
  /** The port of the HTTP API. */
  readonly statusPort: number;
  /** All ports, the main one first. */
  readonly ports: readonly number[];
  readonly deployDir: string;
  readonly dataDirs: readonly string[];
  readonly logDir: string;
  /** `dm-master-8261.service` */
  readonly unit: string;
  /** The component in the mirror. */
  readonly source: string;
  /** Empty until the host has been inspected. */
  readonly os: string;
  readonly arch: string;
  readonly patched: boolean;
  readonly offline: boolean;
  readonly spec: Spec;
}
