/** The source's present tables are not all that have rows in the target: it may be ahead, and the target may have kept a dropped one. */
import { type DdlStatement, statementRenames, type TableName } from "@skein/mysql";
import type { TableRef } from "../../shard/core/group.ts";
import type { PlaceName } from "../ddl/core/written-statement.ts";
import { keyOf } from "../rows/core/table-key.ts";

export interface VanishedFacts {
  /** The tables that the copy or replication has met. */
  readonly seen: readonly PlaceName[];
  readonly present: readonly TableRef[];
  /** Those that the source has dropped and the target has kept. */
  readonly kept: readonly PlaceName[];
  /** The statements from the one at hand to the binlog's end. Called only if a table is missing. */
  readonly pending: () => Promise<readonly DdlStatement[]>;
}

export async function vanishedTables({ seen, present, kept, pending }: VanishedFacts): Promise<TableRef[]> {
  const keyOfName = ({ schema = "", name }: TableName) => keyOf(schema, name);
  const there = new Set(present.map(({ schema, table }) => keyOf(schema, table)));
  const missing = seen.filter((table) => !there.has(keyOfName(table)));
  const later = missing.length === 0 ? [] : await pending();
  const removed = new Set(
    later.flatMap((each) => (each.kind === "dropTables" ? each.tables : statementRenames(each).map(({ from }) => from))).map(keyOfName),
  );
  const droppedSchemas = new Set(later.flatMap((each) => (each.kind === "dropDatabase" ? each.name : [])));
  const ahead = missing.filter((table) => removed.has(keyOfName(table)) || droppedSchemas.has(table.schema));
  return [...kept, ...ahead].map(({ schema, name }) => ({ schema, table: name }));
}
