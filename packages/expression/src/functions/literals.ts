import type { Ast, ByteString } from "@skein/mysql";
import { fromCharset } from "../collations/charset.ts";
import { collationOfCharset } from "../collations/collation.ts";
import { valueErrors } from "../errors.ts";
import { formatMoment } from "../values/calendar.ts";
import { temporalType } from "../values/column-type.ts";
import { parseInteger } from "../values/exact.ts";
import { parseExact } from "../values/number-text.ts";
import {
  bigintType,
  booleanType,
  coercibility,
  decimalDigitsMax,
  decimalScaleMax,
  decimalType,
  defaultCollationName,
  doubleType,
  nullType,
  stringType,
  unsignedType,
} from "../values/sql-type.ts";
import { parseMoment, parseTime, writtenScale } from "../values/temporal-text.ts";
import { type ConstantExpression, constant } from "./expression.ts";

/** `collation` is that of strings without an introducer. */
export function bindLiteral({ type, value, charset }: Ast.Literal, collation: string): ConstantExpression {
  switch (type) {
    case "null":
      return constant(null, nullType);
    case "boolean":
      return constant(Number(value), booleanType);
    case "integer":
    case "decimal":
    case "double":
      return numberLiteral(value);
    case "string":
      if (charset === undefined) return stringLiteral(value, collation);
      return stringLiteral(fromCharset(value, charset), collationOfCharset(charset).name);
    case "hex":
    case "bit":
      return bitsLiteral(value);
    case "date":
    case "time":
      return temporalLiteral(type, value);
    case "timestamp":
      return temporalLiteral("datetime", value);
  }
}

/** `12`, `-1.50` or `1e3`. */
export function numberLiteral(text: string): ConstantExpression {
  if (/^-?\d{1,20}$/.test(text)) {
    const value = parseInteger(text);
    if (value >= -(2 ** 63) && value < 2 ** 64) return constant(value, value < 2 ** 63 ? bigintType : unsignedType);
  }
  const [, whole, fraction = ""] = /^(\d*)(?:\.(\d*))?$/.exec(text.replace(/^[-+]?0*/, "")) ?? [];
  if (whole !== undefined && whole.length <= decimalDigitsMax) {
    const scale = Math.min(fraction.length, decimalScaleMax);
    return constant(parseExact(text, scale), decimalType(Math.max(whole.length, 1) + scale, scale));
  }
  if (!Number.isFinite(Number(text))) throw valueErrors.illegalDouble(text);
  return constant(Number(text), doubleType);
}

export function stringLiteral(bytes: ByteString, collation: string = defaultCollationName): ConstantExpression {
  return constant(bytes, stringType(bytes.length, collation, coercibility.literal));
}

/** `x'41'` or `b'01'`: a binary string that is a number where one is expected. */
export function bitsLiteral(bytes: ByteString): ConstantExpression {
  return constant(bytes, { ...stringLiteral(bytes, "binary").type, origin: "bits" });
}

export function temporalLiteral(kind: "date" | "time" | "datetime", text: string): ConstantExpression {
  const type = temporalType(kind, writtenScale(text));
  if (kind === "time") {
    const parsed = parseTime(text, "UTC");
    if (parsed !== null && !parsed.isTruncated) return constant(parsed.micros, type);
  } else {
    const parsed = parseMoment(text, "UTC");
    // With an offset it names an instant, which a TIMESTAMP shows in the session's time zone.
    const literalType = /:\d\d(\.\d*)?[-+]\d\d:\d\d$/.test(text) ? temporalType("timestamp", type.scale) : type;
    if (parsed?.hasTime === (kind === "datetime") && !parsed.isTruncated) return constant(formatMoment(parsed.moment, type), literalType);
  }
  throw valueErrors.incorrectLiteral(kind.toUpperCase(), text);
}
