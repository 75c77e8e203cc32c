/** Tables that the task would migrate, but that only the target has, as when the source has dropped them since a rehearsal. */

import type { CodedError } from "@skein/base";
import { type Connection, quoteTable } from "@skein/mysql";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { dmErrors } from "../errors.ts";
import { routedTables, selectionOf, type TableSelection } from "../filter/core/table-selection.ts";
import { loadScopes } from "../live/saved-scopes.ts";
import { rowsIfThere } from "../live/servers.ts";
import type { NameFolding } from "../sync/ddl/server-defaults.ts";
import { isMetaTable } from "../target/core/meta-tables.ts";
import { readRoutedSchemas } from "./schema-defaults.ts";
import type { Source } from "./source-facts.ts";

const namesMax = 10;

/**
 * `former` are the subtasks that an update replaces; null if the task starts afresh. Tables that it has always had are left to replication,
 * which may have yet to drop them.
 */
export async function strayTableRisks(
  sources: readonly Source[],
  former: readonly SubtaskConfig[] | null,
  target: Connection,
  fold: NameFolding,
  signal: AbortSignal,
): Promise<CodedError[]> {
  const keyOf = ({ schema, table }: { readonly schema: string; readonly table: string }) => fold(quoteTable(schema, table));
  const written = new Set(sources.flatMap(routedTables).map(({ route }) => keyOf(route)));
  const sql = "SELECT TABLE_SCHEMA, TABLE_NAME FROM information_schema.TABLES WHERE TABLE_TYPE IN ('BASE TABLE', 'SYSTEM VERSIONED')";
  const all = ((await rowsIfThere(target, sql, signal)) ?? []).map(([schema = "", table = ""]) => ({ schema, table }));
  const metaSchemas = new Set(sources.map(({ subtask }) => fold(subtask.metaSchema)));
  const isMeta = ({ schema, table }: (typeof all)[number]) => metaSchemas.has(fold(schema)) && isMetaTable(table);
  const unwritten = all.filter((place) => !written.has(keyOf(place)) && !isMeta(place));
  const bySchema = Map.groupBy(unwritten, ({ schema }) => fold(schema));
  const stray = new Set<string>();
  for (const { subtask, connection } of sources) {
    const selection = selectionOf(subtask);
    const replaced = former?.filter(({ sourceId }) => sourceId === subtask.sourceId);
    const before = replaced && [...replaced, ...(await loadScopes(target, subtask, "used_scope", signal))].map(selectionOf);
    for (const { name, to } of await readRoutedSchemas(connection, selection, signal))
      for (const place of bySchema.get(fold(to)) ?? []) {
        const selects = ({ filter, router }: TableSelection) =>
          filter.tableAllowed(name, place.table) && keyOf(router.route(name, place.table)) === keyOf(place);
        if (selects(selection) && before?.every(selects) !== true) stray.add(quoteTable(place.schema, place.table));
      }
  }
  const more = stray.size > namesMax ? ` and ${stray.size - namesMax} more` : "";
  return stray.size === 0 ? [] : [dmErrors.strayTables([[...stray].sort().slice(0, namesMax).join(", ") + more])];
}
