/** The validator's tables in the target's meta schema. */
import { hexDigest } from "@skein/base";
import type { ByteString } from "@skein/mysql";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { metaTable, metaTableOptions, textLiteral } from "../target/core/meta-tables.ts";

const id = "id bigint NOT NULL AUTO_INCREMENT PRIMARY KEY, source varchar(32) NOT NULL";
const names = (prefix: string) => `${prefix}schema_name varchar(128) NOT NULL, ${prefix}table_name varchar(128) NOT NULL`;
const times = `create_time timestamp NOT NULL DEFAULT CURRENT_TIMESTAMP,
  update_time timestamp NOT NULL DEFAULT CURRENT_TIMESTAMP ON UPDATE CURRENT_TIMESTAMP`;

const columns = {
  checkpoint: `binlog_name varchar(128), binlog_pos bigint unsigned, binlog_gtid text, procd_ins bigint unsigned NOT NULL,
    procd_upd bigint unsigned NOT NULL, procd_del bigint unsigned NOT NULL, revision bigint NOT NULL, ${times}, UNIQUE KEY (source)`,
  pending_change: `${names("")}, row_pk varchar(64) NOT NULL, data json NOT NULL, revision bigint NOT NULL, ${times},
    KEY (source, schema_name, table_name, row_pk), KEY (revision)`,
  error_change: `${names("src_")}, row_pk varchar(64) NOT NULL, ${names("dst_")}, data json NOT NULL, dst_data json NOT NULL,
    error_type int NOT NULL, status int NOT NULL, ${times}, UNIQUE KEY (source, src_schema_name, src_table_name, row_pk), KEY (status)`,
  table_status: `${names("src_")}, ${names("dst_")}, stage varchar(32) NOT NULL, message varchar(512) NOT NULL, ${times},
    UNIQUE KEY (source, src_schema_name, src_table_name), KEY (stage)`,
} as const;

type TableKind = keyof typeof columns;

export function validatorTable({ metaSchema, name }: SubtaskConfig, kind: TableKind): ByteString {
  return metaTable(metaSchema, name, `validator_${kind}`);
}

export function createValidatorTables(config: SubtaskConfig): ByteString[] {
  return (Object.keys(columns) as TableKind[]).map(
    (kind) => `CREATE TABLE IF NOT EXISTS ${validatorTable(config, kind)} (${id}, ${columns[kind]}) ${metaTableOptions}`,
  );
}

export const ofSource = ({ sourceId }: SubtaskConfig): ByteString => `source = ${textLiteral(sourceId)}`;

/** Fits the `row_pk` column. */
export const shortKey = (key: string): string => (key.length <= 64 ? key : hexDigest("sha256", Buffer.from(key)));

const statementBytesMax = 256 * 1024;

/** The `source` column is added to each row. */
export function insertRows(
  config: SubtaskConfig,
  kind: TableKind,
  rows: readonly Readonly<Record<string, string | number>>[],
): ByteString[] {
  const lists: ByteString[] = [];
  for (const row of rows) {
    const values = [config.sourceId, ...Object.values(row)].map((value) => (typeof value === "number" ? value : textLiteral(value)));
    const hasRoom = (lists.at(-1)?.length ?? statementBytesMax) < statementBytesMax;
    lists.push(`${hasRoom ? `${lists.pop()},` : ""}(${values.join(",")})`);
  }
  return lists.map((list) => `INSERT INTO ${validatorTable(config, kind)} (source,${Object.keys(rows[0] ?? {}).join(",")}) VALUES ${list}`);
}
