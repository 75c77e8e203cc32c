import { valueErrors } from "../errors.ts";
import { notSupported } from "../sql-error.ts";
import { numericType } from "../values/common-type.ts";
import { complain, type EvalContext } from "../values/eval-context.ts";
import { absolute, add, divide, multiply, negate, rangeOf, remainder, rescale, subtract, toInteger } from "../values/exact.ts";
import {
  bigintType,
  decimalDigitsMax,
  decimalScaleMax,
  decimalType,
  doubleType,
  isExact,
  type SqlType,
  unsignedType,
} from "../values/sql-type.ts";
import type { Integer, Value } from "../values/value.ts";
import type { Evaluator, Expression } from "./expression.ts";
import { asBits, asDouble, converted, mapped, unrounded } from "./readers.ts";
import { argument, type FunctionTable, type Operand, type SqlFunction, scalar, typeAt } from "./sql-function.ts";

/** The digits that a division adds; MySQL's default `div_precision_increment`. */
export const divisionDigits = 4;
const unroundedScaleMax = 72;

interface Operator {
  readonly name: string;
  /** The result type for integers and decimals. */
  exactType(a: SqlType, b: SqlType): SqlType;
  /** From the operands' scales: those at which they are read, and the result's. */
  scales(a: number, b: number): readonly [left: number, right: number, result: number];
  readonly exact: (a: Integer, b: Integer) => Integer;
  readonly double: (a: number, b: number) => number;
  readonly divides?: true;
}

const wholeDigits = (type: SqlType): number => type.length - type.scale;
const wideDecimal = (scale: number): SqlType => decimalType(decimalDigitsMax, scale);

function decimalOf(whole: number, scale: number): SqlType {
  const shown = Math.min(scale, decimalScaleMax);
  return decimalType(whole + shown, shown);
}

function integerOr(a: SqlType, b: SqlType, decimal: SqlType): SqlType {
  if (a.kind !== "integer" || b.kind !== "integer") return decimal;
  return a.unsigned || b.unsigned ? unsignedType : bigintType;
}

const sumType = (a: SqlType, b: SqlType) =>
  integerOr(a, b, decimalOf(Math.max(wholeDigits(a), wholeDigits(b)) + 1, Math.max(a.scale, b.scale)));
const aligned: Operator["scales"] = (a, b) => [Math.max(a, b), Math.max(a, b), Math.max(a, b)];

/** MySQL computes quotients in groups of nine digits, which shows in the results of further arithmetic. */
export function quotientScale(a: number, b: number): number {
  const grouped = (digits: number) => Math.ceil(digits / 9) * 9;
  return Math.min(Math.max(grouped(a) + grouped(b), grouped(a + b + divisionDigits)), unroundedScaleMax);
}

export function finite(value: number, operation: string): number {
  if (!Number.isFinite(value)) throw valueErrors.overflow("DOUBLE", operation);
  return value;
}

/** Checks an exact result against the widest type of its kind. `scale` is that of the values given. */
export function overflowCheck(type: SqlType, operation: string, scale = type.scale): (value: Integer) => Integer {
  const { min, max } = rangeOf(type.kind === "decimal" ? { ...type, length: decimalDigitsMax + scale } : type);
  const name = type.kind === "decimal" ? "DECIMAL" : type.unsigned ? "BIGINT UNSIGNED" : "BIGINT";
  const { unsigned } = type;
  return (value) => {
    if (typeof value === "number" ? unsigned && value < 0 : value < min || value > max) throw valueErrors.overflow(name, operation);
    return value;
  };
}

const dividedByZero = (context: EvalContext): null =>
  context.errorForDivisionByZero ? complain(context, valueErrors.divisionByZero()) : null;

function combine<T extends Integer>(
  left: Evaluator<T | null>,
  right: Evaluator<T | null>,
  divides: boolean,
  apply: (a: T, b: T) => Value,
): Evaluator {
  return (row, context) => {
    const a = left(row, context);
    if (a === null) return null;
    const b = right(row, context);
    if (b === null) return null;
    return divides && b === 0 ? dividedByZero(context) : apply(a, b);
  };
}

const scaleOf = (operand: Operand): number => numericType(operand.type).scale;

function arithmetic(operator: Operator): SqlFunction {
  const { name, exact, double, divides = false } = operator;
  return {
    arity: [2, 2],
    type(args) {
      const [a, b] = [numericType(typeAt(args, 0)), numericType(typeAt(args, 1))];
      if (name === "DIV" || (isExact(a) && isExact(b))) return operator.exactType(a, b);
      return { ...doubleType, scale: Math.min(Math.max(a.scale, b.scale) + (name === "/" ? divisionDigits : 0), doubleType.scale) };
    },
    compile(args, type) {
      const [left, right] = [unrounded(argument(args, 0)), unrounded(argument(args, 1))];
      if (type.kind === "double") return combine(asDouble(left), asDouble(right), divides, (a, b) => finite(double(a, b), name));
      const [leftScale, rightScale, fullScale] = operator.scales(scaleOf(left), scaleOf(right));
      const scale = Math.min(fullScale, unroundedScaleMax);
      const check = overflowCheck(type, name, scale);
      const apply = (a: Integer, b: Integer) => check(rescale(exact(a, b), fullScale, scale));
      const evaluate = combine(
        converted<Integer>(left, wideDecimal(leftScale)),
        converted<Integer>(right, wideDecimal(rightScale)),
        divides,
        apply,
      );
      return scale === type.scale ? evaluate : { type: wideDecimal(scale), evaluate };
    },
  };
}

