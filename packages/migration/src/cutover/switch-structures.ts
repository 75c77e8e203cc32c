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
import { rowsIfThere } from "../live/servers.ts";
import type { NameFolding } from "../sync/ddl/server-defaults.ts";
import { createCheckpointTables, metaTable, metaTableOptions, textLiteral, textOf } from "../target/core/meta-tables.ts";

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
  // An aborted cutover may have left one.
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
  const rows = definitions.map((each) => [each.schema, each.name, JSON.stringify(each)].map(textLiteral));
  await insert(old, asideTable(config), rows, signal);
}

/** Call in place of `removeMeta`, which it runs. A repeat may find none, and leaves the worker to infer them as any incremental task does. */
export async function startFromStructures(
  old: Server,
  config: SubtaskConfig,
  removeMeta: () => Promise<void>,
  signal: AbortSignal,
): Promise<void> {
  const { metaSchema, name, sourceId, meta } = config;
  const aside = await rowsIfThere(old.pool, `SELECT cp_schema, cp_table, table_info FROM ${asideTable(config)}`, signal);
  await removeMeta();
  if (aside === null || meta === null) return;
  for (const sql of createCheckpointTables(metaSchema, name)) await old.pool.execute(sql, signal);
  const place = [textLiteral(sourceId), textLiteral(meta.binlogName), String(meta.binlogPos), textLiteral(meta.binlogGtid), "0"];
  const rows = aside.map((row) => [...row.map(textOf).map(textLiteral), ...place]);
  const columns = "cp_schema, cp_table, table_info, id, binlog_name, binlog_pos, binlog_gtid, is_global";
  await insert(old, `${metaTable(metaSchema, name, "syncer_checkpoint")} (${columns})`, rows, signal);
}

async function insert({ pool }: Server, into: string, rows: readonly (readonly string[])[], signal: AbortSignal): Promise<void> {
  let values = "";
  for (const [at, row] of rows.entries()) {
    values += `${values === "" ? "" : ", "}(${row.join(", ")})`;
    if (values.length < statementBytes && at < rows.length - 1) continue;
    await pool.execute(`INSERT INTO ${into} VALUES ${values}`, signal);
    values = "";
  }
}
