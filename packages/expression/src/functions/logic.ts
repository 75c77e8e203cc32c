/** Three-valued logic, and functions that evaluate only some of their arguments. */
import { commonType } from "../values/common-type.ts";
import { booleanType, type SqlType } from "../values/sql-type.ts";
import type { Value } from "../values/value.ts";
import type { Evaluator } from "./expression.ts";
import { asTruth, converted, unrounded } from "./readers.ts";
import { argument, type FunctionTable, type Operand, type SqlFunction, typesOf, variadic } from "./sql-function.ts";

export const isTrue = (truth: Value): boolean => truth !== null && truth !== 0;

/** The first operand whose truth is `deciding` ends the evaluation. */
function connective(inputs: readonly Evaluator[], deciding: 0 | 1): Evaluator {
  return (row, context) => {
    let result: Value = 1 - deciding;
    for (const input of inputs) {
      const truth = input(row, context);
      if (truth === null) result = null;
      else if (Number(truth !== 0) === deciding) return deciding;
    }
    return result;
  };
}

export const allOf = (inputs: readonly Evaluator[]): Evaluator => connective(inputs, 0);
export const anyOf = (inputs: readonly Evaluator[]): Evaluator => connective(inputs, 1);

function truthTest(read: (operand: Operand) => Evaluator, test: (value: Value) => Value): SqlFunction {
  return {
    arity: [1, 1],
    type: booleanType,
    compile(args) {
      const input = read(argument(args, 0));
      return (row, context) => test(input(row, context));
    },
  };
}

/** Converts the possible results to one type, keeping the hidden digits of quotients. */
function choosing(
  results: readonly Operand[],
  type: SqlType,
  choose: (results: readonly Evaluator[]) => Evaluator,
): ReturnType<SqlFunction["compile"]> {
  if (type.kind !== "decimal" || results.every((result) => result.unrounded === undefined))
    return choose(results.map((result) => converted(result, type)));
  const precise = results.map(unrounded);
  const wide = commonType(typesOf(precise));
  return { type: wide, evaluate: choose(precise.map((result) => converted(result, wide))) };
}

const isResult = (_: unknown, at: number, args: readonly unknown[]): boolean => at % 2 === 1 || at === args.length - 1;

/** The arguments are conditions and results in turn, then the result of ELSE if there is one. */
const searchedCase: SqlFunction = {
  arity: [2, Infinity],
  type: (args, name) => commonType(typesOf(args.filter(isResult)), name),
  compile(args, type) {
    const conditions = args.filter((arg, at) => !isResult(arg, at, args)).map(asTruth);
    return choosing(args.filter(isResult), type, (results) => (row, context) => {
      let at = 0;
      while (at < conditions.length && !isTrue(argument(conditions, at)(row, context))) at++;
      return results[at]?.(row, context) ?? null;
    });
  },
};

const coalesce: SqlFunction = {
  arity: [1, Infinity],
  type: (args, name) => commonType(typesOf(args), name),
  compile: (args, type) =>
    choosing(args, type, (results) => (row, context) => {
      for (const result of results) {
        const value = result(row, context);
        if (value !== null) return value;
      }
      return null;
    }),
};

export const logicFunctions: FunctionTable = {
  and: { arity: [1, Infinity], type: booleanType, compile: (args) => allOf(args.map(asTruth)) },
  or: { arity: [1, Infinity], type: booleanType, compile: (args) => anyOf(args.map(asTruth)) },
  xor: variadic(2, asTruth, booleanType, (truths) => truths.filter(isTrue).length % 2),
  not: truthTest(asTruth, (truth) => (truth === null ? null : Number(truth === 0))),
  istrue: truthTest(asTruth, (truth) => Number(isTrue(truth))),
  isfalse: truthTest(asTruth, (truth) => Number(truth === 0)),
  isnull: truthTest(
    (operand) => operand.evaluate,
    (value) => Number(value === null),
  ),
  case: searchedCase,
  if: { ...searchedCase, arity: [3, 3] },
  coalesce,
  ifnull: { ...coalesce, arity: [2, 2] },
};
