import { typeKey } from "../values/column-type.ts";
import { commonType, comparedStringType, comparisonType } from "../values/common-type.ts";
import { conversion } from "../values/convert.ts";
import { operandConversion } from "../values/key-bound.ts";
import { comparator, isNativelyOrdered, presentComparator, sortKey } from "../values/order.ts";
import { bigintType, booleanType, doubleType, hasDate, isExact, isNumeric, isString, type SqlType } from "../values/sql-type.ts";
import type { PresentValue, Value } from "../values/value.ts";
import type { Evaluator, Expression } from "./expression.ts";
import { allOf, anyOf } from "./logic.ts";
import { asDouble, converted, mapped, unrounded } from "./readers.ts";
import {
  argument,
  type FunctionTable,
  type Operand,
  oncePerContext,
  type SqlFunction,
  specialized,
  typeAt,
  typesOf,
  variadic,
} from "./sql-function.ts";

const comparedAs = (operand: Operand, type: SqlType): Evaluator => mapped(operand, operandConversion(operand.type, type));

/** Conflicting collations are reported when the statement is prepared. */
function predicateType(args: readonly Expression[], name: string): SqlType {
  for (const other of args.slice(1)) comparisonType(typeAt(args, 0), other.type, name);
  return booleanType;
}

type Outcomes = readonly [less: number, equal: number, greater: number];

function compareOperands(
  first: Operand,
  second: Operand,
  [less, equal, greater]: Outcomes,
  type = comparisonType(first.type, second.type),
): Evaluator {
  const [left, right] = [comparedAs(first, type), comparedAs(second, type)];
  const compare = presentComparator(type);
  return (row, context) => {
    const a = left(row, context);
    if (a === null) return null;
    const b = right(row, context);
    if (b === null) return null;
    const order = compare(a, b);
    return order < 0 ? less : order > 0 ? greater : equal;
  };
}

function comparison(...outcomes: Outcomes): SqlFunction {
  return { arity: [2, 2], type: predicateType, compile: (args) => compareOperands(argument(args, 0), argument(args, 1), outcomes) };
}

const equals = (a: Operand, b: Operand, type?: SqlType): Evaluator => compareOperands(a, b, [0, 1, 0], type);

/** Evaluates the first argument once for each row, however often `build` uses it: it may be costly, or RAND(). */
function sharingFirst(build: (first: Operand, rest: readonly Operand[], type: SqlType) => Evaluator): SqlFunction["compile"] {
  return (args, resultType) => {
    const { type, isFixed, evaluate } = argument(args, 0);
    let current: Value = null;
    const result = build({ type, isFixed, evaluate: () => current }, args.slice(1), resultType);
    return (row, context) => {
      current = evaluate(row, context);
      return result(row, context);
    };
  };
}

export const listedItemsMax = 4;

/** Two values are equal as `type` if their keys are the same. NULL stays NULL. */
export function equalityKey(operand: Operand, type: SqlType): Evaluator {
  const read = comparedAs({ ...operand, isFixed: false }, type);
  if (isNativelyOrdered(type)) return read;
  const keyOf = sortKey(type);
  return (row, context) => {
    const value = read(row, context);
    return value === null ? null : keyOf(value);
  };
}

function isInList(subject: Operand, items: readonly Operand[]): Evaluator {
  if (items.length <= listedItemsMax) return anyOf(items.map((item) => equals(subject, item)));
  const fixed = Map.groupBy(
    items.filter((item) => item.isFixed),
    (item) => typeKey(comparisonType(subject.type, item.type)),
  );
  const varying = items.filter((item) => !item.isFixed).map((item) => equals(subject, item));
  return anyOf([...fixed.values().map((group) => isInSet(subject, group)), ...varying]);
}

function isInSet(subject: Operand, items: readonly Operand[]): Evaluator {
  const type = comparisonType(subject.type, typeAt(items, 0));
  const read = equalityKey(subject, type);
  const inputs = items.map((item) => equalityKey(item, type));
  const readKeys = oncePerContext((row, context) => new Set(inputs.map((input) => input(row, context))));
  return (row, context) => {
    const value = read(row, context);
    if (value === null) return null;
    const keys = readKeys(row, context);
    return keys.has(value) ? 1 : keys.has(null) ? null : 0;
  };
}

