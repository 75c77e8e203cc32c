/** Turns observations into the rows and warnings of `display`. */
import { versionOf } from "../../topology/instances.ts";
import type { Instance, Meta } from "../../topology/types.ts";
import type { ServiceFacts } from "./service-facts.ts";

export interface Observation {
  readonly instance: Instance;
  /** From the instance's API; without one, systemd's state is shown. */
  readonly status?: string | undefined;
  readonly facts?: ServiceFacts | undefined;
}

export type Row = ReturnType<typeof rowOf>;

const machineNames: Readonly<Record<string, string>> = { amd64: "x86_64", arm64: "aarch64" };

/** The keys are those of `--format json`. */
export function rowOf(meta: Meta, { instance, status, facts }: Observation) {
  const { spec } = instance;
  const limits = { ...meta.topology.global.resource_control, ...spec.resource_control };
  return {
    id: instance.id,
    role: instance.role + (instance.patched ? " (patched)" : ""),
    host: instance.host,
    manage_host: instance.manageHost,
    ports: instance.ports.join("/"),
    os_arch: `${instance.os}/${machineNames[instance.arch] ?? instance.arch}`,
    status: status ?? (facts?.state === "active" ? "Up" : (facts?.state ?? "N/A")),
    memory: facts?.memoryBytes === undefined ? "-" : `${(facts.memoryBytes / 2 ** 20).toFixed(1)}M`,
    memory_limit: limits["memory_limit"] || "-",
    cpu_quota: limits["cpu_quota"] || "-",
    since: facts?.uptimeS === undefined ? "-" : formatUptime(facts.uptimeS),
    data_dir: instance.dataDirs.join(",") || "-",
    deploy_dir: instance.deployDir,
    numa_node: spec.numa_node || "-",
    numa_cores: spec.numa_cores || "-",
    version: facts?.version ?? (versionOf(meta, instance) || "-"),
    restarts: facts?.restarts ?? null,
    ComponentName: instance.role,
    Port: instance.port,
  };
}

export function warningsOf(meta: Meta, { instance, facts }: Observation): string[] {
  if (facts === undefined) return [];
  const name = `${instance.role} ${instance.id}`;
  const expected = versionOf(meta, instance);
  const warnings: string[] = [];
  if (!facts.isInstalled) warnings.push(`Drift: ${name} has no unit ${instance.unit} on its host; \`reload\` restores it`);
  // "nightly" and an empty version stand for whichever was the newest.
  if (facts.version !== undefined && /^v\d/.test(expected) && facts.version !== expected)
    warnings.push(`Drift: ${name} has ${facts.version} installed, but the metadata says ${expected}`);
  if (facts.restarts > 0)
    warnings.push(
      `Restarts: systemd restarted ${name} ${facts.restarts === 1 ? "once" : `${facts.restarts} times`}; see ${instance.logDir}`,
    );
  return warnings;
}

function formatUptime(seconds: number): string {
  const parts = { d: seconds / 86_400, h: (seconds / 3600) % 24, m: (seconds / 60) % 60, s: seconds % 60 };
  return Object.entries(parts).reduce((text, [unit, count]) => (count < 1 ? text : `${text}${Math.floor(count)}${unit}`), "") || "0s";
}
