import { operationErrors } from "../errors/operation-errors.ts";
import { compareVersions, normalizeVersion } from "../home/version.ts";
import { planDeploy } from "../plan/install.ts";
import type { Stage } from "../plan/plan.ts";
import { instancesOf } from "../topology/instances.ts";
import { parseTopology } from "../topology/parse.ts";
import type { Topology } from "../topology/types.ts";
import { chosenClient } from "./access.ts";
import { carryOutReversibly } from "./carry-out.ts";
import type { Command, Context } from "./command.ts";
import { readUserFile } from "./gather.ts";
import { markRootAsNew } from "./initialize-root.ts";
import { type InstallOptions, installFlags, noLabelsFlag, prepareInstallation } from "./installation.ts";

export const deployCommand: Command = {
  usage: "deploy <cluster-name> <version> <topology.yaml>",
  about: "Install a cluster on its hosts, without starting it",
  argCount: [3, 3],
  flags: installFlags,
  clusterFlags: [noLabelsFlag],
  changes: true,
  run: async (context) => {
    const [name = "", version = "", file = ""] = context.args;
    const topology = parseTopology(context.kind, await readUserFile(context, file), file, {
      checkLabels: !context.flags.bool("no-labels"),
    });
    await deploy(context, { name, version, topology });
  },
};

export interface Deployment extends InstallOptions {
  readonly name: string;
  readonly version: string;
  readonly topology: Topology;
  /** They run before the installation. */
  readonly firstStages?: readonly Stage[];
  /** They run after the installation, before the cluster is saved. */
  readonly extraStages?: readonly Stage[];
}

/** The caller holds the cluster's lock. */
export async function deploy(context: Context, deployment: Deployment): Promise<void> {
  const {
    name,
    account,
    topology: { global },
  } = deployment;
  const version = normalizeVersion(deployment.version);
  if (context.kind === "dm" && compareVersions(version, "v2.0.0-rc.2") < 0)
    throw operationErrors.usage(["DM versions before v2.0 cannot be deployed"]);
  if (await context.clusters.exists(name)) throw operationErrors.nameTaken([name]);
  const ssh_type = (context.flags.has("ssh") && chosenClient(context)) || global.ssh_type;
  const topology = { ...deployment.topology, global: { ...global, ssh_type } };
  const draft = { name, folder: context.clusters.folderOf(name), meta: { user: global.user, version, topology } };
  const installation = await prepareInstallation(context, draft, instancesOf(topology), deployment);
  const plan = [...(deployment.firstStages ?? []), ...planDeploy(installation, deployment.extraStages)];
  await markRootAsNew(context, draft);
  await carryOutReversibly(context, { ...draft, meta: installation.meta }, plan, {
    account,
    success: `Deployed cluster \`${name}\` successfully; start it with \`tiup ${context.kind} start ${name}\``,
  });
}
