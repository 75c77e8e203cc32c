/** Errors that any part of migration can raise. */
import { define } from "@skein/base";
import { errorClass, functional, syncUnit } from "./error-class.ts";

const database = errorClass("database", "high", "not-set");
const check = errorClass("task-check", "medium");
const ha = errorClass("ha", "high");
const validator = errorClass("validator", "medium", "not-set");
const tracker = errorClass("schema-tracker", "high");

export const commonErrors = {
  databaseDriver: database(
    10001,
    () => "database driver error",
    "Please check the database connection and the database settings in the configuration file.",
  ),
  databaseBadConnection: database(
    10002,
    () => "the database connection is broken",
    "Please check the database connection, then `resume-task`.",
  ),
  databaseInvalidConnection: database(
    10003,
    () => "the database connection was lost",
    "The outcome of the last transaction is unknown. Please check the database connection, then `resume-task`.",
  ),
  databaseQuery: database(10005, (sql: string) => `query statement failed: ${sql}`),
  databaseExecute: database(10006, (sql: string) => `execute statement failed: ${sql}`),

  dumpMetadata: functional(
    11001,
    (problem: string, text: string) => `cannot parse the dump's metadata: ${problem}, metadata: ${text}`,
    "Please check the file `metadata` of the dump.",
  ),
  shardDropTables: functional(
    11003,
    (sql: string) => `cannot drop multiple tables in one statement: ${sql}`,
    "Drop one table per statement while tables are merged.",
  ),
  shardRenameTables: functional(
    11004,
    (sql: string) => `cannot rename multiple tables in one statement: ${sql}`,
    "Rename one table per statement while tables are merged.",
  ),
  shardAlterTables: functional(
    11005,
    (sql: string) => `cannot alter multiple tables in one statement: ${sql}`,
    "Alter one table per statement while tables are merged.",
  ),
  parseStatement: functional(11006, (sql: string) => `parse statement: ${sql}`, "Please check the statement and its schema names."),
  relayFileSmaller: functional(
    11034,
    (file: string) => `relay log ${file} has shrunk`,
    "Please check the relay folder: something else writes to it. Then `stop-relay` and `start-relay`.",
  ),
  decodePassword: functional(
    11050,
    (text: string) => `decode base64 encoded password ${text}`,
    "Please encrypt it again with `dmctl encrypt`.",
  ),
  optimisticLock: functional(
    11111,
    (id: string, problem: string) => `cannot synchronize optimistic shard DDL lock ${id}: ${problem}`,
    "Please use `shard-ddl-lock` to see the lock, and `binlog skip` or `binlog replace` to resolve the conflict.",
    { level: "medium" },
  ),
  invalidOperatorPosition: functional(
    11118,
    (text: string) => `invalid --binlog-pos ${text} in handle-error operation: the format should be filename:pos, position string ${text}`,
    "Please check the arguments.",
    { level: "low" },
  ),
  dumpLocationMissing: functional(
    11123,
    (file: string) => `no binlog position found in dump metadata file ${file}`,
    "Please check the log of the dump, and that the source writes a binlog. If the file has the position in another form, write it as the lines `SHOW MASTER STATUS:`, `Log: FILE`, `Pos: OFFSET` and `GTID: SET`.",
    { level: "low", scope: "upstream" },
  ),
  emptyMasterStatus: functional(
    11125,
    () => "upstream returns an empty result for SHOW MASTER STATUS",
    "Please make sure the source's binlog is on (`log_bin`).",
    { level: "medium", scope: "upstream" },
  ),
  binlogColumnsMissing: functional(
    11126,
    () => "upstream didn't log enough columns in binlog",
    "Please set `binlog_row_image = FULL` for all sessions of the source, then restart the task from a position where it applies.",
    { class: "binlog-op", scope: "upstream" },
  ),
  optimisticConflict: functional(
    11127,
    (id: string, problem: string) =>
      `conflicting DDL in optimistic shard DDL lock ${id}: ${problem}. The conflict cannot be resolved automatically`,
    "Please use `shard-ddl-lock` for details.",
    { level: "medium" },
  ),
  optimisticReAdd: functional(
    11128,
    (id: string, problem: string) =>
      `cannot add a column that some shards have not dropped yet, in optimistic shard DDL lock ${id}: ${problem}`,
    "Please use `binlog skip` to skip this error.",
    { level: "medium" },
  ),
  ddlCancelled: syncUnit(
    11129,
    (sql: string) => `DDL ${sql} failed while running in the background`,
    "Please look up the error in TiDB and fix its cause.",
    { mayHeal: false },
  ),

  definitionDiffers: check(
    26107,
    (table: string, differences: readonly string[]) => `the definition of ${table} differs in the target: ${differences.join("; ")}`,
    "Unless that is intended, please pause the task, alter the table in the target, and resume. If the difference may have changed rows, as one in a type or a cascading foreign key can, also run `validation repair --all-rows`.",
  ),
  charsetDependentColumn: check(
    26108,
    (column: string) => `generated column ${column} may depend on the charset of the session that defined it, which only MySQL keeps`,
    "To keep the source's values, please make it a plain column in the target before the table is copied. To replicate from MariaDB 11, adapt its expression there instead.",
  ),
  historyNotMigrated: check(
    26109,
    (table: string) =>
      `only the current rows of ${table} are migrated: its history, the start of its rows' periods and its AUTO partitions can differ in the target; outside MariaDB it has no history, and no ROW START or ROW END column`,
    "If you need the history, please copy it yourself, for example with `mariadb-dump --dump-history`.",
  ),
  unpaddedCascade: check(
    26110,
    (column: string) =>
      `cascades miss rows whose ${column} differs from the parent's key by trailing spaces, which the target's collation counts`,
    "No action is needed if the keys never end in spaces, and are not a CHAR on one side and a VARCHAR on the other. Otherwise please create both tables in the target with utf8mb4_unicode_520_ci.",
  ),
  otherCollation: check(
    26130,
    (column: string, own: string, other: string) =>
      `cascades may miss rows, since ${column} has the collation ${own} in the source and ${other} in the target`,
    "No action is needed if related rows spell their keys exactly alike. Otherwise please create the tables in the target with a collation that suits them.",
  ),
  unfollowedCascade: check(
    26111,
    (table: string, parent: string) =>
      `rows of ${table} that a foreign key changes or deletes with those of ${parent} stay as they are in the target: the task does not migrate that table, and the binlog omits cascades`,
    "Please migrate the parent table too. If the task has run, remove the child from it, drop that in the target, then add both with `update-task`.",
  ),
  checkedWithoutParent: check(
    26151,
    (table: string, parent: string) =>
      `updates of ${table} are applied with foreign key checks so that they cascade to its children, and one that changes its key to ${parent}, which the task does not migrate, will stop the task`,
    "Please add the parent table to the task, or drop that foreign key in the target.",
  ),
  cascadeOverVirtual: check(
    26152,
    (table: string, index: string) =>
      `MariaDB may corrupt index ${index} of ${table}, which has a computed value, if a cascade updates a row right after another change, as happens when replication catches up`,
    "Please drop that index in the target until you switch over, or run CHECK TABLE there before you do, and ALTER TABLE ... FORCE if it fails.",
  ),
  cascadeOverFullText: check(
    26153,
    (table: string) =>
      `MySQL does not update the full-text indexes of ${table} when InnoDB cascades a change into it, so searches there may count or find rows that the source's do not`,
    "Please add those indexes in the target when you switch over, or run ALTER TABLE ... FORCE there before you do.",
  ),
  shallowCascade: check(
    26165,
    (table: string) =>
      `${table} is system-versioned and cascades deletes into itself, which MariaDB does for one level only, so the target may delete descendants that the source keeps`,
    "Please delete such rows from the leaves upwards, or run `validation repair --all-rows` before you switch over.",
  ),
  missedCascades: check(
    26133,
    (tables: string, reason: string) =>
      `rows of ${tables}, or their children, may differ in the target once their parents change: this MySQL ${reason}`,
    "Please restart the target with `innodb_native_foreign_keys = ON`. If the task has already replicated such changes, then run `validation repair --all-rows`.",
  ),
  switchedChecks: check(
    26138,
    (program: string) =>
      `the source's trigger or function ${program} sets foreign_key_checks, so the binlog may not tell which changes cascaded`,
    "Please take that setting out of it, or run `validation repair --all-rows` before you switch over.",
  ),
  outsideUnion: check(
    26139,
    (union: string, part: string) => `the MERGE table ${union} is not migrated, so changes through it do not reach its part ${part}`,
    "If the application writes through it, please add it and all its parts to the task.",
  ),
  strayTables: check(
    26140,
    (tables: string) => `only the target has ${tables}, which the copy will not remove`,
    "If they are left from an earlier run, or the source has dropped or renamed them, please drop them. If they belong there, nothing needs to change.",
  ),
  zoneNotInTarget: check(
    26141,
    (table: string, zone: string) => `${table} uses CONVERT_TZ(), which gives NULL in the target for time zones such as ${zone}`,
    "Please load the target's time zone tables with `mysql_tzinfo_to_sql`. If stored or indexed values were already computed there, copy the table again.",
  ),
  unloggedColumn: check(
    26142,
    (column: string) => `${column} is plain in the target, but the source may not log its generated values, so an update can stop the task`,
    "Please make the column generated in the target too, or leave it out there until you switch over.",
  ),
  sequenceOmitted: check(
    26143,
    (sequence: string) => `sequence ${sequence} is not migrated, since the target has no sequences of MariaDB`,
    "Please give your application another source of numbers before you switch over, and start it above the sequence's value.",
  ),
  nearestCollation: check(
    26144,
    (own: string, other: string) =>
      `text with the collation ${own} gets ${other} in the target, which compares and sorts some values differently`,
    "Migrated rows are not changed by this. If your queries rely on trailing spaces, accents or letter case, please create the tables in the target with a collation that suits them.",
  ),
  caseSensitiveTarget: check(
    26145,
    (source: string) =>
      `source ${source} ignores the letter case of table and database names, but the target does not, so queries that spell them differently will fail there`,
    "Please use a target with `lower_case_table_names = 1`, or make sure that your application spells all names as the source lists them.",
  ),
  storageDiffers: check(
    26146,
    (tables: string, change: string) => `the target stores ${tables} differently: ${change}`,
    "Migrated rows are not changed by this. If you need compression, encryption or the like, please create the tables in the target with its own options.",
  ),
  outsideChild: check(
    26147,
    (child: string, parent: string) =>
      `the task does not replicate to ${child}, but its foreign key in the target references ${parent}, so changes there may cascade into its rows or stop the task`,
    "Please drop that foreign key in the target, or migrate the table too.",
  ),
  checkpointForgotten: check(
    26148,
    (source: string, known: string) =>
      `the checkpoint of ${source} at ${known} is lost with --remove-meta or the OpenAPI's DELETE, and replication begins elsewhere, so changes in between never arrive, or are applied a second time`,
    "Unless you have restored the target to the new start, please run `validation repair --all-rows`, or start the task again with that position in `meta`.",
  ),
  formerCheckpoint: check(
    26150,
    (records: string, source: string, known: string) =>
      `${records} shows that a stopped task has replicated these tables of ${source} up to ${known}, but this one begins at the present, so changes in between never arrive`,
    "Unless you have filled the target anew, please use the former `name` and `meta-schema`, or put that position in `meta`.",
  ),
  filterGap: check(
    26131,
    (table: string, gap: string) => `the filters may leave ${table} with other rows in the target than you intend: ${gap}`,
    "No action is needed if you intend this. Otherwise please add the missing filter or key, or drop the unique or cascading key in the target.",
  ),
  safeModeMerges: check(
    26134,
    (table: string) =>
      `with safe-mode, ${table} loses a row without an error if two of its shards share a key, or a row is inserted into one before it is deleted from another`,
    "No action is needed if that never happens. Otherwise please turn `safe-mode` off and set `shard-mode`, or add a column from `extract-table` or `extract-source` to the table's keys.",
  ),
  misreadPartitions: check(
    26132,
    (table: string) =>
      `rows of ${table} may land in other partitions, or be refused: MySQL misreads non-ASCII partition values of a column that is not UTF-8`,
    "Please convert the column to utf8mb4 in the source, or create the table in the target without partitions.",
  ),
  roundedBound: check(
    26149,
    (table: string) =>
      `rows of ${table} may land in other partitions, and be dropped with them: a bound has more fractional seconds than its column, which MySQL rounds and MariaDB truncates`,
    "Please give the bounds no more digits than the column has, in the source and in the target.",
  ),
  targetTrigger: check(
    26112,
    (trigger: string, table: string) =>
      `the target's trigger ${trigger} on ${table} runs for every row that is migrated while it exists, and may change it or repeat its work`,
    "Please drop the trigger, and create it again when you switch over. If the task has run, also use `validation repair --all-rows`, or copy again.",
  ),
  unseenTriggers: check(
    26162,
    (table: string) =>
      `the target's account cannot see whether existing tables such as ${table} have triggers, which may change migrated rows`,
    "Please grant it `TRIGGER` on the migrated databases, or make sure that these tables have none. `mysqldump` includes them by default.",
  ),
  unloggedFailures: check(
    26163,
    (source: string, table: string) =>
      `source ${source} is a MariaDB replica, which may not log what a failed statement has changed in tables without transactions, such as ${table}`,
    "Please set `binlog_format = ROW` in its primary, or convert these tables to InnoDB. Otherwise run `validation repair --all-rows` before you switch over.",
  ),
  nodeLocalTables: check(
    26164,
    (table: string) =>
      `the target is a Galera cluster, so the rows of tables without transactions, such as ${table}, may reach only one node`,
    "Please create these tables in the target with `ENGINE=InnoDB` first.",
  ),
  targetLogsStatements: check(
    26167,
    () => "the target has binlog_format = STATEMENT, with which it refuses the task's writes",
    "Please set `binlog_format` to ROW or MIXED in the target, or only for the task, in `target-database.session`.",
  ),
  likeSystemSchema: check(
    26168,
    (schema: string) => `${schema} has the name of a system database, so it is not migrated`,
    "Please move its tables to another database, or copy them by hand. `validation clear-warnings` removes this warning from the status.",
  ),
  convertedInUtc: check(
    26169,
    (column: string, own: string, there: string) =>
      `${column} is ${own} in the source and ${there} in the target, and is converted in UTC whatever \`timezone\` says: sessions in another time zone read other times there`,
    "If the application does not work in UTC, please give the column the source's type, and convert it with ALTER TABLE in the application's zone after the cutover.",
  ),
  targetEvent: check(
    26137,
    (event: string) => `the target's event ${event} may change migrated rows, or repeat the work of the source's, while it is enabled`,
    "Please run `ALTER EVENT … DISABLE` in the target, and enable it again when you switch over. If the task has run, also use `validation repair --all-rows`, or copy again.",
  ),
  targetNotEmpty: check(
    26113,
    (table: string) =>
      `${table} already has rows in the target: those that the source lacks will stay, and in a table without a key equal ones will be doubled`,
    "Please empty the table before the start, or accept this and set `on-duplicate-logical`. If the task already runs, stop it first, empty all its tables, and start it with --remove-meta.",
  ),
  uncopiedTable: check(
    26115,
    (table: string, obstacle: string) =>
      `${table} came into the task after replication began, so the target may lack earlier changes. It was not copied: ${obstacle}`,
    "If other tables are merged into it, keep their rows: use `update-task --no-history`, then `validation repair --all-rows`. Otherwise, to have it copied, remove that cause (empty the table in the target), then `pause-task` and `resume-task`; with `shard-mode`, start from scratch; in `incremental` mode, load it yourself. If its rows are up to date, `update-task --no-history` removes this warning.",
  ),
  emptiedTable: check(
    26116,
    (table: string) =>
      `${table} is empty or missing in the target, but an earlier run of the task has copied it, so it is not copied again`,
    "To copy it again, empty all of the task's tables in the target, and use `start-task --remove-meta`.",
  ),
  copyFinished: check(
    26117,
    (source: string) => `an earlier run of the task has finished the copy of ${source}, so changes since then are not copied`,
    "To copy again, empty the task's tables in the target, and use `start-task --remove-meta`.",
  ),
  copySkipped: check(
    26119,
    (source: string) => `an earlier run of the task has replicated ${source} without a copy, so it continues from there and copies nothing`,
    "To copy, empty the task's tables in the target, and use `start-task --remove-meta`.",
  ),
  sharedWithTask: check(
    26120,
    (table: string, task: string) => `task ${task} already replicates ${table} to the same place, so its changes would be applied twice`,
    "Please stop one of the tasks, or leave the table out of one.",
  ),
  mergedWithTask: check(
    26154,
    (table: string, task: string) =>
      `task ${task} writes to ${table} too, from another table, so a TRUNCATE, DROP or ALTER of either can take the rows or values of both`,
    "Please put both tables into one task with `shard-mode`, or ignore such statements in the `filters` of both tasks.",
  ),
  newTablesShared: check(
    26170,
    (schema: string, task: string) =>
      `task ${task} brings new tables to ${schema} too, so one that is created later may get its changes twice, or lose its rows to the other task's statements`,
    "No action is needed if no tables are created there. Otherwise please list the tables of one task in `do-tables`, or put both into one task.",
  ),
  liveParent: check(
    26171,
    (child: string, parent: string) =>
      `the target is the source's own server, so a foreign key of ${child} references the source's ${parent}, and may refuse the application's changes there`,
    "Please migrate and route the parent table too, or drop that foreign key in the target until you switch over.",
  ),
  emptyExtract: check(
    26155,
    (table: string, column: string) => `the route extracts no value from the name of ${table}, so its rows get an empty ${column}`,
    "Please leave the table out if it is no shard, or correct the expression and the rows in the target.",
  ),
  presentStart: check(
    26156,
    (source: string) =>
      `the task has no start position and no checkpoint for ${source}, so it begins at the present, and earlier changes that the target lacks never arrive`,
    "Unless the source has been idle since you filled the target, please give the position in `meta` (OpenAPI: in `source_conf`), or a start time.",
  ),
  ownSource: check(
    26157,
    (source: string, table: string) => `the target is source ${source} itself, and the task would read ${table} as well as write it`,
    "Please correct `target-database`. To migrate within one server, add routes to tables that the block-allow list leaves out.",
  ),
  replicatedBack: check(
    26158,
    (task: string, table: string, source: string) =>
      `task ${task} replicates ${table} from the target back to source ${source}, so with both running, changes circle and overwrite or multiply the source's rows`,
    "Please remove that task with `stop-task`, or leave these tables out of one. For a fallback, use `cutover --reverse`, which starts it at the switch.",
  ),
  twinSources: check(
    26159,
    (one: string, other: string, table: string) => `sources ${one} and ${other} are one server, so the rows of ${table} arrive twice`,
    "Please correct `from` in the file of one source, or give the two different tables.",
  ),
  sourceFollowsTarget: check(
    26160,
    (source: string) =>
      `source ${source} is a replica of the target, so the task's writes return to it, and overwrite or multiply its rows`,
    "Unless its filters leave out the task's tables, please run `STOP REPLICA` in the source at once. If the task has run, check the source's rows against a backup. For a fallback, use `cutover --reverse`.",
  ),
  targetFollowsSource: check(
    26161,
    (source: string) => `the target is a replica of source ${source}, so changes arrive twice, which doubles rows without a key`,
    "Unless its filters leave out the task's tables, please run `STOP REPLICA` in the target. If the task has run, also run `validation repair --all-rows`.",
  ),
  schemaDefaults: check(
    26121,
    (schema: string, own: string, other: string, alter: string) =>
      `database ${schema} has the default collation ${own} in the source and ${other} in the target, which tables get that you create after switching over; to use the source's, run ${alter}`,
    "Unless you intend the difference, please run that statement in the target. It changes no existing table.",
  ),
  memoryTable: check(
    26118,
    (table: string) => `${table} uses the MEMORY engine in the target, so a restart there removes its rows, and they are not copied again`,
    "If you need the rows, please convert the table in the target with `ALTER TABLE … ENGINE=InnoDB`, or create it that way first.",
  ),
  sameTargetTable: check(
    26114,
    (names: readonly string[]) => `${names.join(" and ")} are one table in the target, which ignores letter case, so their rows would mix`,
    "Please add a route that gives one of them another name, or leave it out of the task.",
  ),

  metastoreTxn: ha(
    42501,
    (what: string) => `metadata store transaction failed: ${what}`,
    "Please check dm-master's node status and the network between this node and dm-master",
  ),
  validatorMissingForTask: validator(43006, (task: string, source: string) => `validator not found for task ${task} with source ${source}`),
  validatorTooMuch: validator(
    43008,
    (sizeCurrent: number, sizeMax: number, countCurrent: number, countMax: number) =>
      `the validator stopped because too much data is pending: row size(curr/max): ${sizeCurrent}/${sizeMax}, row count(curr/max): ${countCurrent}/${countMax}`,
    "Please raise `max-pending-row-size` or `max-pending-row-count`, then `validation start`.",
    { scope: "internal" },
  ),
  trackerTarget: tracker(
    44007,
    (target: string, source: string) =>
      `cannot fetch downstream table schema of ${target} to initialize upstream schema ${source} in schema tracker`,
    "If the table exists in the target, its structure at this position is unknown or ambiguous: please set it with `binlog-schema update` (`--from-target` if the target has it as it was then). Otherwise create it there.",
    { level: "medium", scope: "downstream" },
  ),
  trackerCreate: tracker(44009, (sql: string) => `${sql} is not a valid \`CREATE TABLE\` statement`, "", { level: "medium" }),
  notSet: define({ code: 50000, class: "not-set", scope: "not-set", level: "high", message: (problem: string) => problem }),
} as const;
