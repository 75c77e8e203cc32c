/** Topology files as users write them. */
import { type ConfigDocument, isRecord, joinPath, openYaml } from "@skein/base";
import { topologyErrors } from "../errors/topology-errors.ts";
import { completeTopology } from "./defaults.ts";
import { fileFields, rolesOf, sections } from "./fields.ts";
import { checkImmutable } from "./immutable.ts";
import { instancesOf, isExporter, isLoopbackOnly } from "./instances.ts";
import { formatTopology } from "./meta.ts";
import { Problems, reportingAs } from "./problems.ts";
import { readFields } from "./read-fields.ts";
import type { Instance, Kind, Spec, Table, Topology } from "./types.ts";
import { labelViolations, type Violation, violationsOf } from "./validate.ts";

export interface ParseOptions {
  readonly checkLabels?: boolean;
}

export interface ScaleOut {
  readonly merged: Topology;
  readonly added: Instance[];
  /** Sections of the file that have no effect, because the cluster keeps its own. */
  readonly ignored: string[];
}

export function parseTopology(kind: Kind, text: string, file: string, options: ParseOptions = {}): Topology {
  return readFile(kind, text, file, (content, problems) => {
    const topology = withDefaultTls(completeTopology(kind, content), problems);
    if (topology.servers.every(({ role }) => ["prometheus", "grafana", "alertmanager"].includes(role)))
      problems.add("", `has no instances in ${kind === "dm" ? "master_servers or worker_servers" : "pd_servers"}`);
    report(problems, topology, allViolations(topology, options));
    return topology;
  });
}

export function parseScaleOut(existing: Topology, text: string, file: string, options: ParseOptions = {}): ScaleOut {
  return readFile(existing.kind, text, file, (content, problems) => {
    const part = completeTopology(existing.kind, { ...content, global: existing.global });
    if (part.servers.length === 0) problems.add("", "has no instances to add");
    const servers = [...existing.servers, ...part.servers];
    if (!existing.global.enable_tls && !existing.global.trusted_network && !isLoopbackOnly(part))
      problems.add("", "has another machine, but the cluster has no TLS and serves only its own; run `tls <cluster-name> enable` first");
    report(problems, part, newViolations(existing, { ...existing, servers }, options));
    const merged = {
      ...existing,
      component_versions: { ...existing.component_versions, ...part.component_versions },
      servers: rolesOf(existing.kind).flatMap((role) => servers.filter((server) => server.role === role)),
    };
    const ignored = ["global", "monitored", "server_configs", "component_sources"].filter((key) => key in content);
    return { merged, added: instancesOf({ ...merged, servers: part.servers }), ignored };
  });
}

/** The result of `edit-config`. */
export function parseEdited(existing: Topology, text: string, file: string): Topology {
  const accept = (content: Table, problems: Problems) => {
    const edited = completeTopology(existing.kind, content);
    checkImmutable(existing, edited, problems.document);
    report(problems, edited, newViolations(existing, edited, {}));
    return edited;
  };
  return readFile(existing.kind, text, file, accept, openYaml(formatTopology(existing), file));
}

/** The default is for new clusters only: in stored metadata, a missing `enable_tls` means off. */
function withDefaultTls(topology: Topology, problems: Problems): Topology {
  const { trusted_network: isTrusted = false, enable_tls = !isTrusted } = topology.global;
  if (enable_tls && isTrusted) problems.add("global.trusted_network", "means no TLS, but enable_tls is true; remove one of them");
  if (!enable_tls && !isTrusted && !isLoopbackOnly(topology))
    problems.add(
      "global.enable_tls",
      "without TLS, everyone who reaches a port controls the cluster; remove this line, or replace it with `trusted_network: true`",
    );
  return { ...topology, global: { ...topology.global, ...(enable_tls && { enable_tls }) } };
}

function readFile<T>(kind: Kind, text: string, file: string, use: (content: Table, problems: Problems) => T, stored?: ConfigDocument): T {
  return reportingAs(topologyErrors.invalid, () => {
    const problems = new Problems(openYaml(text, file));
    const { value } = problems.document;
    const [otherKind, otherKey] = kind === "dm" ? ["cluster", "pd_servers"] : ["dm", "master_servers"];
    if (isRecord(value) && otherKey in value) problems.add(otherKey, `belongs in a topology for \`tiup ${otherKind}\``);
    problems.throwIfAny();
    const content = readFields({ problems, stored }, fileFields(kind), value, "");
    problems.throwIfAny();
    const result = use(content, problems);
    problems.throwIfAny();
    return result;
  });
}

function allViolations(topology: Topology, { checkLabels }: ParseOptions): Violation[] {
  return [...violationsOf(topology), ...(checkLabels ? labelViolations(topology) : [])];
}

/** What a running cluster already lives with must not block changes to it. */
function newViolations(before: Topology, after: Topology, options: ParseOptions): Violation[] {
  const identity = ({ instance, key, message }: Violation) => `${instance.id} ${key} ${message}`;
  const tolerated = new Set(allViolations(before, options).map(identity));
  return allViolations(after, options).filter((violation) => !tolerated.has(identity(violation)));
}

/** `written` has the servers that are in the file. */
function report(problems: Problems, written: Topology, violations: readonly Violation[]): void {
  const paths = new Map<Spec, string>();
  for (const [role, servers] of Map.groupBy(written.servers, ({ role }) => role))
    for (const [index, { spec }] of servers.entries()) paths.set(spec, joinPath(sections[role].key, index));
  for (const { instance, key, message } of violations) {
    const path = isExporter(instance.role) ? "monitored" : paths.get(instance.spec);
    if (path !== undefined) problems.add(joinPath(path, key), message);
  }
}
