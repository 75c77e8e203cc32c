import { instancesOf } from "../topology/instances.ts";
import type { Topology } from "../topology/types.ts";
import { authorizeKey, revokeKey } from "./accounts.ts";
import { jobsByHost, localStage, type Plan, shell, targetOf } from "./plan.ts";
import { systemdOf } from "./systemd.ts";

/** The old key stays valid until the new one has logged in to every host, so no failure locks the operator out. */
export function planKeyRotation(topology: Topology, oldKey: string, newKey: string): Plan {
  const all = instancesOf(topology);
  const authorize = { steps: [authorizeKey(topology, newKey, systemdOf(topology).sudo)], undo: [revokeKey(topology, newKey)] };
  const logIn = shell("log in with the new key", "true");
  return [
    { title: "Authorize the new key", jobs: jobsByHost(all, () => authorize), undoIsCleanup: true },
    {
      title: "Try the new key",
      jobs: jobsByHost(all, ([first]) => ({ target: { ...targetOf(first), usesNextKey: true }, steps: [logIn] })),
    },
    localStage("Switch to the new key", { kind: "switch-key" }),
    { title: "Revoke the old key", jobs: jobsByHost(all, () => ({ steps: [revokeKey(topology, oldKey)] })) },
  ];
}
