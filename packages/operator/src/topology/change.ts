/** Changed copies of a topology. */
import { archAliases } from "./fields.ts";
import { idOf } from "./instances.ts";
import type { Spec, Topology } from "./types.ts";

export function withoutInstances(topology: Topology, ids: Iterable<string>): Topology {
  const removed = new Set(ids);
  return { ...topology, servers: topology.servers.filter((server) => !removed.has(idOf(server))) };
}

export function withFields(topology: Topology, ids: Iterable<string>, fields: Partial<Spec>): Topology {
  const chosen = new Set(ids);
  const servers = topology.servers.map((server) =>
    chosen.has(idOf(server)) ? { ...server, spec: { ...server.spec, ...fields } } : server,
  );
  return { ...topology, servers };
}

/** Fills in `os` and `arch` from the output of `uname`, by manage host. */
export function withPlatforms(
  topology: Topology,
  platforms: ReadonlyMap<string, { readonly os: string; readonly arch: string }>,
): Topology {
  const servers = topology.servers.map(({ role, spec }) => {
    const found = platforms.get(spec.manage_host ?? spec.host);
    if (found === undefined) return { role, spec };
    return { role, spec: { ...spec, arch: spec.arch ?? archAliases[found.arch] ?? found.arch, os: spec.os ?? found.os.toLowerCase() } };
  });
  return { ...topology, servers };
}
