/** The copy takes tables as it finds them, so no filter holds back what happens to one before its copy ends. */
import { type DdlStatement, type QueryEvent, quoteTable, splitStatement, statementTables } from "@skein/mysql";
import { dmErrors } from "../errors.ts";
import { type PlaceName } from "./core/written-statement.ts";
import type { DdlHandlerOptions } from "./ddl-options.ts";
import { isLetPass } from "./logged-ddl.ts";

/** Warns of each table whose copy has what a filter would have ignored or stopped at. */
export function warnOfOvertakenFilters(
  options: DdlHandlerOptions,
  statements: () => readonly DdlStatement[] | null,
  event: QueryEvent,
): void {
  const { eventFilter, tables, definitions } = options;
  if (eventFilter.isEmpty || !tables.isDuringCopy(event.end)) return;
  for (const part of (statements() ?? []).flatMap(splitStatement)) {
    for (const { schema, name } of filteredTables(options, part, event)) {
      if (!tables.isWanted(schema, name) || !tables.mayBeCopied(schema, name, event.end)) continue;
      // Nobody expects anything of a table that the task does not fill.
      if (eventFilter.ignoresAllRows(schema, name) || options.online?.isToolTable(schema, name) === true) continue;
      const table = quoteTable(schema, name);
      definitions.warn(`${table} copied anew`, () => dmErrors.copiedPastFilters([table]));
    }
  }
}

/** Of the tables that the task has met, those for which a filter does not pass this part of a statement. */
function filteredTables(options: DdlHandlerOptions, part: DdlStatement, event: QueryEvent): readonly PlaceName[] {
  const passes = (statement: DdlStatement) => isLetPass(options, statement, event);
  const seenIn = (schema: string) => options.tables.seenIn(schema).names.map((name) => ({ schema, name }));
  if (part.kind === "dropDatabase")
    return seenIn(part.name).filter((table) => !passes(part) || !passes({ kind: "dropTables", tables: [table] }));
  const [table] = statementTables(part);
  // MySQL logs CREATE TABLE IF NOT EXISTS even if the table exists.
  if (table === undefined || "ifNotExists" in part || passes(part)) return [];
  return seenIn(table.schema ?? event.schema).filter(({ name }) => name === table.name);
}
