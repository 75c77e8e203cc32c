/** The records of added tables in the target: prepared before their copy, and handed to the source when they have caught up. */

import { quoteTable, quoteText } from "@skein/mysql";
import { createCopyTables } from "../copy/copy-store.ts";
import { dmErrors } from "../errors.ts";
import { withComparisonFactsOf } from "../target/checkpoint-store.ts";
import { metaTable, textLiteral, textOf } from "../target/core/meta-tables.ts";
import type { Split } from "./core/scopes.ts";
import { recordedTables } from "./recorded-tables.ts";
import { addedIdPrefix, type SavedScope } from "./saved-scopes.ts";
import { metaName, rowsIfThere } from "./servers.ts";
import { type Servers, surveyAdded, tablesOf } from "./survey.ts";

/** A copy that starts a table again clears its target table, unless another id is registered as writing to it. */
export async function prepareCopy(servers: Servers, split: Split, id: string): Promise<void> {
  const { target, config, signal } = servers;
  if ((await recordedTables(target, "text", config, signal)).some((each) => each.id === id)) return;
  // A task that was cut back, or began as an incremental one, has no records of a copy.
  for (const sql of createCopyTables(config)) await target.execute(textOf(sql), signal);
  const writers = metaName(config, "copy_target");
  const added = await surveyAdded(servers, split);
  await target.execute(`DELETE FROM ${writers} WHERE id LIKE '${addedIdPrefix(config)}%'`, signal);
  for (const { route, isShared } of added) {
    const [schema, table, source] = [route.schema, route.table, config.sourceId].map((name) => quoteText(name));
    await target.execute(
      isShared
        ? `INSERT IGNORE INTO ${writers} (target_schema, target_table, id) VALUES (${schema}, ${table}, ${source})`
        : `DELETE FROM ${writers} WHERE target_schema = ${schema} AND target_table = ${table} AND id = ${source}`,
      signal,
    );
  }
}

/** One transaction for a Target, to run when both streams have stopped at the same position. Throws 38156. */
export async function handOverStatements(servers: Servers, split: Split, id: string, former: readonly SavedScope[]): Promise<string[]> {
  const { config, target, signal } = servers;
  const records = (await recordedTables(target, "text", config, signal)).filter(({ schema, table }) =>
    split.added.filter.tableAllowed(schema, table),
  );
  // The other stream may have replicated a DROP DATABASE later than this one recreated the table.
  const written = new Set(records.filter((each) => each.id === id).map(({ schema, table }) => quoteTable(schema, table)));
  for (const { from, to } of await tablesOf(servers, split.added))
    if (written.has(from) && (await rowsIfThere(target, `SELECT 1 FROM ${to} LIMIT 0`, signal)) === null)
      throw dmErrors.addedTableLost([to]);

  const meta = (suffix: string) => metaTable(config.metaSchema, config.name, suffix);
  const source = textLiteral(config.sourceId);
  const prefix = addedIdPrefix(config);
  const places = new Set(records.map(({ schema, table }) => `cp_schema = ${textLiteral(schema)} AND cp_table = ${textLiteral(table)}`));
  const byTable = ["syncer_checkpoint", "copy_table", "copy_chunk"].map(meta);
  const others = ["copy_target", "onlineddl"].map(meta);
  for (const suffix of ["row_warning", "omission"])
    if ((await rowsIfThere(target, `SELECT 1 FROM ${metaName(config, suffix)} LIMIT 0`, signal)) !== null) others.push(meta(suffix));
  return [
    ...(await handOverComparisons(servers, id)),
    ...[...places].flatMap((place) =>
      byTable.flatMap((table) => [
        `DELETE FROM ${table} WHERE id = ${source} AND ${place}`,
        `UPDATE ${table} SET id = ${source} WHERE id = '${id}' AND ${place}`,
      ]),
    ),
    ...others.map((table) => `UPDATE IGNORE ${table} SET id = ${source} WHERE id = '${id}'`),
    // Tables that were given up keep their rows, so a record under the bare prefix tells a later addition.
    `UPDATE IGNORE ${meta("copy_table")} SET id = '${prefix}' WHERE id LIKE '${prefix}_%' AND cp_table <> '' AND state <> 'waiting'`,
    ...[...byTable, ...others].map((table) => `DELETE FROM ${table} WHERE id LIKE '${prefix}_%'`),
    `DELETE FROM ${meta("former_scope")} WHERE number IN (${former.map(({ number }) => number).join(", ")})`,
  ];
}

/** The added tables that were altered meanwhile are compared only once they have joined. */
export async function handOverComparisons({ config, target, signal }: Servers, id: string): Promise<string[]> {
  const sql = `SELECT id, CAST(table_info AS CHAR) FROM ${metaName(config, "syncer_checkpoint")} WHERE is_global = 1`;
  const rows = (await rowsIfThere(target, sql, signal)) ?? [];
  const factsOf = (wanted: string) => rows.find(([each]) => each === wanted)?.[1] ?? "null";
  const facts = withComparisonFactsOf(factsOf(config.sourceId), factsOf(id));
  if (facts === null) return [];
  const table = metaTable(config.metaSchema, config.name, "syncer_checkpoint");
  return [`UPDATE ${table} SET table_info = ${textLiteral(facts)} WHERE id = ${textLiteral(config.sourceId)} AND is_global = 1`];
}
