/**
 * A foreign key follows its parent to a new name. The target sees no such rename during the copy: it gets the parent a second time, and
 * the keys of finished tables would stay with the old name.
 */

import { type AlterChange, type Connection, type ForeignKeyDefinition } from "@skein/mysql";
import { isCascading } from "../../sync/rows/core/foreign-key-roles.ts";
import { refusalIn } from "../../target/target-errors.ts";
import { type CopyRun, type CopyTable, isMerged } from "../copy-run.ts";
import { presentDefinition } from "../source/read-definitions.ts";
import { logsEveryCascade } from "../source/source.ts";
import { sourceWork } from "../source/source-link.ts";
import { alterConstraints } from "./alter-constraints.ts";
import { readTargetTable } from "./structures.ts";

/** Call when all tables are finished. */
export async function followRenamedParents(run: CopyRun, table: CopyTable, source: Connection, signal: AbortSignal): Promise<void> {
  const copied = table.row.definition?.foreignKeys ?? [];
  if (copied.length === 0) return;
  const present = await presentDefinition(source, table, signal);
  const parentOf = (key: ForeignKeyDefinition) => run.router.route(key.referencedSchema ?? table.schema, key.referencedTable);
  for (const old of copied) {
    const now = present?.definition.foreignKeys.find(({ name }) => name === old.name);
    if (now === undefined) continue;
    const [from, to] = [parentOf(old), parentOf(now)];
    if ((from.schema === to.schema && from.table === to.table) || (await isMerged(run, table, signal))) continue;
    // Unless its cascades are in the binlog, such a table is copied again with its parent.
    if (isCascading([old.onDelete, old.onUpdate]) && !(await sourceWork(() => logsEveryCascade(source, signal), signal))) continue;
    const isOld = ({ columns, referencedTable }: ForeignKeyDefinition) =>
      columns.join() === old.columns.join() && referencedTable.toLowerCase() === from.table.toLowerCase();
    const there = (await readTargetTable(run.target, table.route, signal))?.definition.foreignKeys.find(isOld);
    if (there === undefined) continue;
    const { name, columns, referencedSchema: _schema, referencedTable: _table, referencedColumns: _columns, ...actions } = there;
    const references = { table: { schema: to.schema, name: to.table }, columns: now.referencedColumns, ...actions };
    const alter = (change: AlterChange) => alterConstraints(run.target, table.route, [change], signal);
    // MariaDB cannot drop and add one name in one statement.
    await alter({ kind: "dropForeignKey", name });
    await alter({ kind: "addForeignKey", foreignKey: { name, columns, references } }).catch((error: unknown) => {
      if (refusalIn(error) === null) throw error;
      // The parent's columns have changed too. Replication adds the key again, or reports that it is missing.
      run.world.log.warn("a foreign key could not follow its parent", { task: run.config.name, table: table.table, key: name, error });
    });
  }
}
