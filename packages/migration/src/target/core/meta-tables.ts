/**
 * The tables that a task keeps in the target's meta schema. Statements are for connections in "bytes" mode, so every text
 * says its charset.
 */
import { quoteByteString, quoteIdentifier } from "@skein/mysql";

export const defaultMetaSchema = "dm_meta";
export const metaCollation = "utf8mb4_bin";

/** The suffixes after `<task>_` of all meta tables, which `remove-meta` drops. */
export const metaTableSuffixes = [
  "syncer_checkpoint",
  "syncer_sharding_meta",
  "onlineddl",
  "loader_checkpoint",
  "lightning_checkpoint_list",
  "copy_table",
  "copy_chunk",
  "copy_target",
  "copy_plan",
  "former_scope",
  "used_scope",
  "copy_state",
  "copy_progress",
  "validator_checkpoint",
  "validator_pending_change",
  "validator_error_change",
  "validator_table_status",
  "fence",
  "fence_connection",
  "commit_mark",
  "ddl_step",
  "row_warning",
  "omission",
  "switch_structure",
  "shard_group",
  "shard_source",
  "meta_format",
] as const;

/** For a table of the meta schema, which may hold migrated tables too, and those of other tasks. */
export const isMetaTable = (table: string): boolean => metaTableSuffixes.some((suffix) => table.endsWith(`_${suffix}`));

/** UTF-8 bytes of a text, a character each. */
export function bytesOf(text: string): string {
  return /^[\0-\x7f]*$/.test(text) ? text : Buffer.from(text, "utf8").toString("latin1");
}
/** Decodes UTF-8 bytes from a connection in "bytes" mode. */
export function textOf(bytes: string): string {
  return Buffer.from(bytes, "latin1").toString("utf8");
}
/** A text literal for connections in "bytes" mode, comparable with utf8mb4 columns by their index. */
export function textLiteral(text: string): string {
  return `_utf8mb4${quoteByteString(bytesOf(text))}`;
}
/** A quoted name for connections in "bytes" mode. */
export function nameLiteral(name: string): string {
  return quoteIdentifier(bytesOf(name));
}

export function metaTable(metaSchema: string, task: string, suffix: string): string {
  return `${nameLiteral(metaSchema)}.${nameLiteral(`${task}_${suffix}`)}`;
}

export const nameLengthMax = 64;

/** A long task name leaves no room for some suffixes, and a server refuses even to look for such a table. */
export const fitsNameLimit = (task: string, suffix: string): boolean => Array.from(`${task}_${suffix}`).length <= nameLengthMax;

export function dropMetaTables(
  { metaSchema, name }: { readonly metaSchema: string; readonly name: string },
  kept: readonly (typeof metaTableSuffixes)[number][] = [],
): string[] {
  return metaTableSuffixes
    .filter((suffix) => !kept.includes(suffix) && fitsNameLimit(name, suffix))
    .map((suffix) => `DROP TABLE IF EXISTS ${metaTable(metaSchema, name, suffix)}`);
}

export function createMetaSchema(metaSchema: string): string {
  return `CREATE DATABASE IF NOT EXISTS ${nameLiteral(metaSchema)} DEFAULT CHARACTER SET utf8mb4 COLLATE ${metaCollation}`;
}

/** The target's default engine may not be transactional, and its default row format may not allow long keys. */
export const metaTableOptions = "ENGINE=InnoDB ROW_FORMAT=DYNAMIC DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_bin";

/** A row for each source. It is written once the source's records are in that format. */
export function createFormatTable(metaSchema: string, task: string): string {
  return `CREATE TABLE IF NOT EXISTS ${metaTable(metaSchema, task, "meta_format")} (
  \`id\` varchar(64) NOT NULL,
  \`format\` int unsigned NOT NULL,
  PRIMARY KEY (\`id\`)
) ${metaTableOptions}`;
}

export function createFenceTables(metaSchema: string, task: string): string[] {
  return [
    `CREATE TABLE IF NOT EXISTS ${metaTable(metaSchema, task, "fence")} (
  \`id\` varchar(64) NOT NULL,
  \`epoch\` bigint unsigned NOT NULL,
  \`worker\` varchar(255) NOT NULL,
  \`update_time\` timestamp NOT NULL DEFAULT CURRENT_TIMESTAMP ON UPDATE CURRENT_TIMESTAMP,
  PRIMARY KEY (\`id\`)
) ${metaTableOptions}`,
    `CREATE TABLE IF NOT EXISTS ${metaTable(metaSchema, task, "fence_connection")} (
  \`id\` varchar(64) NOT NULL,
  \`connection_id\` bigint unsigned NOT NULL,
  \`epoch\` bigint unsigned NOT NULL,
  PRIMARY KEY (\`id\`,\`connection_id\`)
) ${metaTableOptions}`,
    `CREATE TABLE IF NOT EXISTS ${metaTable(metaSchema, task, "commit_mark")} (
  \`id\` varchar(64) NOT NULL,
  \`slot\` int unsigned NOT NULL,
  \`epoch\` bigint unsigned NOT NULL,
  \`number\` bigint unsigned NOT NULL,
  PRIMARY KEY (\`id\`,\`slot\`)
) ${metaTableOptions}`,
  ];
}

/** `binlog_pos` is a bigint: an offset may be over 4 GiB. */
export function createCheckpointTables(metaSchema: string, task: string): string[] {
  return [
    `CREATE TABLE IF NOT EXISTS ${metaTable(metaSchema, task, "syncer_checkpoint")} (
  \`id\` varchar(32) NOT NULL,
  \`cp_schema\` varchar(128) NOT NULL,
  \`cp_table\` varchar(128) NOT NULL,
  \`binlog_name\` varchar(128) DEFAULT NULL,
  \`binlog_pos\` bigint unsigned DEFAULT NULL,
  \`binlog_gtid\` text,
  \`exit_safe_binlog_name\` varchar(128) DEFAULT '',
  \`exit_safe_binlog_pos\` bigint unsigned DEFAULT 0,
  \`exit_safe_binlog_gtid\` text,
  \`table_info\` json NOT NULL,
  \`is_global\` tinyint(1) DEFAULT NULL,
  \`create_time\` timestamp NOT NULL DEFAULT CURRENT_TIMESTAMP,
  \`update_time\` timestamp NOT NULL DEFAULT CURRENT_TIMESTAMP ON UPDATE CURRENT_TIMESTAMP,
  UNIQUE KEY \`uk_id_schema_table\` (\`id\`,\`cp_schema\`,\`cp_table\`)
) ${metaTableOptions}`,
    `CREATE TABLE IF NOT EXISTS ${metaTable(metaSchema, task, "onlineddl")} (
  \`id\` varchar(32) NOT NULL,
  \`ghost_schema\` varchar(128) NOT NULL,
  \`ghost_table\` varchar(128) NOT NULL,
  \`ddls\` text,
  \`update_time\` timestamp NOT NULL DEFAULT CURRENT_TIMESTAMP ON UPDATE CURRENT_TIMESTAMP,
  UNIQUE KEY \`uk_id_schema_table\` (\`id\`,\`ghost_schema\`,\`ghost_table\`)
) ${metaTableOptions}`,
  ];
}
