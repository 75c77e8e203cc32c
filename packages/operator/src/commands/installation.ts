/** The checks and the confirmation that deploy and scale-out share. */
import type { Flag } from "@skein/base";
import { operationErrors } from "../errors/operation-errors.ts";
import type { Package } from "../plan/files.ts";
import type { Installation } from "../plan/install.ts";
import { hostKeyOf } from "../plan/plan.ts";
import { withOwnExporters } from "../plan/services.ts";
import { joinObstaclesOf, obstaclesOf, type Replaces } from "../plan/survey.ts";
import { type Cluster, keyFileOf } from "../run/cluster-store.ts";
import { patchFileOf } from "../run/perform.ts";
import { formatTable } from "../run/table.ts";
import { withFields, withPlatforms } from "../topology/change.ts";
import { checkConflicts } from "../topology/conflicts.ts";
import { instancesOf } from "../topology/instances.ts";
import type { Instance, Topology } from "../topology/types.ts";
import { checkDeployable } from "../topology/validate.ts";
import type { Account, Context } from "./command.ts";
import { ignoreConfigCheckFlag, loginFlags, onFailureFlag } from "./flags.ts";
import { checkMirror, fetchPackages, otherClusters, publicKeyOf, rendererOf, type SurveyedHost, surveyHosts } from "./gather.ts";

export const installFlags: readonly Flag[] = [
  ...loginFlags,
  onFailureFlag,
  ignoreConfigCheckFlag,
  { name: "skip-create-user", kind: "bool", about: "The deploy user already exists and can use sudo" },
];

export const noLabelsFlag: Flag = { name: "no-labels", kind: "bool", about: "Skip the check of the stores' location labels" };

export interface InstallOptions {
  readonly account?: Account | undefined;
  /** The hosts have units of the same names, from the deployment that is being imported. */
  readonly takesOver?: boolean;
}

/** `draft` is the cluster with the `wanted` instances already in it. */
export async function prepareInstallation(
  context: Context,
  draft: Cluster,
  wanted: readonly Instance[],
  options: InstallOptions = {},
): Promise<Installation> {
  const { takesOver = false } = options;
  const ids = new Set(wanted.map(({ id }) => id));
  const addedIn = (topology: Topology) =>
    withOwnExporters(
      topology,
      instancesOf(topology).filter(({ id }) => ids.has(id)),
    );
  const written = draft.meta.topology;
  checkDeployable(wanted);
  checkConflicts(written, await otherClusters(context, draft.name));
  const version = await checkMirror(context, draft.meta, addedIn(written));

  const known = new Set(
    instancesOf(written)
      .filter(({ id }) => !ids.has(id))
      .map(hostKeyOf),
  );
  const isNew = (instance: Instance) => !known.has(hostKeyOf(instance));
  const account = options.account ?? (wanted.some(isNew) ? await context.account(written) : undefined);
  const sudo = account?.user !== draft.meta.user;
  const hosts = await surveyHosts(context, draft, addedIn(written), (one) => (account && isNew(one) ? { account, sudo } : undefined));
  // A key without metadata means that this cluster was deployed from here before, so units that match are its own.
  const isRepeated = known.size === 0 && (await context.world.disk.stat(keyFileOf(draft))) !== null;
  const replaces = isRepeated ? "own" : "none";
  for (const host of hosts) checkHost(context, host, takesOver ? "all" : replaces, known.size > 0);

  const patches = await keptPatches(context, draft, wanted);
  const patched = withFields(
    written,
    wanted.filter(({ role }) => patches.has(role)).map(({ id }) => id),
    { patched: true },
  );
  const topology = withPlatforms(patched, new Map(hosts.map((host) => [host.here[0].manageHost, host])));
  const cluster = { ...draft, meta: { ...draft.meta, version, topology } };
  const added = addedIn(topology);
  await context.prompts.confirm(confirmationOf(cluster, added));
  const released = await fetchPackages(context, cluster.meta, added);
  return {
    meta: cluster.meta,
    added,
    renderer: await rendererOf(context, cluster),
    packagesOf: (one) => [...released(one), ...(patches.get(one.role) ?? [])],
    publicKey: await publicKeyOf(context, cluster),
    firstLogin: sudo ? "sudo" : "plain",
    createsUser: sudo && !context.flags.bool("skip-create-user"),
    checksConfig: !context.flags.bool("ignore-config-check"),
    occupied: new Map(hosts.map(({ here, occupied }) => [hostKeyOf(here[0]), occupied])),
    takesOver,
  };
}

function checkHost({ output }: Context, host: SurveyedHost, replaces: Replaces, joins: boolean): void {
  const { manageHost } = host.here[0];
  const obstacles = [...obstaclesOf(host, host.here, replaces), ...(joins ? joinObstaclesOf(host, host.here) : [])];
  if (obstacles.length > 0) throw operationErrors.hostConflict([manageHost, obstacles.join("; ")]);
  const adopted = host.occupied.filter((dir) => host.here.some(({ deployDir, dataDirs }) => dir === deployDir || dataDirs.includes(dir)));
  for (const dir of adopted)
    output.warn(`Warning: ${dir} on ${manageHost} already holds files; scale-in and destroy will delete them too.`);
}

async function keptPatches({ world }: Context, cluster: Cluster, instances: readonly Instance[]): Promise<Map<string, Package[]>> {
  const patches = new Map<string, Package[]>();
  for (const role of new Set(instances.map((one) => one.role))) {
    const path = patchFileOf(cluster, role);
    const facts = await world.disk.stat(path);
    if (facts !== null) patches.set(role, [{ path, sizeBytes: facts.sizeBytes }]);
  }
  return patches;
}

function confirmationOf({ name, meta: { version, topology } }: Cluster, added: readonly Instance[]): string {
  const rows = added.map((one) => [
    one.role + (one.patched ? " (patched)" : ""),
    one.host,
    one.ports.join("/"),
    `${one.os}/${one.arch.replace("amd64", "x86_64").replace("arm64", "aarch64")}`,
    [one.deployDir, ...one.dataDirs].join(","),
  ]);
  return [
    "Please confirm your topology:",
    `Cluster type:    ${topology.kind === "dm" ? "dm" : "tidb"}`,
    `Cluster name:    ${name}`,
    `Cluster version: ${version}`,
    ...(topology.global.enable_tls ? ["TLS encryption:  enabled"] : []),
    formatTable(["Role", "Host", "Ports", "OS/Arch", "Directories"], rows),
    ...(topology.global.systemd_mode === "user"
      ? [`User services stop at logout unless \`loginctl enable-linger ${topology.global.user}\` was run.`]
      : []),
  ].join("\n");
}
