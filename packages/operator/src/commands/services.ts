/** start, stop, restart, enable and disable. */
import { operationErrors } from "../errors/operation-errors.ts";
import { whyNotResponding } from "../members/readiness.ts";
import type { Plan } from "../plan/plan.ts";
import { isCoordinator, isMonitor, majorityOf } from "../plan/roles.ts";
import { planBoot, planRestart, planStart, planStop } from "../plan/services.ts";
import type { Cluster } from "../run/cluster-store.ts";
import { instancesOf } from "../topology/instances.ts";
import type { Instance } from "../topology/types.ts";
import { apiTimeoutMs, carryOut } from "./carry-out.ts";
import type { Command, Context } from "./command.ts";
import { initializeRoot, withOpenRootAdvice } from "./initialize-root.ts";
import { describeSelection, select, selectionFlags } from "./selection.ts";

type Planner = (context: Context, cluster: Cluster, selected: readonly Instance[]) => Plan | Promise<Plan>;

const plainStart = serviceCommand("start", "Started", "Start a cluster", async (context, cluster, selected) =>
  planStart(cluster.meta.topology, selected, await willHaveMajority(context, cluster, selected)),
);

export const startCommand: Command = {
  ...plainStart,
  clusterFlags: [{ name: "init", kind: "bool", about: "Give the SQL user root a random password if it has none, as a first start does" }],
  run: async (context) => {
    const cluster = await context.cluster();
    const selected = select(context.flags, cluster.meta.topology);
    if (context.flags.bool("init") && !selected.some(({ role }) => role === "tidb"))
      throw operationErrors.usage(["--init sets the SQL password of root, but no tidb server would be started"]);
    await plainStart.run?.(context).catch((error: unknown) => {
      throw context.flags.bool("init") ? withOpenRootAdvice(error) : error;
    });
    await initializeRoot(context, cluster, selected);
  },
};

export const stopCommand = serviceCommand("stop", "Stopped", "Stop a cluster", async ({ prompts, flags }, cluster, selected) => {
  await prompts.confirm(`Will stop the cluster ${cluster.name} with ${describeSelection(flags)}.`);
  return planStop(cluster.meta.topology, selected);
});

export const restartCommand = serviceCommand(
  "restart",
  "Restarted",
  "Stop a cluster, then start it",
  async (context, cluster, selected) => {
    await context.prompts.confirm(
      `Will restart the cluster ${cluster.name} with ${describeSelection(context.flags)}.\n` +
        "These instances will be unavailable at the same time; `reload` restarts them one by one.",
    );
    return planRestart(cluster.meta.topology, selected, await willHaveMajority(context, cluster, selected));
  },
);

export const enableCommand = serviceCommand("enable", "Enabled", "Start a cluster's services at boot", (_, { meta }, selected) =>
  planBoot(meta.topology, selected, true),
);

export const disableCommand = serviceCommand("disable", "Disabled", "Do not start a cluster's services at boot", (_, { meta }, selected) =>
  planBoot(meta.topology, selected, false),
);

function serviceCommand(verb: string, done: string, about: string, planner: Planner): Command {
  return {
    usage: `${verb} <cluster-name>`,
    about,
    argCount: [1, 1],
    flags: selectionFlags,
    changes: true,
    allowsUnfinished: true,
    run: async (context) => {
      const cluster = await context.cluster();
      const plan = await planner(context, cluster, select(context.flags, cluster.meta.topology));
      await carryOut(context, cluster, plan, { success: `${done} cluster \`${cluster.name}\` successfully` });
    },
  };
}

async function willHaveMajority(context: Context, cluster: Cluster, selected: readonly Instance[]): Promise<boolean> {
  const coordinators = instancesOf(cluster.meta.topology).filter(isCoordinator);
  const others = coordinators.filter(({ id }) => !selected.some((one) => one.id === id));
  const http = await context.http(cluster, apiTimeoutMs);
  const down = (await Promise.all(others.map((other) => whyNotResponding(http, other)))).filter((reason) => reason !== null);
  if (coordinators.length - down.length >= majorityOf(coordinators.length) || selected.every(isMonitor)) return true;
  const role = context.kind === "dm" ? "dm-master" : "pd";
  context.output.warn(
    `Warning: readiness is not checked, because it needs a majority of the ${role} servers and ${down.length} of ${coordinators.length} do not respond.`,
  );
  return false;
}
