/** The copy takes tables as it finds them, so no filter holds back what happens to one before its copy ends. */
import { type DdlStatement, type QueryEvent, quoteTable, splitStatement, statementTables } from "@skein/mysql";
import { dmErrors } from "../../../errors.ts";
import { pastFiltersKey } from "../../../target/row-warning-store.ts";
import type { PlaceName } from "../core/written-statement.ts";
import type { DdlHandlerOptions } from "../ddl-options.ts";
import { isLetPass } from "../logged-ddl.ts";

/** Warns of each table whose copy has what a filter would have ignored or stopped at. */
export function warnOfOvertakenFilters(
  options: DdlHandlerOptions,
  statements: () => readonly DdlStatement[] | null,
  event: QueryEvent,
): void {
  const { eventFilter, expressionFilter, tables, definitions } = options;
  if ((eventFilter.isEmpty && expressionFilter.isEmpty) || !tables.isDuringCopy(event.end)) return;
  for (const part of (statements() ?? []).flatMap(splitStatement)) {
    for (const { schema, name } of filteredTables(options, part, event)) {
      if (!tables.isWanted(schema, name) || !tables.mayBeCopied(schema, name, event.end)) continue;
      if (options.online?.isToolTable(schema, name) === true) continue;
      const table = quoteTable(schema, name);
      definitions.warn(pastFiltersKey(table), () => dmErrors.copiedPastFilters([table]));
    }
  }
}

/** Those for which a filter does not pass this part of a statement, and those with filtered rows that it creates or fills. */
function filteredTables(options: DdlHandlerOptions, part: DdlStatement, event: QueryEvent): readonly PlaceName[] {
  const { eventFilter, tables, isFiltered } = options;
  const passes = (statement: DdlStatement) => isLetPass(options, statement, event);
  const seenIn = (schema: string) => tables.seenIn(schema).names.map((name) => ({ schema, name }));
  // Nobody expects particular rows in a table that the task does not fill.
  const isFilled = ({ schema, name }: PlaceName) => !eventFilter.ignoresAllRows(schema, name);
  if (part.kind === "dropDatabase")
    return seenIn(part.name).filter((table) => isFilled(table) && !(passes(part) && passes({ kind: "dropTables", tables: [table] })));
  const [table, ...others] = statementTables(part).map(({ schema = event.schema, name }) => ({ schema, name }));
  if (table === undefined) return [];
  const isSeen = (place: PlaceName) => seenIn(place.schema).some(({ name }) => name === place.name);
  const hasRowFilter = ({ schema, name }: PlaceName) => isFiltered(schema, name);
  if (part.kind === "createTable" || part.kind === "createTableLike") {
    // MySQL logs CREATE TABLE IF NOT EXISTS even if the table exists.
    const isHeldBack = hasRowFilter(table) || (part.ifNotExists !== true && !passes(part));
    return isHeldBack && isSeen(table) ? [table] : [];
  }
  // A rename or an exchange brings rows to another name.
  const receivers = others.filter((other) => (hasRowFilter(table) || hasRowFilter(other)) && isSeen(other));
  if (!isFilled(table) || passes(part)) return receivers;
  return tables.isWanted(table.schema, table.name) ? [table, ...receivers] : others.filter(isSeen);
}
