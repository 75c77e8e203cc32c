/** The topology and the sources of a DM 1.0 cluster, from its inventory and the files on its hosts. */
import { posix } from "node:path";
import { isRecord, parseToml } from "@skein/base";
import { topologyErrors } from "../errors/topology-errors.ts";
import { portKeysOf, sections } from "../topology/fields.ts";
import { addressOf } from "../topology/instances.ts";
import { formatYaml } from "../topology/meta.ts";
import { parseTopology } from "../topology/parse.ts";
import { reportingAs } from "../topology/problems.ts";
import type { Instance, Table, Texts, Topology } from "../topology/types.ts";
import type { Inventory, InventoryHost } from "./inventory.ts";
import { parseRunScript, type RunScript } from "./run-script.ts";

export interface Deployment {
  readonly topology: Topology;
  /** File name → source configuration, for the masters' `v1_source_path`. */
  readonly sources: Texts;
  readonly warnings: readonly string[];
}

export type ReadRemote = (at: Pick<Instance, "manageHost" | "sshPort">, path: string) => Promise<string>;

const groupRoles = {
  dm_master_servers: "dm-master",
  dm_worker_servers: "dm-worker",
  prometheus_servers: "prometheus",
  grafana_servers: "grafana",
  alertmanager_servers: "alertmanager",
} as const;

const addressFlags = ["master-addr", "worker-addr", "web.listen-address"];
const dataFlags = ["storage.tsdb.path", "storage.path"];
const replacedFlags = ["config", "config.file", "relay-dir", "web.external-url", "log.level", "data.retention", "homepath"];
const knownFlags = new Set([...addressFlags, ...dataFlags, ...replacedFlags, "L", "log-file", "storage.tsdb.retention"]);

/** One service of the inventory. */
export interface Service extends Pick<Instance, "manageHost" | "sshPort"> {
  readonly role: (typeof groupRoles)[keyof typeof groupRoles];
  readonly vars: Texts;
  readonly scriptPath: string;
}

export function servicesOf(inventory: Inventory, remotePort = "22"): Service[] {
  const refuse = (problem: string): never => {
    throw topologyErrors.ansible([inventory.file, problem]);
  };
  const serviceOf = (role: Service["role"], { alias, vars }: InventoryHost): Service => {
    const port = vars["ansible_port"] ?? vars["ansible_ssh_port"] ?? remotePort;
    const manageHost = vars["ansible_host"] ?? vars["ansible_ssh_host"] ?? alias;
    const deployDir = vars["deploy_dir"] ?? "";
    if (!/^\/[^{]+$/.test(deployDir)) refuse(`deploy_dir of ${alias} is "${deployDir}", not a plain absolute path`);
    if (!/^[\w:][\w.:-]*$/.test(manageHost) || !/^\d{1,5}$/.test(port))
      refuse(`${alias} has no valid SSH address: ${manageHost} port ${port}`);
    return { role, vars, manageHost, sshPort: Number(port), scriptPath: posix.join(deployDir, "scripts", `run_${role}.sh`) };
  };
  for (const group of ["dm_master_servers", "dm_worker_servers"])
    if (!inventory.groups.get(group)?.length) refuse(`[${group}] has no hosts`);
  return Object.entries(groupRoles).flatMap(([group, role]) => (inventory.groups.get(group) ?? []).map((host) => serviceOf(role, host)));
}

export async function readDeployment(
  inventory: Inventory,
  services: readonly Service[],
  user: string,
  read: ReadRemote,
): Promise<Deployment> {
  const lists: Record<string, Table[]> = {};
  const sources: Record<string, string> = {};
  const warnings = inventory.groups.get("dm_portal_servers")?.length ? ["DM Portal (dm_portal_servers) is not imported."] : [];
  for (const service of services) {
    const place = `${service.manageHost}:${service.scriptPath}`;
    const script = parseRunScript(await read(service, service.scriptPath), place);
    for (const flag of script.flags.keys()) if (!knownFlags.has(flag)) warnings.push(`The flag --${flag} in ${place} is ignored.`);
    const spec = specOf(service, script);
    (lists[sections[service.role].key] ??= []).push(spec);
    if (service.role !== "dm-worker") continue;
    const path = posix.resolve(script.deployDir, script.flags.get("config") ?? "conf/dm-worker.toml");
    sources[`${addressOf(service.manageHost, spec.port as number)}.yml`] = sourceOf(
      await read(service, path),
      `${service.manageHost}:${path}`,
    );
  }
  const text = formatYaml({ global: { user, deploy_dir: inventory.vars["deploy_dir"] }, ...lists });
  return { topology: parseTopology("dm", text, "imported topology"), sources, warnings };
}

function specOf({ role, vars, manageHost, sshPort }: Service, { deployDir, logDir, flags }: RunScript): Table {
  const firstOf = (names: readonly string[]) => names.map((name) => flags.get(name)).find(Boolean);
  const portKey = portKeysOf(role)[0] as string;
  const givenPort = role === "grafana" ? vars["grafana_port"] : firstOf(addressFlags)?.split(":").at(-1);
  const port = Number(givenPort ?? sections[role].fields[portKey]?.default);
  const ownDir = posix.join(deployDir, `${role}-${port}`);
  const common = { host: manageHost, ssh_port: sshPort, [portKey]: port, deploy_dir: ownDir, imported: true };
  const server = { ...common, log_dir: logDir, config: { "log-level": flags.get("L") } };
  const data = firstOf(dataFlags);
  const monitor = { ...common, log_dir: logDir, data_dir: data && posix.resolve(deployDir, data) };
  switch (role) {
    case "dm-master":
      return { ...server, v1_source_path: posix.join(ownDir, "v1source") };
    case "dm-worker":
      // It finds the tasks of DM 1.0 in its working directory.
      return { ...server, deploy_dir: deployDir };
    case "prometheus":
      return { ...monitor, storage_retention: flags.get("storage.tsdb.retention") };
    case "alertmanager":
      return monitor;
    case "grafana":
      return { ...common, username: vars["grafana_admin_user"], password: vars["grafana_admin_password"] };
  }
}

/** In DM 1.0 a worker's configuration names its one source. */
function sourceOf(toml: string, place: string): string {
  const config = reportingAs(
    ([problems]) => topologyErrors.ansible([place, problems.trim()]),
    () => parseToml(toml, "TOML"),
  );
  const { from } = config;
  if (!config["source-id"] || !isRecord(from))
    throw topologyErrors.ansible([place, "it has no source-id and [from], so it is not of DM 1.0"]);
  const pick = (table: Table, keys: readonly string[]) => Object.fromEntries(keys.map((key) => [key, table[key]]));
  return formatYaml({ ...pick(config, ["source-id", "flavor", "enable-gtid"]), from: pick(from, ["host", "port", "user", "password"]) });
}
