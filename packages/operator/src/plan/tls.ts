import { quote } from "../remote/quote.ts";
import type { Renderer } from "../render/render.ts";
import { hasTlsSettings, holdsCertificate, tlsSettings } from "../render/servers.ts";
import { instancesOf } from "../topology/instances.ts";
import type { Meta, Topology } from "../topology/types.ts";
import { jobsByHost, type Stage, shell } from "./plan.ts";
import { writeFilesStage } from "./refresh.ts";
import { saveMetaStage } from "./save.ts";
import { planStart, planStop } from "./services.ts";

/** Also drops the certificate paths that TiUP stores in each instance's `config`; rendering adds them when they are needed. */
export function withTls(topology: Topology, isEnabled: boolean): Topology {
  const servers = topology.servers.map(({ role, spec }) => {
    const paths: readonly string[] = hasTlsSettings(role) ? tlsSettings[role] : [];
    const config = Object.fromEntries(Object.entries(spec.config ?? {}).filter(([key]) => !paths.includes(key)));
    return { role, spec: { ...spec, config } };
  });
  return { ...topology, global: { ...topology.global, enable_tls: isEnabled }, servers };
}

/** Members with and without TLS cannot talk to each other, so all of them stop first. `meta` has the new setting. */
export function planTlsSwitch(meta: Meta, renderer: Renderer): Stage[] {
  const { topology } = meta;
  const affected = instancesOf(topology).filter(({ role }) => holdsCertificate(role));
  const stages = [
    ...planStop(topology, affected),
    writeFilesStage(topology, renderer, affected),
    saveMetaStage(meta),
    ...planStart(topology, affected),
  ];
  return stages.map(({ title, jobs, tolerates }) => ({
    title,
    jobs,
    ...(tolerates === "failures" && { tolerates }),
    commits: true,
    followsAtOnce: true,
  }));
}

export function deleteCertificatesStage(topology: Topology): Stage {
  const jobs = jobsByHost(instancesOf(topology), (here) => ({
    steps: here.map(({ deployDir }) => shell(`delete ${deployDir}/tls`, `rm -rf ${quote(`${deployDir}/tls`)}`)),
  }));
  return { title: "Delete certificates", jobs };
}
