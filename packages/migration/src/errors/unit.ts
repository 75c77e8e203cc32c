/** Errors of the prechecks and of the units that move data: relay, dump, load and sync. */
import { binlogErrors } from "@skein/mysql/errors";
import { errorClass, functional, list, syncUnit } from "./error-class.ts";

const binlogOp = errorClass("binlog-op", "high");
const checkpoint = errorClass("checkpoint", "medium");
const check = errorClass("task-check", "medium");
const relayUnit = errorClass("relay-unit", "high");
const dumpUnit = errorClass("dump-unit", "high");
const loadUnit = errorClass("load-unit", "high");

export const unitErrors = {
  invalidPosition: binlogOp(22003, (text: string) => `invalid binlog pos, should be like (mysql-bin.000001, 2345), got ${text}`),
  checkpointInvalid: checkpoint(
    24001,
    (what: string) => `invalid checkpoint: ${what}`,
    "Please check the checkpoint tables in the meta schema; `start-task --remove-meta` starts over.",
    { level: "high" },
  ),
  checkpointSave: checkpoint(24002, (what: string) => `save checkpoint: ${what}`, "Please check the target, then `resume-task`.", {
    scope: "downstream",
    level: "high",
  }),
  sameTableNames: check(
    26001,
    (names: readonly string[]) => `table names differ only in case: ${list(names)}`,
    "Please check the tables, or set `case-sensitive: true`.",
  ),
  checkDsn: check(
    26002,
    (user: string, host: string, port: number) => `failed to open DSN ${user}:***@${host}:${port}`,
    "Please check the database settings in the configuration file.",
    { level: "high" },
  ),
  checkFailed: check(
    26005,
    (what: string, problem: string, detail: string) => `${what}: ${problem}${detail === "" ? "" : `\n    \tdetail: ${detail}`}`,
  ),
  gtidMode: check(
    26007,
    (source: string, mode: string) => `${source} has GTID_MODE = ${mode} instead of ON`,
    "Please check the upstream or turn `enable-gtid` off.",
  ),
  sourceVersion: check(
    26100,
    (found: string, supported: string) => `${found} is not supported as a source; ${supported} is`,
    "Please upgrade an older source, or migrate from an upgraded replica of it. To try a newer one, add 26100 to `accept`.",
    { scope: "upstream", mayHeal: false },
  ),
  zoneDependentColumn: check(
    26101,
    (column: string) => `generated column ${column} may depend on the session's time zone, and the target computes it in UTC`,
    "Unless all writers of the source use UTC, please make it a plain column in the target before the table is copied. To replicate from MariaDB 11, adapt its expression there instead.",
  ),
  unprintableMember: check(
    26102,
    (column: string) => `a member or the default of ${column} contains "?", which is also how the source prints an emoji`,
    "No action is needed if it is a real question mark, or if the target's column has the emoji. Otherwise please give the table its correct definition in the target, before the copy if possible.",
  ),
  counterMayLag: check(
    26103,
    (column: string) =>
      `the AUTO_INCREMENT counter of ${column} may fall behind the source's: the table has another unique key and does not use InnoDB in the target`,
    "Please compare the counters before you switch over, or create the table with InnoDB if the target is not TiDB.",
  ),
  settingDependentColumn: check(
    26104,
    (column: string, settings: string) => `generated column ${column} may depend on ${settings}, which the binlog does not record`,
    "Unless all sessions of both servers use the same value, please make it a plain column in the target before the table is copied. To replicate from MariaDB 11, adapt its expression there instead.",
  ),
  jsonTypesLost: check(
    26105,
    (column: string) => `decimals, dates and binary values inside JSON column ${column} become doubles and strings in the target`,
    "No action is needed if the documents were written as text. Otherwise please use MySQL 8.0.17 or later on both sides and no other tool's dump, or a LONGTEXT column in the target.",
  ),
  sessionDependentPart: check(
    26136,
    (part: string, settings: string) => `${part} may depend on ${settings}, and the task writes in UTC with the target's other settings`,
    "Unless the application does too, please leave it out of the target's table, and add it from a session like the application's when you switch over.",
  ),
  writesMayDiffer: check(
    26135,
    (table: string, parts: string) => `the target may treat new rows of ${table} differently: ${parts}`,
    "Migrated rows are not changed by this. Please try your application's writes in the target before you switch over.",
  ),
  keyOrderMayDiffer: check(
    26166,
    (parent: string, keys: string, child: string) =>
      `the target may run the foreign keys ${keys} of ${parent} in another order, which decides what a delete does to ${child}`,
    "A delete that works in the source may be refused in the target, or leave other rows. Please give the keys that meet the same ON DELETE rule in the source, or try such a delete in the target before you switch over.",
  ),
  familyDependentColumn: check(
    26106,
    (column: string) =>
      `generated column ${column} uses a division, a conversion or a function whose result can differ in the target's kind or version of server`,
    "To keep the source's values, please make it a plain column in the target before the table is copied. To replicate from MariaDB 11, adapt its expression there instead.",
  ),

  relayMasterSwitch: relayUnit(30034, () => "the relay can switch to another server only if GTID is enabled", "Please enable GTID."),
  relayPurging: relayUnit(30036, () => "relay log purge is running", "Please try again later."),
  relayPurgeForbidden: relayUnit(
    30037,
    (why: string) => `relay log purge is forbidden temporarily, because ${why}`,
    "Please try again later.",
  ),
  // Never thrown, since the relay follows another server in a new subfolder. It remains part of the exported table.
  relayFakeRotate: relayUnit(
    30044,
    () => "received a fake rotate event with a different server_id",
    "Please use `resume-relay` if the source server has changed.",
  ),

  dumpRun: dumpUnit(
    32001,
    (output: string) => `the dump failed: ${output}`,
    "Please check the source and the `mydumpers` config, then `resume-task`.",
    { mayHeal: false },
  ),
  dumpGlobalLock: dumpUnit(
    32004,
    () => "Couldn't acquire global lock",
    "Please check that the source's account has `RELOAD`, and `LOCK TABLES` for tables of other engines than InnoDB, or set `--consistency none` in `extra-args`; by default, tables with a key need no lock.",
    { mayHeal: false },
  ),
  sourceBehind: dumpUnit(
    32031,
    (server: string, gtids: string) =>
      `the source is now server ${server}, which lacks transactions that the copy has begun with: ${gtids}`,
    "Please let that server catch up, or point the source back to the previous one. If the task does not resume automatically, use `resume-task`.",
    { scope: "upstream" },
  ),
  documentCut: dumpUnit(
    32032,
    (table: string, warning: string) => `the server does not send a JSON document of ${table} whole: ${warning}`,
    "Please raise `max_allowed_packet` on the server that has this table, then resume the task or repeat the command.",
    { mayHeal: false },
  ),
  dumpFolderShared: dumpUnit(
    32030,
    (path: string, mark: string) => `the folder ${path} is for the dump of another source, as its file ${mark} says`,
    "Please give each source a `loaders` entry with its own `dir`, and start the task again. If that source no longer uses the folder, remove the file.",
    { needsResume: false, mayHeal: false },
  ),
  loadOtherWorker: functional(
    34017,
    (previous: string, current: string) => `different worker in load stage, previous worker: ${previous}, current worker: ${current}`,
    "Please check if the previous worker is online.",
  ),
  loadCheckpointMismatch: functional(
    34018,
    () => "inconsistent checkpoints between loader and target database",
    "To redo the whole task, use `start-task --remove-meta`.",
  ),
  loadRun: loadUnit(
    34019,
    () => "the full copy failed",
    "Please check the cause; the copy resumes from its last chunk after `resume-task`.",
  ),
  mergedTableEmptied: loadUnit(
    34031,
    (table: string) => `merged table ${table} has lost the rows that several sources had copied into it`,
    "Please use `stop-task`, empty the task's tables in the target, and use `start-task --remove-meta`.",
    { needsResume: false, mayHeal: false },
  ),
  othersRows: loadUnit(
    34032,
    (table: string, harm: string) => `${table} has rows in the target that the copy did not write, ${harm}`,
    "Please save the rows that you want to keep, empty that table in the target, and `resume-task`.",
    { mayHeal: false },
  ),
  notOfOneMoment: loadUnit(
    34033,
    (table: string, others: number, reason: string) =>
      `${table}${others === 0 ? "" : ` and ${others} more`} may not have been copied as of one moment, so rows may be missing, doubled or may not match each other: ${reason}`,
    'If these tables were changed and the binlog has those changes, start the task again with `task-mode: all`. Or empty the target, and copy again with `--remove-meta` and `extra-args: "--consistency auto"` while no table is altered.',
    { level: "medium" },
  ),
  copiedRowsDiffer: loadUnit(
    34035,
    (table: string, count: number, first: string) => `copied rows of ${table} differ in the target (${count} found), such as ${first}`,
    "Please create the table in the target with columns and keys that keep these values, empty the task's other tables, and copy again with `--remove-meta`. If the tables are meant to differ, set `compare-rows: false`.",
    { level: "medium" },
  ),
  surplusRows: loadUnit(
    34036,
    (table: string) =>
      `${table} has more rows in the target than were copied: it has neither a key nor transactions, so an interrupted write doubles rows`,
    "Unless those rows were there before, please create the table in the target as InnoDB, empty the task's other tables, and start again with `--remove-meta`.",
    { level: "high" },
  ),
  dumpFileInDoubt: loadUnit(
    34034,
    (file: string, reason: string) => `the dump's file ${file} ${reason}`,
    "If you did not intend this, please correct the dump, empty the task's tables in the target, and start again with `--remove-meta`.",
    { level: "medium" },
  ),
  dumpReplaced: loadUnit(
    34030,
    (path: string) => `the dump in ${path} is not the one that the load began with: it was replaced or removed`,
    "To load a new dump, use `stop-task`, empty the task's tables in the target, and use `start-task --remove-meta`. To continue with the first dump, put its files back and use `resume-task`.",
    { needsResume: false, mayHeal: false },
  ),

  syncClosed: syncUnit(36001, (what: string) => `sync unit: ${what}`),
  shardGroupNewTable: syncUnit(
    36005,
    (shard: string, column: string, target: string) =>
      `the new shard ${shard} has column ${column}, which the other shards of ${target} do not have`,
    "Please add the column to the other shards.",
    { level: "medium" },
  ),
  shardGroupDropTable: syncUnit(
    36006,
    (table: string) => `table ${table} may not leave a group in the middle of its DDL`,
    "Please resolve the lock first; see `shard-ddl-lock`.",
    { level: "medium" },
  ),
  shardDdlSequence: syncUnit(
    36008,
    (got: string, expected: string) => `inconsistent DDL sequence from source ${got}, expected ${expected}`,
    "Please use `shard-ddl-lock` for details.",
    { mayHeal: false },
  ),
  safeModeCounter: syncUnit(36012, (value: number) => `the safe mode counter would be ${value}`),
  statementInBinlog: binlogErrors.statementFormat,
  eventFilter: syncUnit(
    36015,
    (event: string, where: string) => `event ${event} on ${where}`,
    "Please check the `filters` setting in the task file.",
  ),
  operatorNoSchema: syncUnit(
    36024,
    (sql: string) => `injected DDL ${sql} has no schema name`,
    "Please write table names with their schema.",
    { level: "low" },
  ),
  opNotSupported: syncUnit(36025, (op: string) => `op ${op} not supported`, "Please turn `foreign_key_checks` off in the target session.", {
    level: "medium",
  }),
  onlineRenameReal: syncUnit(
    36044,
    (sql: string) => `cannot rename the real table to a gh-ost temporary table: ${sql}`,
    "Please wait until gh-ost or pt-osc is done, or turn `online-ddl` off.",
  ),
  onlineRenameOther: syncUnit(
    36045,
    (sql: string) => `cannot rename a gh-ost temporary table to another temporary table: ${sql}`,
    "Please wait until gh-ost or pt-osc is done.",
  ),
  onlineMetadata: syncUnit(
    36046,
    (schema: string, table: string) => `online ddl metadata for ghost temporary table \`${schema}\`.\`${table}\` not found`,
    "Please use `binlog replace` to run the change on the real table: the task did not see the start of the tool's run.",
  ),
  updateWhileSharding: syncUnit(
    36058,
    (tables: string) => `cannot update the configuration while shard DDL is pending for tables ${tables}`,
    "Please resolve the lock first; see `shard-ddl-lock`.",
  ),
  ddlJob: syncUnit(
    36061,
    (sql: string) => `cannot replicate the schema change ${sql}`,
    "Please check the cause; `binlog skip` or `binlog replace` handles a DDL that the target refuses.",
    { mayHeal: false },
  ),
  optimisticShardDdl: syncUnit(
    36062,
    (sqls: readonly string[], problem: string) => `shard DDL ${list(sqls)} causes a schema conflict in optimistic mode: ${problem}`,
    "Please use `shard-ddl-lock` for details.",
    { mayHeal: false },
  ),
  operatorNotDdl: syncUnit(
    36064,
    () => "replace and inject accept only DDL statements",
    "Please use DDL statements with schema-qualified names.",
  ),
  operatorMissing: syncUnit(
    36065,
    (position: string) => `no error operator is set at position ${position}`,
    "`binlog list` shows the operators that are set.",
    { level: "low" },
  ),
  statementNotSupported: syncUnit(
    36068,
    (sql: string, mode: string) => `\`${sql}\` statement not supported in ${mode} mode`,
    "Please use `binlog skip` or `binlog replace`.",
  ),
  binlogEvent: binlogErrors.getEvent,
  safeModeNeeded: syncUnit(
    36071,
    () => "your `safe-mode-duration` in task.yaml is set to 0s, but the task needs safe mode to resume",
    "Please stop the task, set `safe-mode-duration` to more than 0s, and start it again.",
    { needsResume: false },
  ),
  /** Not an upstream code: the fence refused a worker that lost its source. */
  fenced: syncUnit(
    36101,
    (source: string, epoch: number, current: string, owner: string) =>
      `this worker lost source ${source}: its epoch is ${epoch}, the target's is ${current}, held by ${owner}`,
    "Nothing was written. No action is needed: another worker has taken over the source.",
  ),
  commitsLost: syncUnit(
    36180,
    () => "the target has lost transactions that it had committed: it crashed, was restored, or was replaced by a replica that was behind",
    "The task continues from the checkpoint that the target has. To avoid this, set `innodb_flush_log_at_trx_commit = 1` there.",
    { scope: "downstream" },
  ),
  targetUpgraded: syncUnit(
    36204,
    (former: string, present: string) => `the target's version has changed from ${former} to ${present}`,
    "No action is needed: the task resumes by itself from its checkpoint, with the new version's defaults.",
    { scope: "downstream", level: "medium" },
  ),
  progressUnfit: syncUnit(
    36181,
    (problem: string) => `the progress of an earlier run does not fit the task's present settings: ${problem}`,
    "Please `stop-task`, and start it with its former `task-mode`, routes and `where`. Or empty its tables in the target, and use `start-task --remove-meta`.",
    { mayHeal: false, needsResume: false },
  ),
  gapBeforeStart: syncUnit(
    36183,
    (known: string, start: string) =>
      `the task's copy or checkpoint is at ${known}, but replication began at ${start}, so changes in between are missing`,
    "Please run `validation repair --all-rows`. To replicate after a `full` task, start it again with `task-mode: all`.",
    { level: "medium" },
  ),
  outdatedStructure: syncUnit(
    36187,
    (table: string, columns: string) => `rows of ${table} are read with an outdated structure, so they get wrong values in ${columns}`,
    "Please pause the task, run `binlog-schema update --from-source` for the table, resume, and run `validation repair --all-rows`.",
    { level: "high" },
  ),
  importedUnlogged: syncUnit(
    36186,
    (gtids: string) =>
      `the source has the transactions ${gtids} only in gtid_purged, as after importing a dump, so the task cannot get them and is never synced`,
    "If they changed migrated tables, please empty the task's tables in the target, and copy again with `--remove-meta`. Otherwise continue with `enable-gtid: false`.",
    { level: "medium" },
  ),
  receivedUnlogged: syncUnit(
    36184,
    () => "the source has replicated from another server while log_slave_updates was OFF, so those changes are missing in the target",
    "Please set `log_slave_updates = ON` at the source, or point the task at the primary. Then run `validation repair --all-rows`.",
    { level: "high" },
  ),
  updateDropped: syncUnit(
    36185,
    () => "the target ignored an update of a referenced key, as this MySQL does if a child row already has the key's new spelling",
    "Please restart the target with `innodb_native_foreign_keys = ON`, then `resume-task`.",
    { scope: "downstream" },
  ),
  startLost: syncUnit(
    36182,
    (position: string) =>
      `the target has lost the task's checkpoint, which had reached ${position}, and the task file has no start position`,
    "Please `stop-task`, set `meta` to the position at which the target's data ends, and `start-task`.",
    { scope: "downstream", mayHeal: false, needsResume: false },
  ),
  progressLost: syncUnit(
    36189,
    (schema: string) => `the task's progress is gone from ${schema} in the target, and starting over would write old rows again`,
    "If the migration is done, please `stop-task`. To start over, `stop-task`, empty the task's tables in the target (in `incremental` mode, set `meta` to where their data ends), and `start-task --remove-meta`.",
    { scope: "downstream", mayHeal: false, needsResume: false },
  ),
  otherSource: syncUnit(
    36102,
    (position: string, before: string, now: string) =>
      `the checkpoint is at ${position} of server ${before}, but the source is now server ${now}, which has different binlog files`,
    "Please point the source back to the previous server, or start the task from scratch. A task with `enable-gtid: true` resumes on any server that has its transactions.",
    { scope: "upstream" },
  ),
  gtidsOutOfOrder: syncUnit(
    36154,
    (gtids: string, when: string) => `the source's GTIDs go back from ${gtids} ${when}, because several servers write in one domain`,
    "Please give each server that is written to its own `gtid_domain_id`, or create the source again with `enable-gtid: false`. Then copy again: `stop-task`, empty the target's tables, and `start-task --remove-meta`.",
    { scope: "upstream", mayHeal: false },
  ),
  logReset: syncUnit(
    36155,
    (position: string) =>
      `the source's binlog is no longer the one that had ${position}: it was reset, restored from a backup or cut short by a crash`,
    "New changes cannot be told from applied ones. Please copy again: `stop-task`, empty the target's tables, and `start-task --remove-meta`.",
    { scope: "upstream", mayHeal: false },
  ),
  logRenamed: syncUnit(
    36198,
    (file: string, nextFile: string) => `the source's binlog continues after ${file} as ${nextFile}, since its \`log_bin\` has a new name`,
    "All earlier changes are applied. Please `stop-task`, set `task-mode: incremental` and a `meta` with the new file and position 4, and `start-task --remove-meta`.",
    { scope: "upstream", mayHeal: false },
  ),
  ranWithoutBinlog: syncUnit(
    36199,
    () => "the source has run without its binlog, so any changes of that time are missing in the target",
    "Please run `validation repair --all-rows`.",
    { level: "high" },
  ),
  streamSeam: syncUnit(
    36200,
    (position: string, fault: string) =>
      `the source has ${fault} transactions when it continued by GTID after ${position}, since some have no GTID or one that was used before`,
    "Please run `validation repair --all-rows`.",
    { level: "high" },
  ),
  anonymousTransaction: syncUnit(
    36201,
    (position: string) => `the transaction at ${position} has no GTID, but the source is registered with \`enable-gtid: true\``,
    "The source has run without `gtid_mode = ON`. Please `stop-task`, register the source with `enable-gtid: false`, and start the task again.",
    { scope: "upstream", mayHeal: false },
  ),
  remoteRows: syncUnit(
    36202,
    (table: string, engine: string) =>
      `${table} has the engine ${engine}, so the target's table would point at the same rows and change them a second time`,
    "Please leave the table out of the task, or create it in the target with an ordinary engine and resume; if a statement stopped the task, use `binlog skip` then.",
    { mayHeal: false },
  ),
  renumberedGtids: syncUnit(
    36203,
    (present: string, gtids: string, former: string) =>
      `the source is now Galera node ${present}, where GTID ${gtids} is not the transaction that it was on ${former}, so changes would be skipped or repeated`,
    "Please point the source back to the former node and `resume-task`. If that is gone, `stop-task`, set `task-mode: incremental`, and `start-task --start-time` with a time before the task's last change. During the copy, start the task from scratch.",
    { scope: "upstream" },
  ),
  foreignGtids: syncUnit(
    36205,
    (gtids: string, node: string) =>
      `replication began at GTID ${gtids} of Galera node ${node}; if that GTID is from another node, changes were skipped or repeated`,
    "If the dump or backup was taken on this node, no action is needed. Otherwise please run `validation repair --all-rows`.",
    { level: "medium", scope: "upstream" },
  ),
  copyBeginPurged: syncUnit(
    36206,
    (begin: string, start: string) =>
      `the binlog from the copy's beginning, ${begin}, is purged; an ALTER DATABASE or DROP DATABASE before ${start} is not replicated`,
    "No rows are missing. Please compare `SHOW DATABASES` and `SHOW CREATE DATABASE` on both servers, then use `validation clear-warnings`.",
    { level: "medium", scope: "upstream" },
  ),
  viewInTheWay: syncUnit(
    36207,
    (table: string) => `the target has a view named ${table}, where a table of the source is to go`,
    "Please drop or rename the view in the target, or route the table to another name. Then start or resume the task.",
    { scope: "downstream" },
  ),
  binlogGap: syncUnit(
    36208,
    (before: string, after: string) =>
      `the source lists no binlog file between ${before} and ${after}, so any changes in the missing files are not replicated`,
    "Please run `validation repair --all-rows`. If the status is not synced, start the task from scratch.",
    { level: "high", scope: "upstream" },
  ),
  notCompared: syncUnit(
    36209,
    (what: string) => `${what} are not being compared automatically, since a server keeps refusing`,
    "Please remove the cause, such as the account's limit of connections. Until then, a difference that the binlog does not show goes unnoticed.",
    { level: "medium" },
  ),
  replacedColumns: syncUnit(
    36210,
    (table: string, other: string, columns: string) =>
      `${table} was replaced by ${other}, which lacks the values of the target's own ${columns}`,
    "Please fill the columns again. The former table has their values until the source drops it; a filter for `drop table` keeps it if it covers the name that it has by then.",
    { level: "medium" },
  ),
  droppedKeptValues: syncUnit(
    36211,
    (table: string, column: string) =>
      `${table} has lost its column ${column}, also in the rows that the target may have kept, which no update of the source has reached`,
    "No action is needed if those values are obsolete. Otherwise please restore them from a backup. A filter for `drop column` keeps such a column, or with `action: Error` stops the task first.",
    { level: "medium" },
  ),
  valueChanged: syncUnit(
    36104,
    (column: string, value: string, table: string) => `column ${column} of the target would change the value ${value} of ${table}`,
    "Please change the target column to the source's type, then `resume-task`. If both are FLOAT(M,D) or DOUBLE(M,D), an ALTER has left the source more digits than it prints: leave out (M,D) in the target.",
    { scope: "downstream" },
  ),
  valueTooLarge: syncUnit(
    36158,
    (column: string, bytes: number, bytesMax: number) =>
      `a value of column ${column} has ${bytes} bytes, and the target's max_allowed_packet is ${bytesMax}`,
    "Please raise `max_allowed_packet` in the target to the source's value, then `resume-task`.",
    { scope: "downstream" },
  ),
  valueNotInMysql: syncUnit(
    36159,
    (table: string, column: string) =>
      `column ${column} of ${table} has a value that the target would cut: text that is invalid in its charset, a TIME beyond 838:59:59, a TIMESTAMP in the first second of 1970, a date such as 30 February, or a vector with other dimensions than its column or a magnitude above 1.8e19`,
    "Please change the target's column to a type that holds it (BLOB, VARCHAR or DATETIME), or correct the value in the source and copy again.",
    { scope: "downstream" },
  ),
  stricterKey: syncUnit(
    36105,
    (tables: string, problem: string) => `a unique key of ${tables} in the target treats distinct source rows as duplicates: ${problem}`,
    "Please change the target key to match the source's columns, prefix lengths and collations (or use a binary collation), or leave out a key on computed values until you switch over, then `resume-task`. If the table had rows before the copy, remove them.",
    { scope: "downstream" },
  ),
  charsetUnknown: syncUnit(
    36106,
    (column: string) => `cannot determine the character set in which column ${column} was logged`,
    "Please set the table's structure with `binlog-schema update` (`--from-target` if both sides match), then `resume-task`. A source with `binlog_row_metadata = MINIMAL` logs it.",
    { scope: "upstream" },
  ),
  hiddenReplace: syncUnit(
    36146,
    (table: string) =>
      `a trigger, function or view changed ${table} with a partial row image; if it ran REPLACE, the target kept the columns that were reset to their defaults`,
    "Please set `binlog_row_image = FULL` in the source, and use `validation repair` to find and mend such rows.",
    { level: "medium", scope: "upstream" },
  ),
  toolValues: syncUnit(
    36147,
    (table: string, problem: string) => `existing rows of ${table} may differ after an online schema change: ${problem}`,
    "Please use `validation repair` to find and mend such rows. With `online-ddl: false` the tool's own rows are replicated.",
    { level: "medium", scope: "upstream" },
  ),
  replayedChanges: syncUnit(
    36171,
    (position: string) =>
      `changes up to ${position} are applied a second time, which can leave wrong rows in tables without a key or with cascading foreign keys, and in renamed or altered tables`,
    "Please run `validation repair --all-rows` for such tables once the task has passed that position.",
    { level: "medium" },
  ),
  replayedAlter: syncUnit(
    36195,
    (table: string) =>
      `the start is before an ALTER of ${table} that the target already has, and that would damage its rows if replication met it again`,
    "Please `stop-task`, and start it at a later point, or without --start-time to continue from its checkpoint. `validation repair --all-rows` mends older rows.",
    { mayHeal: false, needsResume: false },
  ),
  missedInstruction: syncUnit(
    36196,
    (position: string) => `\`binlog skip\`, \`replace\` or \`inject\` for ${position} had no effect, since no schema change begins there`,
    "Please check what the target has got instead, and correct it by hand. `validation clear-warnings` removes this warning.",
    { level: "medium" },
  ),
  filteredRows: syncUnit(
    36172,
    (table: string, former: string) => `${table} got the rows of ${former}, whose changes a filter kept from the target`,
    "Please run `validation repair --all-rows` for the table, and remove the filter if its tables often replace others.",
    { level: "medium" },
  ),
  copiedPastFilters: syncUnit(
    36178,
    (table: string) =>
      `${table} was created, changed, replaced or dropped before its copy had ended, and the copy does not follow its filters`,
    "Please check that the target has the tables, columns and rows that you intend, after a rename under both names, then use `validation clear-warnings`.",
    { level: "medium" },
  ),
  newMerge: syncUnit(
    36177,
    (table: string, other: string, target: string) =>
      `the new table ${table} shares ${target} with ${other}, and the task has no shard-mode`,
    "If you want them merged, please set `shard-mode`. Otherwise route or ignore one of them, and copy the other again.",
    { level: "medium" },
  ),
  rowsInDoubt: syncUnit(
    36173,
    (table: string, reason: string) => `rows of ${table} may differ in the target: ${reason}`,
    "Please run `validation repair --all-rows` for the table. A `full` or `load` task cannot do that: compare the rows yourself, or copy again.",
    { level: "medium" },
  ),
  comparedRowsDiffer: syncUnit(
    36174,
    (table: string, count: number, first: string) => `rows of ${table} differ in the target (${count} found), such as ${first}`,
    "Please run `validation repair --all-rows`, and read its plan: it also deletes rows that others wrote to the target. A generated column that differs must first become a plain one there. If the tables are meant to differ, set `compare-rows: false`.",
    { level: "medium" },
  ),
  filterDisagrees: syncUnit(
    36190,
    (filter: string, table: string, values: string, isTrueInSource: boolean) =>
      `filter ${filter} has judged rows of ${table} differently from the source: for ${values} it is true only in the ${isTrueInSource ? "source" : "worker"}`,
    "Please rewrite the filter with `update-task`, correct such rows in the target, and run `validation clear-warnings`.",
    { level: "medium" },
  ),
  mayBePastUntil: syncUnit(
    36191,
    (until: string) => `the target may have changes from after --until ${until}, since an earlier run was cut off ahead of its checkpoint`,
    "If that run had the same end, please run `validation clear-warnings`. Otherwise choose a later end with `update-task --until`.",
    { level: "medium" },
  ),
  hiddenTable: syncUnit(
    36192,
    (table: string) => `${table} is replicated but cannot be compared, since the source's account may not read it`,
    "Please grant SELECT on it, then pause and resume the task.",
    { level: "medium" },
  ),
  sourceReplaced: syncUnit(
    36193,
    (former: string, present: string) =>
      `server ${present} has taken the place of server ${former} as the source; rows may differ if the two were not equal, or if its binlog has a gap`,
    "Replication continues. When the source can take the load, please run `validation repair --all-rows`, which clears this warning if all rows are equal.",
    { level: "medium", scope: "upstream" },
  ),
  sourceCrashed: syncUnit(
    36197,
    (file: string) =>
      `the source crashed at the end of ${file}, and since its innodb_flush_log_at_trx_commit or sync_binlog is not 1, or it has tables without transactions, its tables and its binlog may have kept different changes`,
    "Replication continues. Please run `validation repair --all-rows`, which lists the rows that differ, and clears this warning if there are none.",
    { level: "medium", scope: "upstream" },
  ),
  checkpointBeforeCutover: syncUnit(
    36194,
    () =>
      "the task continues from before its cutover, so it may overwrite the side in use, and repeats there what a way back wrote to the source",
    "If the application uses the target, please use `stop-task`. Otherwise run `validation repair --all-rows` once it is synced, or empty the target's tables and use `start-task --remove-meta`.",
    { level: "high" },
  ),
  rowCountsDiffer: syncUnit(
    36188,
    (table: string, source: number, target: number) => `${table} has ${target} rows in the target, but ${source} in the source`,
    "Please check that no other task or client writes to the table, then run `validation repair --all-rows`. If the tables are meant to differ, set `compare-rows: false`.",
    { level: "medium" },
  ),
  leftoverRows: syncUnit(
    36156,
    (table: string) =>
      `${table} already had rows in the target when the source created it, and they stay until the source drops or truncates it`,
    "Unless you want to keep them, please use `validation repair --all-rows` to find and remove such rows.",
    { level: "medium", scope: "downstream" },
  ),
  lostInFailover: syncUnit(
    36157,
    (gtids: string) => `the server that has taken the source's place lacks transactions that the target already has: ${gtids}`,
    "If that server does not catch up, please use `validation repair --all-rows` to make the target equal to it.",
    { level: "medium", scope: "upstream" },
  ),
  rowImageLacking: syncUnit(
    36107,
    (table: string, problem: string) => `the binlog has too few columns for a change of ${table}: ${problem}`,
    "Please set `binlog_row_image = FULL` for all sessions of the source. Then remove the table with `update-task`, empty it in the target, and add it again.",
    { scope: "upstream", mayHeal: false },
  ),
  replayNotPossible: syncUnit(
    36108,
    (table: string) =>
      `the target may already contain a change to a key or JSON document of ${table}, and its partial row image cannot be applied twice`,
    'If the task started exactly where the target\'s data ends, turn `safe-mode` off with `update-task`. Otherwise copy again, with `extra-args: "--consistency auto"` in `mydumpers`.',
    { scope: "upstream", mayHeal: false },
  ),
  expressionFailed: syncUnit(
    36120,
    (name: string, problem: string) => `expression filter ${name} failed on a row: ${problem}`,
    "Please change the expression with `update-task`.",
  ),
  transactionGone: syncUnit(
    36103,
    (what: string) => `the rows of ${what} were in a binlog file that the source has purged`,
    "Please copy the tables that it changed again, or skip it with `binlog skip` if it changed none that matter.",
    { scope: "upstream" },
  ),
} as const;
