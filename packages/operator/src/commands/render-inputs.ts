/** Reads what rendering needs from the control machine. */
import { join } from "node:path";
import { type Disk, decodeText, type World } from "@skein/base";
import { topologyErrors } from "../errors/topology-errors.ts";
import { readIfPresent } from "../home/files.ts";
import { type RenderInputs, textOf } from "../render/scene.ts";
import { holdsCertificate } from "../render/servers.ts";
import { instancesOf } from "../topology/instances.ts";
import type { Instance, Meta, Texts } from "../topology/types.ts";
import { type AuthorityOptions, openAuthority } from "./certificates.ts";

const fileBytesMax = 32 * 1024 * 1024;

export const viewerPasswordFileOf = ({ folder }: { readonly folder: string }): string => join(folder, "grafana-password");

/** With TLS enabled, this also issues the certificates that are missing from the cluster's folder. */
export async function loadRenderInputs(
  world: World,
  cluster: { readonly name: string; readonly meta: Meta; readonly folder: string },
  options: AuthorityOptions = {},
): Promise<RenderInputs> {
  const { disk } = world;
  const instances = instancesOf(cluster.meta.topology);
  const { enable_tls, tls_transition } = cluster.meta.topology.global;
  const load = async <T>(key: string, read: (path: string) => Promise<T>) => {
    const loaded = new Map<string, T>();
    for (const path of new Set(instances.flatMap((instance) => textOf(instance, key) ?? [])))
      loaded.set(path, await read(path).catch((cause: unknown) => Promise.reject(topologyErrors.localFile([key, path], cause))));
    return loaded;
  };
  return {
    files: await load("config_file", (path) => readText(disk, path)),
    rules: await load("rule_dir", (path) => readFolder(disk, path, ".rules.yml")),
    dashboards: await load("dashboard_dir", (path) => readFolder(disk, path, ".json")),
    certificates: enable_tls || tls_transition ? await provideCertificates(world, cluster, instances, options) : new Map(),
    viewerPassword: (await readIfPresent(disk, viewerPasswordFileOf(cluster)))?.trim() || undefined,
  };
}

async function readText(disk: Disk, path: string): Promise<string> {
  return decodeText(await disk.readFile(path, { limitBytes: fileBytesMax }), path);
}

async function readFolder(disk: Disk, folder: string, suffix: string): Promise<Texts> {
  const files: Record<string, string> = {};
  for (const name of await disk.list(folder)) if (name.endsWith(suffix)) files[name] = await readText(disk, join(folder, name));
  return files;
}

async function provideCertificates(
  world: World,
  { name, folder }: { readonly name: string; readonly folder: string },
  instances: readonly Instance[],
  options: AuthorityOptions,
): Promise<RenderInputs["certificates"]> {
  const authority = await openAuthority(world, join(folder, "tls"), options);
  await authority.provide("client", { commonName: `${name}-client`.slice(-64), hosts: [] });
  const provide = async (instance: Instance) => {
    const { role, host, port, id } = instance;
    const pair = await authority.provide(`${role}-${host}-${port}`, { commonName: role, hosts: namesOf(instance) });
    return [id, { ...pair, ca: authority.cert }] as const;
  };
  return new Map(await Promise.all(instances.filter(({ role }) => holdsCertificate(role)).map(provide)));
}

/** Every name under which the instance is reached. */
function namesOf(instance: Instance): string[] {
  const advertised = Object.keys(instance.spec)
    .filter((key) => key.startsWith("advertise_"))
    .flatMap((key) => URL.parse(`http://${textOf(instance, key)?.replace(/^\w+:\/\//, "")}`)?.hostname ?? []);
  return [instance.host, instance.manageHost, ...advertised].map((host) => host.replaceAll(/[[\]]|%.*/g, ""));
}
