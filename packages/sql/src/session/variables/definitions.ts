/** Every system variable. */
import { checkTimeZone, collationNamed, collationOfCharset, defaultCollationName } from "@skein/expression";
import { authPlugins } from "../../accounts/passwords.ts";
import { sessionErrors } from "../errors.ts";
import { about, choice, fixed, flag, global, hint, integer, readOnly, session, text, unsignedMax, type Variable } from "./kinds.ts";
import { defaultSqlMode, normalizeSqlMode } from "./sql-mode.ts";

export const releaseVersion = "v8.5.0";
/** Tools recognize a distributed server by the word TiDB. */
export const serverVersion = `8.0.11-TiDB-${releaseVersion}`;

const mebibyte = 1024 * 1024;
/** Timers cannot be set further ahead. */
const timerMsMax = 2 ** 31 - 1;

const seconds = (initial: number) => integer(initial, 1, 31_536_000);
const charset = text("utf8mb4", (value) => collationOfCharset(value.toLowerCase()).charset);
const collation = text(defaultCollationName, (value) => collationNamed(value.toLowerCase()).name);

const timeZone = text("SYSTEM", (value) => {
  const zone = value.toUpperCase() === "SYSTEM" ? "SYSTEM" : value;
  checkTimeZone(zone);
  return zone;
});

const matching = (initial: string, pattern: RegExp) =>
  text(initial, (value, name) => {
    if (!pattern.test(value)) throw sessionErrors.wrongValue(name, value);
    return value;
  });

const locale = fixed(text("en_US", (value) => (value.toLowerCase() === "en_us" ? "en_US" : value)));

const completionTypes = ["NO_CHAIN", "CHAIN", "RELEASE"] as const;
const completionType = fixed(
  text(
    "NO_CHAIN",
    (value, name, warn) => completionTypes.find((_, at) => value === String(at)) ?? choice(completionTypes).accept(value, name, warn),
  ),
);

const settable = {
  auto_increment_increment: integer(1, 1, 65_535),
  auto_increment_offset: integer(1, 1, 65_535),
  autocommit: flag(true),
  character_set_client: charset,
  character_set_connection: charset,
  character_set_database: charset,
  character_set_results: { ...charset, isNullable: true },
  character_set_server: charset,
  collation_connection: collation,
  collation_server: collation,
  connect_timeout: global(seconds(10)),
  cte_max_recursion_depth: integer(1000, 0, 2 ** 32 - 1),
  default_authentication_plugin: about("for new accounts; also `caching_sha2_password`", global(choice(authPlugins))),
  foreign_key_checks: flag(true),
  group_concat_max_len: integer(1024, 4, unsignedMax),
  innodb_lock_wait_timeout: integer(50, 1, 3600),
  interactive_timeout: seconds(28_800),
  last_insert_id: session(integer(0, 0, unsignedMax)),
  local_infile: global(flag(true)),
  lock_wait_timeout: about(
    "seconds that a statement waits for a schema change, `LOCK TABLES` or other large statements",
    integer(3600, 1, Math.floor(timerMsMax / 1000)),
  ),
  max_allowed_packet: about("at most 256 MiB", global(integer(64 * mebibyte, 1024, 256 * mebibyte))),
  max_connections: about("for each server, plus one for an account with SUPER", global(integer(4000, 1, 100_000))),
  max_error_count: integer(1024, 0, 65_535),
  max_execution_time: integer(0, 0, timerMsMax),
  max_prepared_stmt_count: global(integer(16_382, 0, 1_048_576)),
  net_read_timeout: seconds(30),
  net_write_timeout: seconds(60),
  require_secure_transport: global(flag(false)),
  sql_mode: about(
    "`PAD_CHAR_TO_FULL_LENGTH`, and a date that needs `ALLOW_INVALID_DATES`, fail with error 1235",
    text(defaultSqlMode, normalizeSqlMode),
  ),
  sql_notes: flag(true),
  sql_select_limit: integer(unsignedMax, 0, unsignedMax),
  tidb_idle_transaction_timeout: about(
    "seconds that replace `wait_timeout` inside a transaction, so that a stuck client loses its locks; 0 turns it off",
    integer(0, 0, 31_536_000),
  ),
  tidb_mem_quota_query: about("bytes that a statement may hold before it spills to disk", integer(64 * mebibyte, 1024, 1024 * mebibyte)),
  tidb_slow_log_threshold: about("milliseconds; overrides `log.slow-threshold`", integer(300, 0, timerMsMax)),
  tidb_snapshot: about(
    "reads as of a Position from `SHOW MASTER STATUS` on the same server; commits the open transaction",
    session({ ...matching("", /^\d{0,19}$/), isNullable: true }),
  ),
  tidb_txn_mode: about("`optimistic` detects conflicts at COMMIT instead of taking locks", choice(["pessimistic", "optimistic"])),
  time_zone: about("`SYSTEM` is always UTC; names such as `Europe/Berlin` need no tables", timeZone),
  timestamp: session(matching("0", /^\d{1,10}(\.\d{1,6})?$/)),
  transaction_isolation: about(
    "`READ-UNCOMMITTED` works like `READ-COMMITTED`; `SET @@transaction_isolation` lasts for the next transaction",
    choice(["REPEATABLE-READ", "READ-COMMITTED", "READ-UNCOMMITTED", "SERIALIZABLE"]),
  ),
  transaction_read_only: flag(false),
  wait_timeout: seconds(28_800),
};

