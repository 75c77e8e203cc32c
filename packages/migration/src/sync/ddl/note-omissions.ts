/** Records the tables that may keep rows in the target after a statement has taken them from the source's. */
import type { StatementOutline } from "@skein/mysql";
import { removalOf } from "./checks/shared-tables.ts";
import { wouldPass } from "./core/judge-statement.ts";
import { exchangesOf, keepsTarget, keyOfPlace, type Rename, renamesOf } from "./core/rename-evidence.ts";
import { concernedNames, type PlaceName } from "./core/written-statement.ts";
import type { DdlHandlerOptions } from "./ddl-options.ts";
import type { LoggedDdl } from "./logged-ddl.ts";

/** Call once the statement is done with. `isInstructed`: an operator has skipped or replaced it. Returns the tables that it has kept. */
export function noteOmissions(
  options: DdlHandlerOptions,
  outline: StatementOutline,
  logged: LoggedDdl,
  isInstructed: boolean,
): PlaceName[] {
  const { omissions, tables, online, isMeantToKeepRows } = options;
  const all = [...exchangesOf(outline, logged.event.schema), ...renamesOf(outline, logged.event.schema)];
  // At a tool's swap, the target's table keeps its name and its rows.
  const moves = all.filter(({ from, to }) => online?.isToolRename(from.schema, from.name, to.name) !== true);
  const losing = moves.length < all.length ? [] : losingTables(options, outline, logged);
  const givenUp = givenUpNames(options, moves);
  const kept = isInstructed ? losing : keptByFilters(options, losing, moves, logged);
  for (const table of kept) {
    omissions.note(table, isInstructed ? "operator" : "filter");
    if (outline.what === "drop table" || table.name === "" || givenUp.has(keyOfPlace(table))) omissions.note(table, "dropped");
    for (const name of table.name === "" ? tables.seenIn(table.schema).names : [])
      if (tables.isWanted(table.schema, name)) omissions.note({ schema: table.schema, name }, "dropped");
  }
  for (const table of undoneTables(options, outline, logged, isInstructed)) omissions.note(table, "definition");
  // Filters go by a table's name, but the rows that they have kept follow the table.
  for (const { from, to } of moves) {
    for (const cause of omissions.causesOf(from)) if (cause !== "dropped") omissions.note(to, cause);
    if (isMeantToKeepRows(from) && !isMeantToKeepRows(to)) omissions.note(to, "inherited");
  }
  return kept.filter(({ name }) => name !== "");
}

/** The migrated tables whose definitions the statement has changed only in the source, or in another way. */
function undoneTables({ tables }: DdlHandlerOptions, outline: StatementOutline, logged: LoggedDdl, isInstructed: boolean): PlaceName[] {
  if (!/^(?:create|alter|drop|rename) (?:table|index)$/.test(outline.what)) return [];
  const named = concernedNames(outline, logged.event.schema).filter(({ schema, name }) => tables.isWanted(schema, name));
  return named.length > 0 && (isInstructed || !logged.isLetPass()) ? named : [];
}

/** By `keyOfPlace`: those that no table has after the statement, unless a route gives the new name the same target. */
function givenUpNames(options: DdlHandlerOptions, moves: readonly Rename[]): Set<string> {
  const left = moves.filter((move) => !options.tables.isWanted(move.to.schema, move.to.name) || !keepsTarget(options, move));
  return new Set(left.map(({ from }) => keyOfPlace(from))).difference(new Set(moves.map(({ to }) => keyOfPlace(to))));
}

function keptByFilters(
  { tables, operatorFilter }: DdlHandlerOptions,
  losing: readonly PlaceName[],
  moves: readonly Rename[],
  logged: LoggedDdl,
): readonly PlaceName[] {
  if (losing.length === 0) return [];
  // Each table of a DROP has filters of its own.
  const passed = new Set(logged.outline?.what === "drop table" ? logged.unfiltered(losing) : logged.isLetPass() ? losing : []);
  const leavesTask = moves.some(({ to }) => !tables.isWanted(to.schema, to.name));
  // Such a statement drops tables without saying so, and their own filters decide on that.
  const isKeptFromDrop = (table: PlaceName) =>
    ((leavesTask || table.name === "") && !wouldPass(operatorFilter, table, ["drop table"])) ||
    (table.name === "" && operatorFilter.dependsOnTable(table.schema, ["drop database", "drop table"]));
  return losing.filter((table) => !passed.has(table) || isKeptFromDrop(table));
}

const droppingAlter = /^ALTER (?:ONLINE )?IGNORE | (?:REORGANIZE|CONVERT) PARTITION /;

/** The migrated tables whose rows the statement may remove or move. An empty name stands for all of a schema. */
function losingTables({ tables, filter }: DdlHandlerOptions, outline: StatementOutline, { event }: LoggedDdl): readonly PlaceName[] {
  if (outline.what === "drop database" || (outline.what.endsWith("database") && outline.orReplace)) {
    const schema = outline.names[0]?.schema ?? event.schema;
    return filter.schemaAllowed(schema) ? [{ schema, name: "" }] : [];
  }
  const mayDropRows = removalOf(outline) !== null || (outline.what === "alter table" && droppingAlter.test(outline.keywords));
  const isFollowed = ({ schema, name }: PlaceName) => tables.isWanted(schema, name) && !tables.isCopied(schema, name, event.end);
  return mayDropRows ? concernedNames(outline, event.schema).filter(isFollowed) : [];
}
