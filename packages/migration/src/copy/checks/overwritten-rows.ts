/**
 * The copy overwrites duplicates, so rows vanish if the target takes two for one although no definition says so, or if the source has
 * duplicates in its own unique key. Rows of one snapshot have no other reason to meet.
 */
import type { CodedError } from "@skein/base";
import { findColumn, isIntegerType, quoteTable, type TableDefinition } from "@skein/mysql";
import { scopeOfTask } from "../../compare/core/scope.ts";
import { sampleRows } from "../../compare/row-comparer.ts";
import { dmErrors } from "../../errors.ts";
import { comparedKey, storeWarning } from "../../target/row-warning-store.ts";
import { type CopyRun, type CopyTable, isMerged } from "../copy-run.ts";
import { countTargetRows } from "../tables/structures.ts";

/** For a `full` task. Null if the target has as many rows as were read, or if its count proves nothing. */
export async function overwrittenRows(run: CopyRun, table: CopyTable, signal: AbortSignal): Promise<CodedError | null> {
  const { readIn, rows: read } = table;
  const lost = readIn === null || read < 2 ? 0 : await countOverwritten(run, table, signal);
  const found = `those that a unique key took for duplicates: ${read} rows were read, and the target has ${read - lost}`;
  return lost > 0 ? dmErrors.copiedRowsDiffer([quoteTable(table.schema, table.table), lost, found]) : null;
}

/**
 * For a task that replicates, where a unique value may also have moved to another row between two chunks. Replication compares such a table
 * whole, as it does every small one, and withdraws the warning if no row is missing. It never compares one with filtered rows.
 */
export async function doubtOverwrittenRows(run: CopyRun, signal: AbortSignal): Promise<void> {
  if (run.config.syncer.compareRows === false) return;
  const { isFiltered } = scopeOfTask(run.config, { ignoresSurplus: true });
  for (const table of run.tables) {
    const isUnseen = table.rows > sampleRows || (table.rows > 1 && isFiltered(table.schema, table.table));
    const lost = isUnseen ? await countOverwritten(run, table, signal) : 0;
    const id = quoteTable(table.route.schema, table.route.table);
    const reason = `a unique key took ${lost} of the copied rows for duplicates`;
    if (lost > 0) await storeWarning(run, comparedKey(id), dmErrors.rowsInDoubt([id, reason]), signal);
  }
}

async function countOverwritten(run: CopyRun, table: CopyTable, signal: AbortSignal): Promise<number> {
  const definition = table.place?.definition ?? table.row.definition;
  if (table.kind !== "table" || definition === null || !mayCollide(definition) || (await isMerged(run, table, signal))) return 0;
  return table.rows - (await countTargetRows(run.target, table.route, signal));
}

/** Counting takes a scan, and a primary key of integers is the same everywhere. */
function mayCollide({ indexes, columns }: TableDefinition): boolean {
  const isInteger = (name: string | null) => {
    const column = findColumn(columns, name ?? "");
    return column !== undefined && column.generated === undefined && isIntegerType(column.type.name);
  };
  return indexes.some(({ kind, parts }) => kind === "unique" || (kind === "primary" && !parts.every(({ column }) => isInteger(column))));
}