function unary(
  name: string,
  type: (arg: Expression) => SqlType,
  exact: (value: Integer) => Integer,
  double: (value: number) => number,
): SqlFunction {
  return {
    arity: [1, 1],
    type: (args) => type(argument(args, 0)),
    compile(args, resultType) {
      const operand = unrounded(argument(args, 0));
      const inputType = numericType(operand.type);
      const input = { ...operand, evaluate: converted(operand, inputType) };
      if (resultType.kind === "double") return mapped(input, (value) => double(value as number));
      const check = overflowCheck(resultType, name, inputType.scale);
      const evaluate = mapped(input, (value) => check(exact(value as Integer)));
      return inputType.scale === resultType.scale ? evaluate : { type: inputType, evaluate };
    },
  };
}

function negatedType(arg: Expression): SqlType {
  const type = numericType(arg.type);
  if (type.kind !== "integer") return type;
  // The smallest BIGINT is written as the negation of an unsigned literal; beyond it a literal becomes a decimal.
  const mayOverflow =
    arg.kind === "constant"
      ? typeof arg.value === "bigint" && (arg.value > 2 ** 63 || arg.value <= -(2 ** 63))
      : arg.kind === "parameter" && type.unsigned;
  return mayOverflow ? decimalType(unsignedType.length, 0) : bigintType;
}

/** MySQL would combine binary strings byte by byte; treating them as numbers would be silently wrong. */
export function bitwiseType(args: readonly Expression[], name: string): SqlType {
  const operands = name === "<<" || name === ">>" ? args.slice(0, 1) : args;
  const areBinary = operands.every(({ type }) => type.kind === "string" && type.collation === "binary");
  if (areBinary && operands.some(({ type }) => type.origin !== "bits")) throw notSupported("bit operations on binary strings");
  return unsignedType;
}

function bitwise(apply: (a: bigint, b: bigint) => bigint): SqlFunction {
  return scalar([asBits, asBits], bitwiseType, ([a, b]) => toInteger(BigInt.asUintN(64, apply(BigInt(a), BigInt(b)))));
}

const division = {
  exact: (a: Integer, b: Integer) => divide(a, b, "truncate"),
  double: (a: number, b: number) => a / b,
  divides: true,
} as const;

export const arithmeticFunctions: FunctionTable = {
  "+": arithmetic({ name: "+", exactType: sumType, scales: aligned, exact: add, double: (a, b) => a + b }),
  "-": arithmetic({ name: "-", exactType: sumType, scales: aligned, exact: subtract, double: (a, b) => a - b }),
  "*": arithmetic({
    name: "*",
    exactType: (a, b) => integerOr(a, b, decimalOf(wholeDigits(a) + wholeDigits(b), a.scale + b.scale)),
    scales: (a, b) => [a, b, a + b],
    exact: multiply,
    double: (a, b) => a * b,
  }),
  "/": arithmetic({
    ...division,
    name: "/",
    exactType: (a, b) => decimalOf(wholeDigits(a) + b.scale, a.scale + divisionDigits),
    scales: (a, b) => [quotientScale(a, b) + b, b, quotientScale(a, b)],
  }),
  div: arithmetic({
    ...division,
    name: "DIV",
    exactType: (a, b) => (a.unsigned || b.unsigned ? unsignedType : bigintType),
    scales: (a, b) => [Math.max(a, b), Math.max(a, b), 0],
  }),
  "%": arithmetic({
    name: "%",
    exactType: (a, b) => sumType(a, { ...b, unsigned: false }),
    scales: aligned,
    exact: remainder,
    double: (a, b) => a % b,
    divides: true,
  }),
  neg: unary("-", negatedType, negate, (value) => -value),
  abs: unary("abs", (arg) => numericType(arg.type), absolute, Math.abs),
  "&": bitwise((a, b) => a & b),
  "|": bitwise((a, b) => a | b),
  "^": bitwise((a, b) => a ^ b),
  "<<": bitwise((a, b) => (b < 64n ? a << b : 0n)),
  ">>": bitwise((a, b) => (b < 64n ? a >> b : 0n)),
  "~": scalar([asBits], bitwiseType, ([bits]) => toInteger(BigInt.asUintN(64, ~BigInt(bits)))),
  bit_count: scalar(
    [asBits],
    (args, name) => ({ ...bitwiseType(args, name), unsigned: false }),
    ([bits]) => bits.toString(2).replaceAll("0", "").length,
  ),
};
