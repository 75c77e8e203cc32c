/** Statements arrive as bytes, while names and definitions are kept as text. */
import { utf8ByteString } from "../../core/charset.ts";
import type { ByteString } from "../../core/value.ts";
import { parseErrors } from "./errors.ts";

const beyondAscii = /[\x80-\xff]/;

/** For messages and labels: invalid bytes become replacement characters. */
export function decodeLoosely(bytes: ByteString): string {
  return beyondAscii.test(bytes) ? Buffer.from(bytes, "latin1").toString("utf8") : bytes;
}

export function decodeBytes(bytes: ByteString): string {
  const text = decodeLoosely(bytes);
  if (text !== bytes && utf8ByteString(text) !== bytes) throw parseErrors.invalidText(bytes);
  return text;
}

/** A copy of plain data with every string decoded. */
export function decodeStrings<T>(data: T): T {
  return JSON.parse(JSON.stringify(data), (_key, value: unknown) => (typeof value === "string" ? decodeBytes(value) : value)) as T;
}
