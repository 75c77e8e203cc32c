/** The tables of one source that its copy has brought, or that its checkpoint has a structure for. */
import { type Connection, quoteText } from "@skein/mysql";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { bytesOf, textOf } from "../target/core/meta-tables.ts";
import { addedIdPrefix } from "./saved-scopes.ts";
import { metaName, rowsIfThere } from "./servers.ts";

export interface RecordedTable {
  /** That of the source, or of tables which are being added to it. */
  readonly id: string;
  readonly schema: string;
  readonly table: string;
}

/** The condition for the source's rows in a meta table. */
export const ownIds = (config: SubtaskConfig): string => `(id = ${quoteText(config.sourceId)} OR id LIKE '${addedIdPrefix(config)}%')`;

/** `mode` is that of the target's connections. */
export async function recordedTables(
  target: Pick<Connection, "query">,
  mode: Connection["mode"],
  config: SubtaskConfig,
  signal: AbortSignal,
): Promise<RecordedTable[]> {
  const read = async (suffix: string) => {
    const sql = `SELECT id, cp_schema, cp_table FROM ${metaName(config, suffix)} WHERE cp_table <> '' AND ${ownIds(config)}`;
    const rows = (await rowsIfThere(target, mode === "bytes" ? bytesOf(sql) : sql, signal)) ?? [];
    return mode === "bytes" ? rows.map((row) => row.map(textOf)) : rows;
  };
  const rows = [...(await read("syncer_checkpoint")), ...(await read("copy_table"))];
  return rows.map(([id = "", schema = "", table = ""]) => ({ id, schema, table }));
}
