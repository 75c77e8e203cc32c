/** Filters go by a table's name, so rows that they kept from the target may turn up under a name whose rows are wanted. */
import { type QueryEvent, quoteTable, type StatementOutline } from "@skein/mysql";
import { dmErrors } from "../../../errors.ts";
import { rowEvents } from "../../../filter/core/event-filter.ts";
import { pastFiltersKey } from "../../../target/row-warning-store.ts";
import { exchangesOf, keepsTarget, type Rename, renamesOf } from "../core/rename-evidence.ts";
import type { PlaceName } from "../core/written-statement.ts";
import type { DdlHandlerOptions } from "../ddl-options.ts";

/** Warns if the statement renames or exchanges a table into one with other filters, or replaces a table that has some. */
export function warnOfFilteredRows(options: DdlHandlerOptions, outline: StatementOutline, event: QueryEvent): void {
  const { eventFilter, expressionFilter, tables, definitions, online, omissions, isFiltered } = options;
  const moves = [...exchangesOf(outline, event.schema), ...renamesOf(outline, event.schema)];
  const ignores = ({ schema, name }: PlaceName, eventType: string) => eventFilter.decide({ schema, table: name, eventType }) === "ignore";
  // The target runs the tool's ALTER instead.
  if (moves.some(({ from, to }) => online?.isToolRename(from.schema, from.name, to.name) === true)) return;
  const hasRules = ({ schema, name }: PlaceName) => expressionFilter.hasRulesFor(schema, name);
  const losesFilter = (one: PlaceName, other: PlaceName) =>
    hasRules(one) || rowEvents.some((type) => ignores(one, type) && !ignores(other, type));
  // A table that was kept from a DROP stops the rename instead, until the operator has moved it.
  const losesKeptRows = (move: Rename) => {
    const causes = omissions.causesOf(move.to);
    return causes.length > 0 && !causes.includes("dropped") && omissions.causesOf(move.from).length === 0 && !keepsTarget(options, move);
  };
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
    // `where` has limited only the copy.
    else if (tables.wasCopiedBefore(to.schema, to.name, event.end) && isFiltered(to.schema, to.name) && !keepsTarget(options, { from, to }))
      definitions.warn(names.join(), () => dmErrors.rowsInDoubt([names[0], reason]));
    else if (losesKeptRows({ from, to }))
      definitions.warn(names.join(), () => dmErrors.rowsInDoubt([names[0], `it was replaced by ${names[1]}, which lacks its kept rows`]));
  }
}
