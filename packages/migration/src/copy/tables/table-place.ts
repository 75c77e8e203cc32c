/** A table in the target as the copy leaves it: made, finished, or taken out again. Each step is written down beside the rows. */
import { isCodedError } from "@skein/base";
import { type Connection, type Position, quoteTable } from "@skein/mysql";
import { dmErrors } from "../../errors.ts";
import { createEventFilter } from "../../filter/core/event-filter.ts";
import type { TableFilter } from "../../filter/core/table-filter.ts";
import { hasRows } from "../../live/servers.ts";
import { asksForOtherTable } from "../../next-step.ts";
import { pastFiltersKey, storeWarning } from "../../target/row-warning-store.ts";
import { refusalIn } from "../../target/target-errors.ts";
import { mayDoubleRows, warnOfDoubledRows } from "../checks/doubled-rows.ts";
import { type CopyRun, type CopyTable, isMerged, move, referenceKey, saveRow, sharing } from "../copy-run.ts";
import { nextNumberOf } from "../core/counter-text.ts";
import { lacksTransactions } from "../core/row-rules.ts";
import { isRead } from "../core/table-state.ts";
import { readExactDefaults } from "../source/exact-defaults.ts";
import { listSchemas, readSchema, referenceSystems, type SourceDefinition } from "../source/source.ts";
import { sourceWork } from "../source/source-link.ts";
import { emptiedTables } from "./emptied-tables.ts";
import { finishFullText } from "./full-text.ts";
import { markOutdatedNeighbours, misfitKeyErrors } from "./outdated-neighbours.ts";
import {
  createSchema,
  explainDuplicate,
  finishTargetTable,
  prepareTargetTable,
  readTargetTable,
  type TargetTablePlace,
  targetName,
} from "./structures.ts";
import { freeNames, takenNameErrors } from "./taken-names.ts";

const rowsRemovedAtOnce = 50_000;

/** @param create the source's current definition, for its AUTO_INCREMENT counter */
export async function finishTable(run: CopyRun, table: CopyTable, high: Position, create: string, signal: AbortSignal): Promise<void> {
  const { isTargetOurs, definition } = table.row;
  const options = { isOurs: isTargetOurs, nextNumber: nextNumberOf(create) };
  if (definition !== null) await finishTargetTable(run.target, definition, table.route, options, signal);
  await finishSharedFullText(run, table, signal);
  if (
    table.place != null &&
    mayDoubleRows(table.place.definition, run.target.flavor) &&
    table.row.hadRows !== true &&
    !(await isMerged(run, table, signal))
  )
    await warnOfDoubledRows(run, table.route, async (count) => count <= table.rows, signal);
  await saveRow(run, table, { state: "finished", high });
  move(table, { kind: "finish" });
}

/** Falls to the last of the tables that share a target, even if that one has vanished. */
async function finishSharedFullText(run: CopyRun, table: CopyTable, signal: AbortSignal): Promise<void> {
  const others = sharing(run, table);
  const place = [table, ...others].find((each) => each.place !== undefined)?.place;
  if (place !== undefined && others.every(({ state }) => isRead(state))) await finishFullText(run.target, place, others.length > 0, signal);
}

/** The error to report for a failed write. A table that the user is asked to change must not be dropped when the copy resumes. */
export async function failedWrite(
  run: CopyRun,
  table: CopyTable,
  place: TargetTablePlace,
  cause: unknown,
  signal: AbortSignal,
): Promise<unknown> {
  const error = explainDuplicate(cause, place);
  const isToChange =
    dmErrors.stricterKey.is(error) || dmErrors.valueNotInMysql.is(error) || asksForOtherTable(refusalIn(error)?.errno ?? 0);
  if (isToChange) await leaveToUser(run, table, signal);
  return error;
}

/** From now on the copy neither drops the table nor adds indexes to it. */
export async function leaveToUser(run: CopyRun, table: CopyTable, signal: AbortSignal): Promise<void> {
  const { isTargetOurs, definition } = table.row;
  if (!isTargetOurs || definition === null) return;
  await finishTargetTable(run.target, definition, table.route, { isOurs: true, nextNumber: 0n }, signal);
  await saveRow(run, table, { isTargetOurs: false });
}

