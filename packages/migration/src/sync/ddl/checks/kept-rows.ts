/** Guards the rows that filters or an operator have kept in the target against an ALTER that was meant for the source's. */
import {
  type AlterChange,
  type DdlStatement,
  ddlEventTypes,
  findColumn,
  type QueryEvent,
  quoteIdentifier,
  quoteTable,
  splitStatement,
  sqlModeNames,
  type TableDefinition,
  type TrackedChange,
} from "@skein/mysql";
import { dmErrors } from "../../../errors.ts";
import { hasRows } from "../../../live/servers.ts";
import { setsDefaultCharset, valueLoss } from "../../../shard/core/value-loss.ts";
import { bytesOf } from "../../../target/core/meta-tables.ts";
import { nullWhenClosed } from "../../../target/target-errors.ts";
import { excerpt } from "../../core/excerpt.ts";
import { isCascading } from "../../rows/core/foreign-key-roles.ts";
import { sessionFacts } from "../core/ddl-session.ts";
import { wouldPass } from "../core/judge-statement.ts";
import { convertsValues, effectsOfOtherRows, type RowEffect } from "../core/row-set-effects.ts";
import type { PlaceName } from "../core/written-statement.ts";
import type { DdlHandlerOptions } from "../ddl-options.ts";
import { passingParts } from "../logged-ddl.ts";
import { ownColumns } from "./own-values.ts";

/**
 * Throws 36061 if the ALTER would destroy what a filter has kept, or if its outcome for one row depends on which others the table has.
 * A dropped column is only a warning, since the statement says what it does.
 */
export async function checkAlterOfKeptRows(
  options: DdlHandlerOptions,
  { schema, name }: PlaceName,
  statements: () => readonly DdlStatement[] | null,
  event: QueryEvent,
  signal: AbortSignal,
): Promise<void> {
  const { tables, router, target, omissions, beforeExecute } = options;
  if (!tables.isWanted(schema, name) || tables.isCopied(schema, name, event.end)) return;
  const there = await keepingTable(options, { schema, name }, false, signal);
  if (there === null) return;
  const route = router.route(schema, name);
  const cause = omissions.causesOf({ schema, name }).includes("operator") ? "`binlog skip` or `binlog replace`" : "filters";
  const parts = passingParts(options, statements() ?? [], event);
  const effects = parts.flatMap((part) => [
    ...effectsOfOtherRows(part, there, event),
    ...roundedDigits(options, { schema, name }, part, there),
  ]);
  for (const { effect, condition } of effects) {
    await beforeExecute();
    if (!(await hasRows(target, bytesOf(`${quoteTable(route.schema, route.table)} WHERE ${condition}`), signal))) continue;
    const problem = `${cause} may have left the target with other rows than the source, so it would ${effect}`;
    throw dmErrors.ddlJob([excerpt(event.sql)], new Error(`${problem}; make the change there by hand, and use \`binlog skip\``));
  }
  // Rows that a filter keeps also keep their children.
  if (omitsRemovals(options, { schema, name }) || (omissions.hasFiltered && cascadesDeletes(there)))
    await warnOfDroppedValues(options, { schema, name }, parts, signal);
}

/** Whether the task has left out a change that may have removed rows. A row filter for inserts leaves the target with fewer, not more. */
function omitsRemovals({ omissions, omitsCascades, isFiltered }: DdlHandlerOptions, table: PlaceName): boolean {
  const filtersOnlyInserts = isFiltered(table.schema, table.name) && !omitsCascades;
  return omissions.causesOf(table).some((cause) => cause !== "filter" || !filtersOnlyInserts);
}

/** An application drops a column once it has moved the values to another, and its updates do not reach the rows that only the target has. */
export async function warnOfDroppedValues(
  { tables, router, target, definitions, beforeExecute }: DdlHandlerOptions,
  table: PlaceName,
  parts: readonly DdlStatement[],
  signal: AbortSignal,
): Promise<void> {
  const route = router.route(table.schema, table.name);
  const changes = parts.flatMap((part) => (part.kind === "alterTable" ? part.changes : []));
  for (const change of changes.filter((each) => each.kind === "dropColumn")) {
    const there = await tables.targetDefinition(route.schema, route.table, signal).catch(nullWhenClosed);
    const column = findColumn(there?.columns ?? [], change.name);
    if (column === undefined || column.generated !== undefined) continue;
    const names = [quoteTable(table.schema, table.name), quoteIdentifier(column.name)] as const;
    await beforeExecute();
    if (await hasRows(target, bytesOf(`${quoteTable(route.schema, route.table)} WHERE ${names[1]} IS NOT NULL`), signal))
      definitions.warn(`${names[0]} dropped ${names[1]}`, () => dmErrors.droppedKeptValues([...names]));
  }
}

const cascadesDeletes = ({ foreignKeys }: TableDefinition): boolean =>
  foreignKeys.some(({ onDelete }) => onDelete?.toUpperCase() === "CASCADE");

