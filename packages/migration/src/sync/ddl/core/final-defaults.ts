/** MariaDB lets an ALTER change the default of a column that it adds. MySQL looks only among the old columns. */
import { type AlterTable, findColumn, sameName, type TableDefinition } from "@skein/mysql";

type Change = AlterTable["changes"][number];

/** Adds such columns with their final defaults. Returns `alter` itself if there are none. */
export function withFinalDefaults(alter: AlterTable, before: TableDefinition): AlterTable {
  const late = alter.changes
    .filter((change) => change.kind === "alterColumnDefault")
    .filter(({ name }) => findColumn(before.columns, name) === undefined);
  if (late.length === 0) return alter;
  const changes = alter.changes.flatMap((change): Change[] => {
    if (change.kind !== "addColumn") return late.some((one) => one === change) ? [] : [change];
    const final = late.find(({ name }) => sameName(name, change.column.name));
    if (final === undefined) return [change];
    const { defaultSql: _, ...column } = change.column;
    return [{ ...change, column: final.defaultSql === undefined ? column : { ...column, defaultSql: final.defaultSql } }];
  });
  return { ...alter, changes };
}
