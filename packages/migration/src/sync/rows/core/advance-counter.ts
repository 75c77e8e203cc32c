/** Advances a table's AUTO_INCREMENT counter inside a transaction, where ALTER TABLE would commit. */
import type { ByteString, Row } from "@skein/mysql";
import { serialStatements } from "./serial-statements.ts";
import { passingStatements, StatementGroups, type StatementLimits } from "./statement-groups.ts";
import type { TablePlan } from "./table-plan.ts";

/** Writes the row and removes it again, leaving all other rows as they were. */
export function advanceCounter(plan: TablePlan, row: Row, limits: StatementLimits): ByteString[] {
  if ((plan.key !== null || plan.uniques.length > 0) && plan.hasSavepoints && !plan.plainInserts) {
    // Another row may hold one of its unique values by now, or another shard's its key. The rollback restores
    // that row, but not the counter.
    const replace = new StatementGroups(limits);
    replace.add("replace", plan, row);
    return ["SAVEPOINT counter", ...replace.statements(), "ROLLBACK TO SAVEPOINT counter"];
  }
  if (plan.key !== null) return passingStatements(plan, row);
  if (plan.uniques.length > 0) return [];
  const insert = { plan, before: null, after: row, isSafe: false };
  return serialStatements([insert, { ...insert, before: row, after: null }], limits, false);
}
