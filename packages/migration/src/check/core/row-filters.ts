/** Row filters are compiled for a table only when its first change arrives, which may be days after the start. */
import { quoteTable, type TableDefinition } from "@skein/mysql";
import type { ExpressionFilterRule, SubtaskConfig } from "../../config/subtask-config.ts";
import { dmErrors } from "../../errors.ts";
import { createExpressionFilter } from "../../expression/core/expression-filter.ts";
import type { CheckProblem } from "./report.ts";

export function rowFilterProblems({ expressionFilters, caseSensitive }: SubtaskConfig, tables: readonly TableDefinition[]): CheckProblem[] {
  return expressionFilters.flatMap((rule): CheckProblem[] => {
    const fit = fitOf(rule, tables, caseSensitive);
    if (fit === "fits") return [];
    if (fit !== "noTable") return [{ severity: "fail", short_error: fit.problem }];
    const table = quoteTable(rule.schema, rule.table);
    return [
      { severity: "warn", short_error: `expression filter ${rule.name}: the task has no table ${table}; wildcards do not apply here` },
    ];
  });
}

export function fitOf(
  rule: ExpressionFilterRule,
  tables: readonly TableDefinition[],
  caseSensitive: boolean,
): "fits" | "noTable" | { readonly problem: string } {
  try {
    const filter = createExpressionFilter([rule], { caseSensitive, timezone: "", nowMs: () => 0 });
    return tables.some((table) => filter.forTable(table) !== null) ? "fits" : "noTable";
  } catch (error) {
    if (dmErrors.expressionGrammar.is(error)) return { problem: error.message };
    throw error;
  }
}
