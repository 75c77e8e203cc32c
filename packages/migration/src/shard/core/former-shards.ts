/** A task that starts in the past finds the source's present tables. The statements in between tell which shards it had back then. */
import { type DdlStatement, statementRenames } from "@skein/mysql";
import { type TableRef, tableName } from "./group.ts";
import { refOf } from "./parts.ts";

/**
 * The tables that have been shards since the start, each under its first name in its group: a name that was given to a second table does
 * not hide the first. `groupOf` is null for a table that is not migrated.
 */
export function shardsSince(
  statements: readonly DdlStatement[],
  present: readonly TableRef[],
  groupOf: (table: TableRef) => string | null,
): TableRef[] {
  const firstNames = new Map<string, TableRef>();
  const takeFirstName = (table: TableRef) => {
    const first = firstNames.get(tableName(table)) ?? table;
    firstNames.delete(tableName(table));
    return first;
  };
  const gone: TableRef[] = [];
  for (const statement of statements) {
    if (statement.kind === "dropTables") gone.push(...statement.tables.map(refOf).map(takeFirstName));
    for (const rename of statementRenames(statement)) {
      const [from, to] = [refOf(rename.from), refOf(rename.to)];
      const first = takeFirstName(from);
      if (groupOf(from) === groupOf(to)) firstNames.set(tableName(to), first);
      else gone.push(first);
    }
  }
  return [...gone, ...present.map(takeFirstName)].filter((table) => groupOf(table) !== null);
}
