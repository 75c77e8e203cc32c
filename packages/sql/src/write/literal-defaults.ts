/** Defaults that are literals. That of a TIMESTAMP is an instant: it is stored in UTC, and written and shown in the session's time zone. */
import { assigner, compile, defaultEvalSettings, formatter, SqlError, type SqlType, timestampType, type Value } from "@skein/expression";
import { type ColumnDefinition, canonicalDefault, parseSqlExpression } from "@skein/mysql";
import type { PlanningContext } from "../context/context.ts";
import { bindExpression } from "../plan/bind-expression.ts";
import { writeErrors } from "./errors.ts";

export const storedTimeZone = "+00:00";

interface WithDefault<Type = Pick<ColumnDefinition["type"], "name" | "decimals">> {
  readonly name: string;
  readonly type: Type;
  readonly defaultSql?: string | undefined;
}

export const isLiteral = (sql: string): boolean => !sql.startsWith("(") && parseSqlExpression(sql).kind === "literal";

/** Undefined for any other default. A zero date that a table was created with stays usable under every `sql_mode`. */
export function literalDefault(
  { name, type, defaultSql }: WithDefault<SqlType>,
  planning: PlanningContext,
  timeZone = storedTimeZone,
): Value | undefined {
  if (defaultSql === undefined || !isLiteral(defaultSql)) return undefined;
  const evaluation = { ...defaultEvalSettings, timeZone, strict: true, noZeroDate: false, noZeroInDate: false, parameters: [], warn() {} };
  const literal = bindExpression(parseSqlExpression(defaultSql), planning, []);
  try {
    return assigner(literal.type, type, name)(compile(literal)([], evaluation), evaluation, 1);
  } catch (error) {
    throw error instanceof SqlError ? writeErrors.invalidDefault(name) : error;
  }
}

/** Also puts a call in parentheses, which the dumps of MariaDB leave out. */
export function withStoredDefault<T extends WithDefault>(column: T, planning: PlanningContext): T {
  if (/^(?!CURRENT_TIMESTAMP)\w+\(/.test(column.defaultSql ?? "")) return { ...column, defaultSql: `(${column.defaultSql})` };
  return moveDefault(column, { from: planning.settings.timeZone, to: storedTimeZone }, planning);
}

export function withShownDefault(column: ColumnDefinition, planning: PlanningContext): ColumnDefinition {
  const { type, defaultSql } = column;
  if (type.name === "float" && defaultSql !== undefined) return { ...column, defaultSql: canonicalDefault(defaultSql, type, "mysql") };
  return moveDefault(column, { from: storedTimeZone, to: planning.settings.timeZone }, planning);
}

function moveDefault<T extends WithDefault>(column: T, zones: Record<"from" | "to", string>, planning: PlanningContext): T {
  if (column.type.name !== "timestamp") return column;
  const type = timestampType(column.type.decimals);
  const instant = literalDefault({ ...column, type }, planning, zones.from) ?? null;
  return instant === null ? column : { ...column, defaultSql: `'${formatter(type)(instant, { timeZone: zones.to })}'` };
}
