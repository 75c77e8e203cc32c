/**
 * Row filters by SQL expressions: a row whose expression is TRUE is not replicated (NULL is not TRUE). An UPDATE is left out
 * when both of its expressions are TRUE; one that is not written counts as TRUE.
 */

import { anyCase, type Row, type TableDefinition } from "@skein/mysql";
import type { ExpressionFilterRule } from "../../config/subtask-config.ts";
import { dmErrors } from "../../errors.ts";
import { compileExpression, type Expression } from "./compile.ts";
import type { Condition, JudgedRows } from "./judged-rows.ts";
import { localTimeOf } from "./local-time.ts";
import { ExpressionError } from "./parse.ts";
import { truth } from "./values.ts";

export interface RowFilter {
  readonly skipsInserts: boolean;
  readonly skipsUpdates: boolean;
  /** Indexes of the generated columns that it reads. */
  readonly computedColumns: readonly number[];
  /** `before` for update and delete, `after` for insert and update; values in the order of the table's columns. */
  keepRow(kind: "insert" | "update" | "delete", before: Row | null, after: Row | null): boolean;
}

export interface ExpressionFilter {
  readonly isEmpty: boolean;
  hasRulesFor(schema: string, table: string): boolean;
  /** Null when no rule is for the table. `table` is its structure in the source. Throws 20041 for an unknown column. */
  forTable(table: TableDefinition): RowFilter | null;
}

export interface ExpressionFilterOptions {
  readonly caseSensitive: boolean;
  readonly timezone: string;
  readonly nowMs: () => number;
  readonly isMariadb?: boolean;
  readonly judged?: JudgedRows | undefined;
}

/** Throws 20041 for what is wrong in an expression whatever the table is. */
export function createExpressionFilter(rules: readonly ExpressionFilterRule[], options: ExpressionFilterOptions): ExpressionFilter {
  for (const rule of rules) compileRule(rule, null, options);
  const fold = (name: string) => (options.caseSensitive ? name : anyCase(name));
  const byTable = new WeakMap<TableDefinition, RowFilter>();
  const rulesFor = (schema: string, table: string) =>
    rules.filter((rule) => fold(rule.schema) === fold(schema) && fold(rule.table) === fold(table));
  return {
    isEmpty: rules.length === 0,
    hasRulesFor: (schema, table) => rulesFor(schema, table).length > 0,
    forTable: (table) => {
      const known = byTable.get(table);
      if (known !== undefined) return known;
      const own = rulesFor(table.schema, table.name);
      if (own.length === 0) return null;
      const compiled = own.map((rule) => compileRule(rule, table, options));
      const read = compiled.flatMap((rule) => Object.values(rule)).flatMap((expression) => expression?.columns ?? []);
      const filter: RowFilter = {
        skipsInserts: compiled.some(({ insert }) => insert !== null),
        skipsUpdates: compiled.some(({ updateOld, updateNew }) => updateOld !== null || updateNew !== null),
        computedColumns: read.filter((at) => table.columns[at]?.generated !== undefined),
        keepRow: (kind, before, after) => !compiled.some((rule) => isDropped(rule, kind, before ?? [], after ?? [])),
      };
      byTable.set(table, filter);
      return filter;
    },
  };
}

type CompiledRule = Readonly<Record<"insert" | "updateOld" | "updateNew" | "delete", Expression | null>>;

function compileRule(rule: ExpressionFilterRule, table: TableDefinition | null, options: ExpressionFilterOptions): CompiledRule {
  const { timezone, nowMs, isMariadb, judged } = options;
  const compile = (text: string): Expression | null => {
    if (text === "") return null;
    try {
      const expression = compileExpression(text, table, localTimeOf(timezone), nowMs, isMariadb);
      return table === null ? expression : reporting({ rule: rule.name, text, table, columns: expression.columns }, expression, judged);
    } catch (error) {
      if (error instanceof ExpressionError) throw dmErrors.expressionGrammar([rule.name, text, error.message]);
      throw error;
    }
  };
  return {
    insert: compile(rule.insertValueExpr),
    updateOld: compile(rule.updateOldValueExpr),
    updateNew: compile(rule.updateNewValueExpr),
    delete: compile(rule.deleteValueExpr),
  };
}

function reporting(condition: Condition, expression: Expression, judged: JudgedRows | undefined): Expression {
  const evaluate = (row: Row) => {
    try {
      judged?.note(condition, row);
      return expression(row);
    } catch (error) {
      throw error instanceof ExpressionError ? dmErrors.expressionFailed([condition.rule, error.message]) : error;
    }
  };
  return Object.assign(evaluate, { columns: expression.columns });
}

function isDropped(rule: CompiledRule, kind: "insert" | "update" | "delete", before: Row, after: Row): boolean {
  const isTrue = (expression: Expression | null, row: Row) => expression === null || truth(expression(row)) === true;
  switch (kind) {
    case "insert":
      return rule.insert !== null && isTrue(rule.insert, after);
    case "delete":
      return rule.delete !== null && isTrue(rule.delete, before);
    case "update":
      if (rule.updateOld === null && rule.updateNew === null) return false;
      return isTrue(rule.updateOld, before) && isTrue(rule.updateNew, after);
    default:
      return kind satisfies never;
  }
}
