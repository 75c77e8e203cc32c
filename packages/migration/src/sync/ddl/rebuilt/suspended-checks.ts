/**
 * MySQL renames a column of a foreign key only in place, and a column of a table with checks only by copying it. MariaDB does both at
 * once, and each of its JSON columns has a check. So the checks are off during such a rename, and a second step enforces them again.
 */
import { type AlterChange, type AlterTable, type DdlStatement, sameName } from "@skein/mysql";
import { mentions } from "../../../check/core/dependencies.ts";
import { columnRenames } from "../core/renames-first.ts";
import type { DdlHandlerOptions } from "../ddl-options.ts";
import type { DdlSteps } from "../ddl-steps.ts";
import { renamesKeyColumn } from "./renamed-keys.ts";

type Options = Pick<DdlHandlerOptions, "flavor" | "target" | "tables"> & { readonly steps: DdlSteps };

export interface SuspendedChecks {
  readonly alter: AlterTable;
  /** Call after `alter` has run, perhaps in an earlier run of the task. */
  readonly enforcing: () => Promise<AlterTable>;
}

/** Null if the routed statement can run as it is. */
export async function suspendChecks(options: Options, routed: DdlStatement, signal: AbortSignal): Promise<SuspendedChecks | null> {
  const { flavor, target, tables, steps } = options;
  if (routed.kind !== "alterTable" || flavor !== "mariadb" || target.flavor !== "mysql" || target.isTiDB) return null;
  const { schema = "", name } = routed.table;
  const there = columnRenames(routed).length === 0 ? null : await tables.targetDefinition(schema, name, signal);
  if (there === null || there.checks.length === 0 || !(await renamesKeyColumn(target, there, routed, signal))) return null;
  const dropped = routed.changes.flatMap((change) => (change.kind === "dropCheck" || change.kind === "dropConstraint" ? change.name : []));
  const droppedColumns = routed.changes.flatMap((change) => (change.kind === "dropColumn" ? change.name : []));
  const kept = there.checks.filter(
    (check) => !dropped.some((one) => sameName(one, check.name)) && !droppedColumns.some((column) => mentions(check.expression, column)),
  );
  const unenforced = (change: AlterChange): AlterChange =>
    change.kind === "addCheck" ? { ...change, check: { ...change.check, enforced: false } } : change;
  // Those that an operator has turned off stay off. After an interruption they cannot be told from the suspended ones.
  const turnedOff = steps.isRepeat ? [] : there.checks.filter(({ enforced }) => !enforced).map(({ name }) => name);
  return {
    alter: { ...routed, changes: [...routed.changes.map(unenforced), ...kept.map(({ name }) => enforce(name, false))] },
    enforcing: async () => {
      const checks = (await tables.presentTargetDefinition(schema, name, signal))?.checks ?? [];
      return { kind: "alterTable", table: routed.table, changes: checks.map(({ name }) => enforce(name, !turnedOff.includes(name))) };
    },
  };
}

const enforce = (name: string, enforced: boolean): AlterChange => ({ kind: "alterCheck", name, enforced });
