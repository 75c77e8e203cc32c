/** The options of a store by their dotted keys: what they are, their defaults, and which of upstream TiKV's have no effect here. */
import { enumerations, keysIn, parseDuration, type UnsupportedKey, type Words } from "@skein/base";
import { unsupportedSecurityKeys } from "@skein/placement";

export type Kind = "text" | "bool" | "integer" | "number" | "size" | "duration" | "list" | "labels" | "word" | "megabytes";
export type Value = string | boolean | number | readonly string[] | Readonly<Record<string, string>>;

export interface Key {
  readonly kind: Kind;
  readonly value: Value;
  /** For docs/region-store/keys.md. */
  readonly about?: string;
  readonly min?: number;
  readonly max?: number;
  /** The allowed values of an enumeration. */
  readonly words?: Words;
  /** A duration that also accepts a bare number of milliseconds. */
  readonly isBareMs?: boolean;
  /** 0 lets the store choose. */
  readonly isZeroDefault?: boolean;
  /** Accepted in the file, but has no effect. */
  readonly isIdle?: boolean;
}

export const kibibyte = 1024;
export const mebibyte = 1024 * 1024;
const text = (value = ""): Key => ({ kind: "text", value });
const bool = (value: boolean): Key => ({ kind: "bool", value });
const integer = (value: number, min: number, max = Number.MAX_SAFE_INTEGER): Key => ({ kind: "integer", value, min, max });
const size = (value: number, min = 0): Key => ({ kind: "size", value, min });
const duration = (value: string, min = 0): Key => ({ kind: "duration", value: parseDuration(value) ?? 0, min });
const bareDuration = (value: string, min = 0): Key => ({ ...duration(value, min), isBareMs: true });
const word = (value: string, words: Words): Key => ({ kind: "word", value, words });
const orDefault = (key: Key): Key => ({ ...key, isZeroDefault: true });
const about = (meaning: string, key: Key): Key => ({ ...key, about: meaning });
const idle = (key: Key): Key => ({ ...key, isIdle: true });

