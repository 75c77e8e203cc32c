/** Regular expressions run on RE2, whose time is linear in the input. It has no backreferences or lookaround. */
import type { ByteString } from "@skein/mysql";
import { type Matcher, RE2JS, RE2JSException } from "re2js";
import { valueErrors } from "../errors.ts";
import { characterPrefix } from "../values/assign.ts";
import { comparedStringType } from "../values/common-type.ts";
import type { EvalContext } from "../values/eval-context.ts";
import { bigintType, booleanType, longTextLength, type SqlType } from "../values/sql-type.ts";
import { decodeUtf8, encodeUtf8 } from "../values/value.ts";
import { asCount, asText } from "./readers.ts";
import { fitsResult, limited } from "./result-size.ts";
import { likeFirst } from "./result-types.ts";
import { matchStepsMax, rememberingLast } from "./search.ts";
import { type FunctionTable, optional, type SqlFunction, scalar, specialized, type TypeRule } from "./sql-function.ts";
import { lengthOf } from "./strings.ts";
import { checkWordBoundaries, withUnicodeClasses } from "./unicode-classes.ts";

const patternLengthMax = 16_384;
const rewrittenLengthMax = 262_144;
const replacedPiecesMax = 1_000_000;
const flagOfLetter: Readonly<Record<string, number>> = { i: RE2JS.CASE_INSENSITIVE, m: RE2JS.MULTILINE, n: RE2JS.DOTALL, u: 0, c: 0 };

function compilePattern(pattern: string, letters: string, isBinary: boolean) {
  if (pattern === "" || pattern.length > patternLengthMax)
    throw valueErrors.invalidPattern(`it must have 1 to ${patternLengthMax} characters`);
  let flags = 0;
  for (const letter of letters) {
    const flag = flagOfLetter[letter];
    if (flag === undefined) throw valueErrors.wrongArguments("the match type of a regular expression");
    flags = letter === "c" ? flags & ~RE2JS.CASE_INSENSITIVE : flags | flag;
  }
  const { source, hasWordBoundary } = isBinary ? { source: pattern, hasWordBoundary: false } : withUnicodeClasses(pattern);
  if (source.length > rewrittenLengthMax) throw valueErrors.matchTooCostly();
  try {
    return { program: RE2JS.compile(source, flags), hasWordBoundary };
  } catch (error) {
    throw error instanceof RE2JSException ? valueErrors.invalidPattern(error.message) : error;
  }
}

/** Searches texts of one collation. Offsets in a `Matcher` refer to the decoded text. */
function createSearcher(type: SqlType) {
  const isBinary = type.collation === "binary";
  const decode = (bytes: ByteString) => (isBinary ? bytes : decodeUtf8(bytes));
  const encode = (text: string) => (isBinary ? text : encodeUtf8(text));
  const compiled = rememberingLast((pattern, letters) =>
    compilePattern(decode(pattern), (type.collation.endsWith("_ci") ? "i" : "") + letters, isBinary),
  );
  const find = (text: ByteString, pattern: ByteString, letters = "", position = 1, occurrence = 1): Matcher | null => {
    if (position < 1 || position > lengthOf(text, type) + 1) throw valueErrors.patternIndex();
    const { program, hasWordBoundary } = compiled(pattern, letters);
    if (program.programSize() * text.length > matchStepsMax) throw valueErrors.matchTooCostly();
    if (hasWordBoundary) checkWordBoundaries(decode(text));
    const matcher = program.matcher(decode(text));
    let isFound = matcher.find(decode(characterPrefix(text, type, position - 1)).length);
    for (let count = 1; isFound && count < occurrence; count++) isFound = matcher.find();
    return isFound ? matcher : null;
  };
  const positionAt = (text: ByteString, offset: number) => lengthOf(encode(decode(text).slice(0, offset)), type) + 1;
  return { decode, encode, find, positionAt };
}

function searching(
  arity: SqlFunction["arity"],
  type: TypeRule,
  build: (searcher: ReturnType<typeof createSearcher>, type: SqlType) => SqlFunction,
) {
  return specialized(arity, type, (types, resultType) =>
    build(createSearcher(comparedStringType(types.slice(0, 2), "regexp")), resultType),
  );
}

function expand(token: string, matcher: Matcher): string {
  if (token.startsWith("\\")) return token.slice(1);
  if (!/^\$\d/.test(token)) return token;
  const group = Number(token.slice(1));
  if (group > matcher.groupCount()) throw valueErrors.patternIndex();
  return matcher.group(group) ?? "";
}

function replaceMatches(text: string, matcher: Matcher, replacement: string, replacesAll: boolean, context: EvalContext): string | null {
  const tokens = replacement.split(/(\\.|\$\d)/s);
  let result = "";
  let copied = 0;
  let pieces = 0;
  do {
    pieces += tokens.length;
    if (pieces > replacedPiecesMax) throw valueErrors.matchTooCostly();
    result += text.slice(copied, matcher.start());
    copied = matcher.end();
    for (const token of tokens) {
      result += expand(token, matcher);
      if (!fitsResult(result.length, context)) return null;
    }
    if (!replacesAll) break;
  } while (matcher.find());
  return result + text.slice(copied);
}

const number = optional(asCount);
const matchType = optional(asText);

export const regexpFunctions: FunctionTable = {
  regexp_like: searching([2, 3], booleanType, ({ find }, type) =>
    scalar([asText, asText, matchType], type, (args) => Number(find(...args) !== null)),
  ),
  regexp_substr: searching([2, 5], likeFirst(), ({ find, encode }, type) =>
    scalar([asText, asText, number, number, matchType], type, ([text, pattern, position, occurrence, letters]) => {
      const matcher = find(text, pattern, letters, position, occurrence);
      return matcher && encode(matcher.group() ?? "");
    }),
  ),
  regexp_instr: searching([2, 6], bigintType, ({ find, positionAt }, type) =>
    scalar([asText, asText, number, number, number, matchType], type, ([text, pattern, position, occurrence, side = 0, letters]) => {
      if (side !== 0 && side !== 1) throw valueErrors.wrongArguments("regexp_instr: return_option must be 1 or 0");
      const matcher = find(text, pattern, letters, position, occurrence);
      return matcher === null ? 0 : positionAt(text, side === 0 ? matcher.start() : matcher.end());
    }),
  ),
  regexp_replace: searching(
    [3, 6],
    likeFirst(() => longTextLength),
    ({ find, encode, decode }, type) =>
      scalar(
        [asText, asText, asText, number, number, matchType],
        type,
        ([text, pattern, replacement, position, occurrence = 0, letters], context) => {
          const matcher = find(text, pattern, letters, position, occurrence);
          if (matcher === null || text === "") return text;
          const result = replaceMatches(decode(text), matcher, decode(replacement), occurrence === 0, context);
          return result === null ? null : limited(encode(result), context);
        },
      ),
  ),
};
