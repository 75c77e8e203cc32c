/** Records the tables that may keep rows in the target after a statement has taken them from the source's. */
import type { StatementOutline } from "@skein/mysql";
import { removalOf } from "./checks/shared-tables.ts";
import { wouldPass } from "./core/judge-statement.ts";
import { exchangesOf, keepsTarget, keyOfPlace, renamesOf } from "./core/rename-evidence.ts";
import { concernedNames, type PlaceName } from "./core/written-statement.ts";
import type { DdlHandlerOptions } from "./ddl-options.ts";
import type { LoggedDdl } from "./logged-ddl.ts";

/** Call once the statement is done with. `isInstructed`: an operator has skipped or replaced it. */
export function noteOmissions(options: DdlHandlerOptions, outline: StatementOutline, logged: LoggedDdl, isInstructed: boolean): void {
  const { omissions, operatorFilter, tables, router, online, isMeantToKeepRows } = options;
  const all = [...exchangesOf(outline, logged.event.schema), ...renamesOf(outline, logged.event.schema)];
  // At a tool's swap, the target's table keeps its name and its rows.
  const moves = all.filter(({ from, to }) => online?.isToolRename(from.schema, from.name, to.name) !== true);
  const isDrop = outline.what === "drop table";
  const isWanted = ({ schema, name }: PlaceName) => tables.isWanted(schema, name);
  const leavesTask = moves.some(({ to }) => !isWanted(to));
  const isGivenUp = (table: PlaceName) =>
    moves.some((move) => keyOfPlace(move.from) === keyOfPlace(table) && !(isWanted(move.to) && keepsTarget(router, move))) &&
    !moves.some(({ to }) => keyOfPlace(to) === keyOfPlace(table));
  // Such a statement drops tables without saying so, and their own filters decide on that.
  const isKeptFromDrop = (table: PlaceName) =>
    ((leavesTask || table.name === "") && !wouldPass(operatorFilter, table, ["drop table"])) ||
    (table.name === "" && operatorFilter.dependsOnTable(table.schema, ["drop database", "drop table"]));
  for (const table of moves.length < all.length ? [] : losingTables(options, outline, logged)) {
    // A statement may name several tables, each with filters of its own.
    const isFiltered = () => (isDrop ? logged.unfiltered([table]).length === 0 : !logged.isLetPass()) || isKeptFromDrop(table);
    if (!isInstructed && !isFiltered()) continue;
    omissions.note(table, isInstructed ? "operator" : "filter");
    if (isDrop || table.name === "" || isGivenUp(table)) omissions.note(table, "dropped");
    for (const name of table.name === "" ? tables.seenIn(table.schema).names : [])
      if (tables.isWanted(table.schema, name)) omissions.note({ schema: table.schema, name }, "dropped");
  }
  // Filters go by a table's name, but the rows that they have kept follow the table.
  for (const { from, to } of moves) {
    for (const cause of omissions.causesOf(from)) if (cause !== "dropped") omissions.note(to, cause);
    if (isMeantToKeepRows(from) && !isMeantToKeepRows(to)) omissions.note(to, "inherited");
  }
}

const droppingAlter = /\b(?:IGNORE\s+TABLE|(?:REORGANIZE|CONVERT)\s+PARTITION)\b/i;

/** The migrated tables whose rows the statement may remove or move. An empty name stands for all of a schema. */
function losingTables({ tables, filter }: DdlHandlerOptions, outline: StatementOutline, { event }: LoggedDdl): readonly PlaceName[] {
  if (outline.what === "drop database" || (outline.what.endsWith("database") && outline.orReplace)) {
    const schema = outline.names[0]?.schema ?? event.schema;
    return filter.schemaAllowed(schema) ? [{ schema, name: "" }] : [];
  }
  const mayDropRows = removalOf(outline, event.sql) !== null || (outline.what === "alter table" && droppingAlter.test(event.sql));
  const isFollowed = ({ schema, name }: PlaceName) => tables.isWanted(schema, name) && !tables.isCopied(schema, name, event.end);
  return mayDropRows ? concernedNames(outline, event.schema).filter(isFollowed) : [];
}
