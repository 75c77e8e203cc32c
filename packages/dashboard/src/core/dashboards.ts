import { formatGrafana } from "./grafana-format.ts";
import type { Dashboard, Panel } from "./model.ts";

/** `queries` maps each legend to its expression. */
const panel = (title: string, unit: string, queries: Readonly<Record<string, string>>, description = ""): Panel => ({
  title,
  description,
  unit,
  targets: Object.entries(queries).map(([legendFormat, expr]) => ({ expr, legendFormat })),
});

const subtask = "{{task}} {{source_id}}";
const instance = "{{instance}}";
const up = (job: string) => panel("Reachable", "short", { [instance]: `up{job=~"${job}"}` }, "1 while Prometheus can read its metrics");
const cpu = (job: string) =>
  panel("CPU", "percentunit", { [instance]: `rate(process_cpu_seconds_total{job="${job}"}[1m])` }, "100% is one core");
const memory = (job: string) => panel("Memory", "bytes", { [instance]: `process_resident_memory_bytes{job="${job}"}` });

const migration = [
  panel("Replication lag", "s", { [subtask]: "dm_syncer_replication_lag_gauge" }),
  panel(
    "Task state",
    "short",
    { [subtask]: "dm_worker_task_state" },
    "1 New, 2 Running, 3 Paused, 4 Stopped, 5 Finished, 6–8 in transition",
  ),
  panel("Rows per second", "short", { [`${subtask} {{unit}}`]: "rate(dm_worker_rows_total[1m])" }),
  panel("Time to catch up", "s", { [subtask]: "dm_syncer_remaining_time" }),
  panel("Binlog files behind", "short", {
    [subtask]: 'dm_syncer_binlog_file{node="master"} - ignoring(node) dm_syncer_binlog_file{node="syncer"}',
  }),
  panel("Errors since the worker started", "short", {
    [`${subtask} Dump`]: "sum by (task, source_id) (dm_dumpling_exit_with_error_count)",
    [`${subtask} Load`]: "sum by (task, source_id) (dm_loader_exit_with_error_count)",
    [`${subtask} Sync`]: "sum by (task, source_id) (dm_syncer_exit_with_error_count)",
  }),
  panel("Worker state", "short", { "{{worker}}": "max by (worker) (dm_master_worker_state)" }, "0 offline, 1 free, 2 bound"),
  panel("Elections won", "short", { [instance]: "dm_master_start_leader_counter" }),
  up("dm_master|dm_worker"),
];

const perStore = (type: string) => ({ "{{address}}": `max by (address) (pd_scheduler_store_status{type="${type}"})` });

const placement = [
  panel("Stores", "short", { "{{type}}": 'max by (type) (pd_cluster_status{type=~"store_.*_count"})' }),
  panel("Leader", "short", { "{{name}}": "pd_server_is_leader" }, "1 for the member that leads"),
  panel("Regions per store", "short", perStore("region_count")),
  panel("Leaders per store", "short", perStore("leader_count")),
  panel("Storage", "bytes", { "{{type}}": 'max by (type) (pd_cluster_status{type=~"storage_.*"})' }),
  panel("Timestamps per second", "short", { issued: "sum(rate(pd_tso_given_total[1m]))" }),
  panel("Region heartbeats per second", "short", { "{{status}}": "sum by (status) (rate(pd_scheduler_region_heartbeat[1m]))" }),
  panel("Running operators", "short", { "{{type}}": "sum by (type) (pd_schedule_operators)" }),
  panel("DR state", "short", { state: "max(pd_replication_dr_state)" }, "0 majority, 1 sync, 2 async_wait, 3 async, 4 sync_recover"),
  panel("DR lag", "s", { lag: "max(pd_replication_dr_lag_seconds)" }),
  memory("pd"),
  up("pd"),
];

