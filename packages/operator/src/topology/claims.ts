/** The ports and directories that instances occupy on their hosts. */
import { portKeysOf } from "./fields.ts";
import { exportersOf, instancesOf, isExporter } from "./instances.ts";
import type { Instance, Topology } from "./types.ts";

export interface Claim {
  readonly instance: Instance;
  /** The key that sets it. */
  readonly key: string;
  /** A port or a directory. */
  readonly value: number | string;
}

/** Exporters come first, so that a conflict with one is reported at the other instance. */
export function claimsOf(topology: Topology): Claim[] {
  return [...exportersOf(topology), ...instancesOf(topology)].flatMap((instance): Claim[] => {
    const { role } = instance;
    const portKeys = isExporter(role) ? [`${role}_port`] : portKeysOf(role);
    const ports = portKeys.map((key, index) => ({ instance, key, value: instance.ports[index] as number }));
    if (role === "blackbox_exporter") return ports;
    return [
      ...ports,
      { instance, key: "deploy_dir", value: instance.deployDir },
      ...instance.dataDirs.map((value) => ({ instance, key: "data_dir", value })),
      { instance, key: "log_dir", value: instance.logDir },
    ];
  });
}

/** The same port, the same directory, or a directory below `outer`. */
export function covers(outer: Claim, inner: Claim): boolean {
  return outer.value === inner.value || (typeof inner.value === "string" && inner.value.startsWith(`${outer.value}/`));
}

/** `port 8261 of dm-master db1:8261` */
export function describeClaim({ key, value, instance }: Claim): string {
  return `${key} ${value} of ${instance.role} ${instance.id}`;
}
