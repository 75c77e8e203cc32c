/** Rules that involve more than one field. */
import { isRecord } from "@skein/base";
import { topologyErrors } from "../errors/topology-errors.ts";
import { type Claim, claimsOf, covers, describeClaim } from "./claims.ts";
import { homeOf } from "./defaults.ts";
import { isForeign, sections } from "./fields.ts";
import { instancesOf, isExporter } from "./instances.ts";
import { mergeSettings, settingAt } from "./settings.ts";
import type { Instance, Role, Topology } from "./types.ts";

export interface Violation {
  readonly instance: Instance;
  readonly key: string;
  readonly message: string;
}

/** No instance may own one of these, because `destroy` and `clean` delete what is in its directories. */
export function isSystemDirectory(path: string): boolean {
  return /^\/(|bin|boot|dev|etc|home|lib|lib64|media|mnt|opt|proc|root|run|sbin|srv|sys|tmp|usr(\/(bin|lib|local))?|var(\/(lib|log|tmp))?)$/.test(
    path,
  );
}

const locationLabels = "replication.location-labels";
const dependencies: Partial<Record<Role, "pd" | "prometheus">> = { tikv: "pd", tidb: "pd", grafana: "prometheus" };

export function checkClusterName(name: string): void {
  if (!/^(?!\.\.?$)[\w.-]{1,128}$/.test(name)) throw topologyErrors.clusterName([name]);
}

export function checkDeployable(instances: readonly Instance[]): void {
  const foreign = new Set(instances.flatMap(({ role }) => (isForeign(role) ? [sections[role].key] : [])));
  if (foreign.size > 0) throw topologyErrors.foreignRole([[...foreign].join(", ")]);
}

/** A conflict between two instances is reported at the one that comes later in `topology.servers`. */
export function* violationsOf(topology: Topology): Iterable<Violation> {
  const instances = instancesOf(topology);
  yield* claimViolations(topology);
  yield* hostViolations(instances);
  const roles = new Set(instances.map(({ role }) => role));
  const names = new Map<string, string>();
  for (const instance of instances) {
    const { role, name, id, spec } = instance;
    const owner = names.get(`${role} ${name}`) ?? id;
    names.set(`${role} ${name}`, owner);
    if (owner !== id) yield { instance, key: "name", message: `"${name}" is already the name of ${role} ${owner}` };
    const needed = dependencies[role];
    if (needed !== undefined && !roles.has(needed))
      yield { instance, key: "host", message: `${role} ${id} needs an entry in ${sections[needed].key}` };
    if (role === "pd" && settingAt(mergeSettings(spec.config), locationLabels) !== undefined)
      yield { instance, key: "config", message: `${locationLabels} applies to the whole cluster; move it to server_configs.pd` };
  }
}

/** Without usable labels, all replicas of a region may end up on one host. */
export function* labelViolations(topology: Topology): Iterable<Violation> {
  const declared = settingAt(mergeSettings(topology.server_configs.pd), locationLabels);
  const known: unknown[] = Array.isArray(declared) ? declared : typeof declared === "string" ? declared.split(",") : [];
  const stores = instancesOf(topology).filter(({ role }) => role === "tikv");
  for (const [host, neighbours] of Map.groupBy(stores, ({ host }) => host))
    for (const instance of neighbours) {
      const labels = settingAt(mergeSettings(topology.server_configs.tikv, instance.spec.config), "server.labels");
      const names = isRecord(labels) ? Object.keys(labels) : [];
      const violation = (message: string) => ({ instance, key: "config.server.labels", message: `${message}, or pass --no-labels` });
      if (names.length === 0 && neighbours.length > 1) yield violation(`several stores share ${host}; give them a host label`);
      for (const name of names.filter((name) => !known.includes(name)))
        yield violation(`label "${name}" is not in ${locationLabels} of server_configs.pd; add it there`);
    }
}

function* claimViolations(topology: Topology): Iterable<Violation> {
  for (const claims of Map.groupBy(claimsOf(topology), ({ instance }) => instance.host.toLowerCase()).values())
    for (const [index, claim] of claims.entries()) {
      const { instance, key, value } = claim;
      const other = claims.find((earlier, at) => at < index && (excludes(earlier, claim) || excludes(claim, earlier)));
      if (value === homeOf(topology.global.user) || isSystemDirectory(String(value)))
        yield { instance, key, message: `${value} holds other files, and destroy would delete them; use a directory below it` };
      else if (other !== undefined) yield { instance, key, message: `${value} conflicts with ${describeClaim(other)}` };
    }
}

function excludes(outer: Claim, inner: Claim): boolean {
  if (!covers(outer, inner)) return false;
  if (typeof outer.value === "number") return true;
  // DM-Ansible puts all services of a host into one directory.
  if (outer.instance.spec.imported && inner.instance.spec.imported) return false;
  const isOwn = outer.instance === inner.instance;
  if (outer.key === "deploy_dir") return outer.value === inner.value && inner.key === "deploy_dir";
  if (outer.key === "log_dir") return !isOwn && inner.key === "data_dir";
  return !isExporter(outer.instance.role) && !(isOwn && inner.key === "log_dir");
}

function* hostViolations(instances: readonly Instance[]): Iterable<Violation> {
  for (const neighbours of Map.groupBy(instances, ({ host }) => host).values())
    for (const key of ["os", "arch", "ignore_exporter"] as const) {
      const valueOf = ({ spec }: Instance) => (key === "ignore_exporter" ? spec[key] === true : spec[key]);
      const [first, ...rest] = neighbours.filter((instance) => valueOf(instance) !== undefined);
      if (first === undefined) continue;
      for (const instance of rest.filter((each) => valueOf(each) !== valueOf(first)))
        yield { instance, key, message: `is ${valueOf(instance)}, but ${valueOf(first)} for ${first.role} ${first.id} on the same host` };
    }
}
