/** MariaDB lets an ALTER modify a column that it adds, or change its default. MySQL looks only among the old columns. */
import { type AlterTable, findColumn, sameName, type TableDefinition } from "@skein/mysql";
import { retiredBy } from "../../../shard/core/change.ts";

type Change = AlterTable["changes"][number];

/** Adds such columns in their final form. Returns `alter` itself if there are none. */
export function withFinalColumns(alter: AlterTable, before: TableDefinition): AlterTable {
  const retired = alter.changes.flatMap(retiredBy);
  const isAdded = (name: string) => alter.changes.some((change) => change.kind === "addColumn" && sameName(change.column.name, name));
  const isNew = (name: string) => isAdded(name) && (findColumn(before.columns, name) === undefined || retired.includes(name.toLowerCase()));
  // A new default goes to the first form, so a MODIFY overrides it.
  const changes = withFinalTypes(withFinalDefaults(alter.changes, isNew), isNew);
  return changes.length === alter.changes.length ? alter : { ...alter, changes };
}

/** The MODIFY takes the place of the ADD, and also decides the position. Only the keys of the first form stay. */
function withFinalTypes(changes: readonly Change[], isNew: (name: string) => boolean): Change[] {
  const final: Change[] = [];
  for (const change of changes) {
    const isLate = change.kind === "modifyColumn" && isNew(change.column.name);
    const added = isLate
      ? final.filter((one) => one.kind === "addColumn").find((one) => sameName(one.column.name, change.column.name))
      : undefined;
    if (!isLate || added === undefined || added.column.references !== undefined) {
      final.push(change);
      continue;
    }
    final.splice(final.indexOf(added), 1);
    const keys = [...(added.column.keys ?? []), ...(change.column.keys ?? [])];
    const column = keys.length === 0 ? change.column : { ...change.column, keys };
    final.push({ kind: "addColumn", column, ...(change.position === undefined ? {} : { position: change.position }) });
  }
  return final;
}

function withFinalDefaults(changes: readonly Change[], isNew: (name: string) => boolean): Change[] {
  const late = changes.filter((change) => change.kind === "alterColumnDefault").filter(({ name }) => isNew(name));
  return changes.flatMap((change): Change[] => {
    if (change.kind !== "addColumn") return late.some((one) => one === change) ? [] : [change];
    const final = late.find(({ name }) => sameName(name, change.column.name));
    if (final === undefined) return [change];
    const { defaultSql: _, ...column } = change.column;
    return [{ ...change, column: final.defaultSql === undefined ? column : { ...column, defaultSql: final.defaultSql } }];
  });
}
