/** Filters go by a table's name, so rows that they kept from the target may turn up under a name whose rows are wanted. */
import {
  type DdlStatement,
  ddlEventTypes,
  type QueryEvent,
  quoteIdentifier,
  quoteTable,
  type StatementOutline,
  schemaOfName,
  splitStatement,
  sqlModeNames,
  statementRenames,
  statementTables,
  type TableDefinition,
} from "@skein/mysql";
import { dmErrors } from "../../../errors.ts";
import { rowEvents } from "../../../filter/core/event-filter.ts";
import { hasRows } from "../../../live/servers.ts";
import { retiredBy } from "../../../shard/core/change.ts";
import { isUnique } from "../../../shard/core/structure.ts";
import { valueLoss } from "../../../shard/core/value-loss.ts";
import { bytesOf } from "../../../target/core/meta-tables.ts";
import { pastFiltersKey } from "../../../target/row-warning-store.ts";
import { nullWhenClosed } from "../../../target/target-errors.ts";
import { excerpt } from "../../core/excerpt.ts";
import { isCascading } from "../../rows/core/foreign-key-roles.ts";
import { sessionFacts } from "../core/ddl-session.ts";
import { renamesOf } from "../core/rename-evidence.ts";
import { convertsValues, effectsOfOtherRows, type RowEffect } from "../core/row-set-effects.ts";
import type { PlaceName } from "../core/written-statement.ts";
import type { DdlHandlerOptions } from "../ddl-options.ts";
import { passingParts } from "../logged-ddl.ts";

/** Warns if the statement renames or exchanges a table into one with other filters, or replaces a table that has some. */
export function warnOfFilteredRows(
  { eventFilter, expressionFilter, tables, definitions, online }: DdlHandlerOptions,
  outline: StatementOutline,
  event: QueryEvent,
): void {
  const [subject, exchanged] = ["subject", "exchanged"].map((role) => {
    const found = outline.names.find((each) => each.role === role);
    return found && { schema: schemaOfName(found, outline, event.schema), name: found.name };
  });
  const moves =
    subject && exchanged
      ? [
          { from: subject, to: exchanged },
          { from: exchanged, to: subject },
        ]
      : renamesOf(outline, event.schema);
  const ignores = ({ schema, name }: PlaceName, eventType: string) => eventFilter.decide({ schema, table: name, eventType }) === "ignore";
  // The target runs the tool's ALTER instead.
  if (moves.some(({ from, to }) => online?.isToolRename(from.schema, from.name, to.name) === true)) return;
  const hasRules = ({ schema, name }: PlaceName) => expressionFilter.hasRulesFor(schema, name);
  const losesFilter = (one: PlaceName, other: PlaceName) =>
    hasRules(one) || rowEvents.some((type) => ignores(one, type) && !ignores(other, type));
  const givenUp = new Set(moves.map(({ from }) => quoteTable(from.schema, from.name)));
  // A table that is rebuilt by hand may have left its name in an earlier statement.
  const wasInUse = ({ schema, name }: PlaceName) =>
    givenUp.has(quoteTable(schema, name)) || tables.wasCopiedBefore(schema, name, event.end);
  for (const { from, to } of moves) {
    if (!tables.isWanted(from.schema, from.name) || !tables.isWanted(to.schema, to.name)) continue;
    const names = [quoteTable(to.schema, to.name), quoteTable(from.schema, from.name)] as const;
    if (tables.isCopied(to.schema, to.name, event.end)) {
      if (!tables.isCopied(from.schema, from.name, event.end) && (hasRules(from) || eventFilter.hasRulesFor(from.schema, from.name)))
        definitions.warn(pastFiltersKey(names[1]), () => dmErrors.copiedPastFilters([names[1]]));
      continue;
    }
    const reason = `it was replaced by ${names[1]}, whose rows did not pass through its filters`;
    if (losesFilter(from, to)) definitions.warn(names.join(), () => dmErrors.filteredRows([...names]));
    // Nobody expects particular rows in a table that the task does not fill.
    else if (eventFilter.ignoresAllRows(to.schema, to.name)) continue;
    else if (losesFilter(to, from) || (wasInUse(to) && rowEvents.some((type) => ignores(to, type))))
      definitions.warn(names.join(), () => dmErrors.rowsInDoubt([names[0], reason]));
  }
}

