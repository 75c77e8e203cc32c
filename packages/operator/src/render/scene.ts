/** What rendering needs to know about a cluster, and the addresses of its members. */
import { addressOf } from "../topology/instances.ts";
import type { Instance, Role, Texts, Topology } from "../topology/types.ts";

export interface RenderedFile {
  /** Absolute, on the instance's host. */
  readonly path: string;
  readonly content: string;
  readonly mode: number;
}

/** PEM texts. */
export interface KeyPair {
  readonly cert: string;
  readonly key: string;
}

/** Files of the control machine that the topology refers to. */
export interface RenderInputs {
  /** By the value of `config_file`. */
  readonly files: ReadonlyMap<string, string>;
  /** By the value of `rule_dir`: file name → content. */
  readonly rules: ReadonlyMap<string, Texts>;
  /** The same by `dashboard_dir`. */
  readonly dashboards: ReadonlyMap<string, Texts>;
  /** By instance id. */
  readonly certificates: ReadonlyMap<string, KeyPair & { readonly ca: string }>;
  /** For viewers that have none in the topology. */
  readonly viewerPassword?: string | undefined;
}

export interface Scene {
  readonly name: string;
  readonly topology: Topology;
  readonly inputs: RenderInputs;
  /** Running members that a new master or placement driver joins. */
  readonly join: readonly Instance[];
  all(role: Role): readonly Instance[];
}

/** How one instance is run. */
export interface Launch {
  /** Unquoted. */
  readonly args: readonly string[];
  /** A flag that only newer programs take. The run script asks the installed one, because a version's name does not tell its age. */
  readonly flagIfKnown?: string;
  /** By path below the deploy directory. */
  readonly files?: Texts;
  /** Shell lines that run first, in the deploy directory. */
  readonly prepare?: readonly string[];
  /** Otherwise its output is its log. */
  readonly writesOwnLog?: boolean;
}

export const generatedNotice = "# Written by tiup, which overwrites changes. Use edit-config and reload instead.\n";

export function listenHost({ topology }: Pick<Scene, "topology">, { spec, host }: Instance): string {
  return spec.listen_host ?? topology.global.listen_host ?? (host.includes(":") ? "::" : "0.0.0.0");
}

export function listenAddress(scene: Scene, instance: Instance, port = instance.port): string {
  return addressOf(listenHost(scene, instance), port);
}

export function urlOf({ global }: Topology, address: string): string {
  return `${global.enable_tls ? "https" : "http"}://${address.replace(/^https?:\/\//, "")}`;
}

export function peerUrlOf(topology: Topology, instance: Instance): string {
  return urlOf(topology, textOf(instance, "advertise_peer_addr") ?? addressOf(instance.host, instance.spec.peer_port as number));
}

export function tlsPathsOf({ deployDir, role }: Instance): KeyPair & { readonly ca: string } {
  return { ca: `${deployDir}/tls/ca.crt`, cert: `${deployDir}/tls/${role}.crt`, key: `${deployDir}/tls/${role}.pem` };
}

/** The instance's certificates, as Prometheus and Alertmanager name them. */
export function clientTlsOf(instance: Instance) {
  const { ca, cert, key } = tlsPathsOf(instance);
  return { ca_file: ca, cert_file: cert, key_file: key };
}

export function textOf({ spec }: Instance, key: string): string | undefined {
  const value = spec[key];
  return typeof value === "string" ? value : undefined;
}

/** `--name=value` for each value that is set, then `overrides`. A flag in both appears once, as the programs require. */
export function flags(values: Readonly<Record<string, string | number | true | undefined>>, overrides: readonly string[] = []): string[] {
  // Topologies hold flags as they would be typed in a shell: `--name value` and `--name="value"`.
  const extra = overrides.map((arg) => arg.replace(/^(--[\w.-]+)(?:=| +)(["']?)(.*)\2$/, "$1=$3"));
  const overridden = new Set(extra.map((arg) => /^--(?:no-)?([\w.-]+)/.exec(arg)?.[1]));
  const own = Object.entries(values).filter(([name, value]) => value !== undefined && !overridden.has(name));
  return [...own.map(([name, value]) => (value === true ? `--${name}` : `--${name}=${value}`)), ...extra];
}
