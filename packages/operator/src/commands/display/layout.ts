import { join } from "node:path";
import type { Cluster } from "../../run/cluster-store.ts";
import type { Colour, Output } from "../../run/output.ts";
import { formatTable } from "../../run/table.ts";
import type { Flags } from "../command.ts";
import type { Row } from "./rows.ts";

const columns: readonly (readonly [title: string, key: keyof Row, flag?: string])[] = [
  ["ID", "id"],
  ["Role", "role"],
  ["Host", "host"],
  ["Manage Host", "manage_host", "manage-host"],
  ["Ports", "ports"],
  ["OS/Arch", "os_arch"],
  ["Status", "status"],
  ["Memory", "memory", "process"],
  ["Memory Limit", "memory_limit", "process"],
  ["CPU Quota", "cpu_quota", "process"],
  ["Since", "since", "uptime"],
  ["Numa Node", "numa_node", "numa"],
  ["Numa Cores", "numa_cores", "numa"],
  ["Version", "version", "versions"],
  ["Data Dir", "data_dir"],
  ["Deploy Dir", "deploy_dir"],
];

/** The keys are those of `--format json`. */
export function summaryOf({ name, folder, meta }: Cluster, rows: readonly Row[]) {
  const { kind, global } = meta.topology;
  const tlsFile = (file: string) => (global.enable_tls ? join(folder, "tls", file) : undefined);
  const grafanas = rows.filter((row) => row.ComponentName === "grafana").map(({ id }) => `http://${id}`);
  return {
    cluster_type: kind === "dm" ? "dm" : "tidb",
    cluster_name: name,
    cluster_version: meta.version,
    deploy_user: meta.user,
    ssh_type: global.ssh_type,
    tls_enabled: global.enable_tls === true,
    tls_ca_cert: tlsFile("ca.crt"),
    tls_client_cert: tlsFile("client.crt"),
    tls_client_key: tlsFile("client.pem"),
    grafana_urls: grafanas.length > 0 ? grafanas : undefined,
  };
}

export function formatSummary(output: Output, summary: ReturnType<typeof summaryOf>, more: Readonly<Record<string, string>> = {}): string {
  return Object.entries({
    "Cluster type": summary.cluster_type,
    "Cluster name": summary.cluster_name,
    "Cluster version": summary.cluster_version,
    "Deploy user": summary.deploy_user,
    "SSH type": summary.ssh_type,
    "TLS encryption": summary.tls_enabled ? "enabled" : undefined,
    "CA certificate": summary.tls_ca_cert,
    "Client private key": summary.tls_client_key,
    "Client certificate": summary.tls_client_cert,
    "Grafana URL": summary.grafana_urls?.join(","),
    ...more,
  })
    .flatMap(([label, value]) => (value === undefined ? [] : [`${label}:`.padEnd(20) + output.paint(["cyan", "bold"], value)]))
    .join("\n");
}

export function formatRows(output: Output, flags: Flags, rows: readonly Row[]): string {
  const hasManageHosts = rows.some((row) => row.host !== row.manage_host);
  const shown = columns.filter(([, key, flag]) => flag === undefined || flags.bool(flag) || (key === "manage_host" && hasManageHosts));
  const painted = rows.map((row) => ({ ...row, id: output.paint("cyan", row.id), status: output.paint(colourOf(row.status), row.status) }));
  return formatTable(
    shown.map(([title]) => title),
    painted.map((row) => shown.map(([, key]) => String(row[key]))),
  );
}

function colourOf(status: string): Colour {
  if (status.endsWith("|L")) return "greenBright";
  if (["Up", "Healthy", "Free", "Bound", "Relay"].includes(status)) return "green";
  return ["Down", "ERR", "Unhealthy", "inactive", "failed"].includes(status) ? "red" : "yellow";
}
