import { join } from "node:path";
import { operationErrors } from "../errors/operation-errors.ts";
import type { Plan } from "../plan/plan.ts";
import { isCoordinator } from "../plan/roles.ts";
import { saveMetaStage } from "../plan/save.ts";
import { deleteCertificatesStage, opennessOf, tlsStepsOf } from "../plan/tls.ts";
import { mustRun } from "../remote/host.ts";
import { quote } from "../remote/quote.ts";
import { flagProbeOf } from "../render/render.ts";
import { hasTlsSettings, holdsCertificate } from "../render/servers.ts";
import type { Cluster } from "../run/cluster-store.ts";
import { readJournal } from "../run/journal.ts";
import { instancesOf } from "../topology/instances.ts";
import type { Instance, Topology } from "../topology/types.ts";
import { checkDeployable } from "../topology/validate.ts";
import { carryOut, carryOutReversibly, continueOperation } from "./carry-out.ts";
import type { Command, Context } from "./command.ts";
import { onFailureFlag, transferTimeoutFlag } from "./flags.ts";
import { rendererOf, surveyHosts } from "./gather.ts";
import { reload } from "./reload.ts";
import { loadRenderInputs } from "./render-inputs.ts";
import { prepareRollout } from "./roll-out.ts";

export const tlsCommand: Command = {
  usage: "tls <cluster-name> <enable|disable>",
  about: "Switch TLS on or off with rolling restarts, or renew the certificates",
  argCount: [2, 2],
  flags: [
    { name: "pause", kind: "bool", about: "Stop while clients may use TLS or not; repeat without this flag once they have switched" },
    { name: "reload-certificate", kind: "bool", about: "With enable: issue new certificates from the same authority" },
    { name: "clean-certificate", kind: "bool", about: "With disable: delete all certificates and the authority" },
    { name: "force", kind: "bool", about: "Rewrite the files and restart even if TLS is already in that state" },
    onFailureFlag,
    transferTimeoutFlag,
  ],
  changes: true,
  // Repeating the command completes the interrupted restart, and must then go on with those that follow.
  allowsUnfinished: true,
  run: async (context) => {
    const { flags, world, isDryRun } = context;
    const verb = verbOf(context);
    const cluster = await context.cluster();
    const { name, meta } = cluster;
    const journal = await readJournal(world.disk, cluster.folder);
    if (journal !== null) {
      if (journal.identity !== context.identity) throw operationErrors.unfinished([name, journal.command]);
      await continueOperation(context, "forward");
      return isDryRun ? undefined : completeSwitch(context);
    }
    const steps = remainingSteps(context, cluster);
    const renews = flags.bool("reload-certificate");
    const restarts = steps.length > 0 || renews || flags.bool("force");
    if (steps.length > 0) await checkSwitchable(context, cluster);
    if (restarts) await context.prompts.confirm(confirmationOf(name, verb, steps.length));
    if (renews)
      await loadRenderInputs(world, { ...cluster, meta: { ...meta, topology: steps[0] ?? meta.topology } }, { isDryRun, renew: true });
    if (restarts && steps.length === 0) await reload(context, cluster, certificateHolders(meta.topology));
    await completeSwitch(context);
  },
};

function verbOf({ args, flags }: Context): "enable" | "disable" {
  const verb = args[1]?.toLowerCase();
  if (verb !== "enable" && verb !== "disable") throw operationErrors.usage([`expected enable or disable, not "${verb}"`]);
  const misplaced = verb === "enable" ? "clean-certificate" : "reload-certificate";
  if (flags.bool(misplaced)) throw operationErrors.usage([`--${misplaced} cannot be used with ${verb}`]);
  if (flags.bool("pause") && flags.bool("clean-certificate")) throw operationErrors.usage(["--pause still needs the certificates"]);
  return verb;
}

function remainingSteps(context: Context, { meta }: Cluster): Topology[] {
  return tlsStepsOf(meta.topology, verbOf(context) === "enable").slice(0, context.flags.bool("pause") ? -1 : undefined);
}

