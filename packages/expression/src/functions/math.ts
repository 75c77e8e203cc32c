import { valueErrors } from "../errors.ts";
import { numericType } from "../values/common-type.ts";
import { complain } from "../values/eval-context.ts";
import { formatExact, type Rounding, rescale } from "../values/exact.ts";
import { parseExact, roundHalfEven } from "../values/number-text.ts";
import {
  bigintType,
  decimalDigitsMax,
  decimalScaleMax,
  decimalType,
  doubleType,
  isExact,
  isTemporal,
  type SqlType,
} from "../values/sql-type.ts";
import type { Integer } from "../values/value.ts";
import { finite, overflowCheck } from "./arithmetic.ts";
import type { Expression } from "./expression.ts";
import { asCount, asDouble, converted, unrounded } from "./readers.ts";
import { generatedText, literalCount } from "./result-types.ts";
import { argument, type FunctionTable, type Operand, optional, type SqlFunction, scalar, specialized, typeAt } from "./sql-function.ts";

const doubleRounding: Record<Rounding, (value: number) => number> = {
  nearest: roundHalfEven,
  truncate: Math.trunc,
  floor: Math.floor,
  ceiling: Math.ceil,
};

function roundDouble(value: number, digits: number, rounding: Rounding): number {
  const round = doubleRounding[rounding];
  const unit = Number(`1e${Math.abs(digits)}`);
  if (digits < 0) return Number.isFinite(unit) ? finite(round(value / unit) * unit, "round") : 0;
  return Number.isFinite(value * unit) ? round(value * unit) / unit : value;
}

function roundedType(args: readonly Expression[], name: string): SqlType {
  const type = numericType(typeAt(args, 0));
  if (!isExact(type) || isTemporal(typeAt(args, 0))) return doubleType;
  if (type.kind === "integer") return type;
  const whole = type.length - type.scale + 1;
  if ((name === "floor" || name === "ceil") && whole < bigintType.length) return bigintType;
  const scale = args.length === 1 ? 0 : Math.min(literalCount(args[1]) ?? type.scale, type.scale);
  return decimalType(whole + scale, scale);
}

/** An integer or a decimal with all the digits that it carries. */
function asExact(operand: Operand) {
  const precise = unrounded(operand);
  const type = numericType(precise.type);
  const input = converted<Integer>(precise, type);
  return (...inputs: Parameters<typeof input>) => {
    const units = input(...inputs);
    return units === null ? null : { units, scale: type.scale };
  };
}

function rounding(mode: Rounding, arity: SqlFunction["arity"]): SqlFunction {
  return specialized(arity, roundedType, (_types, type) => {
    if (type.kind === "double")
      return scalar([asDouble, optional(asCount)], type, ([value, digits = 0]) => roundDouble(value, digits, mode));
    const check = overflowCheck(type, "round");
    return scalar([asExact, optional(asCount)], type, ([{ units, scale }, digits = 0]) => {
      const kept = Math.max(Math.min(digits, type.scale), -decimalDigitsMax - 1);
      return check(rescale(rescale(units, scale, kept, mode), kept, type.scale));
    });
  });
}

function withThousands(unitsAt: (scale: number) => Integer, digits: number): string {
  const scale = Math.max(0, Math.min(digits, decimalScaleMax));
  return formatExact(unitsAt(scale), scale).replace(/\d+/, (whole) => whole.replace(/\B(?=(\d{3})+$)/g, ","));
}

/** An argument outside the function's domain gives NULL. */
function ofDouble(name: string, apply: (value: number) => number): SqlFunction {
  return scalar([asDouble], doubleType, ([value]) => {
    const result = apply(value);
    return Number.isNaN(result) ? null : finite(result, name);
  });
}

function logarithm(apply: (value: number) => number): SqlFunction {
  return scalar([asDouble], doubleType, ([value], context) =>
    value > 0 ? apply(value) : complain(context, valueErrors.invalidLogarithm()),
  );
}

const nativeNames = ["sqrt", "exp", "sin", "cos", "tan", "asin", "acos"] as const;

export const mathFunctions: FunctionTable = {
  ...Object.fromEntries(nativeNames.map((name) => [name, ofDouble(name, Math[name])])),
  round: rounding("nearest", [1, 2]),
  truncate: rounding("truncate", [2, 2]),
  floor: rounding("floor", [1, 1]),
  ceil: rounding("ceiling", [1, 1]),
  sign: scalar([asDouble], bigintType, ([value]) => Math.sign(value) + 0),
  pi: scalar([], { ...doubleType, length: 8, scale: 6 }, () => Math.PI),
  pow: scalar([asDouble, asDouble], doubleType, ([base, exponent]) => finite(base ** exponent, "pow")),
  atan: scalar([asDouble, optional(asDouble)], doubleType, ([y, x = 1]) => Math.atan2(y, x)),
  cot: ofDouble("cot", (angle) => 1 / Math.tan(angle)),
  degrees: ofDouble("degrees", (angle) => angle * (180 / Math.PI)),
  radians: ofDouble("radians", (angle) => angle * (Math.PI / 180)),
  ln: logarithm(Math.log),
  log2: logarithm(Math.log2),
  log10: logarithm(Math.log10),
  log: scalar([asDouble, optional(asDouble)], doubleType, ([first, second], context) => {
    const [base, value] = second === undefined ? [Math.E, first] : [first, second];
    return base > 0 && base !== 1 && value > 0 ? Math.log(value) / Math.log(base) : complain(context, valueErrors.invalidLogarithm());
  }),
  format: specialized([2, 2], generatedText(444), (types, type) =>
    isExact(argument(types, 0))
      ? scalar([asExact, asCount], type, ([exact, digits]) => withThousands((scale) => rescale(exact.units, exact.scale, scale), digits))
      : scalar([asDouble, asCount], type, ([value, digits]) =>
          withThousands((scale) => parseExact(`${roundDouble(value, scale, "nearest")}`, scale), digits),
        ),
  ),
};
