/**
 * The name of a foreign key, and in MySQL of a check, is unique in its schema. A table that the source has renamed or dropped since its
 * copy stays in the target until replication gets there, and holds names that a newer table needs.
 */
import { type AlterChange, type ForeignKeyDefinition, type TableDefinition } from "@skein/mysql";
import type { CopyRun, CopyTable } from "../copy-run.ts";
import { alterConstraints } from "./alter-constraints.ts";
import { readTargetTable } from "./structures.ts";

/** MariaDB reports a taken name as a table that it cannot create. */
export const takenNameErrors: ReadonlySet<number> = new Set([1005, 1826, 3822]);

/** Lets the target rename the foreign keys of such tables, which may still cascade, and drops their checks. Returns whether there were any. */
export async function freeNames(
  { tables, target, flavor }: CopyRun,
  table: CopyTable,
  source: TableDefinition,
  signal: AbortSignal,
): Promise<boolean> {
  const takenBy = <T extends { readonly name: string }>(held: readonly T[], wanted: readonly T[]) =>
    held.filter((one) => wanted.some(({ name }) => name === one.name));
  const changesOf = ({ schema, foreignKeys, checks }: TableDefinition): AlterChange[] => [
    ...takenBy(foreignKeys, source.foreignKeys).flatMap((key): AlterChange[] => [
      { kind: "dropForeignKey", name: key.name },
      { kind: "addForeignKey", foreignKey: unnamed(key, schema) },
    ]),
    ...(flavor === "mysql" && target.flavor === "mysql" ? takenBy(checks, source.checks) : []).map(
      ({ name }): AlterChange => ({ kind: "dropCheck", name }),
    ),
  ];
  let isFreed = false;
  for (const { schema, route, row } of tables) {
    const isNeighbour = schema === table.schema && route.schema === table.route.schema && route.table !== table.route.table;
    if (!isNeighbour || !row.isTargetOurs || row.definition === null || changesOf(row.definition).length === 0) continue;
    const found = await readTargetTable(target, route, signal);
    if (found !== null) await alterConstraints(target, route, changesOf(found.definition), signal);
    isFreed = true;
  }
  return isFreed;
}

function unnamed(
  { name: _name, columns, referencedSchema, referencedTable, referencedColumns, ...actions }: ForeignKeyDefinition,
  schema: string,
) {
  return {
    columns,
    references: { table: { schema: referencedSchema ?? schema, name: referencedTable }, columns: referencedColumns, ...actions },
  };
}
