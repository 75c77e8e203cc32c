import { quote } from "../remote/quote.ts";
import { homeOf } from "../topology/defaults.ts";
import type { GlobalOptions, Instance } from "../topology/types.ts";
import { generatedNotice, type RenderedFile } from "./scene.ts";

export function renderUnit(global: GlobalOptions, instance: Instance): RenderedFile {
  const isSystem = global.systemd_mode === "system";
  const limits = { ...global.resource_control, ...instance.spec.resource_control };
  const service = {
    MemoryMax: limits.memory_limit,
    CPUQuota: limits.cpu_quota,
    IOReadBandwidthMax: limits.io_read_bandwidth_max,
    IOWriteBandwidthMax: limits.io_write_bandwidth_max,
    LimitCORE: limits.limit_core,
    LimitNOFILE: "1000000",
    LimitSTACK: "10485760",
    TimeoutStartSec: limits.timeout_start_sec,
    TimeoutStopSec: limits.timeout_stop_sec,
    User: isSystem ? global.user : undefined,
    AmbientCapabilities: isSystem && instance.role === "blackbox_exporter" ? "CAP_NET_RAW" : undefined,
    ExecStart: execStartOf(instance),
    ExecReload: instance.role === "prometheus" ? "/bin/bash -c 'kill -HUP $MAINPID'" : undefined,
    // A leader needs its etcd child until it has released its lease.
    KillMode: "mixed",
    Restart: "always",
    RestartSec: "15s",
  };
  const lines = [
    "[Unit]",
    `Description=${instance.role} service`,
    "After=network.target remote-fs.target nss-lookup.target",
    "",
    "[Service]",
    ...Object.entries(service).flatMap(([key, value]) => (value === undefined ? [] : [`${key}=${value}`])),
    "",
    "[Install]",
    `WantedBy=${isSystem ? "multi-user" : "default"}.target`,
  ];
  const folder = isSystem ? "/etc/systemd/system" : `${homeOf(global.user)}/.config/systemd/user`;
  return { path: `${folder}/${instance.unit}`, content: `${generatedNotice}${lines.join("\n")}\n`, mode: 0o644 };
}

export function scriptPathOf({ deployDir, role }: Instance): string {
  return `${deployDir}/scripts/run_${role}.sh`;
}

/** Quoted twice: for the shell, then for systemd, which expands `%` and `$` even inside quotes. */
export function execStartOf(instance: Instance): string {
  const command = quote(scriptPathOf(instance)).replaceAll(/[\\']/g, "\\$&").replaceAll(/[%$]/g, "$&$&");
  return `/bin/bash -c '${command}'`;
}
