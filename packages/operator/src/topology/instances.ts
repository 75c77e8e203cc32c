/** The services that a topology describes. */
import { posix } from "node:path";
import { homeOf, splitDataDir } from "./defaults.ts";
import { portKeysOf, sections } from "./fields.ts";
import type { ExporterRole, Instance, Meta, Role, Server, Spec, Topology } from "./types.ts";

const exporterRoles = ["node_exporter", "blackbox_exporter"] as const;

/** In start order, without the exporters. */
export function instancesOf(topology: Topology): Instance[] {
  return topology.servers.map(({ role, spec }) => {
    const source = spec.source ?? topology.component_sources[sections[role].component] ?? role;
    return instanceOf(role, spec, portsOf({ role, spec }), source);
  });
}

/** Two for each monitored host. They share their directories. */
export function exportersOf({ monitored, servers }: Topology): Instance[] {
  if (monitored === undefined) return [];
  const hosts = [...Map.groupBy(servers, ({ spec }) => spec.host).values()].filter((all) => !all.some(({ spec }) => spec.ignore_exporter));
  return exporterRoles.flatMap((role) =>
    hosts.map(([first]) => {
      const { host, manage_host = host, ssh_port, os = "", arch = "" } = (first as Server).spec;
      return instanceOf(role, { ...monitored, host, manage_host, ssh_port, os, arch }, [monitored[`${role}_port`]], role);
    }),
  );
}

export function isExporter(role: Role): role is ExporterRole {
  return role === "node_exporter" || role === "blackbox_exporter";
}

/** Such a cluster's members call each other from their own machine, which needs no credential. */
export function isLoopbackOnly({ servers }: Topology): boolean {
  return servers.every(({ spec }) => /^(localhost|127(\.\d+){3}|::1)$/i.test(spec.host));
}

/** `host:port`, with an IPv6 address in brackets. */
export function addressOf(host: string, port: number): string {
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}

export function idOf(server: Server): string {
  return addressOf(server.spec.host, portsOf(server)[0] as number);
}

/** The version to install; "" stands for the newest stable one. */
export function versionOf({ version, topology }: Meta, { role }: Pick<Instance, "role">): string {
  if (isExporter(role)) return topology.monitored?.[`${role}_version`] ?? "";
  return topology.component_versions[sections[role].component] ?? (role === "alertmanager" ? "" : version);
}

/** The parents of the instances' default directories. */
export function globalDirsOf({ global }: Topology): string[] {
  const shared = [global.data_dir, global.log_dir ?? ""].filter((dir) => posix.isAbsolute(dir));
  return [...new Set([global.deploy_dir, ...shared].map((dir) => posix.resolve(homeOf(global.user), dir)))];
}

function portsOf({ role, spec }: Server): number[] {
  return portKeysOf(role).map((key) => spec[key] as number);
}

function instanceOf(role: Role, spec: Spec, ports: readonly number[], source: string): Instance {
  const port = ports[0] as number;
  const id = addressOf(spec.host, port);
  return {
    id,
    role,
    name: spec.name ?? id,
    host: spec.host,
    manageHost: spec.manage_host ?? spec.host,
    sshPort: spec.ssh_port,
    port,
    statusPort: spec.status_port ?? (spec.flash_proxy_status_port as number | undefined) ?? port,
    ports,
    deployDir: spec.deploy_dir,
    dataDirs: spec.data_dir === undefined ? [] : splitDataDir(role, spec.data_dir),
    logDir: spec.log_dir ?? posix.join(spec.deploy_dir, "log"),
    unit: `${role}-${port}.service`,
    source,
    os: spec.os ?? "",
    arch: spec.arch ?? "",
    patched: spec.patched === true,
    offline: spec.offline === true,
    spec,
  };
}
