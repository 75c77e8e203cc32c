import { quote } from "../remote/quote.ts";
import type { Renderer } from "../render/render.ts";
import { scriptPathOf } from "../render/unit.ts";
import { instancesOf } from "../topology/instances.ts";
import type { Instance, Topology } from "../topology/types.ts";
import { checkConfig, writeFiles } from "./files.ts";
import { jobOn, jobsByHost, type Stage, shell } from "./plan.ts";
import { planRegistration } from "./registration.ts";
import { isCoordinator, isMonitor } from "./roles.ts";
import { controlUnits, ownsUnit, systemdOf } from "./systemd.ts";

/** Restarts nothing. */
export function writeFilesStage(topology: Topology, renderer: Renderer, instances: readonly Instance[]): Stage {
  const jobs = jobsByHost(instances, (here) => ({ steps: here.flatMap((one) => writeFiles(systemdOf(topology), renderer, one)) }));
  return { title: "Write configuration files", jobs };
}

/** After `changed` joined or left: updates the files that list them. A host that misses this catches up at the next reload. */
export function planRefresh(topology: Topology, renderer: Renderer, changed: readonly Instance[]): Stage[] {
  const systemd = systemdOf(topology);
  const all = instancesOf(topology);
  const hasNewDatasource = changed.some(({ role }) => role === "prometheus");
  const jobs = all.flatMap((one) => {
    const unit = quote(one.unit);
    const reload = `if ${ownsUnit(systemd, one)} && ${systemd.query} -q is-active ${unit}; then ${systemd.control} reload ${unit}; fi`;
    if (one.role === "prometheus") return jobOn(one, [shell(`reload ${unit} if running`, reload)]);
    // It reads its peers and certificates only when it starts, and must match what Prometheus now expects of it.
    if (one.role === "alertmanager") return jobOn(one, [...checkConfig(one), controlUnits(systemd, "try-restart", [one])]);
    return one.role === "grafana" && hasNewDatasource ? jobOn(one, [controlUnits(systemd, "try-restart", [one])]) : [];
  });
  // A server's addresses are all in its run script. Settings that no reload has tried could keep every server from starting again.
  const listing: Renderer = {
    ...renderer,
    files: (one) => renderer.files(one).filter(({ path }) => isMonitor(one) || path === scriptPathOf(one)),
  };
  return [
    { ...writeFilesStage(topology, listing, changed.some(isCoordinator) ? all : all.filter(isMonitor)), tolerates: "failures" },
    { title: "Reload monitoring", jobs, tolerates: "failures" },
    ...planRegistration(topology, changed),
  ];
}

/** Rewrites the monitors' files and restarts those that run. */
export function planMonitorRestart(
  topology: Topology,
  renderer: Renderer,
  monitors: readonly Instance[],
  stopped: readonly string[],
): Stage[] {
  const jobs = monitors
    .filter(({ id }) => !stopped.includes(id))
    .map((one) => jobOn(one, [controlUnits(systemdOf(topology), "try-restart", [one]), { kind: "await-ready", id: one.id }]));
  return [writeFilesStage(topology, renderer, monitors), { title: "Restart monitoring", jobs }];
}
