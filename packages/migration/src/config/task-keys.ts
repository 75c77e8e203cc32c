/** The keys of task.yaml, in the order of a printed file. */

import { Type } from "@skein/base";
import { dmErrors } from "../errors.ts";
import { defaultMetaSchema } from "../target/core/meta-tables.ts";
import { checkingItems } from "./checking-items.ts";
import {
  type ApiKey,
  block,
  byName,
  choice,
  flag,
  idle,
  listOf,
  maybe,
  nested,
  optional,
  part,
  text,
  textOr,
  texts,
  whole,
  withoutDefault,
} from "./keys.ts";
import { allowListKeys, databaseKeys, expressionKeys, filterKeys, routeKeys } from "./rule-keys.ts";
import { throttleKey } from "./throttle-keys.ts";
import { dumperKeys, loaderKeys, syncerKeys, validatorKeys } from "./unit-keys.ts";

const api = (path: string, isAlwaysShown = false): { readonly api: ApiKey } => ({ api: { path, isAlwaysShown } });

export const metaKeys = block({
  binlogName: text("binlog-name", "", "binlog file to start from", api("binlog_name", true)),
  binlogPos: whole("binlog-pos", 0, "position in it", api("binlog_pos", true)),
  binlogGtid: text("binlog-gtid", "", "GTID set to start from", api("binlog_gtid", true)),
});

export const instanceKeys = block({
  sourceId: text("source-id", "", "source that `operate-source create` made"),
  meta: optional("meta", metaKeys, "start point of `task-mode: incremental`; the source's current position by default"),
  filterRules: texts("filter-rules", "names of `filters`"),
  columnMappingRules: texts("column-mapping-rules", "has no effect"),
  routeRules: texts("route-rules", "names of `routes`"),
  expressionFilters: texts("expression-filters", "names in `expression-filter`"),
  blackWhiteList: text("black-white-list", "", "old name of `block-allow-list`"),
  blockAllowList: text("block-allow-list", "", "name in `block-allow-list`"),
  mydumperConfigName: text("mydumper-config-name", "", "name in `mydumpers`"),
  mydumper: maybe("mydumper", withoutDefault(dumperKeys), "or the block itself"),
  mydumperThread: whole("mydumper-thread", 0, "wins over `threads`"),
  loaderConfigName: text("loader-config-name", "", "name in `loaders`"),
  loader: maybe("loader", withoutDefault(loaderKeys), "or the block itself"),
  loaderThread: whole("loader-thread", 0, "wins over `pool-size`"),
  syncerConfigName: text("syncer-config-name", "", "name in `syncers`"),
  syncer: maybe("syncer", withoutDefault(syncerKeys), "or the block itself"),
  syncerThread: whole("syncer-thread", 0, "wins over `worker-count`"),
  validatorConfigName: text("validator-config-name", "", "name in `validators`"),
});
export type InstanceShape = (typeof instanceKeys.schema)["static"];

const itemNames = Object.keys(checkingItems);

/** Keys shared by all subtasks, stored with each under the same names. */
export const commonKeys = {
  shardMode: choice("shard-mode", ["", "pessimistic", "optimistic"], "how DDL of merged tables is coordinated", {
    refuse: (value) => dmErrors.shardMode([value]),
    ...api("shard_mode"),
  }),
  strictOptimisticShardMode: flag(
    "strict-optimistic-shard-mode",
    false,
    "refuses what optimistic coordination cannot undo",
    api("strict_optimistic_shard_mode", true),
  ),
  ignoreCheckingItems: {
    ...texts("ignore-checking-items", "prechecks to skip; `all` skips every one", api("ignore_checking_items")),
    read: (raw: readonly string[]) => raw.map((item) => itemNames.find((name) => name.toLowerCase() === item.toLowerCase()) ?? item),
  },
  accept: {
    ...maybe(
      "accept",
      Type.Array(Type.String()),
      "blocking [findings](validation.md#findings) that are intended, as `CODE` or `CODE:db.table`",
    ),
    ...api("accept"),
  },
  metaSchema: textOr("meta-schema", defaultMetaSchema, "database of the target for checkpoints", api("meta_schema", true)),
  timezone: text("timezone", "", "time zone of expressions, `where` and DDL, such as `+08:00` or `Asia/Shanghai`", api("timezone")),
  caseSensitive: flag("case-sensitive", false, "patterns are case-sensitive; the source can also turn this on"),
  collationCompatible: choice("collation_compatible", ["loose", "strict"], "whether tables get the source's collations by name", {
    refuse: (value) => dmErrors.collationCompatible([value]),
  }),
  onlineDdl: flag(
    "online-ddl",
    true,
    "tables of gh-ost and pt-online-schema-change are followed",
    api("enhance_online_schema_change", true),
  ),
  shadowTableRules: texts("shadow-table-rules", "regular expressions for their new tables; one group is the real name"),
  trashTableRules: texts("trash-table-rules", "the same for the tables that they leave behind"),
  reverse: maybe("reverse", Type.Boolean(), "after `cutover`, replicate from the target to the source"),
  cleanDumpFile: flag("clean-dump-file", true, "dump files are removed once they are loaded"),
} as const;