function confirmationOf(name: string, verb: "enable" | "disable", stepCount: number): string {
  if (stepCount === 0) return `Will rewrite the TLS files of the cluster ${name} and restart its instances one by one.`;
  const effect = verb === "enable" ? "Afterwards its clients need a certificate" : "Everyone who reaches a port can then control it";
  return `Will ${verb} TLS for the cluster ${name}, with ${stepCount} rolling restart${stepCount > 1 ? "s" : ""}. ${effect}.`;
}

function certificateHolders(topology: Topology): Instance[] {
  return instancesOf(topology).filter(({ role }) => holdsCertificate(role));
}

async function checkSwitchable(context: Context, cluster: Cluster): Promise<void> {
  const { kind, signal } = context;
  const instances = instancesOf(cluster.meta.topology);
  checkDeployable(instances);
  const refuse = (problem: string, verb: string) => operationErrors.cannotSwitchTls([problem, `tiup ${kind} ${verb} ${cluster.name}`]);
  const servers = instances.filter(({ role }) => hasTlsSettings(role));
  const coordinators = servers.filter(isCoordinator);
  for (const { here, stopped } of await surveyHosts(context, cluster, servers)) {
    const script = here.map((one) => `${flagProbeOf(one, "tls-transition")} || echo ${quote(one.id)}`).join("\n");
    const [outdated] = (await mustRun(context.host(cluster, here[0]), script, { signal })).split("\n");
    if (outdated) throw refuse(`the program of ${outdated} is older than Skein 0.3.0`, "upgrade");
    // Coordinators find each other by stored URLs, which each must change while a majority runs.
    const absent = coordinators.find(({ id }) => stopped.includes(id));
    if (absent !== undefined && coordinators.length > 1) throw refuse(`${absent.role} ${absent.id} is stopped`, "start");
  }
}

/** Each rolling restart is an operation of its own, so a failure rolls back only to the previous step, at which the cluster serves. */
async function completeSwitch(context: Context): Promise<void> {
  const { output, isDryRun, kind } = context;
  const verb = verbOf(context);
  let cluster = await context.cluster();
  const { name, folder } = cluster;
  const preview: Plan[] = [];
  for (const topology of remainingSteps(context, cluster)) {
    const next = { ...cluster, meta: { ...cluster.meta, topology } };
    const renderer = await rendererOf(context, next);
    const change = { instances: certificateHolders(topology), renderer, packagesOf: () => [], conclusion: [saveMetaStage(next.meta)] };
    const plan = await prepareRollout(context, cluster, change, { movesLeaders: true });
    const success = `Finished rolling restart ${3 - tlsStepsOf(topology, verb === "enable").length} of 3 of \`tiup ${kind} tls ${name} ${verb}\``;
    if (isDryRun) preview.push(plan);
    else {
      await carryOutReversibly(context, cluster, plan, { success });
      cluster = next;
    }
  }
  if (preview.length > 0) await carryOut(context, cluster, preview.flat(), { success: "" });
  else if (cluster.meta.topology.global.tls_transition) output.info(opennessOf(name, cluster.meta.topology).join());
  else if (verb === "disable") output.info(`TLS is disabled for cluster \`${name}\``);
  else output.info(`TLS is enabled for cluster \`${name}\`; clients need ca.crt, client.crt and client.pem from ${join(folder, "tls")}`);
  if (context.flags.bool("clean-certificate")) await deleteCertificates(context, cluster);
}

async function deleteCertificates(context: Context, cluster: Cluster): Promise<void> {
  const folder = join(cluster.folder, "tls");
  await context.prompts.confirm(`Will delete the certificates on all hosts and the authority in ${folder}.`);
  await carryOut(context, cluster, [deleteCertificatesStage(cluster.meta.topology)], { success: "Deleted the certificates" });
  if (!context.isDryRun) await context.world.disk.remove(folder, { recursive: true });
}
