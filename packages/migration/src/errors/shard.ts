/** Merged tables. None of these is an upstream code. */
import { errorClass } from "./error-class.ts";

const syncUnit = errorClass("sync-unit", "high");

export const shardErrors = {
  shardRowsMixed: syncUnit(
    36140,
    (action: string, shard: string, target: string) =>
      `cannot ${action} shard ${shard}: its rows in ${target} cannot be distinguished from those of other shards`,
    (where) =>
      `Please delete or move the shard's rows in the target yourself, or leave them there, then use \`dmctl binlog skip ${where}\`. To always keep them, ignore the event in the task's \`filters\`.`,
    { needsResume: false, mayHeal: false },
  ),
  shardOutdated: syncUnit(
    36141,
    (shard: string, column: string, target: string) =>
      `shard ${shard} has rows with column ${column}, which has already been dropped or renamed in ${target}`,
    "Please stop the task, empty all its tables in the target, and start the task with --remove-meta once all shards have the same structure.",
    { needsResume: false, mayHeal: false },
  ),
  shardNumbers: syncUnit(
    36142,
    (shard: string, target: string) => `cannot add an AUTO_INCREMENT column to shard ${shard}: ${target} would number its rows differently`,
    "Please stop the task, drop all its tables in the target, and start the task with --remove-meta once all shards have the column.",
    { needsResume: false, mayHeal: false },
  ),
  shardsHeld: syncUnit(
    36143,
    (source: string) => `rows of source ${source} are waiting for a shard DDL lock, and a task without \`shard-mode\` would lose them`,
    "Please put `shard-mode` back into the task file until the lock is resolved and the task is synced.",
    { mayHeal: false },
  ),
  shardKeysCollide: syncUnit(
    36144,
    (target: string, problem: string) => `merged table ${target} can keep only one row per key: ${problem}`,
    "Please make the shards' keys distinct, or create the target table with a key that includes a column from `extract-source` or `extract-table`. Then empty all the task's tables in the target and start again with `start-task --remove-meta`; resuming is not enough. To keep just one of the rows, set `on-duplicate-logical: replace`.",
    { needsResume: false, mayHeal: false },
  ),
  shardRowsFolded: syncUnit(
    36153,
    (target: string, shards: string) =>
      `${shards} have rows with the same key, which are one row in ${target}: a change or a delete in one shard takes the other's row too`,
    "If those rows never change, or change in all shards alike, use `validation clear-warnings`. Otherwise please create the target table with a key that includes a column from `extract-source`, `extract-schema` or `extract-table`, empty the task's other tables, and start again with `--remove-meta`.",
    { level: "medium" },
  ),
  shardTimes: syncUnit(
    36145,
    (column: string, target: string) =>
      `column ${column} was added to ${target} with the current time as its default: existing rows of all shards get the time of one`,
    "If each shard's own time matters, run `validation repair` once all shards have the column.",
    { level: "medium" },
  ),
  shardValues: syncUnit(
    36170,
    (column: string, target: string, reason: string) =>
      `rows of some shards may have other values in column ${column} of ${target}: ${reason}`,
    "Please run `validation repair --all-rows` once all shards have the change.",
    { level: "medium" },
  ),
  shardCascades: syncUnit(
    36148,
    (target: string) =>
      `a shard of ${target} waited at a schema change while tables joined to it by cascading foreign keys went on: cascades may have hit other rows`,
    "Run `validation repair --all-rows` once all shards have run the statement.",
    { level: "medium" },
  ),
  shardLeft: syncUnit(
    36149,
    (shard: string, target: string) => `shard ${shard} is gone, and its rows stay in ${target}`,
    "Delete them there if you do not want them. An event filter for `drop table` keeps them without this warning.",
    { level: "medium" },
  ),
  shardCircle: syncUnit(
    36150,
    (sides: string) => `DDL locks wait for each other, because each holds tables that cascading foreign keys join to its shard: ${sides}`,
    "Please stop the task, drop the target tables, and start the task with --remove-meta once all shards have the same structure.",
  ),
  shardValuesMixed: syncUnit(
    36151,
    (shard: string, loss: string, target: string) => `the ALTER TABLE of shard ${shard} ${loss} in ${target}, which other shards share`,
    (where) =>
      `Please use \`dmctl binlog skip ${where}\`, and change the target table yourself once all shards have passed the statement; a renamed column then needs \`binlog-schema update\`. With \`shard-mode\`, the task does that for you.`,
    { needsResume: false, mayHeal: false },
  ),
  shardsUnknown: syncUnit(
    36152,
    () => "the statement removes rows or values, and no master answers to say whether other sources share its tables",
    "The worker retries automatically. If the error persists, please check the masters with `list-member`.",
  ),
} as const;