/** Throws 36061 if the ALTER would destroy what a filter has kept, or if its outcome for one row depends on which others the table has. */
export async function refuseAlterOfFilteredRows(
  options: DdlHandlerOptions,
  { schema, name }: PlaceName,
  statements: () => readonly DdlStatement[] | null,
  event: QueryEvent,
  signal: AbortSignal,
): Promise<void> {
  const { mayHaveKeptRows, tables, router, target, beforeExecute } = options;
  if (!mayHaveKeptRows(schema, name) || !tables.isWanted(schema, name) || tables.isCopied(schema, name, event.end)) return;
  const route = router.route(schema, name);
  const there = await tables.presentTargetDefinition(route.schema, route.table, signal).catch(nullWhenClosed);
  if (there === null) return;
  const effects = passingParts(options, statements() ?? [], event).flatMap((part) => [
    ...effectsOfOtherRows(part, there),
    ...roundedDigits(options, { schema, name }, part, there),
  ]);
  for (const { effect, condition } of effects) {
    await beforeExecute();
    if (!(await hasRows(target, bytesOf(`${quoteTable(route.schema, route.table)} WHERE ${condition}`), signal))) continue;
    const problem = `filters may have left the target with other rows than the source, so it would ${effect}`;
    throw dmErrors.ddlJob([excerpt(event.sql)], new Error(`${problem}; make the change there by hand, and use \`binlog skip\``));
  }
}

/** After a filter has ignored a lower precision, any MODIFY of the column repeats it, and is no decrease in the source. */
function roundedDigits({ eventFilter }: DdlHandlerOptions, table: PlaceName, part: DdlStatement, there: TableDefinition): RowEffect[] {
  const decrease = "precision decrease";
  if (!ddlEventTypes(part, there).includes(decrease)) return [];
  const passes = (eventTypes: readonly string[]) =>
    eventFilter.decideStatement({ schema: table.schema, table: table.name, eventTypes, sql: "" }).decision === "do";
  const own = ddlEventTypes(part);
  return passes(own) && !passes([...own, decrease]) ? [{ effect: "round the digits that they have kept", condition: "TRUE" }] : [];
}

/** Both families have it at this bit. */
const strictAllTables = 1n << 22n;

/** A lenient ALTER that narrows a column would cut or replace the values of rows that only the target has, so there it runs in strict mode. */
export async function strictForKeptRows(
  { mayHaveKeptRows, tables, router, flavor, collationNames }: DdlHandlerOptions,
  { schema, name }: PlaceName,
  statements: () => readonly DdlStatement[] | null,
  event: QueryEvent,
  signal: AbortSignal,
): Promise<QueryEvent> {
  const sqlMode = event.sqlMode ?? 0n;
  const isStrict = sqlModeNames(sqlMode, flavor).some((mode) => mode.startsWith("STRICT_"));
  if (isStrict || !tables.isWanted(schema, name) || !mayHaveKeptRows(schema, name)) return event;
  const route = router.route(schema, name);
  const there = await tables.presentTargetDefinition(route.schema, route.table, signal).catch(nullWhenClosed);
  const conversions = (statements() ?? [])
    .flatMap(splitStatement)
    .filter((part) => part.kind === "alterTable" && part.changes.some(convertsValues));
  const narrows = there !== null && valueLoss(conversions, there, flavor, sessionFacts(event, collationNames)) !== null;
  return narrows ? { ...event, sqlMode: sqlMode | strictAllTables } : event;
}

