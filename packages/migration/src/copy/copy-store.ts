/**
 * The copy's progress, in the target's meta schema: what any worker needs to continue, and what replication needs to begin.
 *
 *   <task>_copy_table   one row per source table: state, watermarks, structure at the low watermark
 *   <task>_copy_chunk   one row per chunk whose rows are in the target; written in the transaction of its rows
 *   <task>_copy_target  one row per target table and source that writes to it: nobody removes rows of another source
 */
import {
  type Connection,
  comparePositions,
  type GtidSet,
  type Position,
  parseGtidSet,
  quoteTable,
  type ResultSet,
  type TableDefinition,
} from "@skein/mysql";
import type { Landmark } from "../target/checkpoint-store.ts";
import { metaTable, metaTableOptions, textLiteral, textOf } from "../target/core/meta-tables.ts";
import type { Target } from "../target/target.ts";
import type { Bound, Chunk } from "./core/chunk-plan.ts";
import { lowerPosition } from "./core/lower-position.ts";

export type CopyTableState = "waiting" | "copying" | "finished" | "gone";

export interface CopyTableRow {
  readonly schema: string;
  readonly table: string;
  readonly state: CopyTableState;
  readonly low: Position | null;
  readonly high: Position | null;
  readonly definition: TableDefinition | null;
  /** Only in the row without a name, where it takes the place of the definition. */
  readonly landmark?: Landmark | undefined;
  /** The target table was made by this task, so a restart may drop it. */
  readonly isTargetOurs: boolean;
  /** It had rows when its copy began, which a restart must not delete. Stored as 2 in `target_is_ours`. */
  readonly hadRows?: boolean;
  /** Rows and bytes of its chunks that are in the target. */
  readonly rows: number;
  readonly bytes: number;
}

export interface DoneChunk extends Chunk {
  readonly rows: number;
  readonly bytes: number;
}

/** Where replication begins, and from where on each table's rows are in the target. */
export interface CopyState {
  /** Also those that the task has left out since. */
  readonly unfinished: readonly Pick<CopyTableRow, "schema" | "table">[];
  /** Where the copy began. Before `lowest` if every table has started again since. */
  readonly begin: Position;
  readonly lowest: Position;
  /** Every table that was there at this position is known. */
  readonly end: Position;
  readonly tables: readonly CopiedTable[];
  /** The source's binlog when the copy began. */
  readonly landmark?: Landmark | undefined;
  /** Null if the copy does not know this table, in which case its changes apply from `lowest` on. */
  table(schema: string, table: string): CopiedTable | null;
}

export interface CopiedTable extends Pick<CopyTableRow, "isTargetOurs" | "hadRows"> {
  readonly schema: string;
  readonly table: string;
  /** Changes at or before this position came with the copy. */
  readonly low: Position;
  /** Changes at or before this position may have come with the copy: safe mode until here. Equal to `low`: exact. */
  readonly high: Position;
  /** At the low watermark; null when the table was gone. */
  readonly definition: TableDefinition | null;
}

interface Names {
  readonly metaSchema: string;
  /** Task name. */
  readonly name: string;
  readonly sourceId: string;
}

/** Anything that reads in "bytes" mode: a Target or a Connection. */
export interface Reader {
  query(sql: string, signal?: AbortSignal): Promise<ResultSet>;
}

const savedAtOnce = 200;
const tableColumns = "cp_schema, cp_table, state, low_file, low_pos, low_gtid, high_file, high_pos, high_gtid, table_info, target_is_ours";

export function createCopyTables({ metaSchema, name }: Names): string[] {
  return [
    `CREATE TABLE IF NOT EXISTS ${metaTable(metaSchema, name, "copy_table")} (
  \`id\` varchar(64) NOT NULL,
  \`cp_schema\` varchar(64) NOT NULL,
  \`cp_table\` varchar(64) NOT NULL,
  \`state\` varchar(16) NOT NULL,
  \`low_file\` varchar(255) DEFAULT NULL,
  \`low_pos\` bigint unsigned DEFAULT NULL,
  \`low_gtid\` longtext,
  \`high_file\` varchar(255) DEFAULT NULL,
  \`high_pos\` bigint unsigned DEFAULT NULL,
  \`high_gtid\` longtext,
  \`table_info\` longtext,
  \`target_is_ours\` tinyint(1) NOT NULL DEFAULT 0,
  \`update_time\` timestamp NOT NULL DEFAULT CURRENT_TIMESTAMP ON UPDATE CURRENT_TIMESTAMP,
  PRIMARY KEY (\`id\`,\`cp_schema\`,\`cp_table\`)
) ${metaTableOptions}`,
    `CREATE TABLE IF NOT EXISTS ${metaTable(metaSchema, name, "copy_chunk")} (
  \`id\` varchar(64) NOT NULL,
  \`cp_schema\` varchar(64) NOT NULL,
  \`cp_table\` varchar(64) NOT NULL,
  \`number\` bigint unsigned NOT NULL,
  \`lower_bound\` longtext,
  \`upper_bound\` longtext,
  \`row_count\` bigint unsigned NOT NULL,
  \`byte_count\` bigint unsigned NOT NULL,
  PRIMARY KEY (\`id\`,\`cp_schema\`,\`cp_table\`,\`number\`)
) ${metaTableOptions}`,
    `CREATE TABLE IF NOT EXISTS ${metaTable(metaSchema, name, "copy_target")} (
  \`target_schema\` varchar(64) NOT NULL,
  \`target_table\` varchar(64) NOT NULL,
  \`id\` varchar(64) NOT NULL,
  PRIMARY KEY (\`target_schema\`,\`target_table\`,\`id\`)
) ${metaTableOptions}`,
  ];
}

