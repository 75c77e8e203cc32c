/** meta.yaml, in the form that TiUP reads and writes. */
import { openYaml } from "@skein/base";
import { stringify } from "yaml";
import { topologyErrors } from "../errors/topology-errors.ts";
import { completeTopology } from "./defaults.ts";
import { record, required, text } from "./field.ts";
import { fileFields, sections } from "./fields.ts";
import { isLoopbackOnly } from "./instances.ts";
import { Problems, reportingAs } from "./problems.ts";
import { readFields } from "./read-fields.ts";
import type { Kind, Meta, Table, Topology } from "./types.ts";

const versionKeys = { dm: "dm_version", cluster: "tidb_version" } as const;

export function parseMeta(kind: Kind, yaml: string, file: string): Meta {
  const fields = {
    user: text("Deploy user"),
    [versionKeys[kind]]: required(text("Version")),
    topology: required(record("Topology", fileFields(kind))),
  };
  return reportingAs(topologyErrors.damagedMeta, () => {
    const problems = new Problems(openYaml(yaml, file));
    const content = readFields({ problems, isLenient: true }, fields, problems.document.value, "");
    problems.throwIfAny();
    const topology = withStatedTrust(completeTopology(kind, content.topology as Table));
    return { user: (content.user ?? topology.global.user) as string, version: content[versionKeys[kind]] as string, topology };
  });
}

/** Before version 0.3.0, a cluster without TLS served everyone without saying so. Its members could not work together otherwise. */
function withStatedTrust(topology: Topology): Topology {
  const { global } = topology;
  return global.enable_tls || isLoopbackOnly(topology) ? topology : { ...topology, global: { ...global, trusted_network: true } };
}

export function formatMeta({ user, version, topology }: Meta): string {
  return formatYaml({ user, [versionKeys[topology.kind]]: version, topology: contentOf(topology) });
}

export function formatTopology(topology: Topology): string {
  return formatYaml(contentOf(topology));
}

/** Quotes what a YAML 1.1 reader would not take for text, such as `on` and `0123`. */
export function formatYaml(value: unknown): string {
  return stringify(value, { indent: 4, lineWidth: 0, aliasDuplicateObjects: false, compat: "yaml-1.1" });
}

function contentOf({ global, monitored, server_configs, component_versions, component_sources, servers, unknown }: Topology): Table {
  const lists = [...Map.groupBy(servers, ({ role }) => sections[role].key)].map(([key, all]) => [
    key,
    all.map(({ spec }) => compact(spec)),
  ]);
  const settings = { global: compact(global), monitored, server_configs: compact(server_configs), component_versions, component_sources };
  return { ...compact(settings), ...Object.fromEntries(lists), ...unknown };
}

/** Leaves out the keys that are false or empty, which is their default. */
function compact(table: object): Table {
  const isEmpty = (value: unknown) => value === false || (typeof value === "object" && Object.keys(value ?? {}).length === 0);
  return Object.fromEntries(Object.entries(table).filter(([, value]) => !isEmpty(value)));
}