/** For a statement that a filter ignores. The source's parents lose these children and its keys are free again, unlike the target's. */
export async function warnOfKeptRows(
  { tables, router, target, definitions, beforeExecute }: DdlHandlerOptions,
  statement: DdlStatement,
  event: QueryEvent,
  signal: AbortSignal,
): Promise<void> {
  if (statement.kind !== "dropTables" && statement.kind !== "truncateTable") return;
  for (const { schema = event.schema, name } of statementTables(statement)) {
    const route = router.route(schema, name);
    const { foreignKeys = [], indexes = [] } = (await tables.targetDefinition(route.schema, route.table, signal)) ?? {};
    const table = quoteTable(schema, name);
    const warn = (gap: string) => definitions.warn(`${table} ${gap}`, () => dmErrors.filterGap([table, gap]));
    if (foreignKeys.some(({ onDelete, onUpdate }) => isCascading([onDelete, onUpdate])))
      warn("a filter has kept its rows, but the target's foreign key still cascades the changes of their parents");
    if (statement.kind !== "truncateTable" || !indexes.some(({ kind }) => isUnique(kind))) continue;
    await beforeExecute();
    if (await hasRows(target, bytesOf(quoteTable(route.schema, route.table)), signal))
      warn(
        "a filter has kept its rows from a TRUNCATE, so a new row can take the key of a kept one, which stops the task or replaces that row",
      );
  }
}

/** For a statement that a filter ignores. The definitions agree again once the partition with other bounds is dropped. */
export async function warnOfKeptPartitions(
  { tables, router, eventFilter, definitions }: DdlHandlerOptions,
  statement: DdlStatement,
  event: QueryEvent,
  signal: AbortSignal,
): Promise<void> {
  if (statement.kind !== "alterTable" || !statement.changes.some(({ kind }) => movingBounds.has(kind))) return;
  const { schema = event.schema, name } = statement.table;
  const passes = (verb: string) =>
    eventFilter.decideStatement({ schema, table: name, eventTypes: ["alter table", `${verb} table partition`], sql: "" }).decision === "do";
  if (!["drop", "truncate", "exchange"].some(passes)) return;
  const route = router.route(schema, name);
  if ((await tables.targetDefinition(route.schema, route.table, signal))?.partitioning === undefined) return;
  const table = quoteTable(schema, name);
  const gap = "a filter has kept its partitions as they were, so a later statement on one can remove other rows than in the source";
  definitions.warn(`${table} ${gap}`, () => dmErrors.filterGap([table, gap]));
}

const movingBounds: ReadonlySet<string> = new Set(["partitionBy", "addPartition", "coalescePartition", "reorganizePartition"]);

/** For a statement that a filter ignores. If it gives a name to another table or column, the target keeps the old one under that name. */
export async function warnOfReusedNames(
  { tables, router, definitions }: DdlHandlerOptions,
  statement: DdlStatement,
  event: QueryEvent,
  signal: AbortSignal,
): Promise<void> {
  const warn = (schema: string, table: string, what: string) => {
    const name = quoteTable(schema, table);
    const reason = `a filter ignored the statement that replaced ${what}`;
    definitions.warn(`${name} ${reason}`, () => dmErrors.rowsInDoubt([name, reason]));
  };
  for (const { to } of statementRenames(statement)) {
    const route = router.route(to.schema ?? event.schema, to.name);
    if ((await tables.targetDefinition(route.schema, route.table, signal)) !== null) warn(to.schema ?? event.schema, to.name, "the table");
  }
  if (statement.kind !== "alterTable") return;
  const retired = new Set(statement.changes.flatMap(retiredBy));
  const reused = statement.changes
    .flatMap((change) => (change.kind === "renameColumn" ? change.to : "column" in change ? change.column.name : []))
    .find((name) => retired.has(name.toLowerCase()));
  if (reused !== undefined) warn(statement.table.schema ?? event.schema, statement.table.name, `the column ${quoteIdentifier(reused)}`);
}