export interface CopyStore {
  tables(signal?: AbortSignal): Promise<CopyTableRow[]>;
  chunks(schema: string, table: string, signal?: AbortSignal): Promise<DoneChunk[]>;
  hasChunk(reader: Reader, schema: string, table: string, number: number): Promise<boolean>;
  saveTable(row: Omit<CopyTableRow, "rows" | "bytes">): string;
  registerTable(schema: string, table: string): string;
  registerTarget(schema: string, table: string): string;
  /** The quoted tables of the target that this source has registered. */
  registeredTargets(signal: AbortSignal): Promise<Set<string>>;
  /** The other sources of this task that write to the same table of the target. */
  otherSources(targetSchema: string, targetTable: string, signal?: AbortSignal): Promise<string[]>;
  saveChunk(schema: string, table: string, chunk: DoneChunk): string;
  removeChunks(schema: string, table: string): string;
}

export function createCopyStore(reader: Reader, names: Names, flavor: "mysql" | "mariadb"): CopyStore {
  const tableName = metaTable(names.metaSchema, names.name, "copy_table");
  const chunkName = metaTable(names.metaSchema, names.name, "copy_chunk");
  const targetsName = metaTable(names.metaSchema, names.name, "copy_target");
  const id = textLiteral(names.sourceId);
  const at = (schema: string, table: string) => `id = ${id} AND cp_schema = ${textLiteral(schema)} AND cp_table = ${textLiteral(table)}`;
  const jsonOrNull = (value: object | null) => (value === null ? "NULL" : textLiteral(JSON.stringify(value)));
  const positionValues = (position: Position | null) =>
    position === null
      ? "NULL, NULL, NULL"
      : `${textLiteral(position.file)}, ${position.offset}, ${textLiteral(position.gtidSet?.toString() ?? "")}`;
  return {
    async tables(signal) {
      const { rows } = await reader.query(
        `SELECT ${tableColumns}, (SELECT COALESCE(SUM(row_count), 0) FROM ${chunkName} c WHERE c.id = t.id AND c.cp_schema = t.cp_schema AND c.cp_table = t.cp_table), (SELECT COALESCE(SUM(byte_count), 0) FROM ${chunkName} c WHERE c.id = t.id AND c.cp_schema = t.cp_schema AND c.cp_table = t.cp_table) FROM ${tableName} t WHERE id = ${id} ORDER BY cp_schema, cp_table`,
        signal,
      );
      return rows.map((row) => tableRow(row, flavor));
    },
    async chunks(schema, table, signal) {
      const { rows } = await reader.query(
        `SELECT number, lower_bound, upper_bound, row_count, byte_count FROM ${chunkName} WHERE ${at(schema, table)} ORDER BY number`,
        signal,
      );
      const bound = (text: string | null | undefined): Bound =>
        text === null || text === undefined ? null : (JSON.parse(text) as string[]);
      return rows.map(([number, lower, upper, rowCount, byteCount]) => ({
        number: Number(number),
        lower: bound(lower),
        upper: bound(upper),
        rows: Number(rowCount),
        bytes: Number(byteCount),
      }));
    },
    async hasChunk(other, schema, table, number) {
      const { rows } = await other.query(`SELECT 1 FROM ${chunkName} WHERE ${at(schema, table)} AND number = ${number}`);
      return rows.length > 0;
    },
    saveTable: ({ schema, table, state, low, high, definition, landmark, isTargetOurs, hadRows }) =>
      `REPLACE INTO ${tableName} (id, ${tableColumns}) VALUES (${id}, ${textLiteral(schema)}, ${textLiteral(table)}, ${textLiteral(state)}, ` +
      `${positionValues(low)}, ${positionValues(high)}, ${jsonOrNull(definition ?? landmark ?? null)}, ${isTargetOurs ? 1 : hadRows === true ? 2 : 0})`,
    registerTable: (schema, table) =>
      `INSERT IGNORE INTO ${tableName} (id, cp_schema, cp_table, state) VALUES (${id}, ${textLiteral(schema)}, ${textLiteral(table)}, 'waiting')`,
    registerTarget: (schema, table) =>
      `INSERT IGNORE INTO ${targetsName} (target_schema, target_table, id) VALUES (${textLiteral(schema)}, ${textLiteral(table)}, ${id})`,
    async registeredTargets(signal) {
      const { rows } = await reader.query(`SELECT target_schema, target_table FROM ${targetsName} WHERE id = ${id}`, signal);
      return new Set(rows.map(([schema, table]) => quoteTable(textOf(schema ?? ""), textOf(table ?? ""))));
    },
    async otherSources(targetSchema, targetTable, signal) {
      const sql = `SELECT id FROM ${targetsName} WHERE target_schema = ${textLiteral(targetSchema)} AND target_table = ${textLiteral(targetTable)} AND id <> ${id} ORDER BY id`;
      return (await reader.query(sql, signal)).rows.map(([source]) => textOf(source ?? ""));
    },
    saveChunk: (schema, table, chunk) =>
      `INSERT INTO ${chunkName} (id, cp_schema, cp_table, number, lower_bound, upper_bound, row_count, byte_count) VALUES (${id}, ${textLiteral(schema)}, ${textLiteral(table)}, ${chunk.number}, ` +
      `${jsonOrNull(chunk.lower)}, ${jsonOrNull(chunk.upper)}, ${chunk.rows}, ${chunk.bytes})`,
    removeChunks: (schema, table) => `DELETE FROM ${chunkName} WHERE ${at(schema, table)}`,
  };
}

