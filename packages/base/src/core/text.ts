/**
 * Decodes a user's text file as UTF-8, or as UTF-16 if it has that byte-order mark, and normalises line endings to `\n`. Other encodings
 * are rejected, because a wrongly guessed code page would corrupt values silently.
 */
import { assert } from "./assert.ts";
import { ConfigError } from "./config-problem.ts";

const utf8 = new TextDecoder("utf-8", { fatal: true });
const remedy = "save the file as UTF-8";

/** Throws a `ConfigError` that names the file, the line and what is wrong with its encoding. */
export function decodeText(bytes: Uint8Array, file: string): string {
  const marked = markedEncoding(bytes);
  const refuse = (line: number, what: string): never => {
    throw new ConfigError([{ file, line, path: "", kind: "encoding", message: `${what}; ${remedy}` }]);
  };
  if (marked === "UTF-32") return refuse(1, "the file is in UTF-32");
  let text: string;
  try {
    text = (marked === null ? utf8 : new TextDecoder(marked, { fatal: true })).decode(bytes);
  } catch {
    if (marked !== null) return refuse(1, `the file begins as ${marked.toUpperCase()} but the rest is not valid in that encoding`);
    const { line, before, byte } = firstWrongByte(bytes);
    const after = before === "" ? "at its start" : `after ${JSON.stringify(before)}`;
    return refuse(line, `the encoding is not UTF-8: byte 0x${byte.toString(16).padStart(2, "0")} ${after}`);
  }
  const lines = text.replace(/\r\n?/g, "\n");
  const zero = lines.indexOf("\0");
  if (zero === -1) return lines;
  return refuse(lines.slice(0, zero).split("\n").length, "the file has a zero byte, as UTF-16 without a byte-order mark does");
}

/** Decodes a PEM file as text if possible and otherwise leaves it as is, since comments between blocks may contain any bytes. */
export function decodePem(bytes: Uint8Array, file: string): string {
  if (markedEncoding(bytes) !== null) return decodeText(bytes, file);
  const text = new TextDecoder().decode(bytes);
  if (bytes[0] === 0x30 && !text.includes("-----BEGIN"))
    throw new ConfigError([
      { file, path: "", kind: "encoding", message: "is in DER form; convert it to PEM with `openssl x509 -inform der`" },
    ]);
  return text;
}

/** For readers that take other encodings besides: UTF-16 with its byte-order mark becomes UTF-8, and other bytes stay as they are. */
export function withoutUtf16(bytes: Uint8Array): Uint8Array {
  const marked = markedEncoding(bytes);
  return marked === null || marked === "UTF-32" ? bytes : new TextEncoder().encode(new TextDecoder(marked).decode(bytes));
}

function markedEncoding(bytes: Uint8Array): "utf-16le" | "utf-16be" | "UTF-32" | null {
  const [a, b, c, d] = bytes;
  if ((a === 0xff && b === 0xfe && c === 0 && d === 0) || (a === 0 && b === 0 && c === 0xfe && d === 0xff)) return "UTF-32";
  if (a === 0xff && b === 0xfe) return "utf-16le";
  return a === 0xfe && b === 0xff ? "utf-16be" : null;
}

/** Locates invalid UTF-8. A line feed is never part of another character, so lines can be checked one by one. */
function firstWrongByte(bytes: Uint8Array): { readonly line: number; readonly before: string; readonly byte: number } {
  let [line, start] = [1, 0];
  for (; ; line++) {
    const end = bytes.indexOf(0x0a, start);
    const text = bytes.subarray(start, end === -1 ? bytes.length : end);
    const wrong = wrongByteOf(text);
    if (wrong !== -1) return { line, before: utf8.decode(text.subarray(0, wrong)).slice(-20), byte: text[wrong] as number };
    assert(end !== -1, "a text whose lines are all UTF-8 is UTF-8");
    start = end + 1;
  }
}

/** The offset of the first invalid character, or -1. */
function wrongByteOf(line: Uint8Array): number {
  if (isUtf8(line)) return -1;
  let length = 0;
  // characters have up to four bytes
  for (let end = 1; end <= line.length && end - length <= 4; end++) if (isUtf8(line.subarray(length, end))) length = end;
  return length;
}

function isUtf8(bytes: Uint8Array): boolean {
  try {
    utf8.decode(bytes);
    return true;
  } catch {
    return false;
  }
}
