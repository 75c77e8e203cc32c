/** Plans for start, stop, restart, enable and disable. Instances are given in start order. */

import { exportersOf, instancesOf } from "../topology/instances.ts";
import type { Instance, Topology } from "../topology/types.ts";
import { groupsOf, jobOn, jobsByHost, type Stage } from "./plan.ts";
import { planRegistration } from "./registration.ts";
import { isMonitor, rolesIn } from "./roles.ts";
import { controlUnits, enableUnits, startUnits, systemdOf } from "./systemd.ts";

/** Without `hasMajority`, too few coordinators will run for any server to become ready, so only monitors are awaited. */
export function planStart(topology: Topology, instances: readonly Instance[], hasMajority = true): Stage[] {
  const hosts = new Set(instances.map(({ host }) => host));
  const exporters = exportersOf(topology).filter(({ host }) => hosts.has(host));
  const stages = tiersOf([...instances, ...exporters]).flatMap((tier): Stage[] => [
    {
      title: `Start ${rolesIn(tier)}`,
      jobs: jobsByHost(tier, (here) => ({ steps: [startUnits(systemdOf(topology), here)] })),
      tolerates: "dead-hosts",
    },
    // A stage of its own: a coordinator becomes ready only after others have started, whatever --concurrency is.
    {
      title: `Wait for ${rolesIn(tier)}`,
      jobs: tier
        .filter((one) => (hasMajority || isMonitor(one)) && !one.offline)
        .map((one) => jobOn(one, [{ kind: "await-ready", id: one.id }])),
      tolerates: "dead-hosts",
    },
  ]);
  return [...stages, ...planRegistration(topology, instances)];
}

export function planStop(topology: Topology, instances: readonly Instance[]): Stage[] {
  return tiersOf(withOwnExporters(topology, instances))
    .reverse()
    .map((tier) => ({
      title: `Stop ${rolesIn(tier)}`,
      jobs: jobsByHost(tier, (here) => ({ steps: [controlUnits(systemdOf(topology), "stop", here)] })),
      tolerates: "dead-hosts",
    }));
}

export function planRestart(topology: Topology, instances: readonly Instance[], hasMajority: boolean): Stage[] {
  const stages = [...planStop(topology, instances), ...planStart(topology, instances, hasMajority)];
  return stages.map((stage) => ({ ...stage, followsAtOnce: true }));
}

export function planBoot(topology: Topology, instances: readonly Instance[], isEnabled: boolean): Stage[] {
  const systemd = systemdOf(topology);
  const jobs = jobsByHost(withOwnExporters(topology, instances), (here) => ({
    steps: [isEnabled ? enableUnits(systemd, here) : controlUnits(systemd, "disable", here)],
  }));
  return [{ title: `${isEnabled ? "Enable" : "Disable"} start at boot`, jobs }];
}

/** Adds the exporters of the hosts that have no other instances. */
export function withOwnExporters(topology: Topology, instances: readonly Instance[]): Instance[] {
  const ids = new Set(instances.map(({ id }) => id));
  const shared = new Set(
    instancesOf(topology)
      .filter(({ id }) => !ids.has(id))
      .map(({ host }) => host),
  );
  return [...instances, ...exportersOf(topology).filter(({ id, host }) => !shared.has(host) && !ids.has(id))];
}

/** Groups that start together: one for each role, with the monitors in the last one. */
export function tiersOf(instances: readonly Instance[]): (readonly Instance[])[] {
  const last = instances.findLast((instance) => !isMonitor(instance))?.role;
  return groupsOf(instances, (instance) => (isMonitor(instance) ? last : instance.role));
}
