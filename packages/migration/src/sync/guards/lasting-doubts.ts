/** The definition guard warns only while a definition is there. These warnings are for the rows, which outlast it. */

import {
  type AlterTable,
  type ColumnDefinition,
  dialectOf,
  type QueryEvent,
  quoteIdentifier,
  quoteTable,
  type TableDefinition,
  type TrackedChange,
} from "@skein/mysql";
import { mentions } from "../../check/core/dependencies.ts";
import { cascadeRisks, columnRisks } from "../../check/core/value-risks.ts";
import { dmErrors } from "../../errors.ts";
import { hasRows } from "../../live/servers.ts";
import { bytesOf } from "../../target/core/meta-tables.ts";
import { comparedKey } from "../../target/row-warning-store.ts";
import { nullWhenClosed } from "../../target/target-errors.ts";
import type { LiteralParts } from "../ddl/core/local-literals.ts";
import { reusesColumnName } from "../ddl/core/reused-names.ts";
import { mayBeComputedDifferently, mayBeMisread } from "../ddl/core/unportable-defaults.ts";
import type { PlaceName } from "../ddl/core/written-statement.ts";
import type { DdlHandlerOptions } from "../ddl/ddl-options.ts";
import type { DdlSteps } from "../ddl/ddl-steps.ts";
import type { LoggedDdl } from "../ddl/logged-ddl.ts";
import { commentVersion } from "../ddl/server-defaults.ts";
import { hasZonedBound, namedDays, type TimeZones } from "../ddl/time-zones.ts";
import { isCascading } from "../rows/core/foreign-key-roles.ts";
import { keyOf } from "../rows/core/table-key.ts";
import { addedColumns, shortenedFloat, widenedAddresses } from "./core/altered-columns.ts";
import { isConverted, unlikeColumns } from "./core/unlike-conversions.ts";
import { warnOfLostCascades } from "./lost-cascades.ts";
import { warnOfMovedRows } from "./moved-doubts.ts";

const yearSeconds = 365 * 86_400;

/** The target's definitions, by `keyOf` their source tables. */
type TargetsBefore = ReadonlyMap<string, TableDefinition | null>;

/** Call before a statement that may alter these tables. */
export async function readTargetsBefore(
  options: DdlHandlerOptions,
  steps: Pick<DdlSteps, "tableBefore">,
  places: readonly PlaceName[],
  signal: AbortSignal,
): Promise<TargetsBefore> {
  const { tables, router } = options;
  const found = new Map<string, TableDefinition | null>();
  for (const { schema, name } of places) {
    const to = router.route(schema, name);
    if (!tables.isWanted(schema, name)) continue;
    const recorded = steps.tableBefore(to.schema, to.table);
    found.set(keyOf(schema, name), recorded ?? (await tables.targetDefinition(to.schema, to.table, signal).catch(nullWhenClosed)));
  }
  return found;
}

