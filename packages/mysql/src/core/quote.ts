/**
 * Names and values as SQL text. Sessions of this package never have NO_BACKSLASH_ESCAPES (see `openConnection`), so a
 * backslash is always an escape; names are always in backquotes, so ANSI_QUOTES does not matter.
 */
import type { ByteString } from "./value.ts";

/** A name in backquotes; a backquote inside is doubled. Throws on U+0000, which no name can hold. */
export function quoteIdentifier(name: string): string {
  if (name.includes("\0")) throw new RangeError("a name cannot hold the character U+0000");
  return name.includes("`") ? `\`${name.replaceAll("`", "``")}\`` : `\`${name}\``;
}

/** `schema`.`table` */
export function quoteTable(schema: string, table: string): string {
  return `${quoteIdentifier(schema)}.${quoteIdentifier(table)}`;
}

/** The names that `quoteTable` was given. */
export function unquoteTable(quoted: string): { readonly schema: string; readonly name: string } {
  const [schema = "", name = ""] = quoted.matchAll(/`((?:[^`]|``)*)`/g).map(([, text = ""]) => text.replaceAll("``", "`"));
  return { schema, name };
}

/** A string literal for connections in "text" mode. */
export function quoteText(text: string): string {
  return quoteCharacters(text);
}

/** A string literal for connections in "bytes" mode; the result is a ByteString too. */
export function quoteByteString(bytes: ByteString): ByteString {
  return bytes.length >= longBytesMin && special.test(bytes) ? quoteLongBytes(bytes) : quoteCharacters(bytes);
}

const longBytesMin = 1024;
const [quote, backslash, digitZero] = [0x27, 0x5c, 0x30];

/** `replace` takes seconds for megabytes of zeros, and a worker that is silent for so long loses its source. */
function quoteLongBytes(bytes: ByteString): ByteString {
  const from = Buffer.from(bytes, "latin1");
  const to = Buffer.allocUnsafe(from.length * 2 + 2);
  let end = 0;
  to[end++] = quote;
  for (let at = 0; at < from.length; at++) {
    const byte = from[at] as number;
    if (byte === quote) to[end++] = quote;
    else if (byte === 0 || byte === backslash) to[end++] = backslash;
    to[end++] = byte === 0 ? digitZero : byte;
  }
  to[end++] = quote;
  return to.toString("latin1", 0, end);
}

const special = /['\\\0]/;
const everySpecial = /['\\\0]/g;
const escapes: Record<string, string> = { "'": "''", "\\": "\\\\", "\0": "\\0" };

function quoteCharacters(text: string): string {
  if (!special.test(text)) return `'${text}'`;
  return `'${text.replace(everySpecial, (character) => escapes[character] as string)}'`;
}
