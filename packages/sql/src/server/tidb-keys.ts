/** The keys and flags of TiDB that have no effect here. */
import { type FlagDefinition, keysIn, type UnsupportedKey } from "@skein/base";

export const harmlessKeys: readonly string[] = [
  ...keysIn(
    "",
    `split-table token-limit temp-dir compatible-kill-query treat-old-version-utf8-as-utf8mb4 enable-table-lock delay-clean-table-lock
    split-region-max-num alter-primary-key skip-register-to-dashboard enable-telemetry deprecate-integer-display-length
    enable-enum-length-limit enable-global-kill enable-global-index enable-32bits-connection-id enable-tcp4-only enable-forwarding
    stores-refresh-interval max-ballast-object-size ballast-object-size autoscaler-type autoscaler-addr autoscaler-cluster-id
    is-tiflashcompute-fixed-pool tidb-max-reuse-chunk tidb-max-reuse-column tidb-enable-exit-check in-mem-slow-query-topn-num
    in-mem-slow-query-recent-num mem-quota-query oom-action oom-use-tmp-storage enable-collect-execution-info enable-streaming
    lower-case-table-names version-comment tidb-edition tidb-release-version labels labels.host experimental isolation-read opentracing
    pd-client tikv-client pessimistic-txn prepared-plan-cache stmt-summary top-sql transaction-summary txn-local-latches`,
  ),
  ...keysIn(
    "log",
    `enable-timestamp disable-timestamp enable-error-stack disable-error-stack enable-slow-log expensive-threshold query-log-max-len
    record-plan-in-slow-log general-log-file timeout file.compression file.log-rotate`,
  ),
  ...keysIn("security", "rsa-key-size auth-token-refresh-interval disconnect-on-expired-password"),
  ...keysIn(
    "status",
    `metrics-interval record-db-qps record-db-label grpc-keepalive-time grpc-keepalive-timeout grpc-concurrent-streams
    grpc-initial-window-size grpc-max-send-msg-size`,
  ),
  ...keysIn(
    "performance",
    `max-procs max-memory server-memory-quota memory-usage-alarm-ratio stmt-count-limit tcp-keep-alive tcp-no-delay cross-join
    stats-lease run-auto-analyze feedback-probability query-feedback-limit pseudo-estimate-ratio force-priority bind-info-lease
    distinct-agg-push-down projection-push-down txn-entry-size-limit committer-concurrency max-txn-ttl mem-profile-interval gogc
    index-usage-sync-lease plan-replayer-gc-lease plan-replayer-dump-worker-concurrency enforce-mpp stats-load-concurrency
    stats-load-queue-size analyze-partition-concurrency-quota enable-stats-cache-mem-quota enable-load-fmsketch lite-init-stats
    force-init-stats concurrently-init-stats`,
  ),
  ...keysIn(
    "instance",
    `ddl_slow_threshold tidb_pprof_sql_cpu tidb_expensive_query_time_threshold tidb_expensive_txn_time_threshold tidb_force_priority
    tidb_enable_slow_log tidb_record_plan_in_slow_log tidb_memory_usage_alarm_ratio tidb_enable_collect_execution_info
    tidb_enable_stats_owner tidb_rc_read_check_ts tidb_service_scope tidb_stmt_summary_enable_persistent tidb_stmt_summary_filename
    tidb_stmt_summary_file_max_days tidb_stmt_summary_file_max_size tidb_stmt_summary_file_max_backups plugin_dir
    plugin_audit_log_buffer_size plugin_audit_log_flush_interval`,
  ),
  ...keysIn("binlog", "write-timeout ignore-error binlog-socket strategy"),
  ...keysIn("proxy-protocol", "header-timeout fallbackable"),
  "plugin.dir",
];

const maxConnections = { off: 0, advice: "run SET GLOBAL max_connections" };

export const unsupportedKeys: Readonly<Record<string, UnsupportedKey>> = {
  cors: { off: "" },
  "server-version": { off: "" },
  "keyspace-name": { off: "" },
  "initialize-sql-file": { off: "", advice: "run the file with a client" },
  "tmp-storage-quota": { off: -1, advice: "put tmp-storage-path on a disk of that size" },
  "graceful-wait-before-shutdown": { off: 0 },
  "max-index-length": { off: 3072 },
  "index-limit": { off: 64 },
  "table-column-count-limit": { off: 1017 },
  "repair-mode": { off: false },
  "repair-table-list": { off: [] },
  new_collations_enabled_on_first_bootstrap: { off: true, advice: "give columns a binary collation" },
  "check-mb4-value-in-utf8": { off: true },
  "enable-batch-dml": { off: false },
  "run-ddl": { off: true },
  "max-server-connections": maxConnections,
  "disaggregated-tiflash": { off: false },
  "use-autoscaler": { off: false },
  "binlog.enable": { off: false },
  "plugin.load": { off: "" },
  "proxy-protocol.networks": { off: "" },
  "status.report-status": { off: true, advice: 'set status.status-host to "127.0.0.1"' },
  "status.metrics-addr": { off: "", advice: "let Prometheus read /metrics" },
  "instance.max_connections": maxConnections,
  "instance.tidb_slow_log_threshold": { off: 300, advice: "set log.slow-threshold" },
  "instance.tidb_general_log": { off: false, advice: "set log.slow-threshold to 0" },
  "instance.tidb_check_mb4_value_in_utf8": { off: true },
  "instance.tidb_enable_ddl": { off: true },
  "instance.plugin_load": { off: "" },
  "security.enable-sem": { off: false },
  "security.sem-config": { off: "" },
  "security.require-secure-transport": { off: false, advice: "run SET GLOBAL require_secure_transport = ON" },
  "security.spilled-file-encryption-method": { off: "plaintext", advice: "put tmp-storage-path on an encrypted disk" },
  "security.session-token-signing-cert": { off: "" },
  "security.session-token-signing-key": { off: "" },
  "security.auth-token-jwks": { off: "" },
};

/** Each stands for a key above, and is judged like it. */
export const tidbFlags: readonly (FlagDefinition & { readonly key: string })[] = (
  [
    ["cors", "text", "cors"],
    ["keyspace-name", "text", "keyspace-name"],
    ["initialize-sql-file", "text", "initialize-sql-file"],
    ["repair-mode", "boolean", "repair-mode"],
    ["repair-list", "text", "repair-table-list"],
    ["run-ddl", "boolean", "run-ddl"],
    ["token-limit", "number", "token-limit"],
    ["enable-binlog", "boolean", "binlog.enable"],
    ["plugin-dir", "text", "plugin.dir"],
    ["plugin-load", "text", "plugin.load"],
    ["log-general", "text", "log.general-log-file"],
    ["report-status", "boolean", "status.report-status"],
    ["metrics-addr", "text", "status.metrics-addr"],
    ["metrics-interval", "number", "status.metrics-interval"],
    ["proxy-protocol-networks", "text", "proxy-protocol.networks"],
    ["proxy-protocol-header-timeout", "number", "proxy-protocol.header-timeout"],
    ["proxy-protocol-fallbackable", "boolean", "proxy-protocol.fallbackable"],
    ["disconnect-on-expired-password", "boolean", "security.disconnect-on-expired-password"],
    ["tidb-service-scope", "text", "instance.tidb_service_scope"],
  ] as const
).map(([name, kind, key]) => ({ name, kind, key, help: "" }));
