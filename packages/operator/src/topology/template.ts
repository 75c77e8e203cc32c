/** Topology files to start from. */
import { stringify } from "yaml";
import type { Fields } from "./field.ts";
import { globalFields, isForeign, monitoredFields, rolesOf, sections } from "./fields.ts";
import type { Kind, ServerRole, Table } from "./types.ts";

export interface TemplateOptions {
  readonly style: "minimal" | "full" | "local" | "multi-dc";
  readonly global?: Table;
  /** Replaces the example hosts of a role. */
  readonly hostsOf?: (role: ServerRole) => readonly string[] | undefined;
}

/** Reserved for documentation, so an unedited template reaches no real machine. */
const exampleHosts = ["192.0.2.11", "192.0.2.12", "192.0.2.13"];
const replicatedRoles: readonly ServerRole[] = ["dm-master", "dm-worker", "pd", "tikv"];

export function deployableRoles(kind: Kind): ServerRole[] {
  return rolesOf(kind).filter((role) => !isForeign(role));
}

export function formatTemplate(kind: Kind, options: TemplateOptions): string {
  const isFull = options.style === "full";
  const prefix = kind === "dm" ? "/dm" : "/tidb";
  const global = { user: "tidb", ssh_port: 22, deploy_dir: `${prefix}-deploy`, data_dir: `${prefix}-data`, ...options.global };
  const monitored = [
    "monitored:",
    ...indented(keyLines({ node_exporter_port: 9100, blackbox_exporter_port: 9115 }, isFull ? monitoredFields : {})),
  ];
  const blocks = [
    [`# Edit the hosts, then run: tiup ${kind} deploy <cluster-name> <version> <this file>`],
    ["global:", ...indented(keyLines(global, isFull ? globalFields : {}))],
    kind === "dm" ? ["# Uncomment to run exporters on every host.", ...monitored.map((line) => `# ${line}`)] : monitored,
    [
      "# Settings of the servers' configuration files. A dotted key is a nested key.",
      ...keyLines({ server_configs: settingsOf(kind, options) }),
    ],
    ...deployableRoles(kind).map((role) => sectionLines(role, options)),
  ];
  return blocks.flatMap((lines) => (lines.length > 0 ? `${lines.join("\n")}\n` : [])).join("\n");
}

function settingsOf(kind: Kind, { style }: TemplateOptions): Table {
  if (kind === "dm") return { master: { "log-level": "info" }, worker: { "log-level": "info" } };
  const labels = style === "multi-dc" ? { "replication.location-labels": ["zone", "host"] } : {};
  return { pd: { "log.level": "info", ...labels }, tikv: { "log.level": "info" } };
}

function sectionLines(role: ServerRole, { style, hostsOf }: TemplateOptions): string[] {
  const { key, fields } = sections[role];
  const hosts = hostsOf?.(role) ?? (style === "local" ? ["127.0.0.1"] : exampleHosts.slice(0, replicatedRoles.includes(role) ? 3 : 1));
  const entries = hosts.flatMap((host, index) => {
    const labels = style === "multi-dc" && role === "tikv" ? { zone: `zone-${(index % 3) + 1}`, host: `host-${index + 1}` } : undefined;
    const [first, ...rest] = keyLines(
      { host, ...(labels && { config: { "server.labels": labels } }) },
      style === "full" && index === 0 ? fields : {},
    );
    return [`- ${first}`, ...indented(rest)];
  });
  return entries.length === 0 ? [] : [`${key}:`, ...indented(entries)];
}

/** The values, then the rest of `described` as comments. */
function keyLines(values: Table, described: Fields = {}): string[] {
  const others = Object.fromEntries(Object.entries(described).filter(([key]) => !(key in values)));
  return [...stringify(values).trimEnd().split("\n"), ...describe(others).map((line) => `# ${line}`)];
}

function describe(fields: Fields, indent = ""): string[] {
  return Object.entries(fields).flatMap(([key, { about, shape, isHidden, default: value = "" }]) => {
    if (isHidden) return [];
    const line = `${`${indent}${key}: ${shape.kind === "list" ? "[]" : value}`.padEnd(28)}# ${about}`;
    return [line, ...(shape.kind === "record" ? describe(shape.fields, `${indent}  `) : [])];
  });
}

function indented(lines: readonly string[]): string[] {
  return lines.map((line) => `  ${line}`);
}