/** The target table, created if missing. Null if other tables have to be copied again first. */
export async function makePlace(
  run: CopyRun,
  table: CopyTable,
  source: SourceDefinition,
  connection: Connection,
  signal: AbortSignal,
): Promise<TargetTablePlace | null> {
  const schema = await sourceWork(() => readSchema(connection, table.schema, signal), signal);
  {
    using _turn = await run.schemaTurn.acquire(signal);
    await createSchema(run.target, table.route.schema, schema, run.flavor, signal);
  }
  // A foreign key needs its parent's index from the start.
  const isIndexReferenced = source.definition.indexes.some(
    ({ kind, parts }) => kind === "index" && run.referenced.has(referenceKey(table.schema, table.table, parts[0]?.column)),
  );
  // If another family refuses an index on a generated column, it must say so before the rows are copied.
  const mayBeRefused = run.flavor !== run.target.flavor && source.definition.columns.some(({ generated }) => generated !== undefined);
  const readDefaults = () => readExactDefaults(connection, source.definition, signal);
  const prepare = () =>
    prepareTargetTable(run.target, source, table.route, signal, {
      flavor: run.flavor,
      router: run.router,
      isJsonExact: run.isJsonExact,
      where: run.where,
      log: run.world.log.with({ component: "copy", task: run.config.name, source: run.config.sourceId }),
      exactDefaults: () => sourceWork(readDefaults, signal),
      referenceSystems: () => sourceWork(() => referenceSystems(connection, source, signal), signal),
      // Other writers to the target table would wait for the index, or finish before it exists.
      lateIndexes: sharing(run, table).length === 0 && !isIndexReferenced && !mayBeRefused,
      // Recorded first, so that after a crash the next worker knows it may drop the table if the source's has changed.
      beforeCreate: () => saveRow(run, table, { isTargetOurs: true }),
    });
  const preparing = prepare().catch(async (error: unknown) => {
    if (!takenNameErrors.has(refusalIn(error)?.errno ?? 0) || !(await freeNames(run, table, source.definition, signal))) throw error;
    return await prepare();
  });
  const place = await preparing.catch(async (error: unknown) => {
    // The user may create it now, and a resumed copy must not drop that.
    if (isCodedError(error) && table.row.isTargetOurs && (await readTargetTable(run.target, table.route, signal)) === null)
      await saveRow(run, table, { isTargetOurs: false });
    const isMisfit = misfitKeyErrors.has(refusalIn(error)?.errno ?? 0);
    if (isMisfit && (await markOutdatedNeighbours(run, table, source.definition, connection, signal))) return null;
    throw error;
  });
  if (place === null) return null;
  table.place = place;
  // The caller saves it with the watermarks, before the first row is written.
  const isUsers = !place.isNew && !table.row.isTargetOurs;
  table.row = { ...table.row, hadRows: isUsers && (await isFilled(run, table, signal)) };
  return place;
}

/** Rows from before the copy, or more than it has committed, as when another task merges into the table. */
async function hasOthersRows(run: CopyRun, table: CopyTable, signal: AbortSignal): Promise<boolean> {
  const { hadRows, isTargetOurs, state } = table.row;
  if (hadRows === true && !isTargetOurs) return await isFilled(run, table, signal);
  const found = state === "copying" ? await readTargetTable(run.target, table.route, signal) : null;
  // Other engines keep the rows of a chunk that was not committed.
  if (found === null || lacksTransactions(found.definition)) return false;
  const { rows } = await run.target.query(`SELECT 1 FROM ${targetName(table.route)} LIMIT 1 OFFSET ${table.rows}`, signal);
  return rows.length > 0;
}

/** Removes a table's rows from the target so that its copy can restart. */
export async function clearTable(run: CopyRun, table: CopyTable, signal: AbortSignal): Promise<void> {
  const { target, store } = run;
  const { schema, table: name, route } = table;
  const isShared = await isMerged(run, table, signal);
  if (isShared && table.rows > 0) {
    throw dmErrors.loadRun(
      [],
      new Error(
        `${schema}.${name} has to be copied again, but its rows in ${route.schema}.${route.table} cannot be distinguished from those of other tables; empty the task's tables in the target, and start the task with --remove-meta`,
      ),
    );
  }
  if (!isShared && (await hasOthersRows(run, table, signal)))
    throw dmErrors.othersRows([
      quoteTable(route.schema, route.table),
      `which would be deleted when ${quoteTable(schema, name)} is copied again`,
    ]);
  if (!isShared && table.row.isTargetOurs) await target.ddl(`DROP TABLE IF EXISTS ${targetName(route)}`, { signal });
  else if (!isShared) {
    const some = [`DELETE FROM ${targetName(route)} LIMIT ${rowsRemovedAtOnce}`];
    for (;;) {
      const [result] = await target.transaction(some, { repeat: () => some });
      if ((result?.affectedRows ?? 0) === 0) break;
    }
  }
  table.reading = null;
  await saveRow(run, table, { state: "waiting", low: null, high: null, definition: null }, [store.removeChunks(schema, name)]);
  table.rows = 0;
  table.bytes = 0;
}

