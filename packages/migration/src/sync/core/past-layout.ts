/**
 * A table that was made by hand in the target may order or sign its columns in its own way, and the binlog may not show that. The
 * source's present table shows how the columns were that no statement has touched since.
 */
import { type ColumnDefinition, type DdlStatement, statementTables, type TableDefinition } from "@skein/mysql";

const nameOf = ({ name }: { readonly name: string }) => name.toLowerCase();

/** The target's definition, with the order and the signs of the source's columns except `touched`. The same object if they agree. */
export function withLayoutOf(target: TableDefinition, present: TableDefinition, touched: ReadonlySet<string>): TableDefinition {
  const own = new Map(target.columns.map((column) => [nameOf(column), column]));
  const kept = present.columns.flatMap((column): ColumnDefinition[] => {
    const there = touched.has(nameOf(column)) ? undefined : own.get(nameOf(column));
    if (there === undefined) return [];
    return [(there.type.unsigned ?? false) === (column.type.unsigned ?? false) ? there : { ...there, type: column.type }];
  });
  const names = new Set(kept.map(nameOf));
  const columns = target.columns.map((column) => (names.has(nameOf(column)) ? kept.shift() : undefined) ?? column);
  return columns.every((column, at) => column === target.columns[at]) ? target : { ...target, columns };
}

/** The columns that the statements name. Null if they replace the table, or do not explain that it has changed. */
export function touchedColumns({ schema, name }: TableDefinition, pending: readonly DdlStatement[]): Set<string> | null {
  const own = pending.filter((statement) =>
    statement.kind === "dropDatabase"
      ? statement.name === schema
      : statementTables(statement).some((table) => table.schema === schema && table.name === name),
  );
  const touched = new Set<string>();
  for (const statement of own) {
    if (statement.kind === "createIndex" || statement.kind === "dropIndex") continue;
    if (statement.kind !== "alterTable") return null;
    for (const change of statement.changes) {
      if (change.kind === "renameTable") return null;
      if ("column" in change) touched.add(nameOf(change.column));
      if (change.kind === "dropColumn") touched.add(nameOf(change));
      if (change.kind === "changeColumn" || change.kind === "renameColumn") touched.add(change.from.toLowerCase());
      if (change.kind === "renameColumn") touched.add(change.to.toLowerCase());
    }
  }
  return own.length === 0 ? null : touched;
}
