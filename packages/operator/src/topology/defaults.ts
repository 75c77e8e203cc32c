/** Fills in the defaults that depend on other fields, and makes directories absolute. */
import { posix } from "node:path";
import type { Fields } from "./field.ts";
import { fileFields, globalFields, monitoredFields, portKeysOf, rolesOf, sections } from "./fields.ts";
import type { GlobalOptions, Kind, Monitored, Server, ServerRole, Spec, Table, Topology } from "./types.ts";

/** `file` has been read with `fileFields(kind)`. */
export function completeTopology(kind: Kind, file: Table): Topology {
  const given = file as Partial<Topology>;
  const global = given.global ?? (defaultsOf(globalFields) as GlobalOptions);
  const monitored = given.monitored ?? (kind === "cluster" ? defaultsOf(monitoredFields) : undefined);
  const known = fileFields(kind);
  return {
    kind,
    global,
    ...(monitored === undefined ? {} : { monitored: completeMonitored(global, monitored) }),
    server_configs: given.server_configs ?? {},
    component_versions: given.component_versions ?? {},
    component_sources: given.component_sources ?? {},
    servers: rolesOf(kind).flatMap((role) =>
      ((file[sections[role].key] ?? []) as Partial<Spec>[]).map((spec) => completeServer(kind, global, role, spec)),
    ),
    unknown: Object.fromEntries(Object.entries(file).filter(([key]) => !Object.hasOwn(known, key))),
  };
}

export function homeOf(user: string): string {
  return `/home/${user}`;
}

function defaultsOf(fields: Fields): object {
  return Object.fromEntries(Object.entries(fields).flatMap(([key, field]) => (field.default === undefined ? [] : [[key, field.default]])));
}

function completeServer(kind: Kind, global: GlobalOptions, role: ServerRole, given: Partial<Spec>): Server {
  const { fields } = sections[role];
  const port = given[portKeysOf(role)[0] as string] as number;
  const own = `${role}-${port}`;
  const inherited = (dir: string) => (posix.isAbsolute(dir) ? posix.join(dir, own) : dir);
  const deployDir = posix.resolve(homeOf(global.user), given.deploy_dir ?? posix.join(global.deploy_dir, own));
  const absolute = (dir: string) => posix.resolve(deployDir, dir.trim());
  // The instances of a DM cluster share an absolute global log directory.
  const logDir = kind === "dm" ? (global.log_dir ?? "log") : inherited(global.log_dir ?? "log");
  const derived: Table = {
    ssh_port: given.ssh_port ?? global.ssh_port,
    name: given.name ?? `${kind === "dm" ? "dm" : role}-${given.host}-${port}`,
    deploy_dir: deployDir,
    data_dir: splitDataDir(role, given.data_dir ?? inherited(global.data_dir))
      .map(absolute)
      .join(","),
    log_dir: absolute(given.log_dir ?? logDir),
  };
  const filled = Object.keys(fields).map((key) => [key, derived[key] ?? given[key]]);
  const unknown = Object.entries(given).filter(([key]) => !Object.hasOwn(fields, key));
  return { role, spec: Object.fromEntries([...filled, ...unknown].filter(([, value]) => value !== undefined)) as Spec };
}

/** Only TiFlash takes a list of directories; elsewhere a comma is part of the name. */
export function splitDataDir(role: string, dataDir: string): string[] {
  return role === "tiflash" ? dataDir.split(",") : [dataDir];
}

function completeMonitored(global: GlobalOptions, given: Partial<Monitored>): Monitored {
  const own = `monitor-${given.node_exporter_port}`;
  const home = homeOf(global.user);
  const { deploy_dir = posix.join(global.deploy_dir, own), data_dir = posix.join(global.data_dir, own), log_dir = "log" } = given;
  const deployDir = posix.resolve(home, deploy_dir);
  return {
    ...(given as Monitored),
    deploy_dir: deployDir,
    data_dir: posix.resolve(deployDir, data_dir),
    // TiUP stores a relative log directory with the deploy directory already in front.
    log_dir: posix.resolve(log_dir.startsWith(`${deploy_dir}/`) ? home : deployDir, log_dir),
  };
}
