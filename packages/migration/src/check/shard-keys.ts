/** Finds shards that use the same key for different rows, of which the copy would keep only one. */
import { type Connection, isBytesType, quoteIdentifier, quoteTable, type TableDefinition } from "@skein/mysql";
import { routedTables } from "../filter/core/table-selection.ts";
import { columnOf, nameOf } from "../shard/core/structure.ts";
import type { CheckProblem } from "./core/report.ts";
import { readTables, type Source } from "./source-facts.ts";

/** From each end of every shard's key. Counters that start at the same value collide at once. */
const rowsSampled = 100;

export async function collidingKeys(sources: readonly Source[], target: Connection, signal: AbortSignal): Promise<CheckProblem[]> {
  const shards = sources.flatMap((source) => routedTables(source).map((routed) => ({ ...routed, from: source })));
  const problems: CheckProblem[] = [];
  for (const [name, group] of Map.groupBy(shards, ({ route }) => quoteTable(route.schema, route.table))) {
    const [first, second] = group;
    if (first === undefined || second === undefined) continue;
    const [there] = await readTables(target, [first.route], signal);
    const key = primaryKeyOf(there?.definition ?? first.definition);
    const columns = (first.definition?.columns ?? []).map(nameOf);
    const shared = columns.filter((column) => group.every(({ definition }) => definition !== null && columnOf(definition, column)));
    // A key with a column that the route adds is meant to tell the shards apart; any other key would need a scan.
    const isOwnKey = group.every(({ definition }) => primaryKeyOf(definition).join() === key.join());
    if (key.length === 0 || !isOwnKey) continue;
    const seen = new Map<string, { readonly shard: string; readonly row: string }>();
    for (const { from, schema, table, definition } of group) {
      const shard = `${from.subtask.sourceId}-${quoteTable(schema, table)}`;
      const rows = await sample(from.connection, definition as TableDefinition, key, shared, signal);
      const clash = [...rows].find(([value, row]) => (seen.get(value)?.row ?? row) !== row);
      if (clash !== undefined) {
        const short_error = `${seen.get(clash[0])?.shard} and ${shard} have different rows with key (${clash[0]}), and ${name} can keep only one`;
        problems.push({ severity: "fail", short_error });
        break;
      }
      for (const [value, row] of rows) seen.set(value, { shard, row });
    }
  }
  return problems;
}

/** A checksum of each row, by key. */
async function sample(
  connection: Connection,
  definition: TableDefinition,
  key: readonly string[],
  columns: readonly string[],
  signal: AbortSignal,
) {
  const names = key.map(quoteIdentifier);
  const checksum = `CONCAT_WS(',', ${columns.map((column) => `IFNULL(CRC32(${quoteIdentifier(column)}), '')`).join(", ")})`;
  const isBytes = (name: string) => {
    const type = columnOf(definition, name)?.type.name;
    return type !== undefined && (type === "bit" || isBytesType(type));
  };
  const values = key.map((name) => (isBytes(name) ? `HEX(${quoteIdentifier(name)})` : quoteIdentifier(name)));
  const table = quoteTable(definition.schema, definition.name);
  const found = new Map<string, string>();
  for (const direction of ["ASC", "DESC"]) {
    const order = names.map((name) => `${name} ${direction}`).join(", ");
    const { rows } = await connection.query(
      `SELECT ${checksum}, ${values.join(", ")} FROM ${table} ORDER BY ${order} LIMIT ${rowsSampled}`,
      signal,
    );
    for (const [row, ...value] of rows) found.set(value.join(", "), row ?? "");
  }
  return found;
}

function primaryKeyOf(table: TableDefinition | null): string[] {
  return table?.indexes.find(({ kind }) => kind === "primary")?.parts.map(({ column }) => (column ?? "").toLowerCase()) ?? [];
}
