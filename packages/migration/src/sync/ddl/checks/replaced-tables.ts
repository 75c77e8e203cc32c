/** A source rebuilds a table by filling another and swapping their names. What only the target's table had is not in the new one. */
import { findColumn, type Position, quoteIdentifier } from "@skein/mysql";
import { nameOf } from "../../../compare/core/compared-table.ts";
import { dmErrors } from "../../../errors.ts";
import { hasRows } from "../../../live/servers.ts";
import { tableName } from "../../../shard/core/group.ts";
import { bytesOf } from "../../../target/core/meta-tables.ts";
import { nullWhenClosed } from "../../../target/target-errors.ts";
import type { FormerTable, NameChanges } from "../core/former-tables.ts";
import { wouldPass } from "../core/judge-statement.ts";
import { keepsTarget, type Rename } from "../core/rename-evidence.ts";
import type { PlaceName } from "../core/written-statement.ts";
import type { DdlHandlerOptions } from "../ddl-options.ts";
import { ownColumns } from "./own-values.ts";

const dropColumn = ["alter table", "drop column"];

/** Call before the statement that ends at `end` runs in the target for the first time. Throws 36015 if a filter forbids the loss. */
export async function checkReplacedTables(
  options: DdlHandlerOptions,
  { created, dropped, renames }: NameChanges,
  end: Position,
  signal: AbortSignal,
): Promise<void> {
  const { online, formerTables, tables } = options;
  // The target has such a table as it was after the statement.
  const isDue = ({ schema, name }: PlaceName) => !tables.isCopied(schema, name, end);
  for (const table of created) {
    const former = formerTables.get(nameOf(table));
    if (former?.name == null) formerTables.forget(nameOf(table));
    else formerTables.set(nameOf(table), { ...former, successor: table });
  }
  for (const table of dropped.filter(isDue)) {
    await warnOfDrop(options, table, signal);
    await noteMove(options, table, table, null, signal);
  }
  // The target runs the tool's ALTER instead.
  if (renames.some(({ from, to }) => online?.isToolRename(from.schema, from.name, to.name) === true)) return;
  /** For a name that an earlier pair has given, the one that its table still has in the target. */
  const origins = new Map<string, PlaceName>();
  for (const { from, to } of renames.filter((rename) => !keepsTarget(options, rename))) {
    const origin = origins.get(nameOf(from)) ?? from;
    const former = formerTables.get(nameOf(to));
    if (former !== undefined && former.name !== nameOf(from)) await warnOfColumns(options, former, { from: origin, to }, signal);
    formerTables.forget(nameOf(to));
    if (isDue(origin)) await noteMove(options, from, origin, nameOf(to), signal);
    origins.set(nameOf(to), origin);
  }
}

/** Only now is it known that the former table does not stay beside its successor. */
async function warnOfDrop(options: DdlHandlerOptions, table: PlaceName, signal: AbortSignal): Promise<void> {
  const { formerTables, definitions } = options;
  for (const [formerName, former] of formerTables.called(nameOf(table))) {
    const { successor, hasKeptRows } = former;
    if (successor === undefined) continue;
    await warnOfColumns(options, former, { from: successor, to: successor }, signal);
    const reason = `it was created anew, and its kept rows were dropped with ${nameOf(table)}`;
    if (hasKeptRows) definitions.warn(`${formerName} anew`, () => dmErrors.rowsInDoubt([formerName, reason]));
    formerTables.forget(formerName);
  }
}

/** A table that was made LIKE the former one has its columns, but not their values. An empty one, as in a rotation, needs none. */
async function warnOfColumns(options: DdlHandlerOptions, former: FormerTable, { from, to }: Rename, signal: AbortSignal): Promise<void> {
  const { tables, router, target, eventFilter, definitions, beforeExecute } = options;
  const source = tables.current(from.schema, from.name);
  const leftOut = former.guardedColumns.filter((column) => source !== null && findColumn(source.columns, column) === undefined);
  const had = [...former.ownColumns, ...leftOut];
  if (had.length === 0) return;
  await beforeExecute();
  if (
    leftOut.length > 0 &&
    eventFilter.decideStatement({ schema: to.schema, table: to.name, eventTypes: dropColumn, sql: "" }).decision === "error"
  )
    throw dmErrors.eventFilter(["drop column", nameOf(to)]);
  const has = await ownColumns(options, from, signal);
  const isFilled = await hasRows(target, bytesOf(tableName(router.route(from.schema, from.name))), signal).catch(nullWhenClosed);
  const lost = had.filter((column) => isFilled === true || !has.includes(column)).map((column) => quoteIdentifier(column));
  if (lost.length === 0) return;
  const other = nameOf(from) === nameOf(to) ? "a new table" : nameOf(from);
  definitions.warn(`${nameOf(to)} lost ${lost.join()}`, () => dmErrors.replacedColumns([nameOf(to), other, lost.join(", ")]));
}

/** `origin`: what the table was called before the statement. */
async function noteMove(options: DdlHandlerOptions, table: PlaceName, origin: PlaceName, to: string | null, signal: AbortSignal) {
  const { tables, eventFilter, omissions, formerTables } = options;
  const from = nameOf(table);
  for (const [formerName, former] of formerTables.called(from)) formerTables.set(formerName, { ...former, name: to });
  formerTables.forget(from);
  const isGuarded = !wouldPass(eventFilter, origin, dropColumn);
  const guarded = isGuarded ? (tables.current(origin.schema, origin.name)?.columns ?? []) : [];
  const own = await ownColumns(options, origin, signal);
  const hasKeptRows = omissions.causesOf(origin).length > 0;
  if (own.length + guarded.length === 0 && !hasKeptRows) return;
  formerTables.set(from, { ownColumns: own, guardedColumns: guarded.map(({ name }) => name.toLowerCase()), hasKeptRows, name: to });
}
