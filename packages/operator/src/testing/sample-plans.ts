/** Inputs for the planner. The host names do not resolve. */
import type { PackagesOf } from "../plan/files.ts";
import type { Installation } from "../plan/install.ts";
import type { Rollout } from "../plan/rolling.ts";
import { saveMetaStage } from "../plan/save.ts";
import { withOwnExporters } from "../plan/services.ts";
import { createRenderer, noInputs } from "../render/render.ts";
import { instancesOf } from "../topology/instances.ts";
import { parseTopology } from "../topology/parse.ts";
import type { Instance, Meta } from "../topology/types.ts";

export const on = (...names: string[]) => names.map((name) => ({ host: `${name}.invalid` }));

export function metaOf(content: Record<string, unknown>): Meta {
  // Samples have no folder with certificates.
  const text = JSON.stringify({ global: { trusted_network: true }, ...content });
  return {
    user: "tidb",
    version: "v1.0.0",
    topology: parseTopology("pd_servers" in content ? "cluster" : "dm", text, "topology.yaml"),
  };
}

const packagesOf: PackagesOf = ({ role }) => [{ path: `/packages/${role}.tar.gz`, sizeBytes: 2 ** 20, version: "v2.0.0" }];
export const rendererOf = (meta: Meta) => createRenderer({ name: "sample", meta, inputs: noInputs });

export function installationOf(meta: Meta, isAdded = (_instance: Instance) => true): Installation {
  return {
    meta,
    added: withOwnExporters(meta.topology, instancesOf(meta.topology).filter(isAdded)),
    renderer: rendererOf(meta),
    packagesOf,
    publicKey: "first-key",
    firstLogin: "sudo",
    createsUser: true,
    checksConfig: true,
    occupied: new Map(),
    takesOver: false,
  };
}

export function upgradeOf(meta: Meta): Rollout {
  const instances = instancesOf(meta.topology);
  return {
    meta,
    instances,
    packagesOf,
    renderer: rendererOf(meta),
    conclusion: [saveMetaStage({ ...meta, version: "v2.0.0" })],
    stopped: new Set(),
    leader: instances[0]?.name,
    checksConfig: true,
    movesLeaders: true,
    hooks: { before: "", after: "", pauseMs: 0 },
  };
}
