/** SQL expressions as functions of a binlog row, evaluated by `@skein/expression`. */
import { bigintType, column, compile, defaultEvalSettings, type EvalContext, isDeterministic, nullType, SqlError } from "@skein/expression";
import type { Ast, Row, TableDefinition } from "@skein/mysql";
import { bindFilter, isMysqlJson } from "./bind.ts";
import type { LocalTime } from "./local-time.ts";
import { ExpressionError, parseFilter } from "./parse.ts";
import { type ColumnReader, columnReader, type Scalar, scalarsOf } from "./values.ts";

export interface Expression {
  (row: Row): Scalar;
  /** Indexes of the columns that it reads. */
  readonly columns: readonly number[];
}

const presence: ColumnReader = { type: bigintType, read: () => 1 };
const incorrectLiteral = 1525;

/**
 * With `table` null, any column name is taken: for checks before the table is known. `nowMs` is for NOW() and its like, which give the
 * time at which a row is looked at. Throws ExpressionError, as does the result.
 */
export function compileExpression(
  text: string,
  table: TableDefinition | null,
  localTime: LocalTime,
  nowMs: () => number = () => 0,
  isMariadb = false,
): Expression {
  const ast = parseFilter(text);
  const variant = (isPrecise: boolean) => reported(() => compileVariant(ast, table, { localTime, nowMs, isPrecise, isMariadb }));
  const declared = variant(false);
  let precise: Variant | undefined;
  const evaluate = (row: Row) => reported(() => (declared.losesFractions(row) ? (precise ??= variant(true)) : declared).evaluate(row));
  return Object.assign(evaluate, { columns: declared.columns });
}

interface Variant {
  readonly columns: readonly number[];
  evaluate(row: Row): Scalar;
  /** The row has a fraction of a second in a column that is declared without one. */
  losesFractions(row: Row): boolean;
}

function compileVariant(
  ast: Ast.Expression,
  table: TableDefinition | null,
  {
    localTime,
    nowMs,
    isPrecise,
    isMariadb,
  }: { readonly localTime: LocalTime; readonly nowMs: () => number; readonly isPrecise: boolean; readonly isMariadb: boolean },
): Variant {
  const inputs: { readonly index: number; readonly reader: ColumnReader }[] = [];
  const expression = bindFilter(ast, isMariadb, (name, isTestedForNull) => {
    if (table === null) return column(0, nullType);
    const index = table.columns.findIndex((each) => each.name.toLowerCase() === name.toLowerCase());
    const found = table.columns[index];
    if (found === undefined) throw new ExpressionError(`unknown column \`${name}\``);
    const reader = isTestedForNull ? presence : columnReader(found.type, localTime, isPrecise);
    if (reader === null) throw new ExpressionError(`column \`${found.name}\` has a type that supports only IS NULL`);
    return column(inputs.push({ index, reader }) - 1, reader.type);
  });
  const [evaluate, scalarOf] = [compile(expression), scalarsOf(expression.type, isMysqlJson(expression, isMariadb))];
  const readsClock = !isDeterministic(expression);
  const wholeSeconds = inputs.filter(({ reader: { type } }) => (type.kind === "datetime" || type.kind === "time") && type.scale === 0);
  // Zero dates are values like any other, as they are in the source.
  let context: EvalContext = {
    ...defaultEvalSettings,
    timeZone: localTime.timeZone ?? "UTC",
    noZeroDate: false,
    noZeroInDate: false,
    parameters: [],
    warn: () => {},
  };
  return {
    columns: [...new Set(inputs.map(({ index }) => index))],
    losesFractions: (row) => wholeSeconds.some(({ index }) => String(row[index]).includes(".")),
    evaluate(row) {
      const nowMicros = readsClock ? Math.floor(nowMs()) * 1000 : 0;
      if (nowMicros !== context.nowMicros) context = { ...context, nowMicros };
      const values = inputs.map(({ index, reader }) => {
        const value = row[index] ?? null;
        return value === null ? null : reader.read(value, context);
      });
      return scalarOf(evaluate(values, context), context);
    },
  };
}

function reported<T>(run: () => T): T {
  try {
    return run();
  } catch (error) {
    if (!(error instanceof SqlError)) throw error;
    throw new ExpressionError(error.errno === incorrectLiteral ? `a literal is no date or time: ${error.message}` : error.message);
  }
}
