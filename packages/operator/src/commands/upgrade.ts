import type { Flag } from "@skein/base";
import { operationErrors } from "../errors/operation-errors.ts";
import { compareVersions, normalizeVersion } from "../home/version.ts";
import { groupsOf } from "../plan/plan.ts";
import { saveMetaStage } from "../plan/save.ts";
import { opennessOf } from "../plan/tls.ts";
import { withFields } from "../topology/change.ts";
import { exportersOf, instancesOf, isExporter, versionOf } from "../topology/instances.ts";
import type { Topology } from "../topology/types.ts";
import type { Command, Flags } from "./command.ts";
import { ignoreConfigCheckFlag } from "./flags.ts";
import { checkMirror, fetchPackages, rendererOf } from "./gather.ts";
import { hookFlags, offlineFlag, rollFlags, rollOut } from "./roll-out.ts";

const pinnableRoles = ["pd", "tikv", "alertmanager", "node_exporter", "blackbox_exporter"] as const;
const pinFlagOf = (role: string) => `${role.replace("_", "-")}-version`;

export const upgradeCommand: Command = {
  usage: "upgrade <cluster-name> <version>",
  about: "Upgrade a cluster, restarting instances one by one",
  argCount: [2, 2],
  flags: [
    ...rollFlags,
    offlineFlag,
    ignoreConfigCheckFlag,
    { name: "ignore-version-check", kind: "bool", about: "Allow an older version" },
  ],
  clusterFlags: [
    ...hookFlags("upgrade"),
    { name: "restart-timeout", kind: "string", about: "Pause after each restart, such as 30s" },
    ...pinnableRoles.map((role): Flag => ({ name: pinFlagOf(role), kind: "string", about: `Pin ${role} to this version` })),
  ],
  changes: true,
  run: async (context) => {
    const cluster = await context.cluster();
    const { name, meta: before } = cluster;
    const instances = [...instancesOf(before.topology), ...exportersOf(before.topology)];
    const patched = instances.filter((one) => one.patched).map(({ id }) => id);
    const topology = withPins(withFields(before.topology, patched, { patched: false }), context.flags);
    const asked = { ...before, topology, version: normalizeVersion(context.args[1] ?? "") };
    const meta = { ...asked, version: await checkMirror(context, asked, instances) };
    if (compareVersions(meta.version, before.version) < 0 && !context.flags.bool("ignore-version-check"))
      throw operationErrors.downgrade([meta.version, before.version]);
    await context.prompts.confirm(
      [
        `This operation will upgrade the cluster ${name} from ${before.version} to ${meta.version}:`,
        ...groupsOf(instances, ({ role }) => role).map(([one]) => `  ${one.role} to ${versionOf(meta, one) || "its newest version"}`),
        ...(patched.length > 0 ? [`This replaces the patches on ${patched.join(", ")}.`] : []),
      ].join("\n"),
    );
    const change = {
      instances,
      packagesOf: await fetchPackages(context, meta, instances),
      renderer: await rendererOf(context, { ...cluster, meta }),
      conclusion: [saveMetaStage(meta, { kind: "drop-patches" })],
    };
    await rollOut(context, cluster, change, [`Upgraded cluster \`${name}\` successfully`, ...opennessOf(name, topology)].join("\n"));
  },
};

function withPins(topology: Topology, flags: Flags): Topology {
  let { monitored, component_versions } = topology;
  for (const role of pinnableRoles.filter((each) => flags.has(pinFlagOf(each)))) {
    const version = normalizeVersion(flags.text(pinFlagOf(role)));
    if (isExporter(role)) monitored &&= { ...monitored, [`${role}_version`]: version };
    else component_versions = { ...component_versions, [role]: version };
  }
  return { ...topology, component_versions, ...(monitored && { monitored }) };
}
