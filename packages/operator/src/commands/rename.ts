import { dirname } from "node:path";
import { topologyErrors } from "../errors/topology-errors.ts";
import { exists } from "../home/files.ts";
import type { Plan } from "../plan/plan.ts";
import { planMonitorRestart } from "../plan/refresh.ts";
import type { Cluster } from "../run/cluster-store.ts";
import { instancesOf } from "../topology/instances.ts";
import { carryOut } from "./carry-out.ts";
import type { Command, Context } from "./command.ts";
import { rendererOf, surveyHosts } from "./gather.ts";

export const renameCommand: Command = {
  usage: "rename <old-cluster-name> <new-cluster-name>",
  about: "Rename a cluster and restart its Prometheus and Grafana",
  argCount: [2, 2],
  flags: [{ name: "force", kind: "bool", about: "Skip monitoring hosts that do not answer" }],
  changes: true,
  run: async (context) => {
    const { disk } = context.world;
    const cluster = await context.cluster();
    const [, name = ""] = context.args;
    const folder = context.clusters.folderOf(name);
    if (name !== cluster.name) await context.lock(name);
    if (await exists(disk, folder)) throw topologyErrors.nameTaken([name, folder]);
    await context.prompts.confirm(`Will rename the cluster ${cluster.name} to ${name}.`);
    // The folder moves last, so that the same command can be repeated after a failure.
    await carryOut(context, cluster, await planRelabel(context, cluster, name), { success: `Moving ${cluster.folder} to ${folder}` });
    if (context.isDryRun) return;
    await disk.rename(cluster.folder, folder);
    await disk.syncFolder(dirname(folder));
    context.output.info(`Renamed cluster \`${cluster.name}\` to \`${name}\` successfully`);
  },
};

/** Only Prometheus and Grafana know the cluster's name. */
async function planRelabel(context: Context, cluster: Cluster, name: string): Promise<Plan> {
  const { topology } = cluster.meta;
  const monitors = instancesOf(topology).filter(({ role }) => role === "prometheus" || role === "grafana");
  const hosts = await surveyHosts(context, cluster, monitors);
  const reachable = hosts.flatMap(({ here }) => here);
  const stopped = hosts.flatMap((host) => host.stopped);
  return planMonitorRestart(topology, await rendererOf(context, { ...cluster, name }), reachable, stopped);
}
