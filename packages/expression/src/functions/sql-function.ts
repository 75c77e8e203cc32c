import type { EvalContext } from "../values/eval-context.ts";
import type { SqlType } from "../values/sql-type.ts";
import type { Value } from "../values/value.ts";
import type { Evaluator, Expression } from "./expression.ts";

/** A compiled expression. */
export interface Operand {
  readonly type: SqlType;
  readonly evaluate: Evaluator;
  /** It has the same value for every row. */
  readonly isFixed: boolean;
  /** The value of a constant. */
  readonly literal?: Value;
  /** A decimal quotient carries more digits into further arithmetic than it shows: `1 / 3 * 3` is 1.0000. */
  readonly unrounded?: Operand;
}

export type TypeRule = SqlType | ((args: readonly Expression[], name: string) => SqlType);

export interface SqlFunction {
  readonly arity: readonly [min: number, max: number];
  /** What the result depends on besides the arguments. With `call` it may differ from one row to the next. */
  readonly varies?: "statement" | "session" | "call";
  readonly type: TypeRule;
  /** An evaluator of the result type, or one with more decimal digits together with its type. */
  compile(args: readonly Operand[], type: SqlType): Evaluator | Pick<Operand, "type" | "evaluate">;
}

export type FunctionTable = Readonly<Record<string, SqlFunction>>;

/** How a function wants one of its arguments. */
export interface Reader<T> {
  (operand: Operand, resultType: SqlType): Evaluator<T | null>;
  readonly isOptional?: true;
}

export const optional = <T>(reader: Reader<T>): Reader<T | undefined> =>
  Object.assign((operand: Operand, type: SqlType) => reader(operand, type), { isOptional: true as const });

/** The number of arguments was checked when the call was built. */
export const argument = <T>(args: readonly T[], index: number): T => args[index] as T;
export const typeAt = (args: readonly { readonly type: SqlType }[], index: number): SqlType => argument(args, index).type;
export const typesOf = (args: readonly { readonly type: SqlType }[]): SqlType[] => args.map((arg) => arg.type);

type Body<Args> = (args: Args, context: EvalContext, type: SqlType) => Value;

/** A function that is NULL if any argument is. */
export function scalar<Args extends unknown[]>(
  readers: { [Index in keyof Args]: Reader<Args[Index]> },
  type: TypeRule,
  body: Body<Args>,
): SqlFunction {
  return {
    arity: [readers.filter((reader) => !reader.isOptional).length, readers.length],
    type,
    compile: (args, resultType) =>
      applying(
        args.map((arg, at) => argument(readers, at)(arg, resultType)),
        resultType,
        body,
      ),
  };
}

/** Like `scalar`, for any number of arguments of one kind. */
export function variadic<T>(countMin: number, reader: Reader<T>, type: TypeRule, body: Body<T[]>): SqlFunction {
  return {
    arity: [countMin, Infinity],
    type,
    compile: (args, resultType) =>
      applying(
        args.map((arg) => reader(arg, resultType)),
        resultType,
        body,
      ),
  };
}

/** A function whose implementation is chosen once the types of its arguments are known. */
export function specialized(
  arity: SqlFunction["arity"],
  type: TypeRule,
  choose: (types: readonly SqlType[], type: SqlType) => SqlFunction,
): SqlFunction {
  return { arity, type, compile: (args, resultType) => choose(typesOf(args), resultType).compile(args, resultType) };
}

function applying<Args>(inputs: readonly Evaluator<unknown>[], type: SqlType, body: Body<Args>): Evaluator {
  return (row, context) => {
    const values: unknown[] = [];
    for (const input of inputs) {
      const value = input(row, context);
      if (value === null) return null;
      values.push(value);
    }
    return body(values as Args, context, type);
  };
}

/** For work that does not depend on the row. Compiled expressions are shared, so the result is kept with the context. */
export function oncePerContext<T>(evaluate: Evaluator<T>): Evaluator<T> {
  const results = new WeakMap<EvalContext, T>();
  return (row, context) => {
    const known = results.get(context);
    if (known !== undefined) return known;
    const result = evaluate(row, context);
    results.set(context, result);
    return result;
  };
}

/** Like `scalar`, with any number of further arguments after the fixed ones. */
export function withRest<Args extends unknown[], Rest>(
  readers: { [Index in keyof Args]: Reader<Args[Index]> },
  readRest: Reader<Rest>,
  type: TypeRule,
  body: Body<[...Args, ...Rest[]]>,
): SqlFunction {
  return {
    arity: [readers.length + 1, Infinity],
    type,
    compile: (args, resultType) =>
      applying(
        args.map((arg, at) => (readers[at] ?? readRest)(arg, resultType)),
        resultType,
        body,
      ),
  };
}
