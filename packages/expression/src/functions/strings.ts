import type { ByteString } from "@skein/mysql";
import { changeCase, countCharacters, skipCharacters } from "../collations/charset.ts";
import { characterPrefix } from "../values/assign.ts";
import { mergedStringType } from "../values/common-type.ts";
import type { EvalContext } from "../values/eval-context.ts";
import { printedLength } from "../values/format.ts";
import { bigintType, longTextLength, type SqlType } from "../values/sql-type.ts";
import type { Value } from "../values/value.ts";
import { asBits, asBytes, asCount, asResultText, asText } from "./readers.ts";
import { fitsResult, joined, limited } from "./result-size.ts";
import { concatenatedType, generatedText, likeFirst, literalCount, totalLength } from "./result-types.ts";
import {
  argument,
  type FunctionTable,
  optional,
  type Reader,
  type SqlFunction,
  scalar,
  specialized,
  type TypeRule,
  typeAt,
  typesOf,
  variadic,
} from "./sql-function.ts";

const isBinary = (type: SqlType): boolean => type.collation === "binary";
export const lengthOf = (text: ByteString, type: SqlType): number => (isBinary(type) ? text.length : countCharacters(text));
const take = (text: ByteString, count: number, type: SqlType): ByteString => characterPrefix(text, type, Math.max(count, 0));
const drop = (text: ByteString, count: number, type: SqlType): ByteString => text.slice(take(text, count, type).length);

function trimming(sides: "leading" | "trailing" | "both"): SqlFunction {
  return scalar([asResultText, optional(asResultText)], likeFirst(), ([text, unwanted = " "]) => {
    if (unwanted === "") return text;
    let [start, end] = [0, text.length];
    if (sides !== "trailing") while (text.startsWith(unwanted, start)) start += unwanted.length;
    if (sides !== "leading") while (end - unwanted.length >= start && text.endsWith(unwanted, end)) end -= unwanted.length;
    return text.slice(start, end);
  });
}

function padding(side: "left" | "right"): SqlFunction {
  const paddedType = likeFirst((_length, args) => literalCount(args[1]) ?? longTextLength);
  return scalar([asResultText, asCount, asResultText], paddedType, ([text, length, filler], context, type) => {
    if (length < 0) return null;
    const missing = length - lengthOf(text, type);
    if (missing <= 0) return take(text, length, type);
    if (filler === "") return "";
    const repeated = repeat(filler, Math.ceil(missing / lengthOf(filler, type)), context);
    if (repeated === null) return null;
    return limited(side === "left" ? take(repeated, missing, type) + text : text + take(repeated, missing, type), context);
  });
}

function repeat(text: ByteString, count: number, context: EvalContext): ByteString | null {
  if (count <= 0 || text === "") return "";
  return fitsResult(text.length * count, context) ? text.repeat(count) : null;
}

/** Delimiters are always found from the left, which matters if they can overlap. */
function substringIndex(text: ByteString, delimiter: ByteString, count: number): ByteString {
  if (delimiter === "" || count === 0) return "";
  const width = delimiter.length;
  let total = 0;
  for (let at = text.indexOf(delimiter); at !== -1; at = text.indexOf(delimiter, at + width)) total++;
  if (Math.abs(count) > total) return text;
  let at = -width;
  for (let left = count > 0 ? count : total + count + 1; left > 0; left--) at = text.indexOf(delimiter, at + width);
  return count > 0 ? text.slice(0, at) : text.slice(at + width);
}

function reverse(text: ByteString, type: SqlType): ByteString {
  const reversed = Buffer.allocUnsafe(text.length);
  for (let at = 0; at < text.length;) {
    const end = isBinary(type) ? at + 1 : skipCharacters(text, at, 1);
    for (let target = text.length - end; at < end; at++) reversed[target++] = text.charCodeAt(at);
  }
  return reversed.toString("latin1");
}

/** A function of one leading argument and a list of strings that may be NULL. */
function overList<First>(
  readFirst: Reader<First>,
  type: TypeRule,
  body: (first: First, items: (ByteString | null)[], context: EvalContext) => Value,
): SqlFunction {
  return {
    arity: [2, Infinity],
    type,
    compile(args, resultType) {
      const input = readFirst(argument(args, 0), resultType);
      const items = args.slice(1).map((arg) => asResultText(arg, resultType));
      return (row, context) => {
        const first = input(row, context);
        return first === null
          ? null
          : body(
              first,
              items.map((item) => item(row, context)),
              context,
            );
      };
    },
  };
}

