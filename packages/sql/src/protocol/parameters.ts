/** The values that a client binds to a prepared statement. */
import { isUtf8 } from "node:buffer";
import {
  bigintType,
  type ConstantExpression,
  constant,
  doubleType,
  fromCharset,
  nullType,
  numberLiteral,
  stringLiteral,
  temporalLiteral,
  toInteger,
  unsignedType,
} from "@skein/expression";
import type { ByteString } from "@skein/mysql";
import type { Settings } from "../context/settings.ts";
import { sessionErrors } from "../session/errors.ts";
import { fieldType } from "./columns.ts";
import { FieldReader } from "./fields.ts";

const unsignedFlag = 0x8000;

export function readParameter(reader: FieldReader, type: number, settings: Settings): ConstantExpression {
  const isUnsigned = (type & unsignedFlag) !== 0;
  switch (type & 0xff) {
    case fieldType.null:
      return constant(null, nullType);
    case fieldType.tinyint:
      return constant(isUnsigned ? reader.u8() : reader.i8(), bigintType);
    case fieldType.smallint:
    case fieldType.year:
      return constant(isUnsigned ? reader.u16() : reader.i16(), bigintType);
    case fieldType.mediumint:
    case fieldType.int:
      return constant(isUnsigned ? reader.u32() : reader.i32(), bigintType);
    case fieldType.bigint:
      return isUnsigned ? constant(toInteger(reader.u64()), unsignedType) : constant(toInteger(reader.i64()), bigintType);
    case fieldType.float:
      return finite(reader.f32());
    case fieldType.double:
      return finite(reader.f64());
    case fieldType.oldDecimal:
    case fieldType.decimal:
      return decimal(reader.packedString());
    case fieldType.date:
      return temporalLiteral("date", dateText(temporalFields(reader)));
    case fieldType.datetime:
    case fieldType.timestamp: {
      const fields = temporalFields(reader);
      return temporalLiteral("datetime", `${dateText(fields)} ${clockText(fields, 0)}`);
    }
    case fieldType.time: {
      const fields = temporalFields(reader);
      const sign = fields.u8() === 0 ? "" : "-";
      return temporalLiteral("time", sign + clockText(fields, fields.u32()));
    }
    default:
      return stringParameter(reader.packedString(), type, settings);
  }
}

/** Some drivers send binary data with the type of a string. */
export function stringParameter(bytes: ByteString, type: number, settings: Settings): ConstantExpression {
  if ((type & 0xff) >= fieldType.tinyBlob && (type & 0xff) <= fieldType.blob) return stringLiteral(bytes, "binary");
  const text = fromCharset(bytes, settings.clientCharset);
  const isText = !/[\x80-\xff]/.test(text) || isUtf8(Buffer.from(text, "latin1"));
  return stringLiteral(text, isText ? settings.connectionCollation : "binary");
}

function finite(value: number): ConstantExpression {
  if (!Number.isFinite(value)) throw sessionErrors.wrongArguments(`EXECUTE: ${value} is not a SQL number`);
  return constant(value, doubleType);
}

function decimal(text: string): ConstantExpression {
  if (!/^-?(\d+(\.\d*)?|\.\d+)(e[-+]?\d+)?$/i.test(text)) throw sessionErrors.wrongArguments("EXECUTE: a DECIMAL is not a number");
  return numberLiteral(text);
}

/** Restores the trailing zeros that clients leave out. */
const temporalFields = (reader: FieldReader) => new FieldReader(Buffer.concat([reader.bytes(reader.u8())], 12));

const digits = (value: number, count = 2) => String(value).padStart(count, "0");
const dateText = (fields: FieldReader) => `${digits(fields.u16(), 4)}-${digits(fields.u8())}-${digits(fields.u8())}`;

function clockText(fields: FieldReader, days: number): string {
  const whole = `${digits(days * 24 + fields.u8())}:${digits(fields.u8())}:${digits(fields.u8())}`;
  const micros = fields.u32();
  return micros === 0 ? whole : `${whole}.${digits(micros, 6)}`;
}
