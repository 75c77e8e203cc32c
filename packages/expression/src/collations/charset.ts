/** Text is always held in UTF-8. A charset limits which characters it may contain and decides what its bytes are. */
import { type ByteString, decodeText } from "@skein/mysql";
import { decodeUtf8, encodeUtf8, isAscii } from "../values/value.ts";
import { type CodePointTable, codePointTable } from "./code-point-table.ts";
import * as measured from "./measured-tables.ts";

export const latin1Bytes = codePointTable(measured.latin1Bytes);
const cases = { upper: codePointTable(measured.upperCase), lower: codePointTable(measured.lowerCase) };

const chunkLength = 4096;

/** Works in chunks, because a string for each character of a long text would exhaust the memory. */
function mapCharacters(text: ByteString, table: CodePointTable): string {
  let mapped = "";
  const chunk: number[] = [];
  for (const character of decodeUtf8(text)) {
    chunk.push(table(character.codePointAt(0) as number)[0] as number);
    if (chunk.length === chunkLength) mapped += String.fromCodePoint(...chunk.splice(0));
  }
  return mapped + String.fromCodePoint(...chunk);
}

/** The bytes of a text in a charset. Characters that the charset lacks become `?`. */
export function toCharset(text: ByteString, charset: string): ByteString {
  if (charset === "utf8mb4" || charset === "binary" || isAscii(text)) return text;
  if (charset === "latin1") return mapCharacters(text, latin1Bytes);
  return text.replace(charset === "ascii" ? /[\x80-\xff][\x80-\xbf]*/g : /[\xf0-\xff][\x80-\xbf]*/g, "?");
}

export function fromCharset(bytes: ByteString, charset: string): ByteString {
  return charset !== "latin1" || isAscii(bytes) ? bytes : encodeUtf8(decodeText(Buffer.from(bytes, "latin1"), "latin1"));
}

/** Replaces the characters that the charset lacks with `?`. */
export const limitToCharset = (text: ByteString, charset: string): ByteString => fromCharset(toCharset(text, charset), charset);

/** The longest prefix that is valid UTF-8. */
export function validPrefix(bytes: ByteString): ByteString {
  const repaired = encodeUtf8(decodeUtf8(bytes));
  if (repaired === bytes) return bytes;
  return bytes.slice(0, characterStart(repaired, commonPrefixLength(bytes, repaired)));
}

export function commonPrefixLength(a: string, b: string): number {
  let length = 0;
  while (length < a.length && a[length] === b[length]) length++;
  return length;
}

export function changeCase(text: ByteString, to: "upper" | "lower"): ByteString {
  if (!isAscii(text)) return encodeUtf8(mapCharacters(text, cases[to]));
  return to === "upper" ? text.toUpperCase() : text.toLowerCase();
}

const isContinuation = (text: ByteString, at: number): boolean => at < text.length && (text.charCodeAt(at) & 0xc0) === 0x80;

/** The offset of the character that contains the byte at `offset`. */
export function characterStart(text: ByteString, offset: number): number {
  let at = offset;
  while (at > 0 && isContinuation(text, at)) at--;
  return at;
}

/** The offset `count` characters after `start`, or the end of the text. */
export function skipCharacters(text: ByteString, start: number, count: number): number {
  let at = start;
  for (let left = count; left > 0 && at < text.length; left--) {
    do at++;
    while (isContinuation(text, at));
  }
  return at;
}

export function countCharacters(text: ByteString): number {
  if (isAscii(text)) return text.length;
  let count = 0;
  for (let at = 0; at < text.length; at = skipCharacters(text, at, 1)) count++;
  return count;
}

export function trimTrailingSpaces(text: ByteString): ByteString {
  let end = text.length;
  while (end > 0 && text.charCodeAt(end - 1) === 32) end--;
  return text.slice(0, end);
}
