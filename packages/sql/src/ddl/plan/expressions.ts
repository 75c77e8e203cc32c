/** The expressions in a table's definition: defaults, generated columns and checks. */

import { assigner, compile, type Expression, isDeterministic, SqlError, someNode, type Value, zeroValue } from "@skein/expression";
import type { Ast } from "@skein/mysql";
import { parseSqlExpression } from "@skein/mysql";
import type { Column, Table } from "../../catalog/table.ts";
import { findColumn } from "../../catalog/table.ts";
import type { PlanningContext, SessionContext } from "../../context/context.ts";
import { bindExpression } from "../../plan/bind-expression.ts";
import { writeErrors } from "../../write/errors.ts";
import { isLiteral, storedTimeZone } from "../../write/literal-defaults.ts";
import { ddlErrors } from "../errors.ts";

/** A stored expression must mean the same in every session. */
export function withoutVariables(context: PlanningContext): PlanningContext {
  const variable = () => {
    throw ddlErrors.variableInDefinition();
  };
  return { ...context, variable, parameterTypes: [] };
}

export const hasDefaultExpression = (column: Pick<Column, "defaultSql">): boolean => column.defaultSql?.startsWith("(") ?? false;

export function columnsUsedBy(sql: string, table: Table, context: PlanningContext): Column[] {
  const expression = bind(sql, table, context);
  return table.columns.filter(({ offset }) => someNode(expression, (node) => node.kind === "column" && node.index === offset));
}

export function checkExpressions(table: Table, context: SessionContext): void {
  for (const column of table.columns) {
    if (column.generated !== undefined) checkGenerated(column, column.generated.expression, table, context);
    if (column.defaultSql !== undefined) checkDefault(column, column.defaultSql, table, context);
    if (column.onUpdateSql !== undefined && !isCurrentTimeOf(column, column.onUpdateSql)) throw ddlErrors.invalidOnUpdate(column.name);
  }
  for (const { name, expression } of table.checks) {
    const resolve = (node: Ast.Expression) => {
      if (node.kind === "column" && findColumn(table, node.name) === undefined) throw ddlErrors.checkColumnMissing(name, node.name);
      return undefined;
    };
    const condition = bindExpression(parseSqlExpression(expression), withoutVariables(context), [table], { resolve });
    if (!isDeterministic(condition)) throw ddlErrors.checkFunction(name);
    if (columnsUsedBy(expression, table, context).some((column) => column.autoIncrement)) throw ddlErrors.checkOnAuto(name);
  }
}

/** What a new column holds in existing rows, unless it is computed for each row. */
export function initialValue(column: Column, table: Table, context: SessionContext): Value {
  if (column.defaultSql === undefined || hasDefaultExpression(column)) return column.nullable ? null : zeroValue(column.type);
  const { isStrict } = context.settings;
  const { noZeroDate, noZeroInDate } = context.evaluation;
  const evaluation = {
    ...context.evaluation,
    ...(column.type.kind === "timestamp" && { timeZone: storedTimeZone }),
    strict: true,
    noZeroDate: noZeroDate && isStrict,
    noZeroInDate: noZeroInDate && isStrict,
    warn() {},
  };
  try {
    const expression = bind(column.defaultSql, { ...table, columns: [] }, context);
    const value = assigner(expression.type, column.type, column.name)(compile(expression)([], evaluation), evaluation, 1);
    if (value !== null || column.nullable) return value;
  } catch (error) {
    if (!(error instanceof SqlError)) throw error;
  }
  throw writeErrors.invalidDefault(column.name);
}

function bind(sql: string, table: Table, context: PlanningContext): Expression {
  return bindExpression(parseSqlExpression(sql), withoutVariables(context), [table]);
}

function checkGenerated(column: Column, sql: string, table: Table, context: PlanningContext): void {
  if (!isDeterministic(bind(sql, table, context))) throw ddlErrors.generatedFunction(column.name);
  for (const used of columnsUsedBy(sql, table, context)) {
    if (used.autoIncrement) throw ddlErrors.generatedFromAuto(column.name);
    if (used.generated !== undefined && used.offset >= column.offset) throw ddlErrors.generatedOrder(column.name);
  }
}

function checkDefault(column: Column, sql: string, table: Table, context: SessionContext): void {
  if (hasDefaultExpression(column)) {
    const isComputedLater = (used: Column) =>
      used.autoIncrement || used.generated || (hasDefaultExpression(used) && used.offset >= column.offset);
    if (columnsUsedBy(sql, table, context).some(isComputedLater)) throw ddlErrors.defaultOrder(column.name);
  } else if (isCurrentTimeOf(column, sql) || isLiteral(sql)) initialValue(column, table, context);
  else throw writeErrors.invalidDefault(column.name);
}

function isCurrentTimeOf({ type }: Column, sql: string): boolean {
  const found = /^CURRENT_TIMESTAMP(?:\((\d)\))?$/.exec(sql);
  return found !== null && (type.kind === "datetime" || type.kind === "timestamp") && Number(found[1] ?? 0) === type.scale;
}
