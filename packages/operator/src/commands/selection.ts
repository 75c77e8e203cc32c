import type { Flag } from "@skein/base";
import { operationErrors } from "../errors/operation-errors.ts";
import { rolesOf } from "../topology/fields.ts";
import { instancesOf } from "../topology/instances.ts";
import type { Instance, Kind, Topology } from "../topology/types.ts";
import type { Flags } from "./command.ts";

export const selectionFlags: readonly Flag[] = [
  { name: "node", short: "N", kind: "strings", about: "Only these instances (host:port)" },
  { name: "role", short: "R", kind: "strings", about: "Only instances with these roles" },
];

/** The instances that match both `-N` and `-R`, in start order. A mistyped or empty selection is an error. */
export function select(flags: Flags, topology: Topology, options: { readonly acceptsHosts?: boolean } = {}): Instance[] {
  const [nodes, roles] = [flags.list("node"), flags.list("role")];
  const all = instancesOf(topology);
  const namesOf = ({ id, host, manageHost }: Instance) => (options.acceptsHosts ? [id, host, manageHost] : [id]);
  checkRoles(topology.kind, roles);
  checkNodes(all.flatMap(namesOf), nodes);
  // `-N "$UNSET"` must not mean the whole cluster.
  const selected = all.filter(
    (one) => (!flags.has("node") || namesOf(one).some((name) => nodes.includes(name))) && (!flags.has("role") || roles.includes(one.role)),
  );
  if (selected.length === 0) throw operationErrors.nothingSelected([roles.join(","), nodes.join(",")]);
  return selected;
}

export function checkRoles(kind: Kind, roles: readonly string[]): void {
  const known: readonly string[] = rolesOf(kind);
  for (const role of roles) if (!known.includes(role)) throw operationErrors.unknownRole([role, known.join(", ")]);
}

export function checkNodes(known: readonly string[], nodes: readonly string[]): void {
  for (const node of nodes) if (!known.includes(node)) throw operationErrors.unknownNode([node]);
}

/** For prompts. */
export function describeSelection(flags: Flags): string {
  return `nodes: ${flags.list("node").join(",") || "all"}, roles: ${flags.list("role").join(",") || "all"}`;
}
