/** Follows a table through the statements that the source has logged since. */
import { type DdlStatement, statementRenames, type TableName } from "@skein/mysql";
import type { PlaceName } from "./written-statement.ts";

export interface TableFate {
  /** What the source calls the table now. */
  readonly place: PlaceName;
  /** The statements that altered it on the way. */
  readonly alters: readonly DdlStatement[];
}

/** Null if the table was dropped or replaced. */
export function fateOf(table: PlaceName, later: readonly DdlStatement[]): TableFate | null {
  let place = table;
  const alters: DdlStatement[] = [];
  const isIt = ({ schema, name }: TableName) => schema === place.schema && name === place.name;
  for (const statement of later) {
    if (statement.kind === "dropDatabase" || (statement.kind === "createDatabase" && statement.orReplace)) {
      if (statement.name === place.schema) return null;
    } else if (statement.kind === "dropTables") {
      if (statement.tables.some(isIt)) return null;
    } else if ("table" in statement && isIt(statement.table)) {
      if (!statement.kind.startsWith("createTable")) alters.push(statement);
      else if ("orReplace" in statement) return null;
    }
    for (const { from, to } of statementRenames(statement)) if (isIt(from)) place = { schema: to.schema ?? place.schema, name: to.name };
  }
  return { place, alters };
}
