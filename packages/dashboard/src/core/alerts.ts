import { stringify } from "yaml";

/** The operator replaces ENV_LABELS_ENV with the cluster's name. */
const rule = (level: string) => (alert: string, duration: string, expr: string, summary: string) => ({
  alert,
  expr,
  for: duration,
  labels: { env: "ENV_LABELS_ENV", level },
  annotations: { summary: summary.replaceAll(/<(\w+)>/g, "{{ $$labels.$1 }}") },
});
const critical = rule("critical");
const warning = rule("warning");

const down = (alert: string, job: string) =>
  critical(alert, "1m", `up{job="${job}"} == 0`, "<instance> does not answer. Check its host and its log.");

const groups = {
  dm_worker: [
    down("DM_master_down", "dm_master"),
    down("DM_worker_down", "dm_worker"),
    critical(
      "DM_worker_offline",
      "5m",
      "max by (worker) (dm_master_worker_state) == 0",
      "<worker> has lost contact with the masters. Run dmctl list-member.",
    ),
    critical("DM_task_state", "10m", "dm_worker_task_state == 3", "Task <task> is paused on <source_id>. Run dmctl query-status <task>."),
    warning(
      "DM_replication_lag",
      "10m",
      "dm_syncer_replication_lag_gauge > 60",
      "Task <task> is over a minute behind <source_id>. Check the target's load.",
    ),
    critical(
      "DM_binlog_file_gap_between_master_syncer",
      "10m",
      'dm_syncer_binlog_file{node="master"} - ignoring(node) dm_syncer_binlog_file{node="syncer"} > 1',
      "Task <task> is several binlog files behind <source_id>. Keep the source from purging them.",
    ),
  ],
  pd: [
    down("PD_server_down", "pd"),
    critical("PD_no_leader", "1m", "max(pd_server_is_leader) == 0", "No pd-server leads. Bring back a majority of them."),
    warning(
      "PD_cluster_lost_connect_store_nums",
      "1m",
      'max(pd_cluster_status{type="store_disconnected_count"}) > 0',
      "A store has stopped sending heartbeats. Run pd-ctl store.",
    ),
    critical(
      "PD_cluster_down_store_nums",
      "1m",
      'max(pd_cluster_status{type="store_down_count"}) > 0',
      "A store is down. Run pd-ctl store, then restart or replace it.",
    ),
    critical(
      "PD_dr_not_in_sync",
      "2m",
      "max(pd_replication_dr_state) > 1",
      "The DR centre may lack acknowledged writes. Run pd-ctl dr status.",
    ),
    warning(
      "PD_unsafe_recovery_running",
      "10m",
      "max(pd_unsafe_recovery_running) == 1",
      "An unsafe recovery has paused scheduling. Run pd-ctl unsafe remove-failed-stores show.",
    ),
  ],
  tikv: [
    down("TiKV_server_down", "tikv"),
    critical(
      "TiKV_leader_missing",
      "2m",
      "tikv_raftstore_leader_missing > 0",
      "Regions on <instance> have no leader. Check the other stores and the network.",
    ),
    warning(
      "TiKV_low_space",
      "5m",
      'tikv_store_size_bytes{type="available"} / ignoring(type) tikv_store_size_bytes{type="capacity"} < 0.2',
      "<instance> has under 20% of its disk left. Free space or add a store.",
    ),
    warning(
      "TiKV_node_restart",
      "0s",
      'changes(process_start_time_seconds{job="tikv"}[15m]) > 2',
      "<instance> keeps restarting. Read its log.",
    ),
  ],
  tidb: [
    down("TiDB_server_down", "tidb"),
    warning(
      "TiDB_node_restart",
      "0s",
      'changes(process_start_time_seconds{job="tidb"}[15m]) > 2',
      "<instance> keeps restarting. Read its log.",
    ),
    warning(
      "TiDB_query_duration",
      "5m",
      "histogram_quantile(0.99, sum by (instance, le) (rate(tidb_server_handle_query_duration_seconds_bucket[1m]))) > 1",
      "Over 1% of the statements on <instance> take more than a second. Read its tidb_slow_query.log.",
    ),
    critical(
      "TiDB_schema_behind",
      "5m",
      "scalar(max(tidb_domain_schema_version offset 1m) or vector(0)) - tidb_domain_schema_version > 0",
      "<instance> does not load schema changes. Check that it reaches the stores and the placement driver.",
    ),
  ],
  node: [
    down("Node_exporter_server_is_down", "overwritten-nodes"),
    warning(
      "NODE_disk_low",
      "5m",
      'node_filesystem_avail_bytes{fstype=~"ext.|xfs|btrfs|zfs"} / node_filesystem_size_bytes < 0.2',
      "<mountpoint> on <instance> is over 80% full. Free some space.",
    ),
    warning(
      "NODE_memory_low",
      "5m",
      "node_memory_MemAvailable_bytes / node_memory_MemTotal_bytes < 0.1",
      "<instance> has under 10% of its memory left. Check what uses it.",
    ),
  ],
  blacker: [
    critical(
      "Port_unreachable",
      "2m",
      "probe_success == 0",
      "<group> at <instance> accepts no connections. Check its service and the firewall.",
    ),
  ],
};

/** In Prometheus' format, by file name. Strings are quoted, because a cluster may be named `null` or `1e3`. */
export const ruleFiles = (): Map<string, string> =>
  new Map(
    Object.entries(groups).map(([name, rules]) => [
      `${name}.rules.yml`,
      stringify({ groups: [{ name, rules }] }, { defaultStringType: "QUOTE_SINGLE", defaultKeyType: "PLAIN", lineWidth: 0 }),
    ]),
  );
