/** The keys of what a subtask runs: dump, load, replication, validation, and the source's checker of paused tasks. */
import { Type, takeSize } from "@skein/base";
import { dmErrors } from "../errors.ts";
import { type ApiKey, block, choice, count, duration, flag, idle, type Key, text, textOr, whole } from "./keys.ts";

const full = (name: string, more: Partial<ApiKey> = {}): { readonly api: ApiKey } => ({
  api: { path: `source_config.full_migrate_conf.${name}`, ...more },
});
const incremental = (name: string, more: Partial<ApiKey> = {}): { readonly api: ApiKey } => ({
  api: { path: `source_config.incr_migrate_conf.${name}`, ...more },
});
const always = { isAlwaysShown: true };

const consistencyFlag = /\s*--consistency(?:\s+|=)("[^"]*"|'[^']*'|\S+)/;

/** The dump's consistency is a field in the OpenAPI, but a dumper argument in the file. */
const consistency: ApiKey = {
  path: "source_config.full_migrate_conf.consistency",
  get: (raw) => consistencyFlag.exec(String(raw))?.[1]?.replace(/^["']|["']$/g, "") ?? "",
  put: (given, raw) => `${String(raw).replace(consistencyFlag, "")}${given === "" ? "" : ` --consistency ${String(given)}`}`.trim(),
};

export const dumperKeys = block({
  path: idle("mydumper-path", "./bin/mydumper"),
  threads: count("threads", 4, "connections that read tables at the same time", full("export_threads", always)),
  chunkFilesize: textOr("chunk-filesize", "64", "size of one data file: MB, or a number with a unit such as `64M`"),
  statementSizeBytes: whole("statement-size", 0, "bytes of one INSERT in dump files; 0 is 1 000 000"),
  rows: whole("rows", 0, "rows of one chunk; 0 is 32 000 to 200 000, by the size of the table"),
  where: text("where", "", "only rows that meet this SQL condition are copied"),
  skipTzUtc: flag("skip-tz-utc", true, "dump files have TIMESTAMP values in UTC"),
  extraArgs: text("extra-args", "", "further arguments of the dump, such as `--consistency none`", { api: consistency }),
});

const onDuplicateKey = choice(
  "on-duplicate-logical",
  ["replace", "error", "ignore"],
  "what happens to a row whose key is in the target; unset, a table that has rows there stops the task",
  {
    refuse: (value) => dmErrors.onDuplicate([value]),
    fallback: "",
    old: "on-duplicate",
    // The OpenAPI requires `on_duplicate`, so its `replace` is no choice to lose rows. The optional field is.
    api: {
      path: "on_duplicate",
      isAlwaysShown: true,
      also: "source_config.full_migrate_conf.on_duplicate_logical",
      get: (raw) => (raw === "" ? "replace" : raw),
      put: (given) => (given === "replace" ? "" : given),
    },
  },
);

export const loaderKeys = block({
  poolSize: count("pool-size", 16, "connections that write rows at the same time", full("import_threads", always)),
  dir: text(
    "dir",
    "./dumped_data",
    "folder or `s3://` URL of dump files; a folder gets `.<task>` appended, except in the modes `load` and `load&sync`",
    full("data_dir", always),
  ),
  sortingDir: text("sorting-dir-physical", "", "has no effect, like all following keys except `on-duplicate-logical`", full("sorting_dir")),
  importMode: choice("import-mode", ["logical", "physical", "import-into"], "how rows get into the target", {
    refuse: (value) => dmErrors.importMode([value]),
    also: { sql: "logical", loader: "logical" },
    ...full("import_mode"),
  }),
  onDuplicateOld: idle("on-duplicate", "", "old name of `on-duplicate-logical`"),
  onDuplicateLogical: { ...onDuplicateKey, read: (raw: string) => (raw.trim() === "" ? "" : onDuplicateKey.read(raw)), write: String },
  onDuplicate: choice("on-duplicate-physical", ["none", "manual"], "the same for physical import", {
    refuse: (value) => dmErrors.onDuplicatePhysical([value]),
    ...full("on_duplicate_physical"),
  }),
  diskQuota: {
    name: "disk-quota-physical",
    schema: Type.Union([Type.String(), Type.Number()], { default: 0 }),
    about: "disk space for sorting, such as `50GB`; 0 is no limit",
    api: { path: "source_config.full_migrate_conf.disk_quota", get: (raw: unknown) => (raw === 0 || raw === "0" ? "" : String(raw)) },
    read: (raw: string | number) => (raw === "" ? 0 : takeSize({ value: raw })),
    write: (value: number) => value,
  } satisfies Key<"disk-quota-physical", string | number, number>,
  checksum: choice("checksum-physical", ["required", "optional", "off"], "whether tables are compared after the import", {
    refuse: (value) => dmErrors.checksumPhysical([value]),
    ...full("checksum"),
  }),
  analyze: choice("analyze", ["optional", "required", "off"], "whether statistics are collected after the import", {
    refuse: (value) => dmErrors.analyze([value]),
    ...full("analyze"),
  }),
  rangeConcurrency: whole("range-concurrency", 0, "ranges that are written at the same time", full("range_concurrency")),
  compressKvPairs: text("compress-kv-pairs", "", "`gzip` compresses what is sent to the stores", full("compress-kv-pairs")),
  pdAddr: text("pd-addr", "", "address of the placement driver", full("pd_addr")),
});

export const syncerKeys = block({
  metaFile: idle("meta-file"),
  workerCount: count("worker-count", 16, "connections that apply changes at the same time", incremental("repl_threads", always)),
  batch: count("batch", 100, "changes per transaction", incremental("repl_batch", always)),
  queueSize: count("queue-size", 1024, "changes that wait for a connection"),
  checkpointFlushInterval: count("checkpoint-flush-interval", 30, "seconds between checkpoints"),
  compact: flag("compact", false, "merge changes to the same row"),
  multipleRows: flag("multiple-rows", false, "write several rows per statement"),
  maxRetry: idle("max-retry", 0),
  autoFixGtid: idle("auto-fix-gtid", false),
  enableGtid: idle("enable-gtid", false),
  disableDetect: idle("disable-detect", false),
  safeMode: flag("safe-mode", false, "always write rows idempotently", incremental("safe_mode")),
  safeModeDuration: text(
    "safe-mode-duration",
    "",
    "`0s` refuses to resume after a crash. Other values have no effect: safe mode covers the changes that may have been applied",
  ),
  compareRows: flag(
    "compare-rows",
    true,
    "[compare rows](validation.md#automatic-comparisons) at each start, from time to time, after schema changes, and after a copy or a load",
  ),
  enableAnsiQuotes: idle("enable-ansi-quotes", false),
});

export const validatorKeys = block({
  mode: choice("mode", ["none", "fast", "full"], "whether rows are compared while they are replicated", {
    refuse: (value) => dmErrors.validatorMode([value]),
  }),
  workerCount: count("worker-count", 4, "connections that compare rows"),
  validateIntervalMs: duration("validate-interval", "10s", "time between two comparisons"),
  checkIntervalMs: duration("check-interval", "5s", "interval between checks of pending rows"),
  rowErrorDelayMs: duration("row-error-delay", "30m", "how long a row may differ before it counts as an error"),
  metaFlushIntervalMs: duration("meta-flush-interval", "5m", "time between two checkpoints of the validator"),
  batchQuerySize: count("batch-query-size", 100, "rows of one query"),
  maxPendingRowSize: text("max-pending-row-size", "500m", "memory for rows that wait"),
  maxPendingRowCount: count("max-pending-row-count", 2_147_483_647, "rows that may wait"),
});

export const checkerKeys = block({
  checkEnable: flag("check-enable", true, "automatically resume tasks that a transient error paused"),
  backoffRollbackMs: duration("backoff-rollback", "5m", "after this time without errors the pause gets shorter"),
  backoffMaxMs: duration("backoff-max", "5m", "longest pause before a task is resumed"),
  checkIntervalMs: duration("check-interval", "5s", "interval between checks"),
  backoffMinMs: duration("backoff-min", "1s", "shortest pause"),
  backoffJitter: flag("backoff-jitter", true, "add jitter to the pauses"),
  backoffFactor: {
    name: "backoff-factor",
    schema: Type.Number({ default: 2, minimum: 0 }),
    about: "factor by which each pause grows",
    read: (raw: number) => {
      if (raw !== 0 && raw <= 1) throw new RangeError(`${raw} must be greater than 1`);
      return raw === 0 ? 2 : raw;
    },
    write: (value: number) => value,
  } satisfies Key<"backoff-factor", number, number>,
});

export type DumperShape = (typeof dumperKeys.schema)["static"];
export type LoaderShape = (typeof loaderKeys.schema)["static"];
export type SyncerShape = (typeof syncerKeys.schema)["static"];
export type ValidatorShape = (typeof validatorKeys.schema)["static"];