const stores = [
  panel("Requests per second", "short", { "{{type}}": "sum by (type) (rate(tikv_grpc_msg_duration_seconds_count[1m]))" }),
  panel("Request time, 99th percentile", "s", {
    "{{type}}": "histogram_quantile(0.99, sum by (type, le) (rate(tikv_grpc_msg_duration_seconds_bucket[1m])))",
  }),
  panel("Failed requests per second", "short", { "{{type}}": "sum by (type) (rate(tikv_grpc_msg_fail_total[1m]))" }),
  panel("Regions and leaders", "short", { [`${instance} {{type}}`]: "tikv_raftstore_region_count" }),
  panel("Replicas without a leader", "short", { [instance]: "tikv_raftstore_leader_missing" }),
  panel("Snapshots in progress", "short", { "{{type}}": "sum by (type) (tikv_raftstore_snapshot_traffic_total)" }),
  panel("Waiting for locks", "short", { [instance]: "tikv_lock_manager_waiter_count" }),
  panel("Free disk space", "bytes", { [instance]: 'tikv_store_size_bytes{type="available"}' }),
  cpu("tikv"),
  memory("tikv"),
  up("tikv"),
];

const sql = [
  panel("Statements per second", "short", {
    "{{sql_type}}": "sum by (sql_type) (rate(tidb_server_handle_query_duration_seconds_count[1m]))",
  }),
  panel("Statement time, 99th percentile", "s", {
    "{{sql_type}}": "histogram_quantile(0.99, sum by (sql_type, le) (rate(tidb_server_handle_query_duration_seconds_bucket[1m])))",
  }),
  panel("Errors per second", "short", { "{{type}}": "sum by (type) (rate(tidb_server_execute_error_total[1m]))" }, "By MySQL error number"),
  panel("Connections", "short", { [instance]: "tidb_server_connections" }),
  panel("Slow statements per second", "short", { [instance]: "rate(tidb_server_slow_query_total[1m])" }),
  panel("Retries after conflicts per second", "short", { [instance]: "rate(tidb_session_retry_total[1m])" }),
  panel("Plan cache lookups per second", "short", {
    hits: "sum(rate(tidb_server_plan_cache_total[1m]))",
    misses: "sum(rate(tidb_server_plan_cache_miss_total[1m]))",
  }),
  panel("Schema version", "short", { [instance]: "tidb_domain_schema_version" }),
  cpu("tidb"),
  memory("tidb"),
  up("tidb"),
];

const hosts = [
  panel("CPU", "percentunit", { [instance]: '1 - avg by (instance) (rate(node_cpu_seconds_total{mode="idle"}[1m]))' }),
  panel("Available memory", "bytes", { [instance]: "node_memory_MemAvailable_bytes" }),
  panel("Free disk space", "bytes", { [`${instance} {{mountpoint}}`]: 'node_filesystem_avail_bytes{fstype!="tmpfs"}' }),
  panel("Busiest disk", "percentunit", { [instance]: "max by (instance) (rate(node_disk_io_time_seconds_total[1m]))" }),
  panel("Network", "Bps", {
    [`${instance} in`]: 'sum by (instance) (rate(node_network_receive_bytes_total{device!="lo"}[1m]))',
    [`${instance} out`]: 'sum by (instance) (rate(node_network_transmit_bytes_total{device!="lo"}[1m]))',
  }),
  up("overwritten-nodes"),
];

/** The operator selects them for a cluster by their ids. */
export const dashboards: readonly Dashboard[] = [
  { id: "dm", title: "Migration", panels: migration },
  { id: "pd", title: "Placement driver", panels: placement },
  { id: "tikv", title: "Stores", panels: stores },
  { id: "tidb", title: "SQL servers", panels: sql },
  { id: "node", title: "Hosts", panels: hosts },
];

/** In Grafana's format, by file name. */
export const dashboardFiles = (): Map<string, string> => new Map(dashboards.map((each) => [`${each.id}.json`, formatGrafana(each)]));
