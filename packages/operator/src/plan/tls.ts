/**
 * A cluster switches TLS in three rolling restarts. Members at neighbouring steps understand each other:
 *
 *   step   enable_tls   tls_transition   members accept   members call with
 *   0      –            –                plain            plain
 *   1      –            true             both             plain
 *   2      true         true             both             TLS
 *   3      true         –                TLS              TLS
 */
import { quote } from "../remote/quote.ts";
import { hasTlsSettings, tlsSettings } from "../render/servers.ts";
import { instancesOf, isLoopbackOnly } from "../topology/instances.ts";
import type { Topology } from "../topology/types.ts";
import { jobsByHost, type Stage, shell } from "./plan.ts";

const steps = [
  { enable_tls: false, tls_transition: false },
  { enable_tls: false, tls_transition: true },
  { enable_tls: true, tls_transition: true },
  { enable_tls: true, tls_transition: false },
] as const;

/** The topology after each rolling restart that remains. */
export function tlsStepsOf(topology: Topology, isEnabled: boolean): Topology[] {
  const { enable_tls = false, tls_transition = false } = topology.global;
  const at = steps.findIndex((step) => step.enable_tls === enable_tls && step.tls_transition === tls_transition);
  // TiUP stores the certificate paths in each instance's `config`; rendering adds them when they are needed.
  const servers = topology.servers.map(({ role, spec }) => {
    const paths: readonly string[] = hasTlsSettings(role) ? tlsSettings[role] : [];
    const config = Object.fromEntries(Object.entries(spec.config ?? {}).filter(([key]) => !paths.includes(key)));
    return { role, spec: { ...spec, config } };
  });
  const needsTrust = topology.global.trusted_network === true || !isLoopbackOnly(topology);
  return (isEnabled ? steps.slice(at + 1) : steps.slice(0, at).toReversed()).map((step) => ({
    ...topology,
    global: { ...topology.global, ...step, trusted_network: needsTrust && step !== steps.at(-1) },
    servers,
  }));
}

/** Says that callers need no certificate, and how to change that. */
export function opennessOf(name: string, { kind, global }: Topology): string[] {
  const command = `\`tiup ${kind} tls ${name} enable\``;
  if (global.tls_transition) return [`Open: TLS is half switched, so callers need no certificate; finish with ${command} or \`disable\``];
  return global.trusted_network
    ? [`Open: with trusted_network, everyone who reaches a port controls the cluster; close it while it serves with ${command}`]
    : [];
}

export function deleteCertificatesStage(topology: Topology): Stage {
  const jobs = jobsByHost(instancesOf(topology), (here) => ({
    steps: here.map(({ deployDir }) => shell(`delete ${deployDir}/tls`, `rm -rf ${quote(`${deployDir}/tls`)}`)),
  }));
  return { title: "Delete certificates", jobs };
}
