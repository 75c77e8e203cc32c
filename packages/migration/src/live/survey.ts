/** Which of the source's tables an update adds, and whether their history can be copied correctly. */
import { type Connection, quoteTable, quoteText } from "@skein/mysql";
import { readTables } from "../check/source-facts.ts";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { dmErrors } from "../errors.ts";
import type { Route } from "../filter/core/router.ts";
import type { TableSelection } from "../filter/core/table-selection.ts";
import { isCascading } from "../sync/rows/core/foreign-key-roles.ts";
import type { Split } from "./core/scopes.ts";
import { ownIds, recordedTables } from "./recorded-tables.ts";
import { addedIdPrefix } from "./saved-scopes.ts";
import { globalCheckpoint, hasRows, metaName, rowsIfThere } from "./servers.ts";

export interface Servers {
  readonly source: Connection;
  readonly target: Connection;
  readonly config: SubtaskConfig;
  readonly signal: AbortSignal;
}

export interface RoutedTable {
  readonly schema: string;
  readonly table: string;
  /** Quoted names. */
  readonly from: string;
  readonly to: string;
  readonly route: Route;
}

export async function tablesOf({ source, signal }: Servers, { filter, router }: TableSelection): Promise<RoutedTable[]> {
  const sql = "SELECT TABLE_SCHEMA, TABLE_NAME FROM information_schema.TABLES WHERE TABLE_TYPE NOT LIKE '%VIEW' ORDER BY 1, 2";
  return ((await rowsIfThere(source, sql, signal)) ?? []).flatMap(([schema = "", table = ""]) => {
    if (!filter.tableAllowed(schema, table)) return [];
    const route = router.route(schema, table);
    return [{ schema, table, from: quoteTable(schema, table), to: quoteTable(route.schema, route.table), route }];
  });
}

const finishFirst =
  "The previous change of the task is still adding it. Please keep that file until `synced` is true, and then make this change. Or remove its rows from the target.";

/** The added tables; `isShared` if a kept table has the same target. Throws 38151 and 38152. */
export async function surveyAdded(servers: Servers, split: Split): Promise<(RoutedTable & { readonly isShared: boolean })[]> {
  await refuseCascades(servers, split);
  const keptTargets = new Set((await tablesOf(servers, split.kept)).map(({ to }) => to));
  const added = (await tablesOf(servers, split.added)).map((table) => ({ ...table, isShared: keptTargets.has(table.to) }));
  const records = await recordedTables(servers.target, "text", servers.config, servers.signal);
  const namesOf = (some: typeof records) => new Set(some.map(({ schema, table }) => quoteTable(schema, table)));
  const migratedBefore = namesOf(records);
  const prefix = addedIdPrefix(servers.config);
  const unfinished = namesOf(records.filter(({ id }) => id.startsWith(prefix) && id !== prefix));
  for (const { from, to, route, isShared } of added) {
    if (!(await hasRows(servers.target, to, servers.signal))) continue;
    // A copy never removes rows, so those that are there must be known to belong to other tables.
    const areOfOthers = !migratedBefore.has(from) && (isShared || (await hasOtherSource(servers, route)));
    if (areOfOthers) continue;
    const error = dmErrors.addedTableHasRows([from, to]);
    throw unfinished.has(from) ? error.with({ workaround: finishFirst }) : error;
  }
  return added;
}

export const hasCheckpoint = ({ target, config, signal }: Servers, id: string): Promise<boolean> =>
  hasRows(target, globalCheckpoint(config, id), signal);

function hasOtherSource({ target, config, signal }: Servers, { schema, table }: Route): Promise<boolean> {
  const place = `target_schema = ${quoteText(schema)} AND target_table = ${quoteText(table)}`;
  return hasRows(target, `${metaName(config, "copy_target")} WHERE ${place} AND NOT ${ownIds(config)}`, signal);
}

/** The target repeats cascades, which is correct only while both tables are at the same position. */
async function refuseCascades(servers: Servers, { kept, added }: Split): Promise<void> {
  const names = [...(await tablesOf(servers, added)), ...(await tablesOf(servers, kept))];
  // MariaDB's information_schema shows no foreign keys to an account that may only read.
  const cascades = (await readTables(servers.source, names, servers.signal)).flatMap(({ schema, table, definition }) =>
    (definition?.foreignKeys ?? [])
      .filter(({ onDelete, onUpdate }) => isCascading([onDelete, onUpdate]))
      .map(({ referencedSchema, referencedTable }): [string, string][] => [
        [schema, table],
        [referencedSchema ?? schema, referencedTable],
      ]),
  );
  for (const ends of cascades) {
    const [one, other] = [added, kept].map(({ filter }) => ends.find((end) => filter.tableAllowed(...end)));
    if (one !== undefined && other !== undefined) throw dmErrors.addedTableCascades([quoteTable(...one), quoteTable(...other)]);
  }
}
