import { forced } from "../plan/plan.ts";
import { writeFilesStage } from "../plan/refresh.ts";
import { withOwnExporters } from "../plan/services.ts";
import type { Cluster } from "../run/cluster-store.ts";
import type { Instance } from "../topology/types.ts";
import { carryOut } from "./carry-out.ts";
import type { Command, Context } from "./command.ts";
import { ignoreConfigCheckFlag } from "./flags.ts";
import { rendererOf } from "./gather.ts";
import { hookFlags, rollFlags, rollOut } from "./roll-out.ts";
import { describeSelection, select, selectionFlags } from "./selection.ts";

export const reloadCommand: Command = {
  usage: "reload <cluster-name>",
  about: "Apply the stored configuration and restart instances one by one",
  argCount: [1, 1],
  flags: [...selectionFlags, ...rollFlags, ignoreConfigCheckFlag, { name: "skip-restart", kind: "bool", about: "Only write the files" }],
  clusterFlags: hookFlags("restart"),
  changes: true,
  run: async (context) => {
    const { flags } = context;
    const cluster = await context.cluster();
    const selected = select(flags, cluster.meta.topology);
    const how = flags.bool("skip-restart") ? "without restarting" : "with a rolling restart";
    await context.prompts.confirm(`Will reload the cluster ${cluster.name} ${how}, ${describeSelection(flags)}.`);
    await reload(context, cluster, selected);
  },
};

/** Leaves the files of other instances alone, so that a setting can be tried on a few instances first. */
export async function reload(context: Context, cluster: Cluster, selected: readonly Instance[]): Promise<void> {
  const { topology } = cluster.meta;
  const instances = withOwnExporters(topology, selected);
  const renderer = await rendererOf(context, cluster);
  const success = `Reloaded cluster \`${cluster.name}\` successfully`;
  if (!context.flags.bool("skip-restart"))
    return rollOut(context, cluster, { instances, renderer, packagesOf: () => [], conclusion: [] }, success);
  const plan = [writeFilesStage(topology, renderer, instances)];
  await carryOut(context, cluster, context.flags.bool("force") ? forced(plan) : plan, { success });
}
