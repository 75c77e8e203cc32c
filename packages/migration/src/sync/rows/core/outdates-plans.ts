import { type ColumnDefinition, type TableDefinition, typeFacts } from "@skein/mysql";
import { columnOf, holds, nameOf, uniqueKeys } from "../../../shard/core/structure.ts";

/** Whether statements that were planned for the target's table as it `was` may do something else `now`, without an error. */
export function outdatesPlans(was: TableDefinition, now: TableDefinition): boolean {
  if (was.engine !== now.engine || uniqueKeys(was).toSorted().join() !== uniqueKeys(now).toSorted().join()) return true;
  return was.columns.some((column) => {
    const present = columnOf(now, nameOf(column));
    return present !== undefined && !takesAlike(column, present);
  });
}

/** Text is sent in the column's charset, and members by their numbers. */
function takesAlike(was: ColumnDefinition, now: ColumnDefinition): boolean {
  return (
    holds(now, was) &&
    typeFacts[was.type.name].family === typeFacts[now.type.name].family &&
    was.type.charset === now.type.charset &&
    was.type.collation === now.type.collation &&
    was.onUpdateSql === now.onUpdateSql &&
    (was.type.members ?? []).every((member, at) => member === now.type.members?.[at])
  );
}
