import { join } from "node:path";
import { operationErrors } from "../errors/operation-errors.ts";
import { topologyErrors } from "../errors/topology-errors.ts";
import { deleteCertificatesStage, planTlsSwitch, withTls } from "../plan/tls.ts";
import type { Cluster } from "../run/cluster-store.ts";
import { instancesOf } from "../topology/instances.ts";
import { checkDeployable } from "../topology/validate.ts";
import { carryOut, carryOutReversibly } from "./carry-out.ts";
import type { Command, Context } from "./command.ts";
import { rendererOf, surveyHosts } from "./gather.ts";
import { reload } from "./reload.ts";
import { loadRenderInputs } from "./render-inputs.ts";

export const tlsCommand: Command = {
  usage: "tls <cluster-name> <enable|disable>",
  about: "Switch TLS between members on or off, or renew the certificates",
  kinds: ["cluster"],
  argCount: [2, 2],
  flags: [
    { name: "reload-certificate", kind: "bool", about: "With enable: issue new certificates from the same authority" },
    { name: "clean-certificate", kind: "bool", about: "With disable: delete all certificates and the authority" },
    { name: "force", kind: "bool", about: "Rewrite the files and restart even if TLS is already in that state" },
  ],
  changes: true,
  run: async (context) => {
    const { flags } = context;
    const verb = context.args[1]?.toLowerCase();
    if (verb !== "enable" && verb !== "disable") throw operationErrors.usage([`expected enable or disable, not "${verb}"`]);
    const isEnabled = verb === "enable";
    const misplaced = isEnabled ? "clean-certificate" : "reload-certificate";
    if (flags.bool(misplaced)) throw operationErrors.usage([`--${misplaced} cannot be used with ${verb}`]);
    const stored = await context.cluster();
    const cluster = { ...stored, meta: { ...stored.meta, topology: withTls(stored.meta.topology, isEnabled) } };
    const isChange = isEnabled !== (stored.meta.topology.global.enable_tls === true);
    if (isChange) checkSwitchable(cluster);
    if (isChange || flags.bool("force")) await switchTls(context, cluster, verb);
    else if (flags.bool("reload-certificate")) await renew(context, cluster);
    else context.output.info(`TLS is already ${verb}d for cluster \`${cluster.name}\``);
    if (flags.bool("clean-certificate")) await deleteCertificates(context, cluster);
  },
};

/** Placement drivers find each other by stored URLs, which only a majority can change. */
function checkSwitchable({ meta }: Cluster): void {
  const instances = instancesOf(meta.topology);
  checkDeployable(instances);
  const count = instances.filter(({ role }) => role === "pd").length;
  if (count > 1) throw topologyErrors.severalPds([String(count)]);
}

async function switchTls(context: Context, cluster: Cluster, verb: string): Promise<void> {
  const { world, isDryRun, flags } = context;
  await context.prompts.confirm(`Will stop the cluster ${cluster.name}, ${verb} TLS and start it again. Its clients must switch too.`);
  await surveyHosts(context, cluster, instancesOf(cluster.meta.topology));
  if (flags.bool("reload-certificate")) await loadRenderInputs(world, cluster, { isDryRun, renew: true });
  const clients = verb === "enable" ? `; clients need ca.crt, client.crt and client.pem from ${join(cluster.folder, "tls")}` : "";
  const plan = planTlsSwitch(cluster.meta, await rendererOf(context, cluster));
  await carryOutReversibly(context, cluster, plan, { success: `TLS is ${verb}d for cluster \`${cluster.name}\`${clients}` });
}

async function renew(context: Context, cluster: Cluster): Promise<void> {
  await context.prompts.confirm(`Will issue new certificates for the cluster ${cluster.name} and restart its instances one by one.`);
  const { certificates } = await loadRenderInputs(context.world, cluster, { isDryRun: context.isDryRun, renew: true });
  const holders = instancesOf(cluster.meta.topology).filter(({ id }) => certificates.has(id));
  await reload(context, cluster, holders);
}

async function deleteCertificates(context: Context, cluster: Cluster): Promise<void> {
  const folder = join(cluster.folder, "tls");
  await context.prompts.confirm(`Will delete the certificates on all hosts and the authority in ${folder}.`);
  await carryOut(context, cluster, [deleteCertificatesStage(cluster.meta.topology)], { success: "Deleted the certificates" });
  if (!context.isDryRun) await context.world.disk.remove(folder, { recursive: true });
}
