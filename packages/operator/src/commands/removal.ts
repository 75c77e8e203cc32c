/** scale-in, prune and destroy. */
import { hostErrors } from "../errors/host-errors.ts";
import { operationErrors } from "../errors/operation-errors.ts";
import { dmApi } from "../members/dm-api.ts";
import { pdApi, storeAt } from "../members/pd-api.ts";
import { apiAddressesOf } from "../members/readiness.ts";
import { localStage, type Plan } from "../plan/plan.ts";
import { checkScaleIn, planDestroy, planPrune, planScaleIn, type Removal } from "../plan/removal.ts";
import { isMember, isStore } from "../plan/roles.ts";
import type { Cluster } from "../run/cluster-store.ts";
import { readJournal } from "../run/journal.ts";
import { instancesOf } from "../topology/instances.ts";
import { parseMeta } from "../topology/meta.ts";
import { apiTimeoutMs, type CarryOptions, carryOut } from "./carry-out.ts";
import type { Command, Context } from "./command.ts";
import { transferTimeoutFlag } from "./flags.ts";
import { findLeader, otherClusters, publicKeyOf } from "./gather.ts";
import { loadRenderInputs } from "./render-inputs.ts";
import { checkNodes, checkRoles, select } from "./selection.ts";

const forceFlag = { name: "force", kind: "bool", about: "Continue past hosts that fail or are lost for good" } as const;

export const scaleInCommand: Command = {
  usage: "scale-in <cluster-name>",
  about: "Remove instances and their data from a cluster",
  argCount: [1, 1],
  flags: [
    { name: "node", short: "N", kind: "strings", about: "The instances to remove (host:port); required" },
    forceFlag,
    transferTimeoutFlag,
  ],
  changes: true,
  run: async (context) => {
    const { flags, prompts } = context;
    if (!flags.has("node")) throw operationErrors.usage(["name the instances to remove with -N"]);
    const cluster = await context.cluster();
    const { name, meta } = cluster;
    const leaving = select(flags, meta.topology);
    checkScaleIn(meta.topology, leaving);
    if (flags.bool("force"))
      await prompts.confirmSentence(
        "--force deletes instances without waiting for their data to move. Use it only for hosts that are lost for good.",
        "Yes, I know my data might be lost.",
      );
    else if (leaving.some(isMember)) await findLeader(context, cluster);
    await prompts.confirm(
      `This operation will delete the ${leaving.map(({ id }) => id).join(",")} nodes in \`${name}\` and all their data.`,
    );
    const plan = planScaleIn(await removalOf(context, cluster), leaving, await loadRenderInputs(context.world, cluster, context));
    const next = `\nRegions are moving away. When \`display\` shows Tombstone, run \`tiup cluster prune ${name}\``;
    await remove(context, cluster, plan, {
      journalsEnd: true,
      success: `Scaled cluster \`${name}\` in successfully${leaving.some(isStore) && !flags.bool("force") ? next : ""}`,
    });
  },
};

export const pruneCommand: Command = {
  usage: "prune <cluster-name>",
  about: "Remove what is left of members that have left the cluster",
  argCount: [1, 1],
  clusterFlags: [forceFlag],
  changes: true,
  run: async (context) => {
    const cluster = await context.cluster();
    const plan = await (context.kind === "dm" ? pruneMembers : pruneStores)(context, cluster);
    await remove(context, cluster, plan, {
      journalsEnd: true,
      success: plan.length === 0 ? "Nothing to prune" : `Pruned cluster \`${cluster.name}\` successfully`,
    });
  },
};