/** Call after a statement has run in the target. */
export async function warnOfLastingDoubts(
  options: DdlHandlerOptions & { readonly zones: TimeZones; readonly settled: LiteralParts | null; readonly targetsBefore: TargetsBefore },
  changes: readonly TrackedChange[],
  logged: LoggedDdl,
  signal: AbortSignal,
): Promise<void> {
  const { event } = logged;
  const { definitions, tables, zones, flavor, sourceVersion, target } = options;
  for (const change of changes) {
    if (change.kind !== "tableAltered" && change.kind !== "tableCreated") continue;
    const { table } = change;
    const before = change.kind === "tableAltered" ? change.before : null;
    const reasons = before === null ? [] : await endedRisks(options, before, table, event.sql, signal);
    const zoned = zonedPart(before, table, event.sql, options.settled);
    const year = { firstSeconds: event.timestamp - yearSeconds, lastSeconds: event.timestamp };
    if (
      zoned !== null &&
      !(await zones.isExact(event, signal)) &&
      !(await zones.keepsOffset(event, [year, ...namedDays(event.sql)], signal))
    )
      reasons.push(`the target lacks the rules of the source's time zone, on which ${zoned} depends`);
    const divided = addedColumns(before, table).find(({ defaultSql = "" }) => /^[^']*\//.test(defaultSql));
    if (divided !== undefined && flavor === "mysql" && sourceVersion !== commentVersion(target.serverVersion))
      reasons.push(`versions of MySQL keep different digits of the division in the default of ${quoteIdentifier(divided.name)}`);
    if (before !== null && (target.isTiDB || target.flavor !== flavor))
      reasons.push(...(await algorithmRisks(options, before, table, logged, signal)));
    // Statements that restore the definition do not make the copy start again, and are replayed on rows that may already have them.
    if (before !== null && tables.mayBeCopied(table.schema, table.name, event.end) && rewritesRows(before, table, logged))
      reasons.push("it was altered during the copy, which may have brought rows that already had the change");
    if (await mayMissCascades(options, before, table, event, signal))
      reasons.push("it got a cascading foreign key during the copy, which read it and the parent table at different moments");
    const name = quoteTable(table.schema, table.name);
    for (const reason of reasons) definitions.warn(`${name} ${reason}`, () => dmErrors.rowsInDoubt([name, reason]));
    if (before !== null) await warnUntilCompared(options, before, table, logged, signal);
  }
  await warnOfLostCascades(options, changes, logged, signal);
  if (logged.outline !== null) warnOfMovedRows(options, logged.outline, event);
}

function serversOf({ target, flavor, sourceVersion }: DdlHandlerOptions) {
  const isOtherVersion = sourceVersion !== commentVersion(target.serverVersion);
  return { source: flavor, sourceVersion, isOtherFamily: target.isTiDB || flavor !== target.flavor, isOtherVersion };
}

/** Most values come out the same, so the comparison that follows the statement may withdraw these warnings. */
async function warnUntilCompared(
  options: DdlHandlerOptions & { readonly targetsBefore: TargetsBefore },
  before: TableDefinition,
  after: TableDefinition,
  logged: LoggedDdl,
  signal: AbortSignal,
): Promise<void> {
  const reasons: string[] = [];
  const computed = addedColumns(before, after).find(
    (added) => mayBeComputedDifferently(added, after, serversOf(options)) || readsUnloggedSetting(added, options.flavor),
  );
  if (computed !== undefined)
    reasons.push(`the servers may compute the default of the new column ${quoteIdentifier(computed.name)} differently`);
  const widened = widenedAddresses(before, after);
  if (widened !== undefined && serversOf(options).isOtherVersion)
    reasons.push(`not all versions can convert the INET4 addresses of ${quoteIdentifier(widened.name)} to INET6`);
  const shortened = shortenedFloat(before, after);
  if (shortened !== undefined && serversOf(options).isOtherFamily)
    reasons.push(`only one of the servers may have rounded the stored values of ${quoteIdentifier(shortened.name)}`);
  const converted = await convertedFromOtherType(options, before, after, logged, signal);
  if (converted !== undefined) reasons.push(`an ALTER has converted ${quoteIdentifier(converted)}, which had another type in the target`);
  const to = options.router.route(after.schema, after.name);
  const name = quoteTable(to.schema, to.table);
  if (reasons.length > 0 && (await hasRows(options.target, bytesOf(name), signal)))
    options.definitions.warn(comparedKey(name), () => dmErrors.rowsInDoubt([name, reasons.join(", and ")]));
}

/** `default_week_format`, or MariaDB's `default_regex_flags`. */
function readsUnloggedSetting({ defaultSql = "" }: ColumnDefinition, flavor: DdlHandlerOptions["flavor"]): boolean {
  const code = defaultSql.replaceAll(/'(?:[^'\\]|''|\\.)*'|`[^`]*`/gs, "");
  return /\bextract\s*\(\s*week\b/i.test(code) || (flavor === "mariadb" && /\b(?:regexp|rlike)/i.test(code));
}

async function convertedFromOtherType(
  options: DdlHandlerOptions & { readonly targetsBefore: TargetsBefore },
  before: TableDefinition,
  after: TableDefinition,
  logged: LoggedDdl,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { tables, router, target, targetsBefore } = options;
  const was = targetsBefore.get(keyOf(before.schema, before.name));
  if (was == null) return undefined;
  const dialect = dialectOf(target);
  const unlike = unlikeColumns(before, was, dialect === options.flavor ? null : dialect);
  if (unlike.length === 0) return undefined;
  const to = router.route(after.schema, after.name);
  const there = { before: was, after: (await tables.targetDefinition(to.schema, to.table, signal).catch(nullWhenClosed)) ?? was };
  return unlike.find((column) => isConverted(column, { before, after }, there, logged.tryStatements() ?? []))?.name;
}

/** For a rebuilt ALTER. The tracker's definitions do not show how a default was written. */
export async function warnOfMisreadDefaults(
  options: DdlHandlerOptions,
  { changes }: AlterTable,
  place: PlaceName,
  { sql }: QueryEvent,
  signal: AbortSignal,
): Promise<void> {
  const { router, target, definitions } = options;
  const to = router.route(place.schema, place.name);
  const name = quoteTable(place.schema, place.name);
  for (const change of changes) {
    if (change.kind !== "addColumn" || !mayBeMisread(change.column, sql, serversOf(options))) continue;
    if (!(await hasRows(target, bytesOf(quoteTable(to.schema, to.table)), signal))) return;
    const reason = `the servers may read the default of the new column ${quoteIdentifier(change.column.name)} differently`;
    definitions.warn(`${name} ${reason}`, () => dmErrors.rowsInDoubt([name, reason]));
  }
}

/** Each family decides by itself whether an ALTER copies the table, and these rows depend on that. */
async function algorithmRisks(
  { router, target, flavor }: DdlHandlerOptions,
  before: TableDefinition,
  after: TableDefinition,
  logged: LoggedDdl,
  signal: AbortSignal,
): Promise<string[]> {
  const [alter] = logged.tryStatements() ?? [];
  const isCopying = alter?.kind === "alterTable" && alter.algorithm === "COPY";
  if (flavor === "mysql" && isCopying && alter.changes.some(({ kind }) => kind === "dropPartition"))
    return ["with ALGORITHM=COPY, MySQL moves the rows of a dropped partition to the next one"];
  const numbered = addedColumns(before, after).find(({ autoIncrement }) => autoIncrement);
  if (numbered === undefined || (logged.event.autoIncrement?.increment ?? 1) === 1) return [];
  const to = router.route(after.schema, after.name);
  if (!(await hasRows(target, bytesOf(quoteTable(to.schema, to.table)), signal))) return [];
  return [`with auto_increment_increment above 1, the servers may start ${quoteIdentifier(numbered.name)} at different numbers`];
}

/** Of generated columns that became plain or filled a new column, and of foreign keys that were dropped. */
async function endedRisks(
  { tables, target, flavor, source }: DdlHandlerOptions,
  before: TableDefinition,
  after: TableDefinition,
  sql: string,
  signal: AbortSignal,
): Promise<string[]> {
  const added = addedColumns(before, after).filter(({ generated }) => generated === undefined);
  const isKept = (name: string) => {
    const now = after.columns.find((column) => column.name === name);
    if (now === undefined) return added.length > 0 && /\bCHANGE\b/i.test(sql);
    return now.generated === undefined || added.some(({ defaultSql = "" }) => mentions(defaultSql, name));
  };
  const computed = before.columns.flatMap(({ generated, ...column }) => {
    if (generated === undefined || !isKept(column.name)) return [];
    return columnRisks({ ...column, generated: { ...generated, stored: true } }, before, before, target.isTiDB, flavor !== target.flavor);
  });
  const cascadesOf = (table: TableDefinition) => cascadeRisks(table, (schema, name) => tables.isWanted(schema, name));
  const dropped = cascadesOf(before).filter(({ detail }) => !cascadesOf(after).some((kept) => kept.detail === detail));
  const missed = dropped.length === 0 || (await tables.hasLoggedCascades(await source(), signal)) ? [] : dropped;
  return [...computed, ...missed].map(({ detail }) => `until its last schema change, ${detail}`);
}

/** The copy reads joined tables at one moment only if the key is still there when it ends, and then no such statement is replayed. */
async function mayMissCascades(
  { tables, source }: DdlHandlerOptions,
  before: TableDefinition | null,
  after: TableDefinition,
  { end }: QueryEvent,
  signal: AbortSignal,
): Promise<boolean> {
  const cascading = (table: TableDefinition | null) =>
    (table?.foreignKeys ?? []).filter(({ onDelete, onUpdate }) => isCascading([onDelete, onUpdate]));
  const isAtRisk = cascading(after).some(
    ({ name, referencedSchema, referencedTable }) =>
      cascading(before).every((old) => old.name !== name) &&
      (tables.mayBeCopied(after.schema, after.name, end) || tables.mayBeCopied(referencedSchema ?? after.schema, referencedTable, end)),
  );
  return isAtRisk && !(await tables.hasLoggedCascades(await source(), signal));
}

/** Whether the ALTER renames, converts or numbers a column, or may drop duplicates. */
function rewritesRows(before: TableDefinition, after: TableDefinition, logged: LoggedDdl): boolean {
  if (/ IGNORE /.test(logged.outline?.keywords ?? "") || logged.tryStatements()?.some(reusesColumnName) === true) return true;
  const lostNames = addedColumns(after, before).length > 0;
  const typeIn = ({ columns }: TableDefinition, name: string) => columns.find((column) => column.name === name)?.type;
  const isRetyped = ({ name, type }: ColumnDefinition) => JSON.stringify(typeIn(before, name) ?? type) !== JSON.stringify(type);
  const isRefilled = ({ autoIncrement }: ColumnDefinition) => lostNames || autoIncrement === true;
  return after.columns.some(isRetyped) || addedColumns(before, after).some(isRefilled);
}

/** What the statement may have computed for another season than its own; null if nothing. */
export function zonedPart(
  before: TableDefinition | null,
  after: TableDefinition,
  sql: string,
  settled: LiteralParts | null = null,
): string | null {
  if (hasZonedBound(sql) && settled?.hasAllBounds !== true && after.partitioning !== undefined) return "a partition's bound";
  // A constant default also fills the inserts whose row image omits the column.
  const isNewConstant = ({ name, type, defaultSql = "" }: ColumnDefinition) =>
    type.name === "timestamp" &&
    defaultSql.startsWith("'") &&
    (before === null || (mentions(sql, name) && before.columns.find((column) => column.name === name)?.defaultSql !== defaultSql));
  const zoned = [...addedColumns(before, after), ...after.columns.filter(isNewConstant)].find(({ name, type, defaultSql = "NULL" }) => {
    if (settled?.columns.includes(name.toLowerCase()) === true) return false;
    if (/^\(?(?:NULL|0|'0000-.*|(?:current_timestamp|now|curdate|curtime|utc_(?:date|time|timestamp))(?:\(\d?\))?)\)?$/i.test(defaultSql))
      return false;
    const readsTimestamp = after.columns.some((input) => input.type.name === "timestamp" && mentions(defaultSql, input.name));
    return type.name === "timestamp" || (!defaultSql.startsWith("'") && (readsTimestamp || /unix_?time/i.test(defaultSql)));
  });
  return zoned === undefined ? null : `the default of ${quoteIdentifier(zoned.name)}`;
}
