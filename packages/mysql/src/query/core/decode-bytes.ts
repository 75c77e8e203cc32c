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

/** A copy of a parsed definition with every string decoded. */
export function decodeStrings<T>(data: T): T {
  return JSON.parse(JSON.stringify(data), (key, value: unknown) =>
    typeof value === "string" ? decodeBytes(key === "defaultSql" ? withoutRawBytes(value) : value) : value,
  ) as T;
}

/** MariaDB dumps the default of a binary column as a string of raw bytes. Undoes the escapes of `stringSql`. */
function withoutRawBytes(sql: ByteString): ByteString {
  const [, introducer, body] = /^(_\w+)?'(.*)'$/s.exec(sql) ?? [];
  if (body === undefined || utf8ByteString(decodeLoosely(body)) === body) return sql;
  const bytes = body.replace(/['\\](.)/gs, (_, escaped: string) => (escaped === "0" ? "\0" : escaped));
  return `${introducer ?? ""} 0x${Buffer.from(bytes, "latin1").toString("hex")}`.trimStart();
}