/** Runs any number of repeatable statements, in transactions of a limited size. */
export async function saveAll(target: Target, statements: readonly string[]): Promise<void> {
  for (let from = 0; from < statements.length; from += savedAtOnce) {
    const part = statements.slice(from, from + savedAtOnce);
    await target.transaction(part, { repeat: () => part });
  }
}

function tableRow(row: readonly (string | null)[], flavor: "mysql" | "mariadb"): CopyTableRow {
  const [schema, table, state, lowFile, lowPos, lowGtid, highFile, highPos, highGtid, info, isOurs, rows, bytes] = row;
  const position = (
    file: string | null | undefined,
    offset: string | null | undefined,
    gtid: string | null | undefined,
  ): Position | null => {
    if (file === null || file === undefined) return null;
    let gtidSet: GtidSet | null = null;
    if (gtid !== null && gtid !== undefined && gtid !== "") gtidSet = parseGtidSet(textOf(gtid), flavor);
    return { file: textOf(file), offset: Number(offset), gtidSet };
  };
  const parsed: unknown = JSON.parse(textOf(info ?? "null"));
  return {
    schema: textOf(schema ?? ""),
    table: textOf(table ?? ""),
    state: (state ?? "waiting") as CopyTableState,
    low: position(lowFile, lowPos, lowGtid),
    high: position(highFile, highPos, highGtid),
    definition: schema === "" ? null : (parsed as TableDefinition | null),
    ...(schema === "" && parsed !== null && { landmark: parsed as Landmark }),
    isTargetOurs: isOurs === "1",
    hadRows: isOurs === "2",
    rows: Number(rows ?? 0),
    bytes: Number(bytes ?? 0),
  };
}

/**
 * Loads the state of this subtask's full copy from the target; null if there was none. `reader` is a Target or a connection in "bytes"
 * mode. `flavor` is the source's.
 */
export async function loadCopyState(
  reader: Reader | Connection,
  config: Names & { readonly enableGtid?: boolean },
  flavor: "mysql" | "mariadb",
  signal?: AbortSignal,
): Promise<CopyState | null> {
  const exists = await reader.query(
    `SELECT 1 FROM information_schema.TABLES WHERE TABLE_SCHEMA = ${textLiteral(config.metaSchema)} AND TABLE_NAME = ${textLiteral(`${config.name}_copy_table`)}`,
    signal,
  );
  if (exists.rows.length === 0) return null;
  const rows = await createCopyStore(reader, config, flavor).tables(signal);
  // The empty name records where the copy started, even if there are no tables.
  const whole = rows.find(({ schema }) => schema === "");
  const begin = whole?.low ?? null;
  if (begin === null) return null;
  const tables: CopiedTable[] = [];
  let lowest: Position | null = null;
  // MariaDB's numbers may go back, which must not concern a task that does not use them.
  const lower = config.enableGtid === false ? (a: Position, b: Position) => (comparePositions(a, b) <= 0 ? a : b) : lowerPosition;
  for (const { schema, table, low, high, definition, isTargetOurs, hadRows = false } of rows) {
    if (schema === "" || low === null) continue;
    lowest = lowest === null ? low : lower(low, lowest);
    tables.push({ schema, table, low, high: high ?? low, definition, isTargetOurs, hadRows });
  }
  const byName = new Map(tables.map((one) => [`${one.schema}\u0000${one.table}`, one]));
  return {
    unfinished: rows.filter(({ state }) => state === "waiting" || state === "copying"),
    begin: lower(lowest ?? begin, begin),
    lowest: lowest ?? begin,
    end: whole?.high ?? begin,
    tables,
    landmark: whole?.landmark,
    table: (schema, table) => byName.get(`${schema}\u0000${table}`) ?? null,
  };
}
