/** What changing commands collect before they plan. Nothing here changes a host. */
import { dirname, join } from "node:path";
import { Secret, Semaphore } from "@skein/base";
import { operationErrors } from "../errors/operation-errors.ts";
import { readText } from "../home/files.ts";
import { dmApi } from "../members/dm-api.ts";
import { pdApi } from "../members/pd-api.ts";
import { apiAddressOf } from "../members/readiness.ts";
import { packageName } from "../mirror/core/manifests.ts";
import { openRepository, type Release } from "../mirror/repository.ts";
import type { PackagesOf } from "../plan/files.ts";
import { type Group, groupsOf, hostKeyOf } from "../plan/plan.ts";
import { isCoordinator } from "../plan/roles.ts";
import { type HostFacts, parseSurvey, surveyScript } from "../plan/survey.ts";
import { provideClusterKey } from "../remote/credentials.ts";
import { mustRun } from "../remote/host.ts";
import { needsPassword } from "../render/grafana.ts";
import { createRenderer, type Renderer } from "../render/render.ts";
import { type Cluster, keyFileOf, openClusterStore } from "../run/cluster-store.ts";
import { reasonOf } from "../run/failure.ts";
import { instancesOf, versionOf } from "../topology/instances.ts";
import type { Instance, Meta, Topology } from "../topology/types.ts";
import { apiTimeoutMs } from "./carry-out.ts";
import type { Account, Context } from "./command.ts";
import { loadRenderInputs, viewerPasswordFileOf } from "./render-inputs.ts";

export interface SurveyedHost extends HostFacts {
  readonly here: Group;
}

type LoginOf = (instance: Instance) => { readonly account: Account; readonly sudo: boolean } | undefined;

/** Reports every host that fails. With `--force`, those are left out of the result. */
export async function surveyHosts(
  context: Context,
  cluster: Cluster,
  instances: readonly Instance[],
  loginOf?: LoginOf,
): Promise<SurveyedHost[]> {
  const { signal, flags, output } = context;
  const slots = new Semaphore(flags.number("concurrency"));
  const outcomes = await Promise.allSettled(
    groupsOf(instances, hostKeyOf).map(async (here) => {
      using _slot = await slots.acquire(signal);
      const login = loginOf?.(here[0]);
      const host = context.host(cluster, here[0], login?.account);
      return { here, ...parseSurvey(await mustRun(host, surveyScript(cluster.meta.topology, here), { sudo: login?.sudo, signal })) };
    }),
  );
  signal.throwIfAborted();
  const failures = outcomes.flatMap((outcome) => (outcome.status === "rejected" ? [outcome.reason as unknown] : []));
  const fatal = flags.bool("force") ? undefined : failures.pop();
  for (const failure of failures) output.warn(`Warning: ${reasonOf(failure)}`);
  if (fatal !== undefined) throw fatal;
  return outcomes.flatMap((outcome) => (outcome.status === "fulfilled" ? [outcome.value] : []));
}

/** Downloads the packages into the cache; a dry run only looks them up. */
export async function fetchPackages(context: Context, meta: Meta, instances: readonly Instance[]): Promise<PackagesOf> {
  const repository = await openRepository(context.world, context.env, context.signal);
  const folder = join(context.storage, "packages");
  const keyOf = ({ role, source, os, arch }: Instance) => [role, source, os, arch].join();
  const releases = new Map<string, Release>();
  for (const [one] of groupsOf(instances, keyOf))
    releases.set(keyOf(one), await repository.resolve(one.source, versionOf(meta, one), `${one.os || "linux"}/${one.arch || "amd64"}`));
  for (const release of context.isDryRun ? [] : releases.values()) {
    context.output.info(`Fetching ${release.component} ${release.version} (${release.platform})`);
    await repository.download(release, folder, context.signal);
  }
  return (instance) => {
    const release = releases.get(keyOf(instance)) as Release;
    return [{ path: join(folder, packageName(release)), sizeBytes: release.length, version: release.version }];
  };
}

/** Fails unless the mirror has these components and versions for some platform. Returns the version that `latest` stands for. */
export async function checkMirror({ world, env, signal }: Context, meta: Meta, instances: readonly Instance[]): Promise<string> {
  const repository = await openRepository(world, env, signal);
  let { version } = meta;
  for (const [one] of groupsOf(instances, ({ source }) => source)) {
    const wanted = versionOf({ ...meta, version }, one);
    const { releases } = await repository.component(one.source);
    const platform = (releases.find((release) => release.version === wanted) ?? releases.at(-1))?.platform ?? "linux/amd64";
    const release = await repository.resolve(one.source, wanted, platform);
    if (version === "latest" && wanted === version) version = release.version;
  }
  return version;
}

/** Generates the certificates and the viewers' password that the cluster lacks. */
export async function rendererOf({ world, isDryRun, output }: Context, cluster: Cluster): Promise<Renderer> {
  const { topology } = cluster.meta;
  const inputs = await loadRenderInputs(world, cluster, { isDryRun });
  const isNeeded = instancesOf(topology).some((one) => one.role === "grafana" && needsPassword(topology, one));
  if (!isNeeded || isDryRun || inputs.viewerPassword !== undefined) return createRenderer({ ...cluster, inputs });
  const [file, password] = [viewerPasswordFileOf(cluster), Secret.generate(world.random).reveal()];
  await world.disk.makeFolder(cluster.folder);
  await world.disk.writeFileAtomic(file, `${password}\n`, { mode: 0o600 });
  const message = `The topology has no password for grafana, or a well-known one. It gets '${password}', which is kept in ${file}.`;
  // `print` bypasses the audit log.
  output.print(output.isJson ? JSON.stringify({ grafana_password: password }) : message);
  return createRenderer({ ...cluster, inputs: { ...inputs, viewerPassword: password } });
}

/** The name of the leading dm-master or pd; throws if there is none. */
export async function findLeader(context: Context, cluster: Cluster): Promise<string> {
  const addresses = instancesOf(cluster.meta.topology).filter(isCoordinator).map(apiAddressOf);
  const [api, role] = context.kind === "dm" ? [dmApi, "dm-master"] : [pdApi, "pd"];
  return api(await context.http(cluster, apiTimeoutMs), addresses)
    .leader()
    .catch((error: unknown) => Promise.reject(operationErrors.notServing([role], reasonOf(error))));
}

/** The clusters of both kinds, except this one. */
export async function otherClusters(context: Context, ownName: string): Promise<{ name: string; topology: Topology }[]> {
  const otherKind = context.kind === "dm" ? "cluster" : "dm";
  const found: { name: string; topology: Topology }[] = [];
  for (const store of [context.clusters, openClusterStore(context.world, otherKind, join(dirname(context.storage), otherKind))])
    for (const name of await store.names())
      if (store !== context.clusters || name !== ownName) found.push({ name, topology: (await store.load(name)).meta.topology });
  return found;
}

export function readUserFile({ world }: Context, file: string): Promise<string> {
  return readText(world.disk, file).catch((error: unknown) => Promise.reject(operationErrors.readFailed([file], error)));
}

/** The line in `authorized_keys`. Creates the key if the cluster has none, except in a dry run. */
export async function publicKeyOf({ world, isDryRun }: Context, cluster: Cluster): Promise<string> {
  return isDryRun ? "" : provideClusterKey(world, keyFileOf(cluster));
}
