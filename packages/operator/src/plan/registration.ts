import { instancesOf } from "../topology/instances.ts";
import type { Instance, Topology } from "../topology/types.ts";
import type { Stage, Step } from "./plan.ts";

const registeredRoles = ["prometheus", "grafana", "alertmanager"];

/** Tools find a region store's monitoring under `/topology` in the placement driver. The cluster itself works without these keys. */
export function planRegistration(topology: Topology, changed: readonly Instance[]): Stage[] {
  const roles = registeredRoles.filter((role) => changed.some((one) => one.role === role));
  if (topology.kind === "dm" || roles.length === 0) return [];
  const all = instancesOf(topology);
  const steps = roles.map((role): Step => {
    const first = all.find((one) => one.role === role);
    const value = first === undefined ? null : JSON.stringify({ ip: first.host, port: first.port, deploy_path: first.deployDir });
    return { kind: "set-key", key: `/topology/${role}`, value };
  });
  return [{ title: "Register monitoring", jobs: [{ label: "pd", steps }], tolerates: "failures" }];
}
