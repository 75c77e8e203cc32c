/** Exact arithmetic on integers and scaled decimals. It stays in plain numbers while the result is safe. */
import type { SqlType } from "./sql-type.ts";
import type { Integer } from "./value.ts";

export type Rounding = "nearest" | "truncate" | "floor" | "ceiling";
export interface Range {
  readonly min: Integer;
  readonly max: Integer;
}

export function toInteger(value: bigint): Integer {
  const number = Number(value);
  return Number.isSafeInteger(number) ? number : value;
}

/** For a double without a fraction. Adding zero turns -0 into 0. */
export const integerOfDouble = (value: number): Integer => (Number.isSafeInteger(value) ? value + 0 : BigInt(value));

export const parseInteger = (digits: string): Integer => (digits.length < 16 ? Number(digits) + 0 : toInteger(BigInt(digits)));

const powers: Integer[] = [];
export const powerOfTen = (exponent: number): Integer => (powers[exponent] ??= toInteger(10n ** BigInt(exponent)));

export const negate = (value: Integer): Integer => (value === 0 ? 0 : -value);
export const absolute = (value: Integer): Integer => (value < 0 ? -value : value);

export function add(a: Integer, b: Integer): Integer {
  if (typeof a === "number" && typeof b === "number" && Number.isSafeInteger(a + b)) return a + b;
  return toInteger(BigInt(a) + BigInt(b));
}

export const subtract = (a: Integer, b: Integer): Integer => add(a, negate(b));

export function multiply(a: Integer, b: Integer): Integer {
  if (typeof a === "number" && typeof b === "number" && Number.isSafeInteger(a * b)) return a * b + 0;
  return toInteger(BigInt(a) * BigInt(b));
}

export function remainder(a: Integer, b: Integer): Integer {
  return typeof a === "number" && typeof b === "number" ? (a % b) + 0 : toInteger(BigInt(a) % BigInt(b));
}

/** `nearest` rounds halves away from zero. */
export function divide(a: Integer, b: Integer, rounding: Rounding): Integer {
  const rest = remainder(a, b);
  const quotient = typeof a === "number" && typeof b === "number" ? (a - Number(rest)) / b + 0 : toInteger(BigInt(a) / BigInt(b));
  if (rest === 0 || rounding === "truncate") return quotient;
  const isNegative = a < 0 !== b < 0;
  const isAway = rounding === "nearest" ? multiply(absolute(rest), 2) >= absolute(b) : isNegative === (rounding === "floor");
  return isAway ? add(quotient, isNegative ? -1 : 1) : quotient;
}

export function rescale(value: Integer, from: number, to: number, rounding: Rounding = "nearest"): Integer {
  if (from === to) return value;
  return from < to ? multiply(value, powerOfTen(to - from)) : divide(value, powerOfTen(from - to), rounding);
}

export function formatExact(value: Integer, scale: number): string {
  if (scale === 0) return `${value}`;
  const digits = `${absolute(value)}`.padStart(scale + 1, "0");
  return `${value < 0 ? "-" : ""}${digits.slice(0, -scale)}.${digits.slice(-scale)}`;
}

export function exactToDouble(value: Integer, scale: number): number {
  const divisor = powerOfTen(scale);
  return typeof value === "number" && typeof divisor === "number" ? value / divisor : Number(`${value}e-${scale}`);
}

const integerBits: Partial<Record<SqlType["name"], number>> = { tinyint: 8, smallint: 16, mediumint: 24, int: 32, year: 16 };

/** The values that an integer or decimal type can hold. */
export function rangeOf(type: SqlType): Range {
  if (type.kind === "decimal") {
    const max = subtract(powerOfTen(type.length), 1);
    return { min: type.unsigned ? 0 : negate(max), max };
  }
  const count = 1n << BigInt(type.name === "bit" ? type.length : (integerBits[type.name] ?? 64));
  return type.unsigned ? { min: 0, max: toInteger(count - 1n) } : { min: toInteger(-count / 2n), max: toInteger(count / 2n - 1n) };
}

export const clamp = (value: Integer, { min, max }: Range): Integer => (value < min ? min : value > max ? max : value);

/** Reads the low 64 bits as a signed or unsigned number. */
export function wrapTo64Bits(value: Integer, unsigned: boolean): Integer {
  if (typeof value === "number" && (value >= 0 || !unsigned)) return value;
  return toInteger(unsigned ? BigInt.asUintN(64, BigInt(value)) : BigInt.asIntN(64, BigInt(value)));
}