const forCompatibility = {
  completion_type: completionType,
  default_storage_engine: choice(["InnoDB"]),
  default_week_format: fixed(integer(0, 0, 7)),
  div_precision_increment: fixed(integer(4, 0, 30)),
  explicit_defaults_for_timestamp: fixed(flag(true)),
  information_schema_stats_expiry: hint(integer(0, 0, 31_536_000)),
  innodb_strict_mode: hint(flag(true)),
  lc_messages: locale,
  lc_time_names: locale,
  read_only: global(fixed(flag(false))),
  sort_buffer_size: hint(integer(262_144, 32_768, unsignedMax)),
  sql_auto_is_null: fixed(flag(false)),
  sql_big_selects: fixed(flag(true)),
  sql_log_bin: session(hint(flag(true))),
  sql_quote_show_create: fixed(flag(true)),
  sql_require_primary_key: fixed(flag(false)),
  sql_safe_updates: fixed(flag(false)),
  super_read_only: global(fixed(flag(false))),
  unique_checks: hint(flag(true)),
};

const informational = {
  character_set_filesystem: readOnly("binary"),
  character_set_system: readOnly("utf8mb3"),
  collation_database: readOnly(defaultCollationName),
  default_collation_for_utf8mb4: readOnly(defaultCollationName),
  error_count: session(readOnly(0)),
  gtid_mode: readOnly("OFF"),
  have_ssl: readOnly("DISABLED"),
  hostname: readOnly("localhost"),
  init_connect: readOnly(""),
  innodb_read_only: readOnly(false),
  license: readOnly("Apache-2.0"),
  log_bin: readOnly(false),
  lower_case_table_names: readOnly(2),
  net_buffer_length: readOnly(16_384),
  performance_schema: readOnly(false),
  port: readOnly(0),
  protocol_version: readOnly(10),
  server_id: readOnly(0),
  skip_name_resolve: readOnly(true),
  socket: readOnly(""),
  system_time_zone: readOnly("UTC"),
  version: readOnly(serverVersion),
  version_comment: readOnly("Skein SQL server, compatible with MySQL 8.0"),
  version_compile_os: readOnly("Linux"),
  warning_count: session(readOnly(0)),
};

export type VariableName = keyof (typeof settable & typeof forCompatibility & typeof informational);

export const definitions: Readonly<Record<VariableName, Variable>> = { ...settable, ...forCompatibility, ...informational };

const aliases = new Map<string, VariableName>([
  ["have_openssl", "have_ssl"],
  ["identity", "last_insert_id"],
  ["tx_isolation", "transaction_isolation"],
  ["tx_read_only", "transaction_read_only"],
]);

export const variableNames: readonly string[] = [...Object.keys(definitions), ...aliases.keys()].sort();

export function variableNamed(name: string): VariableName {
  const found = Object.hasOwn(definitions, name) ? (name as VariableName) : aliases.get(name);
  if (found === undefined) throw sessionErrors.unknownVariable(name);
  return found;
}
