/**
 * A table that was copied after a statement may have brought a foreign key that its parent did not have to respect then. Such keys make
 * way if the target refuses the statement, and return with the first one after which they fit.
 */
import type { AlterChange, ForeignKeyDefinition, Position } from "@skein/mysql";
import { alterConstraints } from "../../copy/tables/alter-constraints.ts";
import { refusalIn } from "../../target/target-errors.ts";
import type { PlaceName } from "./core/written-statement.ts";
import type { DdlHandlerOptions } from "./ddl-options.ts";

type Options = Pick<DdlHandlerOptions, "tables" | "router" | "target" | "log">;

/** The ways in which servers refuse to change, empty or drop a parent. */
const parentErrors: ReadonlySet<number> = new Set([1005, 1025, 1217, 1451, 1553, 1701, 1822, 1829, 1833, 3730, 3734, 3780, 6125]);

/** Returns whether the statement is worth another try. `parents` are names in the target. */
export async function dropLaterKeys(
  options: Options,
  error: unknown,
  parents: readonly PlaceName[],
  end: Position,
  signal: AbortSignal,
): Promise<boolean> {
  if (!parentErrors.has(refusalIn(error)?.errno ?? 0)) return false;
  let isDropped = false;
  for (const { child, there } of await laterKeys(options, parents, end, signal)) {
    if (there === undefined) continue;
    await alterConstraints(options.target, child, [{ kind: "dropForeignKey", name: there.name }], signal);
    options.tables.forget();
    isDropped = true;
  }
  return isDropped;
}

/** Goes by what the copy recorded, so that it also works after a crash. A key that never fits again is reported as a difference. */
export async function restoreLaterKeys(options: Options, parents: readonly PlaceName[], end: Position, signal: AbortSignal): Promise<void> {
  for (const { child, parent, key, there } of await laterKeys(options, parents, end, signal)) {
    if (there !== undefined) continue;
    const { name, columns, referencedSchema: _schema, referencedTable: _table, referencedColumns, ...actions } = key;
    const change: AlterChange = {
      kind: "addForeignKey",
      foreignKey: { name, columns, references: { table: parent, columns: referencedColumns, ...actions } },
    };
    await alterConstraints(options.target, child, [change], signal).catch((error: unknown) => {
      if (refusalIn(error) === null) throw error;
      options.log.info("a foreign key does not fit its parent yet", { table: child.table, key: name, error });
    });
    options.tables.forget();
  }
}

async function laterKeys({ tables, router }: Options, parents: readonly PlaceName[], end: Position, signal: AbortSignal) {
  const found = [];
  for (const { schema, name, foreignKeys } of tables.definitionsCopiedAfter(end)) {
    for (const key of foreignKeys) {
      const to = router.route(key.referencedSchema ?? schema, key.referencedTable);
      const parent = parents.find((one) => one.schema === to.schema && one.name === to.table);
      if (parent === undefined || !tables.originOf(schema, name).isTargetOurs) continue;
      const child = router.route(schema, name);
      const isSame = ({ columns, referencedTable }: ForeignKeyDefinition) =>
        columns.join() === key.columns.join() && referencedTable.toLowerCase() === parent.name.toLowerCase();
      const there = (await tables.targetDefinition(child.schema, child.table, signal))?.foreignKeys.find(isSame);
      found.push({ child, parent, key, there });
    }
  }
  return found;
}
