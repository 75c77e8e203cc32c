/** A column's part of a key: a flag byte as in TiDB, then bytes that sort as the values do. No part is a prefix of another. */
import type { ByteString } from "@skein/mysql";
import { characterPrefix } from "../values/assign.ts";
import { sortKey } from "../values/order.ts";
import type { SqlType } from "../values/sql-type.ts";
import type { Integer, PresentValue, Value } from "../values/value.ts";
import { intHandle } from "./keys.ts";

export interface KeyPartOptions {
  /** Only so many characters of a string count. */
  readonly prefixLength?: number | null | undefined;
  readonly isDescending?: boolean | undefined;
}

const flags = { null: "\x00", bytes: "\x01", signed: "\x03", unsigned: "\x04" } as const;

/** Values that compare equal get the same part. NULL is the lowest value. */
export function keyPartEncoder(type: SqlType, options: KeyPartOptions = {}): (value: Value) => ByteString {
  const encode = presentEncoder(type, options.prefixLength ?? null);
  const ascending = (value: Value) => (value === null ? flags.null : encode(value));
  return options.isDescending === true ? (value) => invert(ascending(value)) : ascending;
}

function presentEncoder(type: SqlType, prefixLength: number | null): (value: PresentValue) => ByteString {
  if (type.kind === "integer") {
    const flag = type.unsigned ? flags.unsigned : flags.signed;
    return (value) => flag + intHandle(value as Integer, type.unsigned);
  }
  const keyOf = sortKey(type);
  if (prefixLength === null || type.kind !== "string") return (value) => flags.bytes + keyOf(value);
  return (value) => flags.bytes + keyOf(characterPrefix(value as ByteString, type, prefixLength));
}

function invert(part: ByteString): ByteString {
  const inverted = Buffer.allocUnsafe(part.length);
  for (let at = 0; at < part.length; at++) inverted[at] = 0xff - part.charCodeAt(at);
  return inverted.toString("latin1");
}
