/** LIKE and the other functions that look for text according to a collation. They compare one character at a time. */
import type { ByteString } from "@skein/mysql";
import { skipCharacters } from "../collations/charset.ts";
import { type Collation, collationNamed } from "../collations/collation.ts";
import { valueErrors } from "../errors.ts";
import { comparedStringType, mergedStringType } from "../values/common-type.ts";
import { bigintType, booleanType, type SqlType } from "../values/sql-type.ts";
import { isAscii } from "../values/value.ts";
import { asCount, asText, converted } from "./readers.ts";
import { argument, type FunctionTable, type Operand, optional, scalar, specialized } from "./sql-function.ts";
import { lengthOf } from "./strings.ts";

/** Maps a text to a string with one code unit for each character, which is equal where the collation says so. */
type Fold = (text: ByteString) => string;

/** The part of a pattern between two `%`. The gaps between its pieces stand for `_`. */
interface Segment {
  readonly length: number;
  readonly pieces: readonly { readonly offset: number; readonly text: string }[];
}

/** Matching cannot be interrupted, and would stall every other session. */
export const matchStepsMax = 200_000_000;
const foldedCharactersMax = 0xffff;

/** Patterns rarely change from one row to the next. */
export function rememberingLast<Result>(build: (pattern: string, options: string) => Result): typeof build {
  let last: { pattern: string; options: string; result: Result } | undefined;
  return (pattern, options) => {
    if (last?.pattern !== pattern || last.options !== options) last = { pattern, options, result: build(pattern, options) };
    return last.result;
  };
}

function* charactersOf(text: ByteString, collation: Collation): Generator<ByteString> {
  for (let at = 0; at < text.length;) {
    const end = collation.name === "binary" ? at + 1 : skipCharacters(text, at, 1);
    yield text.slice(at, end);
    at = end;
  }
}

/** Numbers the distinct characters of the pattern; every other character becomes 0. */
function foldByWeights(pattern: ByteString, collation: Collation): Fold {
  const keys = new Set(charactersOf(pattern, collation).map(collation.key));
  if (keys.size >= foldedCharactersMax) throw valueErrors.matchTooCostly();
  const codes = new Map(keys.values().map((key, at) => [key, at + 1]));
  const seen = new Map<ByteString, number>();
  return (text) => {
    const folded = Buffer.allocUnsafe(2 * text.length);
    let end = 0;
    for (const character of charactersOf(text, collation)) {
      let code = seen.get(character);
      if (code === undefined) {
        code = codes.get(collation.key(character)) ?? 0;
        if (seen.size < foldedCharactersMax) seen.set(character, code);
      }
      end = folded.writeUInt16LE(code, end);
    }
    return folded.toString("utf16le", 0, end);
  };
}

/** Runs a search on folded text. ASCII and bytes need no weights. */
function foldedSearch<Result>(
  pattern: ByteString,
  collation: Collation,
  prepare: (fold: Fold) => (text: ByteString) => Result,
): (text: ByteString) => Result {
  const plain = prepare(collation.name.endsWith("_ci") ? (text) => text.toLowerCase() : (text) => text);
  if (collation.name === "binary") return plain;
  const isPlainPattern = isAscii(pattern);
  let weighted: typeof plain | undefined;
  return (text) => {
    if (isPlainPattern && isAscii(text)) return plain(text);
    weighted ??= prepare(foldByWeights(pattern, collation));
    return weighted(text);
  };
}

/** Splits a pattern at `%`, and each part at `_`. */
function splitPattern(pattern: ByteString, escapeCharacter: ByteString, collation: Collation): ByteString[][] {
  const parts: ByteString[][] = [[]];
  const characters = charactersOf(pattern, collation);
  let literal = "";
  for (const character of characters) {
    if (character === escapeCharacter) literal += characters.next().value ?? character;
    else if (character !== "%" && character !== "_") literal += character;
    else {
      parts.at(-1)?.push(literal);
      literal = "";
      if (character === "%") parts.push([]);
    }
  }
  parts.at(-1)?.push(literal);
  return parts;
}

function segmentOf(literals: readonly string[]): Segment {
  let length = -1;
  const pieces = literals.map((text) => {
    const offset = length + 1;
    length = offset + text.length;
    return { offset, text };
  });
  return { length, pieces: pieces.filter((piece) => piece.text !== "") };
}

