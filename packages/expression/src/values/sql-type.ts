import type { ByteString, TypeName } from "@skein/mysql";

/** Decides how a value is represented; see `Value`. */
export type TypeKind = "null" | "integer" | "decimal" | "double" | "string" | "members" | TemporalKind | "json";
export type TemporalKind = "date" | "datetime" | "timestamp" | "time";

/** The type of a column or an expression. Plain data; whether NULL is allowed is not part of it. */
export interface SqlType {
  readonly kind: TypeKind;
  readonly name: TypeName | "null";
  /** Characters of a string (bytes of TEXT and binary types), digits of a number, bits of BIT, otherwise the printed width. */
  readonly length: number;
  /** Digits after the point; `floatingScale` for FLOAT and DOUBLE without a fixed number of them. */
  readonly scale: number;
  readonly unsigned: boolean;
  /** `binary` for everything except text. */
  readonly collation: string;
  /** How readily the collation gives way to another. The default is that of a column. */
  readonly coercibility?: number;
  readonly members?: readonly ByteString[];
  /** ZEROFILL: the printed width. */
  readonly zerofill?: number;
  /** A boolean becomes `true` or `false` in JSON; a hexadecimal or bit literal is a number in arithmetic. */
  readonly origin?: "boolean" | "bits";
}

export const coercibility = { explicit: 0, conflict: 1, column: 2, system: 3, literal: 4, number: 5, null: 6 } as const;
export const defaultCollationName = "utf8mb4_0900_ai_ci";
export const floatingScale = 31;
export const decimalDigitsMax = 65;
export const decimalScaleMax = 30;
export const fractionDigitsMax = 6;
export const longTextLength = 4_294_967_295;

const plain = (kind: TypeKind, name: SqlType["name"], length: number, scale = 0): SqlType => ({
  kind,
  name,
  length,
  scale,
  unsigned: false,
  collation: "binary",
});

export const nullType = plain("null", "null", 0);
export const bigintType = plain("integer", "bigint", 19);
export const unsignedType: SqlType = { ...bigintType, length: 20, unsigned: true };
export const booleanType: SqlType = { ...bigintType, length: 1, origin: "boolean" };
export const doubleType = plain("double", "double", 22, floatingScale);
export const dateType = plain("date", "date", 10);
export const jsonType: SqlType = { ...plain("json", "json", longTextLength), collation: "utf8mb4_bin" };

const fractionWidth = (scale: number): number => (scale === 0 ? 0 : scale + 1);

export const datetimeType = (scale = 0): SqlType => plain("datetime", "datetime", 19 + fractionWidth(scale), scale);
export const timestampType = (scale = 0): SqlType => plain("timestamp", "timestamp", 19 + fractionWidth(scale), scale);
export const timeType = (scale = 0): SqlType => plain("time", "time", 10 + fractionWidth(scale), scale);

export function decimalType(digits: number, scale: number): SqlType {
  return plain("decimal", "decimal", Math.max(Math.min(digits, decimalDigitsMax), scale, 1), scale);
}

/** VARCHAR, or VARBINARY if the collation is binary; LONGTEXT or LONGBLOB if it is too long for these. */
export function stringType(length = 255, collation: string = defaultCollationName, strength: number = coercibility.column): SqlType {
  const isLong = length > 16_383;
  const name = collation === "binary" ? (isLong ? "longblob" : "varbinary") : isLong ? "longtext" : "varchar";
  return { kind: "string", name, length: isLong ? longTextLength : length, scale: 0, unsigned: false, collation, coercibility: strength };
}

export const isExact = ({ kind }: SqlType): boolean => kind === "integer" || kind === "decimal";
export const isNumeric = (type: SqlType): boolean => isExact(type) || type.kind === "double";
export const isString = ({ kind }: SqlType): boolean => kind === "string" || kind === "members";
export const hasDate = ({ kind }: SqlType): boolean => kind === "date" || kind === "datetime" || kind === "timestamp";
export const isTemporal = (type: SqlType): boolean => hasDate(type) || type.kind === "time";
