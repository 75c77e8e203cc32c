/**
 * The new side's table structures at the switch. The binlog does not describe its rows fully, and the hook or the application may alter
 * a table before the way back has looked at it. So they are set aside on the old side, and become the way back's first checkpoint rows.
 */
import type { TableDefinition } from "@skein/mysql";
import { type Pairing, readTable } from "../compare/catalog.ts";
import type { Server, Servers } from "../compare/servers.ts";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { tableKind } from "../copy/core/row-rules.ts";
import { selectionOf } from "../filter/core/table-selection.ts";
import type { NameFolding } from "../sync/ddl/server-defaults.ts";
import { createCheckpointTables, dropMetaTables, metaTable, metaTableOptions, textLiteral } from "../target/core/meta-tables.ts";

/** Far below any server's `max_allowed_packet`. */
const statementBytes = 500_000;

const asideTable = ({ metaSchema, name }: SubtaskConfig): string => metaTable(metaSchema, name, "switch_structure");

/** Call while nothing writes to the new side. `fold` gives its names as its binlog has them. */
export async function setStructuresAside(
  servers: Servers,
  config: SubtaskConfig,
  pairings: readonly Pairing[],
  fold: NameFolding,
  signal: AbortSignal,
): Promise<void> {
  const { filter } = selectionOf(config);
  const definitions: TableDefinition[] = [];
  for (const { target, table } of pairings) {
    const [schema, name] = [fold(target.schema), fold(target.name)];
    if (!filter.tableAllowed(schema, name)) continue;
    const definition = (table?.target ?? (await readTable(servers, target, signal)))?.definition;
    if (definition !== undefined && tableKind(definition) !== "sequence") definitions.push({ ...definition, schema, name });
  }
  const old = servers.at(0);
  // An earlier cutover may have left one.
  await old.pool.execute(`DROP TABLE IF EXISTS ${asideTable(config)}`, signal);
  await old.pool.execute(
    `CREATE TABLE ${asideTable(config)} (
  \`cp_schema\` varchar(128) NOT NULL,
  \`cp_table\` varchar(128) NOT NULL,
  \`table_info\` longtext NOT NULL,
  PRIMARY KEY (\`cp_schema\`,\`cp_table\`)
) ${metaTableOptions}`,
    signal,
  );
  let values = "";
  for (const each of definitions) {
    values += `${values === "" ? "" : ", "}(${[each.schema, each.name, JSON.stringify(each)].map(textLiteral).join(", ")})`;
    if (values.length < statementBytes && each !== definitions.at(-1)) continue;
    await old.pool.execute(`INSERT INTO ${asideTable(config)} VALUES ${values}`, signal);
    values = "";
  }
}

/**
 * Replaces the records of the subtask's earlier run, and is safe to repeat until it starts. What that run has left out of the old side is
 * still left out, so its omissions stay.
 */
export async function startFromStructures({ pool }: Server, config: SubtaskConfig, signal: AbortSignal): Promise<void> {
  const { metaSchema, name, sourceId, meta } = config;
  for (const sql of dropMetaTables(config, ["omission", "switch_structure"])) await pool.execute(sql, signal);
  if (meta === null) return;
  for (const sql of createCheckpointTables(metaSchema, name)) await pool.execute(sql, signal);
  const place = [textLiteral(sourceId), textLiteral(meta.binlogName), meta.binlogPos, textLiteral(meta.binlogGtid), 0];
  await pool.execute(
    `INSERT INTO ${metaTable(metaSchema, name, "syncer_checkpoint")} (cp_schema, cp_table, table_info, id, binlog_name, binlog_pos, binlog_gtid, is_global)
SELECT cp_schema, cp_table, table_info, ${place.join(", ")} FROM ${asideTable(config)}`,
    signal,
  );
}