/** After a filter has ignored a lower precision, any MODIFY of the column repeats it, and is no decrease in the source. */
function roundedDigits({ eventFilter }: DdlHandlerOptions, table: PlaceName, part: DdlStatement, there: TableDefinition): RowEffect[] {
  const decrease = "precision decrease";
  if (!ddlEventTypes(part, there).includes(decrease)) return [];
  const own = ddlEventTypes(part);
  const isRepeated = wouldPass(eventFilter, table, own) && !wouldPass(eventFilter, table, [...own, decrease]);
  return isRepeated ? [{ effect: "round the digits that they have kept", condition: "TRUE" }] : [];
}

/** For a table whose rows a statement has just taken from the source's parents, but not from the target's. */
export async function warnOfCascadeIntoKept(
  { tables, router, target, definitions, beforeExecute }: DdlHandlerOptions,
  { schema, name }: PlaceName,
  signal: AbortSignal,
): Promise<void> {
  const route = router.route(schema, name);
  const there = await tables.presentTargetDefinition(route.schema, route.table, signal).catch(nullWhenClosed);
  if (there?.foreignKeys.some(({ onDelete, onUpdate }) => isCascading([onDelete, onUpdate])) !== true) return;
  await beforeExecute();
  if (!(await hasRows(target, bytesOf(quoteTable(route.schema, route.table)), signal))) return;
  const table = quoteTable(schema, name);
  const gap = "the target has kept its rows, but its foreign key still cascades the changes of their parents";
  definitions.warn(`${table} ${gap}`, () => dmErrors.filterGap([table, gap]));
}

/** Call after a statement has run in the target. While a filter names a table's rows, the comparison of definitions says the same. */
export function warnOfNewCascades({ omissions, isFiltered, definitions }: DdlHandlerOptions, changes: readonly TrackedChange[]): void {
  const cascades = ({ foreignKeys }: TableDefinition) =>
    new Set(
      foreignKeys
        .filter(({ onDelete, onUpdate }) => isCascading([onDelete, onUpdate]))
        .map(({ name, onDelete, onUpdate }) => JSON.stringify([name, onDelete, onUpdate])),
    );
  for (const change of changes) {
    if (change.kind !== "tableAltered" || cascades(change.table).isSubsetOf(cascades(change.before))) continue;
    const { schema, name } = change.table;
    if (omissions.causesOf(change.table).length === 0 || isFiltered(schema, name)) continue;
    const table = quoteTable(schema, name);
    const gap = "it may have kept rows, and its new foreign key cascades the changes of their parents";
    definitions.warn(`${table} ${gap}`, () => dmErrors.filterGap([table, gap]));
  }
}

/** Both families have it at this bit. */
const strictAllTables = 1n << 22n;

/** A primary key does that to its columns without saying so. */
function makesNotNull(change: AlterChange, { columns }: TableDefinition): boolean {
  if (change.kind !== "addIndex" || change.index.kind !== "primary") return false;
  return change.index.parts.some(({ column }) => findColumn(columns, column ?? "")?.nullable === true);
}

/** The target's table, if it may have values that the source lacks. `hasOthersValues`: of other shards, or in columns of its own. */
async function keepingTable(
  { isMeantToKeepRows, omitsCascades, omissions, tables, router }: DdlHandlerOptions,
  table: PlaceName,
  hasOthersValues: boolean,
  signal: AbortSignal,
): Promise<TableDefinition | null> {
  const isKeeping = hasOthersValues || isMeantToKeepRows(table) || omissions.causesOf(table).length > 0;
  if (!isKeeping && !omitsCascades && !omissions.hasFiltered) return null;
  const route = router.route(table.schema, table.name);
  const there = await tables.presentTargetDefinition(route.schema, route.table, signal).catch(nullWhenClosed);
  return isKeeping || (there !== null && cascadesDeletes(there)) ? there : null;
}

/**
 * A lenient ALTER that narrows a column would cut or replace the values of rows that only the target has, so there it runs in strict mode.
 * In a merged table, those may be of a shard that is gone or has a filter.
 */
export async function strictForKeptRows(
  options: DdlHandlerOptions,
  { schema, name }: PlaceName,
  statements: () => readonly DdlStatement[] | null,
  event: QueryEvent,
  signal: AbortSignal,
): Promise<QueryEvent> {
  const { shards, tables, flavor, collationNames } = options;
  const sqlMode = event.sqlMode ?? 0n;
  const isStrict = sqlModeNames(sqlMode, flavor).some((mode) => mode.startsWith("STRICT_"));
  if (isStrict || !tables.isWanted(schema, name)) return event;
  const isMerged = (await shards?.isMerged({ schema, table: name })) === true;
  const parts = (statements() ?? []).flatMap(splitStatement).filter((part) => part.kind === "alterTable");
  // No other clause converts a column that it does not name.
  const convertsAll = parts.some(({ changes }) => changes.some(({ kind }) => kind === "convertCharset"));
  const hasOwnText = convertsAll && (await ownColumns(options, { schema, name }, signal)).length > 0;
  const there = await keepingTable(options, { schema, name }, isMerged || hasOwnText, signal);
  if (there === null) return event;
  const conversions = parts.filter(({ changes }) => changes.some((change) => convertsValues(change) || setsDefaultCharset(change)));
  const replacesNulls = parts.some(({ changes }) => changes.some((change) => makesNotNull(change, there)));
  if (!replacesNulls && valueLoss(conversions, there, flavor, sessionFacts(event, collationNames)) === null) return event;
  return { ...event, sqlMode: sqlMode | strictAllTables };
}