export const modeKey = choice("task-mode", ["all", "full", "incremental", "dump", "load", "load&sync"], "what the task does", {
  fallback: null,
  refuse: () => dmErrors.taskMode([]),
  ...api("task_mode", true),
});

export const experimentalKeys = block({
  asyncCheckpointFlush: flag("async-checkpoint-flush", false, "replication continues while a checkpoint is written"),
});

export const taskKeys = block({
  name: text("name", "", "the task's name, unique in the cluster", api("name", true)),
  mode: modeKey,
  isSharding: maybe("is-sharding", Type.Boolean(), "old form of `shard-mode: pessimistic`"),
  shardMode: commonKeys.shardMode,
  strictOptimisticShardMode: commonKeys.strictOptimisticShardMode,
  ignoreCheckingItems: commonKeys.ignoreCheckingItems,
  accept: commonKeys.accept,
  metaSchema: commonKeys.metaSchema,
  enableHeartbeat: idle("enable-heartbeat", false),
  heartbeatUpdateInterval: idle("heartbeat-update-interval", 1),
  heartbeatReportInterval: idle("heartbeat-report-interval", 10),
  timezone: commonKeys.timezone,
  caseSensitive: commonKeys.caseSensitive,
  collationCompatible: commonKeys.collationCompatible,
  target: maybe("target-database", withoutDefault(databaseKeys), "where to"),
  instances: listOf("mysql-instances", instanceKeys, "the sources, one entry each"),
  onlineDdl: commonKeys.onlineDdl,
  shadowTableRules: commonKeys.shadowTableRules,
  trashTableRules: commonKeys.trashTableRules,
  onlineDdlScheme: choice("online-ddl-scheme", ["", "gh-ost", "pt"], "old form of `online-ddl: true`", {
    refuse: (value) => dmErrors.onlineDdlScheme([value]),
  }),
  routes: byName("routes", routeKeys, "names in the target"),
  filters: byName("filters", filterKeys, "events to skip or reject"),
  columnMappings: part("column-mappings", Type.Record(Type.String(), Type.Unknown(), { default: {} }), "refused when it is set"),
  expressionFilter: byName("expression-filter", expressionKeys, "rows to skip"),
  blackWhiteList: byName("black-white-list", allowListKeys, "old name of `block-allow-list`"),
  blockAllowList: byName("block-allow-list", allowListKeys, "which tables"),
  mydumpers: byName("mydumpers", dumperKeys, "how tables are read"),
  loaders: byName("loaders", loaderKeys, "how their rows are written"),
  syncers: byName("syncers", syncerKeys, "how changes are replicated"),
  validators: byName("validators", validatorKeys, "how rows are compared"),
  throttle: throttleKey,
  reverse: commonKeys.reverse,
  cleanDumpFile: commonKeys.cleanDumpFile,
  ansiQuotes: idle("ansi-quotes", false),
  removeMeta: flag("remove-meta", false, "old form of `start-task --remove-meta`"),
  experimental: nested("experimental", experimentalKeys, "experimental settings"),
});
export type TaskShape = (typeof taskKeys.schema)["static"];
