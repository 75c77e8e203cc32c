/**
 * MySQL renames a column of a foreign key only in place, and a column of a table with checks only by copying it. MariaDB does both at
 * once, and each of its JSON columns has a check. So the checks are off during such a rename, and a second step enforces them again.
 */
import type { AlterChange, AlterTable, DdlStatement, TableDefinition } from "@skein/mysql";
import { textLiteral } from "../../../target/core/meta-tables.ts";
import type { DdlHandlerOptions } from "../ddl-options.ts";

type Options = Pick<DdlHandlerOptions, "flavor" | "target" | "tables">;

export interface SuspendedChecks {
  readonly alter: AlterTable;
  /** Call after `alter` has run, perhaps in an earlier run of the task. */
  readonly enforcing: () => Promise<AlterTable>;
}

/** Null if the routed statement can run as it is. */
export async function suspendChecks(options: Options, routed: DdlStatement, signal: AbortSignal): Promise<SuspendedChecks | null> {
  const { flavor, target, tables } = options;
  if (routed.kind !== "alterTable" || flavor !== "mariadb" || target.flavor !== "mysql" || target.isTiDB) return null;
  // Both names, so that a repeat decides alike.
  const columns = routed.changes.flatMap(renamedColumn);
  const { schema = "", name } = routed.table;
  const there = columns.length === 0 ? null : await tables.targetDefinition(schema, name, signal);
  if (there === null || there.checks.length === 0 || !(await isInForeignKey(options, there, columns, signal))) return null;
  const dropped = routed.changes.flatMap((change) => (change.kind === "dropCheck" || change.kind === "dropConstraint" ? change.name : []));
  const kept = there.checks.filter((check) => !dropped.some((one) => one.toLowerCase() === check.name.toLowerCase()));
  const unenforced = (change: AlterChange): AlterChange =>
    change.kind === "addCheck" ? { ...change, check: { ...change.check, enforced: false } } : change;
  return {
    alter: { ...routed, changes: [...routed.changes.map(unenforced), ...enforce(kept, false)] },
    enforcing: async () => {
      const checks = (await tables.presentTargetDefinition(schema, name, signal))?.checks ?? [];
      return { kind: "alterTable", table: routed.table, changes: enforce(checks, true) };
    },
  };
}

function renamedColumn(change: AlterChange): string[] {
  if (change.kind === "renameColumn") return [change.from, change.to];
  return change.kind === "changeColumn" && change.from !== change.column.name ? [change.from, change.column.name] : [];
}

const enforce = (checks: TableDefinition["checks"], enforced: boolean): AlterChange[] =>
  checks.map(({ name }) => ({ kind: "alterCheck", name, enforced }));

/** As a child or as a parent. */
async function isInForeignKey(
  { target }: Options,
  { schema, name }: TableDefinition,
  columns: readonly string[],
  signal: AbortSignal,
): Promise<boolean> {
  const names = columns.map((column) => textLiteral(column.toLowerCase())).join(", ");
  const has = (side: string) =>
    `${side}TABLE_SCHEMA = ${textLiteral(schema)} AND ${side}TABLE_NAME = ${textLiteral(name)} AND LOWER(${side}COLUMN_NAME) IN (${names})`;
  const keys = "information_schema.KEY_COLUMN_USAGE WHERE REFERENCED_TABLE_NAME IS NOT NULL";
  const { rows } = await target.query(`SELECT 1 FROM ${keys} AND (${has("")} OR ${has("REFERENCED_")}) LIMIT 1`, signal);
  return rows.length > 0;
}