/** Sizes in bytes, durations in milliseconds. */
export const keys: Readonly<Record<string, Key>> = {
  "log.level": about("the lowest level that is logged", word("info", enumerations.logLevel)),
  "log.format": about("the format of log lines", word("text", enumerations.logFormat)),
  "log.file.filename": about("the log file; empty for standard error", text()),
  "log.file.max-size": about("MiB at which the log file is rotated", { kind: "megabytes", value: 300, min: 1, max: mebibyte }),
  "log.file.max-days": about("days after which rotated logs are deleted; 0 for no limit", integer(0, 0)),
  "log.file.max-backups": about("rotated logs that are kept; 0 for no limit", integer(0, 0)),
  "server.addr": about("the address for clients and for other stores", text("127.0.0.1:20160")),
  "server.advertise-addr": about("the address that others connect to; empty for `server.addr`", text()),
  "server.status-addr": about("the address of the status pages and metrics; empty for none", text("127.0.0.1:20180")),
  "server.advertise-status-addr": about("the status address that others connect to; empty for `server.status-addr`", text()),
  "server.labels": about("the location of the store, such as `zone=east,host=h1`", { kind: "labels", value: {} }),
  "server.grpc-concurrency": idle(integer(5, 1)),
  "server.grpc-concurrent-stream": about("calls per connection; a client's further calls wait", integer(1024, 1, 1_000_000)),
  "server.grpc-raft-conn-num": idle(integer(1, 1)),
  "server.grpc-keepalive-time": idle(duration("10s")),
  "server.grpc-keepalive-timeout": idle(duration("3s")),
  "server.grpc-memory-pool-quota": idle(size(0)),
  "server.max-grpc-send-msg-len": about("the largest gRPC message", size(64 * mebibyte, mebibyte)),
  "server.concurrent-send-snap-limit": about(
    "snapshots that are sent at once; twice as many wait, and the others are retried",
    integer(32, 1),
  ),
  "server.concurrent-recv-snap-limit": about("snapshots that are received at once", integer(32, 1)),
  "server.snap-io-max-bytes-per-sec": about("the rate that all snapshots share", orDefault(size(100 * mebibyte, kibibyte))),
  "server.connections-max": about("the most open connections", integer(4096, 1)),
  "storage.data-dir": about("the data folder, one for each store", text("./")),
  "storage.api-version": about("only 1 is supported", integer(1, 1, 2)),
  "storage.enable-ttl": about("lets raw keys expire. Use the same value on all stores; it cannot be changed later (72305)", bool(false)),
  "storage.ttl-check-poll-interval": about("how often expired raw keys are removed", duration("12h", 1000)),
  "storage.engine": about("only `raft-kv` is supported", word("raft-kv", { words: ["raft-kv", "partitioned-raft-kv"] })),
  "storage.repair-damaged-data": about("gives up the replicas that a damaged data file may affect (72309)", bool(false)),
  "storage.accept-older-data": about(
    "starts on a [restored folder](operating.md#backup-and-restore). Use it for one start only: it can lose writes",
    bool(false),
  ),
  "storage.check-data-interval": about(
    "how often all checksums are verified, at 16 MiB per second. The newest 128 MiB are verified at each start",
    duration("24h"),
  ),
  "storage.reserve-space": about(
    "with less free space, or a twentieth of a small disk, the store [refuses puts](troubleshooting.md#a-disk-fills-up); 0 turns this off",
    size(5 * 1024 * mebibyte),
  ),
  "storage.scheduler-concurrency": idle(integer(524_288, 1)),
  "storage.scheduler-worker-pool-size": idle(integer(4, 1)),
  "storage.scheduler-pending-write-threshold": idle(size(100 * mebibyte)),
  "storage.block-cache.capacity": about("memory for blocks of the data files", orDefault(size(64 * mebibyte, mebibyte))),
  "storage.block-cache.shared": idle(bool(true)),
  "storage.page-cache.capacity": about(
    "memory for rows that transactions and SQL queries have read; raise it until the busy tables fit",
    size(192 * mebibyte, mebibyte),
  ),
  "pd.endpoints": about("the client addresses of the placement drivers", { kind: "list", value: ["127.0.0.1:2379"] }),
  "pd.retry-interval": about("the pause between attempts to reach a placement driver at the start", duration("300ms", 1)),
  "pd.retry-max-count": about("attempts after which a starting store exits with code 1; -1 for no limit", integer(-1, -1)),
  "pd.retry-log-every": idle(integer(10, 1)),
  "raftstore.prevote": idle(bool(true)),
  "raftstore.raft-base-tick-interval": about("the length of a Raft tick", duration("1s", 1)),
  "raftstore.raft-heartbeat-ticks": about("ticks between a leader's heartbeats", integer(2, 1)),
  "raftstore.raft-election-timeout-ticks": about(
    "a follower starts an election after one to two times this many ticks without a leader",
    integer(10, 2),
  ),
  "raftstore.raft-max-size-per-msg": about("bytes of log entries in one message", size(mebibyte, kibibyte)),
  "raftstore.raft-max-inflight-msgs": about("unacknowledged messages to one follower", integer(256, 1, 16_384)),
  "raftstore.raft-entry-max-size": about("the largest write to one region", size(8 * mebibyte, kibibyte)),
  "raftstore.raft-log-gc-tick-interval": about("how often Raft logs are checked for truncation", duration("3s", 1)),
  "raftstore.raft-log-gc-threshold": about("entries that a region's log needs before it is truncated", integer(50, 1)),
  "raftstore.raft-log-gc-count-limit": about(
    "a log with more entries is truncated even if a peer lags, which then receives a snapshot",
    orDefault(integer(196_608, 1)),
  ),
  "raftstore.raft-log-gc-size-limit": about("the same limit in bytes", orDefault(size(192 * mebibyte, kibibyte))),
  "raftstore.raft-log-reserve-max-ticks": about("checks after which a log below the threshold is truncated too", integer(6, 1)),
  "raftstore.raft-entry-cache-life-time": idle(duration("30s")),
  "raftstore.raft-store-max-leader-lease": about(
    "the longest lease under which a leader serves reads without asking its followers",
    duration("9s"),
  ),
  "raftstore.store-liveness-lease": about(
    "the leaders of a store that is silent for this long are replaced. Raise it on networks that stall for longer; with `0s` only the election timeout applies. Stores may have different values",
    duration("2s"),
  ),
  "raftstore.hibernate-regions": about("idle regions exchange no messages", bool(true)),
  "raftstore.max-peer-down-duration": about("silence after which a replica is reported as down", duration("10m", 1000)),
  "raftstore.peer-stale-state-check-interval": about(
    "a peer without a leader for this long asks the placement driver whether it is still a member",
    duration("5m", 1000),
  ),
  "raftstore.max-leader-missing-duration": idle(duration("2h")),
  "raftstore.abnormal-leader-missing-duration": idle(duration("10m")),
  "raftstore.leader-transfer-max-log-lag": about("entries that a follower may lack and still be handed the leadership", integer(128, 1)),
  "raftstore.merge-max-log-gap": about("entries that a follower may lack when its region is merged", integer(10, 1)),
  "raftstore.merge-check-tick-interval": about("how often an unfinished merge is checked", duration("2s", 1)),
  "raftstore.snap-mgr-gc-tick-interval": idle(duration("1m")),
  "raftstore.snap-gc-timeout": idle(duration("4h")),
  "raftstore.pd-heartbeat-tick-interval": about("how often a leader reports its region to the placement driver", duration("60s", 1)),
  "raftstore.pd-store-heartbeat-tick-interval": about("how often the store reports itself to the placement driver", duration("10s", 1)),
  "raftstore.split-region-check-tick-interval": about("how often regions are checked for a split", duration("10s", 1)),
  "raftstore.region-split-check-diff": about(
    "bytes written to a region before its size is measured again",
    orDefault(size(16 * mebibyte, kibibyte)),
  ),
  "raftstore.consistency-check-interval": about("how often replicas are compared; `0s` turns this off", duration("0s")),
  "raftstore.report-min-resolved-ts-interval": idle(duration("1s")),
  "raftstore.store-pool-size": idle(integer(2, 1)),
  "raftstore.apply-pool-size": idle(integer(2, 1)),
  "raftstore.store-io-pool-size": idle(integer(1, 0)),
  "raftstore.cmd-batch": idle(bool(true)),
  "raftstore.messages-per-tick": idle(integer(4096, 1)),
  "raftstore.capacity": about("disk space to use; 0 for the whole disk", size(0)),
  "raftstore.repair-damaged-log": about("gives up the replicas that a damaged Raft log may affect (72101)", bool(false)),
  "coprocessor.split-region-on-table": idle(bool(false)),
  "coprocessor.batch-split-limit": about("the most split keys in one split", integer(10, 1)),
  "coprocessor.region-split-size": about("the size of the parts that a region is split into", size(256 * mebibyte, kibibyte)),
  "coprocessor.region-max-size": about("the size at which a region is split; 0 for 1.5 times `region-split-size`", size(0)),
  "coprocessor.region-split-keys": about("the keys in each part, counting every version", integer(2_560_000, 1)),
  "coprocessor.region-max-keys": about("the keys at which a region is split; 0 for 1.5 times `region-split-keys`", integer(0, 0)),
  "pessimistic-txn.wait-for-lock-timeout": about(
    "the longest wait of one request for a lock; a plain number is milliseconds",
    bareDuration("1s", 1),
  ),
  "pessimistic-txn.wake-up-delay-duration": about(
    "how long after the first waiter for a lock the others are woken; a plain number is milliseconds",
    bareDuration("20ms"),
  ),
  "pessimistic-txn.pipelined": idle(bool(true)),
  "pessimistic-txn.in-memory": idle(bool(true)),
  "gc.poll-interval": about(
    "how often the store reads the safe point. Reads below it fail, and a client's `KvGC` cannot go beyond it",
    duration("60s", 1000),
  ),
  "gc.enable-compaction-filter": idle(bool(true)),
  "gc.ratio-threshold": idle({ kind: "number", value: 1.1 }),
  "security.ca-path": about("the CA certificates for mutual [TLS](../security.md)", text()),
  "security.cert-path": about("the store's certificate", text()),
  "security.key-path": about("its private key", text()),
  "security.cert-allowed-cn": about("the common names that may connect, including those of the other stores; empty for all", {
    kind: "list",
    value: [],
  }),
  "security.tls-transition": about("the step of a switch to or from TLS", word("off", enumerations.tlsTransition)),
  "security.trusted-network": about("without TLS, serves callers on other machines too", bool(false)),
};

