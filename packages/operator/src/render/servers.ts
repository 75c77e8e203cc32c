/** Command lines and configuration files of the database servers. */
import { stringifyToml } from "@skein/base";
import { quote } from "../remote/quote.ts";
import { sections } from "../topology/fields.ts";
import { addressOf } from "../topology/instances.ts";
import { mergeSettings } from "../topology/settings.ts";
import type { Instance, Role, Table, Topology } from "../topology/types.ts";
import {
  flags,
  generatedNotice,
  type Launch,
  listenAddress,
  listenHost,
  peerUrlOf,
  type Scene,
  textOf,
  tlsPathsOf,
  urlOf,
} from "./scene.ts";

/** The settings that name the CA, the certificate and the key. */
export const tlsSettings = {
  "dm-master": ["ssl-ca", "ssl-cert", "ssl-key"],
  "dm-worker": ["ssl-ca", "ssl-cert", "ssl-key"],
  pd: ["security.cacert-path", "security.cert-path", "security.key-path"],
  tikv: ["security.ca-path", "security.cert-path", "security.key-path"],
  tidb: ["security.cluster-ssl-ca", "security.cluster-ssl-cert", "security.cluster-ssl-key"],
} as const;

export function hasTlsSettings(role: Role): role is keyof typeof tlsSettings {
  return Object.hasOwn(tlsSettings, role);
}

export const holdsCertificate = (role: Role): boolean => hasTlsSettings(role) || role === "prometheus" || role === "alertmanager";

export function launchMaster(scene: Scene, instance: Instance): Launch {
  const args = flags({
    "v1-sources-path": textOf(instance, "v1_source_path"),
    name: instance.name,
    "master-addr": listenAddress(scene, instance),
    "advertise-addr": instance.id,
  });
  return member(scene, instance, args, ({ id }) => id);
}

export function launchWorker(scene: Scene, instance: Instance): Launch {
  const args = flags({
    name: instance.name,
    "worker-addr": listenAddress(scene, instance),
    "advertise-addr": instance.id,
    join: addressesOf(scene, "dm-master"),
  });
  return server(scene, instance, args);
}

export function launchPd(scene: Scene, instance: Instance): Launch {
  const clientUrl = (pd: Instance) => urlOf(scene.topology, textOf(pd, "advertise_client_addr") ?? pd.id);
  const args = flags({
    name: instance.name,
    "client-urls": urlOf(scene.topology, listenAddress(scene, instance)),
    "advertise-client-urls": clientUrl(instance),
  });
  const launch = member(scene, instance, args, clientUrl);
  return scene.topology.global.pd_mode === "ms" ? { ...launch, prepare: ["export PD_SERVICE_MODE=api"] } : launch;
}

export function launchTikv(scene: Scene, instance: Instance): Launch {
  const args = flags({
    addr: listenAddress(scene, instance),
    "advertise-addr": textOf(instance, "advertise_addr") ?? instance.id,
    "status-addr": listenAddress(scene, instance, instance.statusPort),
    "advertise-status-addr": textOf(instance, "advertise_status_addr") ?? addressOf(instance.host, instance.statusPort),
    pd: addressesOf(scene, "pd"),
    "data-dir": instance.dataDirs[0],
  });
  return server(scene, instance, args);
}

export function launchTidb(scene: Scene, instance: Instance): Launch {
  const args = flags({
    status: instance.statusPort,
    host: listenHost(scene, instance),
    "advertise-address": textOf(instance, "advertise_address") ?? instance.host,
    store: "tikv",
    path: addressesOf(scene, "pd"),
    "log-slow-query": `${instance.logDir}/tidb_slow_query.log`,
  });
  const socket = socketOf(scene.topology, instance);
  return server(scene, instance, ["-P", String(instance.port), ...args], socket === undefined ? {} : { socket });
}

/** A new cluster's root logs in only over loopback or a socket, so a SQL server that listens on one network address needs the socket. */
export function socketOf(topology: Topology, instance: Instance): string | undefined {
  const chosen = mergeSettings(topology.server_configs.tidb, instance.spec.config).socket;
  if (typeof chosen === "string" && chosen !== "") return chosen.replace("{Port}", String(instance.port));
  // Relative to the deploy directory, because the path of a socket is limited to about 100 bytes.
  return ["0.0.0.0", "::", "127.0.0.1", "::1"].includes(listenHost({ topology }, instance)) ? undefined : "tidb.sock";
}

function addressesOf(scene: Scene, role: Role): string {
  return scene
    .all(role)
    .map(({ id }) => id)
    .join(",");
}

/** A server that replicates metadata with the others of its role. */
function member(scene: Scene, instance: Instance, args: readonly string[], joinAddress: (other: Instance) => string): Launch {
  const { topology } = scene;
  const running = scene.join.filter(({ role }) => role === instance.role);
  const founders = scene.all(instance.role).map((each) => `${each.name}=${peerUrlOf(topology, each)}`);
  // Without either setting the cluster is on loopback, and nothing else would keep other machines from its peer port.
  const peerHost = topology.global.enable_tls || topology.global.trusted_network ? listenHost(scene, instance) : instance.host;
  const membership = flags({
    "peer-urls": urlOf(topology, addressOf(peerHost, instance.spec.peer_port as number)),
    "advertise-peer-urls": peerUrlOf(topology, instance),
    "data-dir": instance.dataDirs[0],
    ...(running.length > 0 ? { join: running.map(joinAddress).join(",") } : { "initial-cluster": founders.join(",") }),
  });
  // This folder makes a single member use etcd too, so that others can join it later.
  const prepare = founders.length === 1 ? [`mkdir -p -m 700 ${quote(`${instance.dataDirs[0]}/member`)}`] : [];
  return { ...server(scene, instance, [...args, ...membership]), prepare };
}

function server({ topology }: Scene, instance: Instance, args: readonly string[], own: Table = {}): Launch {
  const role = instance.role as keyof typeof tlsSettings;
  const [ca, cert, key] = tlsSettings[role];
  const paths = tlsPathsOf(instance);
  const { enable_tls, tls_transition, trusted_network } = topology.global;
  const tls = enable_tls || tls_transition ? { [ca]: paths.ca, [cert]: paths.cert, [key]: paths.key } : {};
  const transition = tls_transition ? { "tls-transition": enable_tls ? "prefer" : "allow" } : {};
  const settings = mergeSettings(topology.server_configs[sections[role].component], instance.spec.config, own, tls);
  const config = `conf/${role}.toml`;
  return {
    args: [...args, ...flags({ ...transition, config, "log-file": `${instance.logDir}/${role}.log` })],
    files: { [config]: generatedNotice + stringifyToml(settings) },
    writesOwnLog: true,
    // The SQL server has no such flag: its status port shows only what anyone may read.
    ...(trusted_network && role !== "tidb" && { flagIfKnown: "trusted-network" }),
  };
}
