/**
 * If one ALTER renames a table or column that a foreign key refers to and also rebuilds the table, MySQL's InnoDB keeps the old name for the
 * key. It then stops cascading and refuses every new child, while the definitions look right. A rename by itself is safe.
 */
import { type AlterChange, type AlterTable, sameName } from "@skein/mysql";

type Rename = Extract<AlterChange, { readonly kind: "renameColumn" }>;

export function columnRenames({ changes }: AlterTable): Rename[] {
  return changes.flatMap((change): Rename[] => {
    if (change.kind === "renameColumn") return [{ kind: "renameColumn", from: change.from, to: change.to }];
    const isRenamed = change.kind === "changeColumn" && change.from !== change.column.name;
    return isRenamed ? [{ kind: "renameColumn", from: change.from, to: change.column.name }] : [];
  });
}

/** Whether it renames the table or a column, and may do more than that. */
export function renamesAndChanges(alter: AlterTable): boolean {
  const renamesTable = alter.changes.some(({ kind }) => kind === "renameTable");
  if (renamesTable) return alter.changes.length > 1;
  return columnRenames(alter).length > 0 && alter.changes.some(({ kind }) => kind !== "renameColumn");
}

/** For an ALTER whose clauses all take effect: one statement with its renames, and one with the rest. */
export function withRenamesFirst(alter: AlterTable): AlterTable[] {
  const renames = columnRenames(alter);
  const setAside: Rename[] = [];
  const rest = alter.changes.flatMap((change): AlterChange[] => {
    if (change.kind === "renameColumn" || change.kind === "dropCheck") return [];
    if (change.kind === "changeColumn") {
      const { column, position } = change;
      return [{ kind: "modifyColumn", column, ...(position === undefined ? {} : { position }) }];
    }
    if (change.kind !== "dropColumn" || !renames.some(({ to }) => sameName(to, change.name))) return [change];
    // Its name is needed before it goes.
    const name = `_skein_dropped_${setAside.length}`;
    setAside.push({ kind: "renameColumn", from: change.name, to: name });
    return [{ kind: "dropColumn", name }];
  });
  if (rest.length === 0 || renames.length === 0) return [alter];
  // MySQL refuses to rename a column that a check uses.
  const droppedChecks = alter.changes.filter(({ kind }) => kind === "dropCheck");
  return [
    { kind: "alterTable", table: alter.table, changes: [...droppedChecks, ...setAside, ...renames] },
    { ...alter, changes: rest },
  ];
}
