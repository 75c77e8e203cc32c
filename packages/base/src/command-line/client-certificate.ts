/** How consoles on a control machine find the client certificate of a cluster that `tiup` has deployed. */
import { homedir } from "node:os";
import { join, resolve } from "node:path";
import { parseYaml } from "../config.ts";
import type { Disk, TlsFiles, World } from "../world/world.ts";
import type { Terminal } from "./terminal.ts";

/** The servers that consoles call, and their keys in a cluster's meta.yaml. */
const coordinators = [
  { kind: "dm", section: "master_servers", portKey: "port" },
  { kind: "cluster", section: "pd_servers", portKey: "client_port" },
] as const;

/** Every member's certificate has this name too. */
const commonHostName = "localhost";
const handshakeMsMax = 3000;

type Entry = Readonly<Record<string, unknown>>;

export interface Endpoint {
  readonly host: string;
  readonly port: number;
}

/** The folder that holds everything `tiup` keeps on the control machine. */
export const tiupHome = (env: Terminal["env"]): string => resolve(env.TIUP_HOME || join(env.HOME || homedir(), ".tiup"));

/** Of `host:port`, with or without a scheme. Null if it is not such an address. */
export function endpointOf(address: string): Endpoint | null {
  // An unknown scheme has no default port, which would be dropped.
  const url = URL.parse(`any://${address.replace(/^\w+:\/\//, "")}`);
  return url?.port ? { host: url.hostname.replaceAll(/[[\]]/g, "").toLowerCase(), port: Number(url.port) } : null;
}

/** From the `tls` folder of a cluster, or the folder of `skein certs`. */
export async function readClientCertificate(disk: Disk, folder: string): Promise<TlsFiles> {
  const read = (name: string) => disk.readFile(join(folder, name));
  return { ca: await read("ca.crt"), cert: await read("client.crt"), key: await read("client.pem") };
}

/** Undefined unless one of the addresses belongs to a cluster with TLS. */
export async function findClientCertificate(
  world: World,
  env: Terminal["env"],
  addresses: readonly string[],
): Promise<TlsFiles | undefined> {
  const servers = await deployedServers(world.disk, tiupHome(env));
  const candidates = addresses
    .flatMap((address) => endpointOf(address) ?? [])
    .flatMap((wanted) => servers.filter(({ port }) => port === wanted.port).map((server) => ({ wanted, ...server })));
  // A listed server is not asked, so that nobody can talk a console out of TLS.
  const listed = candidates.find(({ wanted, hosts }) => hosts.includes(wanted.host));
  if (listed !== undefined) return listed.tlsFolder === undefined ? undefined : readClientCertificate(world.disk, listed.tlsFolder);
  // Under another name, such as a DNS alias, a member is recognised by the authority that signed its certificate.
  const trials = new Map(candidates.map((each) => [`${each.wanted.host} ${each.wanted.port} ${each.tlsFolder}`, each]));
  const found = new AbortController();
  const shakeHands = async (wanted: Endpoint, folder: string) => {
    const tls = { ...(await readClientCertificate(world.disk, folder)), serverName: commonHostName };
    (await world.network.connect({ ...wanted, tls, timeoutMs: handshakeMsMax, signal: found.signal })).destroy();
    return tls;
  };
  return Promise.any(
    [...trials.values()].flatMap(({ wanted, tlsFolder }) => (tlsFolder === undefined ? [] : shakeHands(wanted, tlsFolder))),
  )
    .catch(() => undefined)
    .finally(() => found.abort());
}

async function deployedServers(disk: Disk, home: string) {
  const servers: { hosts: string[]; port: number; tlsFolder: string | undefined }[] = [];
  for (const { kind, section, portKey } of coordinators) {
    const root = join(home, "storage", kind, "clusters");
    for (const name of await disk.list(root).catch(() => [])) {
      // One unfinished or damaged cluster must not cut a console off from the others; `tiup list` reports it.
      const topology = await readTopology(disk, join(root, name, "meta.yaml")).catch(() => undefined);
      const tlsFolder = (topology?.global as Entry | undefined)?.enable_tls === true ? join(root, name, "tls") : undefined;
      for (const entry of [topology?.[section] ?? []].flat() as Entry[]) {
        const hosts = [entry.host, entry.manage_host].flatMap((host) => (typeof host === "string" ? host.toLowerCase() : []));
        servers.push({ hosts, port: Number(entry[portKey]), tlsFolder });
      }
    }
  }
  return servers;
}

async function readTopology(disk: Disk, file: string): Promise<Entry | undefined> {
  return (parseYaml(new TextDecoder().decode(await disk.readFile(file)), file) as { topology?: Entry }).topology;
}
