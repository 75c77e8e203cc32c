/** An ALTER that hands column names on can move values and still end in the same definition, which then cannot show whether it has run. */
import type { AlterChange, DdlStatement } from "@skein/mysql";

export function reusesColumnName(statement: DdlStatement): boolean {
  if (statement.kind !== "alterTable") return false;
  const given = new Set(statement.changes.map(newName));
  return statement.changes.some((change) => {
    if (change.kind !== "renameColumn" && change.kind !== "changeColumn") return false;
    const from = change.from.toLowerCase();
    return from !== newName(change) && given.has(from);
  });
}

function newName(change: AlterChange): string | null {
  if (change.kind === "renameColumn") return change.to.toLowerCase();
  return change.kind === "addColumn" || change.kind === "changeColumn" ? change.column.name.toLowerCase() : null;
}
