/** Translates between types as DDL declares them and types as expressions use them. */
import { type ColumnType, type TypeName, typeFacts } from "@skein/mysql";
import { charsetOf, collationNamed, collationOfCharset } from "../collations/collation.ts";
import { valueErrors } from "../errors.ts";
import { notSupported } from "../sql-error.ts";
import { largest } from "./common-type.ts";
import { rangeOf } from "./exact.ts";
import {
  bigintType,
  dateType,
  datetimeType,
  decimalDigitsMax,
  decimalScaleMax,
  decimalType,
  defaultCollationName,
  doubleType,
  floatingScale,
  fractionDigitsMax,
  isString,
  isTemporal,
  jsonType,
  type SqlType,
  stringType,
  timestampType,
  timeType,
  unsignedType,
} from "./sql-type.ts";
import { decodeUtf8, encodeUtf8 } from "./value.ts";

export function sqlTypeOf(declared: ColumnType, tableCollation: string = defaultCollationName): SqlType {
  const { name } = declared;
  const { family, bytesMax } = typeFacts[name];
  const length = bytesMax ?? declared.length ?? 1;
  if (name === "year") return { ...unsignedType, name, length: 4 };
  if (family === "bit") return { ...unsignedType, name, length };
  if (family === "integer" || family === "decimal" || family === "float") return numberType(declared);
  if (family === "temporal") return temporalType(name, declared.decimals ?? declared.length ?? 0);
  if (family === "json") return jsonType;
  if (family === "bytes" || name === "binary") return { ...stringType(0, "binary"), name, length };
  if (family !== "text" && family !== "members") throw notSupported(`the type ${name.toUpperCase()}`);
  const text = { ...stringType(0, declaredCollation(declared, tableCollation)), name, length };
  if (family === "text") return text;
  const members = declared.members ?? [];
  const longest = name === "set" ? members.join(",").length : largest(members, (member) => member.length);
  return { ...text, kind: "members", length: longest, members: members.map(encodeUtf8) };
}

function declaredCollation({ charset, collation }: ColumnType, fallback: string): string {
  return (charset && !collation ? collationOfCharset(charset) : collationNamed(collation ?? fallback)).name;
}

export function temporalType(name: TypeName, scale: number): SqlType {
  if (scale > fractionDigitsMax) throw valueErrors.precisionTooBig(scale, fractionDigitsMax);
  if (name === "date") return dateType;
  return name === "time" ? timeType(scale) : name === "timestamp" ? timestampType(scale) : datetimeType(scale);
}

function numberType({ name, length, decimals, unsigned: isDeclaredUnsigned, zerofill }: ColumnType): SqlType {
  const unsigned = Boolean(isDeclaredUnsigned || zerofill);
  const finish = (type: SqlType, width: number) => ({ ...type, name, unsigned, ...(zerofill ? { zerofill: width } : {}) });
  if (typeFacts[name].family === "integer") {
    const digits = `${rangeOf({ ...bigintType, name, unsigned }).max}`.length;
    return finish({ ...bigintType, length: digits }, length ?? digits);
  }
  const [digits, scale] = [length || 10, decimals ?? 0];
  if (scale > decimalScaleMax) throw valueErrors.scaleTooBig(scale, decimalScaleMax);
  if (scale > digits) throw valueErrors.scaleAbovePrecision();
  if (name !== "decimal") {
    const width = decimals === undefined ? (name === "float" ? 12 : doubleType.length) : digits;
    return finish({ ...doubleType, length: width, scale: decimals ?? floatingScale }, width);
  }
  if (digits > decimalDigitsMax) throw valueErrors.precisionTooBig(digits, decimalDigitsMax);
  return finish(decimalType(digits, scale), digits + Math.sign(scale));
}

/** How to declare a column that holds the values of an expression. */
export function columnTypeOf(type: SqlType): ColumnType {
  const { name, length, scale } = type;
  if (name === "null") return { name: "varbinary", length: 0 };
  if (name === "bit") return { name, length };
  if (name === "year" || name === "json" || isTemporal(type)) return scale === 0 ? { name } : { name, decimals: scale };
  if (isString(type)) {
    const charset = type.collation === "binary" ? {} : { charset: charsetOf(type), collation: type.collation };
    if (type.members !== undefined) return { name, members: type.members.map(decodeUtf8), ...charset };
    return typeFacts[name].bytesMax === undefined ? { name, length, ...charset } : { name, ...charset };
  }
  return {
    name,
    ...(type.unsigned ? { unsigned: true } : {}),
    ...(type.zerofill === undefined ? {} : { zerofill: true }),
    ...(type.zerofill !== undefined && type.kind === "integer" ? { length: type.zerofill } : {}),
    ...(type.kind === "integer" || scale === floatingScale ? {} : { length, decimals: scale }),
  };
}

/** Equal for types whose values are represented and treated alike. Lengths are ignored. */
export function typeKey({ name, scale, unsigned, collation, coercibility, origin }: SqlType): string {
  return `${name} ${scale} ${unsigned} ${collation} ${coercibility} ${origin}`;
}