/** Deprecated upstream names and their replacements. */
export const oldNames: Readonly<Record<string, string>> = {
  "log-level": "log.level",
  "log-file": "log.file.filename",
  "log-format": "log.format",
  "log-rotation-size": "log.file.max-size",
  "server.snap-max-write-bytes-per-sec": "server.snap-io-max-bytes-per-sec",
  "raftstore.region-max-size": "coprocessor.region-max-size",
  "raftstore.region-split-size": "coprocessor.region-split-size",
};

/** Upstream TiKV's keys and sections that tune other engines and pools. */
export const harmlessKeys: readonly string[] = [
  ...keysIn(
    "",
    `rocksdb raftdb raft-engine readpool import backup log-backup cdc resolved-ts resource-metering resource-control
    causal-ts backup-stream split quota memory metric range-cache-engine in-memory-engine coprocessor-v2 backup-encryption`,
  ),
  ...keysIn(
    "",
    `abort-on-panic panic-when-unexpected-key-or-data enable-io-snoop memory-usage-limit memory-usage-high-water slow-log-file
    slow-log-threshold log-rotation-timespan`,
  ),
  ...keysIn("log", "enable-timestamp"),
  ...keysIn(
    "server",
    `grpc-compression-type grpc-gzip-compression-level grpc-min-message-size-to-compress grpc-stream-initial-window-size
    status-thread-pool-size background-thread-count stats-concurrency heavy-load-threshold heavy-load-wait-duration max-recursion-limit
    end-point-recursion-limit end-point-request-max-handle-duration end-point-stream-channel-size end-point-batch-row-limit
    end-point-stream-batch-row-limit end-point-enable-batch-if-possible end-point-slow-log-threshold end-point-max-concurrency
    end-point-perf-level end-point-memory-quota snap-max-total-size snap-min-ingest-size enable-request-batch raft-msg-max-batch-size
    raft-client-queue-size raft-client-grpc-send-msg-buffer raft-client-max-backoff raft-client-initial-reconnect-backoff
    raft-msg-flush-interval request-batch-enable-cross-command request-batch-wait-duration forward-max-connections-per-address simplify-metrics inspect-network-interval
    health-feedback-interval graceful-shutdown-timeout`,
  ),
  ...keysIn(
    "storage",
    `enable-async-apply-prewrite txn-status-cache-capacity background-error-recovery-window memory-quota
    max-ts reserve-raft-space max-key-size gc-ratio-threshold flow-control.enable flow-control.soft-pending-compaction-bytes-limit
    flow-control.hard-pending-compaction-bytes-limit flow-control.memtables-threshold flow-control.l0-files-threshold
    io-rate-limit.max-bytes-per-sec io-rate-limit.mode io-rate-limit.strict io-rate-limit.total
    io-rate-limit.foreground-read-priority io-rate-limit.foreground-write-priority io-rate-limit.flush-priority
    io-rate-limit.level-zero-compaction-priority io-rate-limit.compaction-priority io-rate-limit.replication-priority
    io-rate-limit.load-balance-priority io-rate-limit.gc-priority io-rate-limit.import-priority io-rate-limit.export-priority
    io-rate-limit.other-priority block-cache.num-shard-bits
    block-cache.strict-capacity-limit block-cache.high-pri-pool-ratio block-cache.low-pri-pool-ratio block-cache.memory-allocator`,
  ),
  ...keysIn("pd", "update-interval"),
  ...keysIn(
    "raftstore",
    `raftdb-path raft-min-election-timeout-ticks raft-max-election-timeout-ticks raft-engine-purge-interval raft-entry-cache-evict
    max-manual-flush-rate raft-reject-transfer-leader-duration region-compact-check-interval region-compact-check-step
    region-compact-min-tombstones region-compact-tombstones-percent region-compact-min-redundant-rows
    region-compact-redundant-rows-percent pd-report-min-resolved-ts-interval leader-transfer-max-log-gap lock-cf-compact-interval
    lock-cf-compact-bytes-threshold notify-capacity max-snapshot-file-raw-size allow-remove-leader clean-stale-peer-delay
    use-delete-range apply-max-batch-size apply-batch-size store-max-batch-size store-batch-size store-reschedule-duration
    apply-reschedule-duration apply-low-priority-pool-size store-low-priority-pool-size snap-generator-pool-size
    snap-apply-batch-size snap-apply-copy-symlink snap-wait-split-duration future-poll-size store-io-notify-capacity
    raft-write-size-limit raft-write-batch-size-hint raft-write-wait-duration io-reschedule-concurrent-max-count
    io-reschedule-hotpot-duration inspect-interval inspect-cpu-util-thd inspect-kvdb-interval slow-trend-unsensitive-cause
    slow-trend-unsensitive-result slow-trend-network-io-factor waterfall-metrics perf-level evict-cache-on-memory-ratio
    cmd-batch-concurrent-ready-max-count check-leader-lease-interval renew-leader-lease-advance-duration reactive-memory-lock-tick-interval
    reactive-memory-lock-timeout-tick report-region-buckets-tick-interval check-long-uncommitted-interval
    long-uncommitted-base-threshold max-entry-cache-warmup-duration request-voter-replicated-index-interval
    check-peers-availability-interval check-request-snapshot-interval check-then-compact-force-bottommost-level
    check-then-compact-top-n unreachable-backoff merge-max-log-gap-size unsafe-disable-check-quorum sync-log right-derive-when-split periodic-full-compact-start-times
    periodic-full-compact-start-max-cpu apply-yield-duration apply-yield-write-size inspect-raft-io-interval local-read-batch-size
    dev-assert cleanup-import-sst-interval raft-msg-flush-interval max-apply-unpersisted-log-limit min-pending-apply-region-count
    skip-manual-compaction-in-clean-up-worker`,
  ),
  ...keysIn(
    "coprocessor",
    `consistency-check-method enable-region-bucket region-bucket-size region-size-threshold-for-approximate
    prefer-approximate-bucket region-bucket-merge-size-ratio perf-level`,
  ),
  ...keysIn("pessimistic-txn", "enabled in-memory-peer-size-limit in-memory-instance-size-limit"),
  ...keysIn("gc", "batch-keys max-write-bytes-per-sec compaction-filter-skip-version-check num-threads auto-compaction"),
  ...keysIn("security.encryption", "data-key-rotation-period enable-file-dictionary-log file-dictionary-rewrite-threshold"),
];

export const unsupportedKeys: Readonly<Record<string, UnsupportedKey>> = {
  ...unsupportedSecurityKeys,
  "security.override-ssl-target": { off: "", advice: "issue certificates for the stores' addresses" },
};