function extreme(direction: 1 | -1): SqlFunction {
  return specialized(
    [2, Infinity],
    (args, name) => commonType(typesOf(args), name),
    (types, type) => {
      // Strings that meet dates are compared as dates.
      const ranked = isString(type) && types.some(hasDate) ? commonType(types.filter(hasDate)) : type;
      const compare = presentComparator(ranked);
      const toResult = conversion(ranked, type);
      const pick = (best: PresentValue, value: PresentValue) => (compare(value, best) * direction > 0 ? value : best);
      return variadic(
        2,
        (operand) => comparedAs(operand, ranked),
        type,
        (values, context) => toResult(values.reduce(pick), context),
      );
    },
  );
}

/** For functions that return one of their arguments: the hidden digits of quotients take part, and stay in the result. */
function keepingDigits(inner: SqlFunction): SqlFunction {
  return {
    ...inner,
    compile(args, type) {
      const precise = args.map(unrounded);
      const wide = type.kind === "decimal" ? commonType(typesOf(precise).filter(isExact)) : type;
      if (wide.scale === type.scale) return inner.compile(isNumeric(type) ? precise : args, type);
      return { type: wide, evaluate: inner.compile(precise, wide) as Evaluator };
    },
  };
}

const nullIf: SqlFunction = {
  arity: [2, 2],
  type: (args, name) => commonType([typeAt(args, 0)], name),
  compile: sharingFirst((subject, others, type) => {
    const isEqual = equals(subject, argument(others, 0));
    const result = converted(subject, type);
    return (row, context) => (isEqual(row, context) === 1 ? null : result(row, context));
  }),
};

function findField(subject: Operand, items: readonly Operand[]): Evaluator {
  const types = typesOf([subject, ...items]).filter(({ kind }) => kind !== "null");
  const type = types.every(isNumeric) ? commonType(types) : types.some(isNumeric) ? doubleType : comparedStringType(types, "field");
  const tests = items.map((item) => equals(subject, item, type));
  return (row, context) => tests.findIndex((test) => test(row, context) === 1) + 1;
}

export const comparisonFunctions: FunctionTable = {
  "=": comparison(0, 1, 0),
  "<>": comparison(1, 0, 1),
  "<": comparison(1, 0, 0),
  "<=": comparison(1, 1, 0),
  ">": comparison(0, 0, 1),
  ">=": comparison(0, 1, 1),
  "<=>": {
    arity: [2, 2],
    type: predicateType,
    compile(args) {
      const type = comparisonType(typeAt(args, 0), typeAt(args, 1));
      const [left, right] = [comparedAs(argument(args, 0), type), comparedAs(argument(args, 1), type)];
      const compare = comparator(type);
      return (row, context) => Number(compare(left(row, context), right(row, context)) === 0);
    },
  },
  between: {
    arity: [3, 3],
    type: predicateType,
    compile: sharingFirst((subject, bounds) =>
      allOf([compareOperands(subject, argument(bounds, 0), [0, 1, 1]), compareOperands(subject, argument(bounds, 1), [1, 1, 0])]),
    ),
  },
  in: { arity: [2, Infinity], type: predicateType, compile: sharingFirst(isInList) },
  nullif: keepingDigits(nullIf),
  strcmp: {
    arity: [2, 2],
    type: bigintType,
    compile: (args) => compareOperands(argument(args, 0), argument(args, 1), [-1, 0, 1], comparedStringType(typesOf(args), "strcmp")),
  },
  greatest: keepingDigits(extreme(1)),
  least: keepingDigits(extreme(-1)),
  field: { arity: [2, Infinity], type: bigintType, compile: sharingFirst(findField) },
  interval: {
    arity: [2, Infinity],
    type: bigintType,
    compile(args) {
      const inputs = args.map(asDouble);
      return (row, context) => {
        const [value = null, ...limits] = inputs.map((input) => input(row, context));
        return value === null ? -1 : [...limits, Infinity].findIndex((limit) => limit !== null && limit > value);
      };
    },
  },
};
