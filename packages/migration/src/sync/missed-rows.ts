/** Reports updates and deletes that found no row in the target. The warning stands until a comparison of the whole table settles it. */
import { quoteTable } from "@skein/mysql";
import { scopeOfTask } from "../compare/core/scope.ts";
import { dmErrors } from "../errors.ts";
import type { TablePlan } from "./core/table-plan.ts";
import { comparedKey, type RowGuardOptions } from "./row-guard.ts";

/** The reporter takes the plans for one table of the target. */
export function missReporter({ config, warnings, altered }: Pick<RowGuardOptions, "config" | "warnings" | "altered">) {
  const scope = scopeOfTask(config);
  return (plans: readonly TablePlan[]): void => {
    const [plan] = plans;
    if (plan === undefined || plans.some(({ sourceSchema, sourceTable }) => scope.isFiltered(sourceSchema, sourceTable))) return;
    const route = scope.route(plan.sourceSchema, plan.sourceTable);
    const name = quoteTable(route.schema, route.table);
    // Each further miss would start the comparison again.
    if (warnings.has(comparedKey(name))) return;
    warnings.raise(comparedKey(name), () => dmErrors.rowsInDoubt([name, "an update or delete did not find its row there"]));
    altered.add([{ schema: plan.sourceSchema, name: plan.sourceTable }], true);
  };
}