const escapes: readonly [string, string][] = [
  ["\\", "\\\\"],
  ["'", "\\'"],
  ["\0", "\\0"],
  ["\x1a", "\\Z"],
];
const cutAt = (index: number) => likeFirst((length, args) => Math.min(length, literalCount(args[index]) ?? length));

export const stringFunctions: FunctionTable = {
  length: scalar([asBytes], bigintType, ([bytes]) => bytes.length),
  bit_length: scalar([asBytes], bigintType, ([bytes]) => bytes.length * 8),
  char_length: specialized([1, 1], bigintType, (types) => scalar([asText], bigintType, ([text]) => lengthOf(text, argument(types, 0)))),
  upper: scalar([asResultText], likeFirst(), ([text], _context, type) => (isBinary(type) ? text : changeCase(text, "upper"))),
  lower: scalar([asResultText], likeFirst(), ([text], _context, type) => (isBinary(type) ? text : changeCase(text, "lower"))),
  concat: variadic(1, asResultText, concatenatedType, (parts, context) => joined(parts, "", context)),
  concat_ws: overList(
    asResultText,
    (args, name) => concatenatedType(args, name, args.length * printedLength(typeAt(args, 0))),
    (separator, items, context) =>
      joined(
        items.filter((item) => item !== null),
        separator,
        context,
      ),
  ),
  elt: overList(
    asCount,
    (args, name) => mergedStringType(typesOf(args.slice(1)), name),
    (position, items) => items[position - 1] ?? null,
  ),
  make_set: overList(
    asBits,
    (args, name) => concatenatedType(args.slice(1), name, args.length),
    (bits, items, context) =>
      joined(
        items.flatMap((item, at) => (item !== null && (BigInt(bits) >> BigInt(at)) & 1n ? [item] : [])),
        ",",
        context,
      ),
  ),
  left: scalar([asResultText, asCount], cutAt(1), ([text, count], _context, type) => take(text, count, type)),
  right: scalar([asResultText, asCount], cutAt(1), ([text, count], _context, type) => drop(text, lengthOf(text, type) - count, type)),
  substring: scalar([asResultText, asCount, optional(asCount)], cutAt(2), ([text, position, count = Infinity], _context, type) => {
    const start = position < 0 ? lengthOf(text, type) + position : position - 1;
    return start < 0 ? "" : take(drop(text, start, type), count, type);
  }),
  substring_index: scalar([asResultText, asResultText, asCount], likeFirst(), (args) => substringIndex(...args)),
  insert: scalar(
    [asResultText, asCount, asCount, asResultText],
    likeFirst((_length, args) => totalLength(args)),
    ([text, position, count, inserted], context, type) => {
      // MySQL checks the position against the length in bytes first, so multi-byte text can be appended to.
      if (position < 1 || position > Math.min(text.length, lengthOf(text, type) + 1)) return text;
      return joined([take(text, position - 1, type), inserted, count < 0 ? "" : drop(text, position - 1 + count, type)], "", context);
    },
  ),
  replace: scalar(
    [asResultText, asResultText, asResultText],
    likeFirst((length, args) => length * Math.max(printedLength(typeAt(args, 2)), 1)),
    ([text, from, to], context) => (from === "" ? text : joined(text.split(from), to, context)),
  ),
  trim: trimming("both"),
  ltrim: trimming("leading"),
  rtrim: trimming("trailing"),
  lpad: padding("left"),
  rpad: padding("right"),
  repeat: scalar(
    [asResultText, asCount],
    likeFirst((length, args) => length * (literalCount(args[1]) ?? longTextLength)),
    ([text, count], context) => repeat(text, count, context),
  ),
  space: scalar(
    [asCount],
    (args) => generatedText(literalCount(args[0]) ?? longTextLength),
    ([count], context) => repeat(" ", count, context),
  ),
  reverse: scalar([asResultText], likeFirst(), ([text], _context, type) => reverse(text, type)),
  quote: {
    arity: [1, 1],
    type: likeFirst((length) => 2 * length + 4),
    compile(args) {
      const input = asText(argument(args, 0));
      return (row, context) => {
        const text = input(row, context);
        return text === null
          ? "NULL"
          : limited(`'${escapes.reduce((escaped, [from, to]) => escaped.split(from).join(to), text)}'`, context);
      };
    },
  },
};
