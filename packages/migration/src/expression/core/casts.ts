/** Operators of comparison, CAST, and literals of bytes. */
import { libraryFunction } from "./library-function.ts";
import { toDecimal, toWhole } from "./operators.ts";
import { compareScalars, fullDatetime, type Scalar, Text, toNumber, toText } from "./values.ts";

export const fromBoolean = (value: boolean | null): Scalar => (value === null ? null : value ? 1n : 0n);

/** `0x41`, `b'1'`: treated as byte strings. They could also be numbers, but are normally written for bytes. */
export function bitsLiteral(text: string): Scalar {
  const hex = /^0x([0-9a-f]*)$/i.exec(text)?.[1];
  if (hex !== undefined) return new Text(Buffer.from(hex.length % 2 === 1 ? `0${hex}` : hex, "hex").toString("latin1"), "binary");
  const binary = /^(?:b'|0b)([01]*)'?$/i.exec(text)?.[1] ?? "";
  return BigInt(`0b${binary === "" ? "0" : binary}`);
}

export function binaryText(value: Exclude<Scalar, null>): Text {
  if (value instanceof Text && value.collation === "binary") return value;
  return new Text(toText(value), "utf8mb4_bin");
}

export function compareBy(operator: string, a: Scalar, b: Scalar): Scalar {
  const order = compareScalars(a, b);
  if (operator === "<=>") return fromBoolean(order === null ? a === null && b === null : order === 0);
  if (order === null) return null;
  switch (operator) {
    case "=":
      return fromBoolean(order === 0);
    case ">":
      return fromBoolean(order > 0);
    case ">=":
      return fromBoolean(order >= 0);
    case "<":
      return fromBoolean(order < 0);
    case "<=":
      return fromBoolean(order <= 0);
    default:
      return fromBoolean(order !== 0);
  }
}

/** Compares the first half of the values with the second, item by item. */
export function compareLists(operator: string, values: readonly Scalar[]): Scalar {
  const pairs = values.slice(0, values.length / 2).map((value, at) => [value, values[values.length / 2 + at] ?? null] as const);
  const isEquality = ["=", "<>", "!="].includes(operator);
  const equal = pairs.map((pair) => compareBy(operator === "<=>" ? operator : "=", ...pair));
  // An unequal pair settles an equality even after a NULL.
  const deciding = isEquality && equal.includes(0n) ? equal.indexOf(0n) : equal.findIndex((each) => each !== 1n);
  return compareBy(operator, ...(pairs.at(deciding) ?? [null, null]));
}

const toTime = libraryFunction("TIME", [undefined]);
const printJson = libraryFunction("JSON_EXTRACT", [undefined, new Text("$")]);

function asJson(value: Exclude<Scalar, null>): Scalar {
  const isTime = value instanceof Text && ["date", "time", "datetime"].includes(value.kind);
  const printed = printJson([new Text(isTime ? JSON.stringify(toText(value)) : toText(value))]);
  return printed === null ? null : new Text(toText(printed), "utf8mb4_bin", "json");
}

export function castTo(type: string, value: Exclude<Scalar, null>, sizes: readonly number[]): Scalar {
  switch (type) {
    case "SIGNED":
      return BigInt.asIntN(64, toWhole(value));
    case "UNSIGNED":
      return BigInt.asUintN(64, toWhole(value));
    case "DECIMAL":
      return toDecimal(value, sizes[1] ?? 0);
    case "DOUBLE":
    case "REAL":
    case "FLOAT":
      return toNumber(value);
    case "TIME":
      return toTime([value]);
    case "JSON":
      return asJson(value);
    case "DATE":
    case "DATETIME": {
      const full = fullDatetime(toText(value));
      if (full === null) return null;
      return type === "DATE" ? new Text(full.slice(0, 10), null, "date") : new Text(full, null, "datetime");
    }
    default: {
      const text = type === "BINARY" ? binaryText(value) : value instanceof Text ? value : new Text(toText(value));
      const [size] = sizes;
      return new Text(size === undefined ? text.text : Array.from(text.text).slice(0, size).join(""), text.collation);
    }
  }
}
