/** The type in which values of different types meet. */
import { charsetOf } from "../collations/collation.ts";
import { valueErrors } from "../errors.ts";
import { mixedNumberType } from "./convert.ts";
import { printedLength } from "./format.ts";
import {
  bigintType,
  coercibility,
  datetimeType,
  decimalDigitsMax,
  decimalScaleMax,
  decimalType,
  defaultCollationName,
  doubleType,
  hasDate,
  isExact,
  isNumeric,
  isString,
  isTemporal,
  jsonType,
  nullType,
  type SqlType,
  stringType,
  timestampType,
  timeType,
  unsignedType,
} from "./sql-type.ts";

interface Derivation {
  readonly collation: string;
  readonly coercibility: number;
}

/** Decimals of up to this many digits stay distinct as doubles. */
export const doubleDigits = 15;

/** Each charset holds the characters of those before it. */
const charsetsByWidth = ["ascii", "latin1", "utf8mb3", "utf8mb4", "binary"];

export const largest = <T>(items: readonly T[], measure: (item: T) => number): number =>
  items.reduce((max, item) => Math.max(max, measure(item)), 0);

export function derivationOf(type: SqlType): Derivation {
  if (isString(type) || type.kind === "json" || type.name === "bit")
    return { collation: type.collation, coercibility: type.coercibility ?? coercibility.column };
  return { collation: defaultCollationName, coercibility: type.kind === "null" ? coercibility.null : coercibility.number };
}

function stronger(a: Derivation, b: Derivation, operation: string): Derivation {
  if (a.coercibility !== b.coercibility) return a.coercibility < b.coercibility ? a : b;
  if (a.collation === b.collation) return a;
  const widthOrder = charsetsByWidth.indexOf(charsetOf(a)) - charsetsByWidth.indexOf(charsetOf(b));
  if (widthOrder !== 0) return widthOrder > 0 ? a : b;
  if (a.coercibility === coercibility.explicit) throw valueErrors.collationMix(a.collation, b.collation, operation);
  const binary = [a, b].find((each) => each.collation.endsWith("_bin"));
  return binary ?? (a.coercibility > coercibility.column ? a : { collation: `${charsetOf(a)}_bin`, coercibility: coercibility.conflict });
}

/** The type of a string that is built from values of these types. */
export function mergedStringType(types: readonly SqlType[], operation: string, length = largest(types, printedLength)): SqlType {
  const merged = types.reduce((best, type) => stronger(best, derivationOf(type), operation), derivationOf(nullType));
  return stringType(length, merged.collation, merged.coercibility);
}

/** The type in which values are compared as strings. Conflicting collations are an error. */
export function comparedStringType(types: readonly SqlType[], operation: string): SqlType {
  const merged = mergedStringType(types, operation);
  if (merged.coercibility !== coercibility.conflict) return merged;
  const [a = "", b = a] = new Set(types.filter(isString).map((type) => type.collation));
  throw valueErrors.collationMix(a, b, operation);
}

/** The type of a UNION column or of CASE: it holds the values of all these types. */
export function commonType(all: readonly SqlType[], operation = "UNION"): SqlType {
  const types = all.filter((type) => type.kind !== "null");
  const [first] = types;
  if (first === undefined) return nullType;
  if (types.every((type) => type.kind === "json")) return jsonType;
  if (types.every(isNumeric)) return commonNumericType(first, types);
  if (!types.every(isTemporal)) return mergedStringType(types, operation);
  const scale = largest(types, (type) => type.scale);
  return types.every((type) => type.kind === first.kind) ? (types.find((type) => type.scale === scale) as SqlType) : datetimeType(scale);
}

function commonNumericType(first: SqlType, types: readonly SqlType[]): SqlType {
  const isUniform = types.every((type) => type.name === first.name && type.unsigned === first.unsigned);
  const scale = largest(types, (type) => type.scale);
  if (!types.every(isExact)) return { ...doubleType, name: isUniform ? first.name : doubleType.name, scale };
  if (types.every((type) => type.origin === "boolean")) return first;
  const length = largest(types, (type) => type.length - type.scale);
  if (types.some((type) => type.kind === "decimal")) return decimalType(length + scale, scale);
  if (isUniform) return { ...bigintType, name: first.name, unsigned: first.unsigned, length };
  if (types.every((type) => type.unsigned)) return unsignedType;
  const exceedsBigint = types.some((type) => type.unsigned && type.length >= bigintType.length);
  return exceedsBigint ? decimalType(length, 0) : { ...bigintType, length };
}

/** What a value is in arithmetic. */
export function numericType(type: SqlType): SqlType {
  if (type.origin === "bits" || type.name === "bit") return unsignedType;
  if (type.kind === "integer") return { ...bigintType, length: type.length, unsigned: type.unsigned };
  if (type.kind === "decimal") return decimalType(type.length, type.scale);
  if (type.kind === "double") return { ...doubleType, scale: type.scale };
  if (!isTemporal(type)) return doubleType;
  return type.scale === 0 ? { ...bigintType, length: 14 } : decimalType(14 + type.scale, type.scale);
}

/** The type to which both sides of a comparison are converted. */
export function comparisonType(a: SqlType, b: SqlType, operation = "="): SqlType {
  if (a.kind === "null") return b;
  if (b.kind === "null") return a;
  if (a.kind === "json" || b.kind === "json") return jsonType;
  if (isString(a) && isString(b)) return comparedStringType([a, b], operation);
  if (a.kind === b.kind && a.scale === b.scale) return a;
  if (a.kind === "timestamp" || b.kind === "timestamp") return timestampType(6);
  if (hasDate(a) || hasDate(b)) return datetimeType(6);
  if (!isNumeric(a) && !isNumeric(b)) return timeType(6);
  const numbers = [numericType(a), numericType(b)];
  if (numbers.every(isExact)) return commonType(numbers);
  if (numbers.some((type) => type.kind === "integer")) return mixedNumberType;
  const hasLongDecimal = numbers.some((type) => type.kind === "decimal" && type.length > doubleDigits);
  const hasLiteral = a.coercibility === coercibility.literal || b.coercibility === coercibility.literal;
  return hasLongDecimal && hasLiteral ? decimalType(decimalDigitsMax, decimalScaleMax) : doubleType;
}