const matchesAt = (text: string, segment: Segment, at: number): boolean =>
  segment.pieces.every((piece) => text.startsWith(piece.text, at + piece.offset));

/** The earliest match of each segment is always the best one, so nothing is retried. */
function matchesSegments(text: string, segments: readonly Segment[]): boolean {
  const [first, last] = [argument(segments, 0), argument(segments, segments.length - 1)];
  if (!matchesAt(text, first, 0)) return false;
  if (first === last) return text.length === first.length;
  let at = first.length;
  let steps = 0;
  for (const segment of segments.slice(1, -1)) {
    while (!matchesAt(text, segment, at)) {
      const anchor = argument(segment.pieces, 0);
      at = text.indexOf(anchor.text, at + anchor.offset + 1) - anchor.offset;
      if (at < 0) return false;
      steps += segment.length;
      if (steps > matchStepsMax) throw valueErrors.matchTooCostly();
    }
    at += segment.length;
  }
  return at <= text.length - last.length && matchesAt(text, last, text.length - last.length);
}

const patternBytesMax = 1024 * 1024;

export function likeMatcher(pattern: ByteString, escapeCharacter: ByteString, type: SqlType): (text: ByteString) => boolean {
  if (lengthOf(escapeCharacter, type) > 1) throw valueErrors.wrongArguments("ESCAPE");
  if (pattern.length > patternBytesMax) throw valueErrors.matchTooCostly();
  const collation = collationNamed(type.collation);
  const parts = splitPattern(pattern, escapeCharacter, collation);
  return foldedSearch(pattern, collation, (fold) => {
    const segments = parts.map((literals) => segmentOf(literals.map(fold)));
    return (text) => matchesSegments(fold(text), segments);
  });
}

const textIn = (type: SqlType) => (operand: Operand) => converted<ByteString>(operand, type);

function locator(haystackType: SqlType) {
  const type = mergedStringType([haystackType], "locate");
  const foldsFor = rememberingLast((needle) =>
    foldedSearch(needle, collationNamed(type.collation), (fold) => (text) => [fold(needle), fold(text)] as const),
  );
  const locate = (needle: ByteString, haystack: ByteString, position = 1) => {
    const [wanted, text] = foldsFor(needle, "")(haystack);
    return position < 1 || position > text.length + 1 ? 0 : text.indexOf(wanted, position - 1) + 1;
  };
  return { read: textIn(type), locate };
}

export const searchFunctions: FunctionTable = {
  like: specialized([2, 3], booleanType, (types) => {
    const type = comparedStringType(types.slice(0, 2), "like");
    const matcherFor = rememberingLast((pattern, escapeCharacter) => likeMatcher(pattern, escapeCharacter, type));
    return scalar([textIn(type), textIn(type), optional(asText)], booleanType, ([text, pattern, escapeCharacter = "\\"]) =>
      Number(matcherFor(pattern, escapeCharacter)(text)),
    );
  }),
  locate: specialized([2, 3], bigintType, (types) => {
    const { read, locate } = locator(argument(types, 1));
    return scalar([read, read, optional(asCount)], bigintType, (args) => locate(...args));
  }),
  instr: specialized([2, 2], bigintType, (types) => {
    const { read, locate } = locator(argument(types, 0));
    return scalar([read, read], bigintType, ([haystack, needle]) => locate(needle, haystack));
  }),
  find_in_set: {
    arity: [2, 2],
    type: bigintType,
    compile(args, resultType) {
      const types = args.map((arg) => arg.type);
      const type = comparedStringType(types, "find_in_set");
      const { compare } = collationNamed(type.collation);
      // The comma makes trailing spaces count, whatever the collation.
      const placeOf = (wanted: ByteString, items: readonly ByteString[]) =>
        items.findIndex((item) => compare(`${item},`, `${wanted},`) === 0) + 1;
      // A constant is looked up in the definition of a SET column, not in its value.
      const { name, members } = argument(types, 1);
      const defined = name === "set" && argument(args, 0).isFixed ? members : undefined;
      return scalar([textIn(type), textIn(type)], bigintType, ([wanted, list]) => {
        const place = list === "" ? 0 : placeOf(wanted, list.split(","));
        return place === 0 || defined === undefined ? place : placeOf(wanted, defined);
      }).compile(args, resultType);
    },
  },
};
