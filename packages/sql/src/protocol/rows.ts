/** Rows in the text protocol, and in the binary protocol of prepared statements. */
import { formatter, type Integer, type PresentValue, type Row, type SqlType, toCharset } from "@skein/expression";
import type { ByteString } from "@skein/mysql";
import type { ResultColumn } from "../context/result.ts";
import type { Settings } from "../context/settings.ts";
import { columnPacket, fieldType, fieldTypeOf, sentCollation } from "./columns.ts";
import { f32, f64, packedString, u8, u16, u32, u64 } from "./fields.ts";

export type RowFormat = "text" | "binary";
type RowEncoder = (row: Row, settings: Settings) => ByteString;
type FieldEncoder = (value: PresentValue, settings: Settings) => ByteString;

export interface ResultEncoding extends Readonly<Record<RowFormat, RowEncoder>> {
  readonly charset: string;
  readonly columnPackets: readonly ByteString[];
}

/** A cached plan keeps its array of columns, and with it the encoding. */
const encodings = new WeakMap<readonly ResultColumn[], ResultEncoding>();

export function resultEncoding(columns: readonly ResultColumn[], charset: string): ResultEncoding {
  const known = encodings.get(columns);
  if (known?.charset === charset) return known;
  const encoding = {
    charset,
    columnPackets: columns.map((column) => columnPacket(column, charset)),
    text: textRow(columns.map(({ type }) => textField(type, charset))),
    binary: binaryRow(columns.map(({ type }) => binaryField(type, charset))),
  };
  encodings.set(columns, encoding);
  return encoding;
}

function textRow(fields: readonly FieldEncoder[]): RowEncoder {
  return (row, settings) => {
    let packet = "";
    let at = 0;
    for (const encode of fields) {
      const value = row[at++] ?? null;
      packet += value === null ? "\xfb" : encode(value, settings);
    }
    return packet;
  };
}

function binaryRow(fields: readonly FieldEncoder[]): RowEncoder {
  const reservedBits = 2;
  return (row, settings) => {
    let head = "\0";
    let values = "";
    let nullBits = 0;
    let at = 0;
    for (const encode of fields) {
      const bit = (at + reservedBits) % 8;
      const value = row[at++] ?? null;
      if (value === null) nullBits |= 1 << bit;
      else values += encode(value, settings);
      if (bit < 7 && at < fields.length) continue;
      head += u8(nullBits);
      nullBits = 0;
    }
    return head + values;
  };
}

function textField(type: SqlType, resultsCharset: string): FieldEncoder {
  const format = formatter(type);
  const { charset } = sentCollation(type, resultsCharset);
  if (charset === "binary" || charset === "utf8mb4") return (value, settings) => packedString(format(value, settings) ?? "");
  return (value, settings) => packedString(toCharset(format(value, settings) ?? "", charset));
}

function binaryField(type: SqlType, resultsCharset: string): FieldEncoder {
  switch (fieldTypeOf(type)) {
    case fieldType.tinyint:
      return (value) => u8(Number(value));
    case fieldType.smallint:
    case fieldType.year:
      return (value) => u16(Number(value));
    case fieldType.mediumint:
    case fieldType.int:
      return (value) => u32(Number(value));
    case fieldType.bigint:
      return (value) => u64(value as Integer);
    case fieldType.float:
      return (value) => f32(Number(value));
    case fieldType.double:
      return (value) => f64(Number(value));
    case fieldType.time:
      return (value) => packedString(binaryTime(Number(value)));
    case fieldType.date:
    case fieldType.datetime:
    case fieldType.timestamp: {
      const format = formatter(type);
      return (value, settings) => packedString(binaryDatetime(format(value, settings) ?? ""));
    }
    default:
      return textField(type, resultsCharset);
  }
}

/** From `2024-01-31[ 23:59:59[.120]]`. Trailing parts that are zero are left out. */
function binaryDatetime(text: string): ByteString {
  const part = (start: number) => u8(Number(text.slice(start, start + 2)));
  const date = u16(Number(text.slice(0, 4))) + part(5) + part(8);
  const time = part(11) + part(14) + part(17);
  const micros = Number(text.slice(20).padEnd(6, "0"));
  if (micros !== 0) return date + time + u32(micros);
  if (time !== "\0\0\0") return date + time;
  return date === "\0\0\0\0" ? "" : date;
}

function binaryTime(totalMicros: number): ByteString {
  if (totalMicros === 0) return "";
  const micros = Math.abs(totalMicros) % 1e6;
  const seconds = Math.floor(Math.abs(totalMicros) / 1e6);
  const minutes = Math.floor(seconds / 60);
  const hours = Math.floor(minutes / 60);
  const whole = u8(totalMicros < 0 ? 1 : 0) + u32(Math.floor(hours / 24)) + u8(hours % 24) + u8(minutes % 60) + u8(seconds % 60);
  return micros === 0 ? whole : whole + u32(micros);
}
