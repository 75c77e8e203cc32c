/** Stores the progress of gh-ost and pt-osc in the target's `onlineddl` table, so that it survives a restart. */
import type { OnlineDdl, OnlineDdlRecord } from "../../filter/core/online-ddl.ts";
import { textLiteral, textOf } from "../../target/core/meta-tables.ts";
import type { Target } from "../../target/target.ts";

export async function storedOnline(target: Target, signal: AbortSignal): Promise<OnlineDdlRecord[]> {
  const { rows } = await target.query(
    `SELECT ghost_schema, ghost_table, ddls FROM ${target.metaTable("onlineddl")} WHERE id = ${textLiteral(target.sourceId)}`,
    signal,
  );
  return rows.map(([schema, table, ddls]) => ({
    ddls: [],
    ...(JSON.parse(textOf(ddls ?? "{}")) as Partial<OnlineDdlRecord>),
    ghostSchema: textOf(schema ?? ""),
    ghostTable: textOf(table ?? ""),
  }));
}

export async function loadOnline(target: Target, online: OnlineDdl, signal: AbortSignal): Promise<void> {
  for (const record of await storedOnline(target, signal)) online.restore(record);
}

export async function saveOnline(target: Target, record: OnlineDdlRecord, isForgotten: boolean, signal: AbortSignal): Promise<void> {
  const statement = onlineStatement(target, record, isForgotten);
  await target.transaction([statement], { signal, repeat: () => [statement] });
}

/** For use inside a larger transaction. */
export function onlineStatement(target: Target, record: OnlineDdlRecord, isForgotten: boolean): string {
  const table = target.metaTable("onlineddl");
  const id = textLiteral(target.sourceId);
  const schema = textLiteral(record.ghostSchema);
  const name = textLiteral(record.ghostTable);
  const { ghostSchema, ghostTable, ...rest } = record;
  const ddls = textLiteral(JSON.stringify({ schema: ghostSchema, table: ghostTable, ...rest }));
  return isForgotten
    ? `DELETE FROM ${table} WHERE id = ${id} AND ghost_schema = ${schema} AND ghost_table = ${name}`
    : `REPLACE INTO ${table} (id, ghost_schema, ghost_table, ddls) VALUES (${id}, ${schema}, ${name}, ${ddls})`;
}
