/** Values of the binlog as those of `@skein/expression`, and the results of filters. */

import {
  collations,
  converter,
  datetimeType,
  decodeUtf8,
  doubleType,
  type EvalContext,
  encodeUtf8,
  formatter,
  isTemporal,
  type SqlType,
  sqlTypeOf,
  stringType,
  timeType,
  toInteger,
  type Value,
} from "@skein/expression";
import { type ColumnType, decodeText, type Value as LoggedValue, typeFacts, withoutJsonMarks } from "@skein/mysql";
import { memberText } from "../../target/core/member-text.ts";
import type { LocalTime } from "./local-time.ts";

/** A result. Conditions and other whole numbers are bigints. */
export type Scalar = null | bigint | { readonly text: string; readonly isTrue: boolean };

export function truth(value: Scalar): boolean | null {
  if (value === null) return null;
  return typeof value === "bigint" ? value !== 0n : value.isTrue;
}

export function toText(value: NonNullable<Scalar>): string {
  return typeof value === "bigint" ? String(value) : value.text;
}

export function scalarsOf(type: SqlType, isMysqlJson: boolean): (value: Value, context: EvalContext) => Scalar {
  const [print, asNumber] = [formatter(type), converter(type, doubleType)];
  return (value, context) => {
    if (value === null) return null;
    if (type.kind === "integer") return BigInt(value);
    const text = decodeUtf8(print(value, context) ?? "");
    return { text, isTrue: (isMysqlJson ? Number(text) : asNumber(value, context)) !== 0 };
  };
}

export interface ColumnReader {
  readonly type: SqlType;
  read(value: NonNullable<LoggedValue>, context: EvalContext): Value;
}

const knownCollations = new Set(collations.map(({ name }) => name));

/** Sources have many collations that the library lacks. */
export function nearestCollation(written: string): string {
  const name = written.toLowerCase().replace(/^utf8_/, "utf8mb3_");
  if (knownCollations.has(name)) return name;
  return name.endsWith("_bin") ? "utf8mb4_bin" : name.endsWith("_cs") ? "utf8mb4_0900_as_cs" : "utf8mb4_general_ci";
}

/** Null for types that no operator takes. With `isPrecise`, times keep fractions that their declaration does not have. */
export function columnReader(declared: ColumnType, localTime: LocalTime, isPrecise: boolean): ColumnReader | null {
  const { family, textForm } = typeFacts[declared.name];
  if (family === "geometry" || family === "vector" || family === "xml" || (family === "fixedBytes" && textForm !== undefined)) return null;
  const collation = nearestCollation(declared.collation ?? `${declared.charset ?? "utf8mb4"}_general_ci`);
  const type = sqlTypeOf({ ...declared, collation });
  const parsed = (to: SqlType, textOf: (text: string) => string = String): ColumnReader => {
    const convert = converter(stringType(65, "utf8mb4_bin"), to);
    return { type: to, read: (value, context) => convert(textOf(String(value)), context) };
  };
  const scale = isPrecise && isTemporal(type) ? 6 : type.scale;
  switch (family) {
    case "integer":
    case "bit":
      return { type, read: (value) => (typeof value === "number" ? value : toInteger(BigInt(value))) };
    case "float":
      // The row holds the shortest print of the stored value; arithmetic is on the stored value.
      return { type, read: (value) => (declared.name === "float" ? Math.fround(Number(value)) : Number(value)) };
    case "decimal":
      return parsed(type);
    case "temporal":
      if (type.kind === "date") return parsed(type);
      return type.kind === "time" ? parsed(timeType(scale)) : parsed(datetimeType(scale), type.kind === "timestamp" ? localTime : String);
    case "text":
      if (collation === "binary" || declared.charset?.startsWith("utf8") === true) return { type, read: String };
      return { type, read: (value) => encodeUtf8(decodeText(Buffer.from(String(value), "latin1"), declared.charset ?? null)) };
    case "bytes":
    case "fixedBytes":
      return { type, read: String };
    case "members":
      return { type, read: (value) => (typeof value === "string" ? value : memberText(type, BigInt(value))) };
    case "json":
      return { type, read: (value) => withoutJsonMarks(String(value)) };
  }
}