export function isFilled({ target }: Pick<CopyRun, "target">, { route }: Pick<CopyTable, "route">, signal: AbortSignal): Promise<boolean> {
  return hasRows({ query: (sql) => target.queryTable(sql, signal) }, targetName(route), signal);
}

/** Parks a finished table, so that the next round copies it from the start. */
export async function copyAgain(run: CopyRun, table: CopyTable, signal: AbortSignal): Promise<void> {
  table.restarts++;
  if (table.row.state === "gone") return await forgetTable(run, table, true);
  await warnOfFilters(run, table, signal);
  await clearTable(run, table, signal);
  move(table, { kind: "park" });
}

/** Before a table is cleared because the source has changed it. Its old rows go without a statement that a filter could judge. */
export async function warnOfFilters(run: CopyRun, { schema, table }: CopyTable, signal: AbortSignal): Promise<void> {
  if (run.config.mode === "full" || !createEventFilter(run.config.filters, run.config).hasRulesFor(schema, table)) return;
  const name = quoteTable(schema, table);
  await storeWarning(run, pastFiltersKey(name), dmErrors.copiedPastFilters([name]), signal);
}

/** Starts a table again that has no rows in the target. If it `hasMoved`, the target's table is not the one that the copy made. */
export async function forgetTable(run: CopyRun, table: CopyTable, hasMoved: boolean): Promise<void> {
  const isTargetOurs = table.row.isTargetOurs && !hasMoved;
  const removal = run.store.removeChunks(table.schema, table.table);
  await saveRow(run, table, { state: "waiting", low: null, high: null, definition: null, isTargetOurs }, [removal]);
  move(table, { kind: "park" });
}

/** For a copy that continues. A finished one is left as it is: its tables may have been emptied by replication. */
export async function forgetEmptiedTables(run: CopyRun, signal: AbortSignal): Promise<void> {
  if (run.tables.every(({ state }) => state.kind === "finished")) return;
  const begun = run.tables.flatMap((of) => (of.row.definition === null ? [] : { ...of, of, hasRows: of.rows > 0 }));
  for (const { of: table, row } of await emptiedTables(run.target, run.store, begun, signal)) {
    // It may be the user's own by now, so it must not be dropped, and gets the missing indexes while it is empty.
    await forgetTable(run, table, true);
    table.rows = 0;
    table.bytes = 0;
    if (row.definition !== null)
      await finishTargetTable(run.target, row.definition, table.route, { isOurs: row.isTargetOurs, nextNumber: 0n }, signal);
  }
}

/** When the copy ends. It has removed only its own tables, and replication passes over the statements that removed these in the source. */
export async function warnOfGoneTables(run: CopyRun, signal: AbortSignal): Promise<void> {
  for (const table of run.tables.filter(({ row }) => row.state === "gone")) {
    if ((await readTargetTable(run.target, table.route, signal)) === null || (await isMerged(run, table, signal))) continue;
    const name = quoteTable(table.route.schema, table.route.table);
    await storeWarning(run, `${name} stray`, dmErrors.strayTables([name]), signal);
  }
}

/** The source has no such table at `low`. */
export async function markGone(run: CopyRun, table: CopyTable, low: Position, signal: AbortSignal): Promise<void> {
  if (table.row.state === "copying") await warnOfFilters(run, table, signal);
  if (table.rows > 0 || table.row.isTargetOurs) await clearTable(run, table, signal);
  if (sharing(run, table).some(({ rows }) => rows > 0)) await finishSharedFullText(run, table, signal);
  await saveRow(run, table, { state: "gone", low, high: low, definition: null });
  move(table, { kind: "finish" });
}

/** Only empty schemas; the others are created with their tables. A table replicated later may rely on their default charset. */
export async function createEmptySchemas(
  run: CopyRun,
  tables: readonly { readonly schema: string }[],
  filter: TableFilter,
  connection: Connection,
  signal: AbortSignal,
): Promise<void> {
  const filled = new Set(tables.map(({ schema }) => schema));
  for (const name of await sourceWork(() => listSchemas(connection, signal), signal)) {
    if (filled.has(name) || !filter.schemaAllowed(name)) continue;
    const schema = await sourceWork(() => readSchema(connection, name, signal), signal);
    if (schema !== null) await createSchema(run.target, run.router.routeSchema(name), schema, run.flavor, signal);
  }
}