export const destroyCommand: Command = {
  usage: "destroy <cluster-name>",
  about: "Delete a cluster and its data",
  argCount: [1, 1],
  flags: [
    forceFlag,
    { name: "retain-node-data", kind: "strings", about: "Keep the data directories of these instances or hosts" },
    { name: "retain-role-data", kind: "strings", about: "Keep the data directories of these roles" },
  ],
  changes: true,
  allowsUnfinished: true,
  run: async (context) => {
    const cluster = await withUnfinishedInstances(context);
    const [nodes, roles] = [context.flags.list("retain-node-data"), context.flags.list("retain-role-data")];
    checkRoles(context.kind, roles);
    checkNodes(
      instancesOf(cluster.meta.topology).flatMap(({ id, host }) => [id, host]),
      nodes,
    );
    await context.prompts.confirmSentence(
      `This operation will destroy the ${cluster.meta.version} cluster ${cluster.name} and its data.`,
      "Yes, I know my cluster and data will be deleted.",
    );
    const plan = planDestroy(
      await removalOf(context, cluster),
      ({ id, host, role }) => nodes.includes(id) || nodes.includes(host) || roles.includes(role),
    );
    await remove(context, cluster, plan, { success: `Destroyed cluster \`${cluster.name}\` successfully` });
  },
};

/** An unfinished deploy or scale-out has installed instances that meta.yaml does not list. */
async function withUnfinishedInstances(context: Context): Promise<Cluster> {
  const [name = ""] = context.args;
  const folder = context.clusters.folderOf(name);
  const journal = await readJournal(context.world.disk, folder);
  return journal === null ? context.cluster() : { name, folder, meta: parseMeta(context.kind, journal.metaText, "operation.json") };
}

async function pruneMembers(context: Context, cluster: Cluster): Promise<Plan> {
  const instances = instancesOf(cluster.meta.topology);
  const api = dmApi(await context.http(cluster, 3 * apiTimeoutMs), apiAddressesOf(instances, "dm-master"));
  const dead = {
    master: (await api.masters()).filter(({ alive }) => !alive),
    worker: (await api.workers()).filter(({ stage }) => stage === "offline"),
  };
  const steps = (["master", "worker"] as const).flatMap((type) =>
    dead[type]
      .filter(({ name }) => !instances.some((one) => one.role === `dm-${type}` && one.name === name))
      .map(({ name }) => ({ kind: "drop-member", type, name }) as const),
  );
  return steps.length === 0 ? [] : [localStage("Remove members that are not in the topology", ...steps)];
}

/** Includes stores that were never scaled in, such as those that an unsafe recovery removed. */
async function pruneStores(context: Context, cluster: Cluster): Promise<Plan> {
  const instances = instancesOf(cluster.meta.topology);
  const stores = await pdApi(await context.http(cluster, apiTimeoutMs), apiAddressesOf(instances, "pd")).stores();
  const gone = instances.filter(isStore).filter((one) => {
    const store = storeAt(stores, one);
    return store === undefined ? one.offline : store.state === "Tombstone";
  });
  const forget = stores.some(({ state }) => state === "Tombstone")
    ? [localStage("Remove tombstone records", { kind: "drop-tombstones" })]
    : [];
  if (gone.length === 0) return forget;
  await context.prompts.confirm(`Will destroy these nodes: [${gone.map(({ id }) => id).join(" ")}]`, "Do you confirm this action?");
  const removal = await removalOf(context, cluster);
  // The hosts of stores that a recovery removed are usually lost.
  const isForced = removal.isForced || gone.some(({ offline }) => !offline);
  return [...planPrune({ ...removal, isForced }, gone, await loadRenderInputs(context.world, cluster, context)), ...forget];
}

async function removalOf(context: Context, cluster: Cluster): Promise<Removal> {
  const others = (await otherClusters(context, cluster.name)).map(({ topology }) => topology);
  return { ...cluster, others, publicKey: await publicKeyOf(context, cluster), isForced: context.flags.bool("force") };
}

function remove(context: Context, cluster: Cluster, plan: Plan, options: CarryOptions): Promise<void> {
  return carryOut(context, cluster, plan, options).catch((error: unknown) => {
    if (!hostErrors.unreachable.is(error)) throw error;
    throw error.with({ workaround: `${error.workaround} If the host is lost for good, repeat the command with --force.` });
  });
}
