/** Turns weight tables into comparisons and keys. Keys are stored in indexes: their format must not change. */
import type { ByteString } from "@skein/mysql";
import { decodeUtf8 } from "../values/value.ts";
import { trimTrailingSpaces } from "./charset.ts";
import type { CodePointTable } from "./code-point-table.ts";

export interface TextOrder {
  /** Whether the shorter text is compared as if padded with spaces. */
  readonly padSpace: boolean;
  readonly compare: (a: ByteString, b: ByteString) => number;
  /** Sorts bytewise as the text does. No key is a prefix of another. */
  readonly key: (text: ByteString) => ByteString;
  /** The keys of all texts that start with `text` start with this. */
  readonly keyPrefix: (text: ByteString) => ByteString;
}

export const compareNatively = <T extends string | number | bigint>(a: T, b: T): number => (a < b ? -1 : a > b ? 1 : 0);

const escapeZeros = (bytes: ByteString): ByteString => (bytes.includes("\0") ? bytes.split("\0").join("\0\xff") : bytes);

export const byteOrder: TextOrder = {
  padSpace: false,
  compare: compareNatively,
  key: (bytes) => `${escapeZeros(bytes)}\0\0`,
  keyPrefix: escapeZeros,
};

/**
 * With padding, "a" sorts after "a\t" and before "a b". So a key ends with a space, and each space in it is followed
 * by a mark that says how the rest of the text compares with padding.
 */
const restIsLower = 0;
const restIsPadding = 1;
const restIsHigher = 2;

function markSpaces(text: ByteString): ByteString {
  if (!text.includes(" ")) return text;
  return trimTrailingSpaces(text).replace(/ +/g, (spaces, at: number) =>
    String.fromCharCode(32, text.charCodeAt(at + spaces.length) < 32 ? restIsLower : restIsHigher).repeat(spaces.length),
  );
}

export const paddedByteOrder: TextOrder = {
  padSpace: true,
  compare(a, b) {
    const isPrefix = a.length < b.length ? b.startsWith(a) : a.startsWith(b);
    return isPrefix ? compareNatively(a.padEnd(b.length), b.padEnd(a.length)) : compareNatively(a, b);
  },
  key: (text) => markSpaces(text) + String.fromCharCode(32, restIsPadding),
  keyPrefix: markSpaces,
};

export function paddedWeightOrder(table: CodePointTable): TextOrder {
  const space = () => table(32)[0] as number;
  const keyPrefix = (text: ByteString) => encodeWeights(text, table, space());
  const key = (text: ByteString) => keyPrefix(text) + String.fromCharCode(space() >> 8, space() & 0xff, 0, restIsPadding);
  return { padSpace: true, compare: comparing(table, key), key, keyPrefix };
}

/** Later levels break the ties of earlier ones. No weight is zero. */
export function weightOrder(letters: CodePointTable, ...levels: CodePointTable[]): TextOrder {
  const keyPrefix = (text: ByteString) => encodeWeights(text, letters);
  const key = (text: ByteString) => levels.reduce((head, level) => `${head}${encodeWeights(text, level)}\0\0`, `${keyPrefix(text)}\0\0`);
  return { padSpace: false, compare: comparing(letters, key), key, keyPrefix };
}

const isPrintableAscii = (byte: number): boolean => byte >= 32 && byte < 127;

/** Most comparisons are decided by an ASCII character, without building keys. */
function comparing(table: CodePointTable, key: TextOrder["key"]): TextOrder["compare"] {
  return (a, b) => {
    const length = Math.min(a.length, b.length);
    for (let at = 0; at < length; at++) {
      const left = a.charCodeAt(at);
      const right = b.charCodeAt(at);
      if (left === right) continue;
      if (!isPrintableAscii(left) || !isPrintableAscii(right)) break;
      const difference = (table(left)[0] as number) - (table(right)[0] as number);
      if (difference !== 0) return Math.sign(difference);
    }
    return a === b ? 0 : compareNatively(key(a), key(b));
  };
}

const chunk = Buffer.allocUnsafe(4096);

const asciiTables = new Map<CodePointTable, Uint16Array>();

/** The weight of each ASCII character that has exactly one, otherwise 0. The last entry stands for all other characters. */
function asciiWeights(table: CodePointTable): Uint16Array {
  let weights = asciiTables.get(table);
  if (weights === undefined) {
    weights = Uint16Array.from({ length: 129 }, (_, code) => (code < 128 && table(code).length === 1 ? (table(code)[0] as number) : 0));
    asciiTables.set(table, weights);
  }
  return weights;
}

/** Fills `chunk` with the weights of the leading ASCII characters, up to the first space, and returns their number. */
function writeSimpleWeights(bytes: ByteString, weights: Uint16Array, space: number): number {
  const end = Math.min(bytes.length, chunk.length / 2 - 1);
  for (let at = 0; at < end; at++) {
    const code = bytes.charCodeAt(at);
    const weight = code < 128 ? (weights[code] as number) : 0;
    if (weight === 0 || weight === space) return at;
    chunk[2 * at] = weight >> 8;
    chunk[2 * at + 1] = weight;
  }
  return end;
}

/** Two bytes for each weight. If `space` is given, spaces are marked and trailing ones are dropped. */
function encodeWeights(bytes: ByteString, table: CodePointTable, space = -1): ByteString {
  const simpleWeights = asciiWeights(table);
  const simpleCount = writeSimpleWeights(bytes, simpleWeights, space);
  if (simpleCount === bytes.length) return chunk.toString("latin1", 0, 2 * simpleCount);
  const text = decodeUtf8(bytes);
  let encoded = "";
  let used = 2 * simpleCount;
  let pendingSpaces = 0;
  const write = (weight: number) => {
    chunk[used++] = weight >> 8;
    chunk[used++] = weight;
    if (used < chunk.length) return;
    encoded += chunk.toString("latin1");
    used = 0;
  };
  for (let at = simpleCount; at < text.length; at++) {
    const simple = simpleWeights[Math.min(text.charCodeAt(at), 128)] as number;
    if (simple !== 0 && pendingSpaces === 0 && simple !== space) {
      write(simple);
      continue;
    }
    const codePoint = text.codePointAt(at) as number;
    if (codePoint > 0xffff) at++;
    for (const weight of table(codePoint)) {
      if (weight === space) {
        pendingSpaces++;
        continue;
      }
      for (; pendingSpaces > 0; pendingSpaces--) {
        write(space);
        write(weight < space ? restIsLower : restIsHigher);
      }
      write(weight);
    }
  }
  return encoded + chunk.toString("latin1", 0, used);
}
