import { type ConfigDocument, joinPath, previewValue } from "@skein/base";
import { topologyErrors } from "../errors/topology-errors.ts";
import type { Fields } from "./field.ts";
import { globalFields, monitoredFields, rolesOf, sections } from "./fields.ts";
import { idOf } from "./instances.ts";
import { Problems, reportingAs } from "./problems.ts";
import type { Server, Table, Topology } from "./types.ts";

/** Refuses the changes that a reload could not apply. `document` is the text of `after`. */
export function checkImmutable(before: Topology, after: Topology, document: ConfigDocument): void {
  const problems = new Problems(document);
  compareFields(problems, "global", globalFields, before.global, after.global);
  if (before.monitored && after.monitored) compareFields(problems, "monitored", monitoredFields, before.monitored, after.monitored);
  else if (before.monitored !== after.monitored) problems.add("monitored", after.monitored ? "was added" : "was removed");
  for (const role of rolesOf(before.kind)) {
    const { key, fields } = sections[role];
    const serversOf = ({ servers }: Topology) => servers.filter((server) => server.role === role);
    const unmatched = new Map(serversOf(before).map((server) => [idOf(server), server]));
    const take = (id: string | undefined): Server | undefined => {
      const server = unmatched.get(id ?? "");
      unmatched.delete(id ?? "");
      return server;
    };
    const pairs = serversOf(after).map((server) => ({ server, same: take(idOf(server)) }));
    for (const [index, { server, same }] of pairs.entries()) {
      // A new id together with a missing one is a changed host or port.
      const old = same ?? take(unmatched.keys().next().value);
      if (old === undefined) problems.add(joinPath(key, index), `${idOf(server)} was added`);
      else compareFields(problems, joinPath(key, index), fields, old.spec, server.spec);
    }
    for (const id of unmatched.keys()) problems.add(key, `${id} was removed`);
  }
  reportingAs(topologyErrors.immutable, () => problems.throwIfAny());
}

function compareFields(problems: Problems, path: string, fields: Fields, before: object, after: object): void {
  for (const [key, field] of Object.entries(fields)) {
    const [old, now] = [before, after].map((side) => (side as Table)[key] || undefined);
    const shown = (value: unknown) => (value === undefined ? "unset" : previewValue(value));
    if (!field.isEditable && old !== now) problems.add(joinPath(path, key), `changed from ${shown(old)} to ${shown(now)}`);
  }
}
