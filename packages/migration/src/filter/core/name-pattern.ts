/**
 * Patterns of schema and table names in block-allow lists, routes and filters.
 *
 *   `~^ord_\d+$`  a regular expression          `ord_*`  anything after the prefix (only at the end)
 *   `ord_?`       one character                 `ord_[0-4]`, `ord_[!5-9]`  one character of a range, or outside of it
 */
import { anyCase } from "@skein/mysql";
import { RE2JS } from "re2js";

export interface NamePattern {
  readonly text: string;
  matches(name: string): boolean;
}

/** Neither a wildcard nor a regular expression, so it matches only itself. */
export const isPlainName = (pattern: string): boolean => !/^~|[*?[]/.test(pattern);

/** Thrown when a pattern cannot be used; the caller names the rule. */
export class PatternError extends Error {
  override readonly name = "PatternError";
}

const nameLengthMax = 256;

export function compilePattern(text: string, caseSensitive: boolean): NamePattern {
  const fold = caseSensitive ? (name: string) => name : anyCase;
  if (text.startsWith("~")) {
    const regexp = safeRegExp(text.slice(1), caseSensitive ? "" : "i");
    return { text, matches: (name) => name.length <= nameLengthMax && regexp.test(name) };
  }
  const folded = fold(text);
  if (!/[*?[]/.test(folded)) return { text, matches: (name) => fold(name) === folded };
  const regexp = wildcardRegExp(folded);
  return { text, matches: (name) => name.length <= nameLengthMax && regexp.test(fold(name)) };
}

function wildcardRegExp(text: string): RegExp {
  const source = wildcardSource(text);
  try {
    return new RegExp(`^${source}$`, "su");
  } catch (cause) {
    throw new PatternError(`a range in brackets ends before it begins: ${text}`, { cause });
  }
}

function wildcardSource(text: string): string {
  const characters = Array.from(text);
  let source = "";
  for (let at = 0; at < characters.length; at++) {
    const character = characters[at] as string;
    if (character === "*") {
      if (at !== characters.length - 1) throw new PatternError(`\`*\` is allowed only at the end: ${text}`);
      source += ".*";
    } else if (character === "?") source += ".";
    else if (character === "[") {
      const close = characters.indexOf("]", at + 1);
      if (close === -1) source += "\\[";
      else {
        const inner = characters.slice(at + 1, close).join("");
        const isNegated = inner.startsWith("!");
        const body = (isNegated ? inner.slice(1) : inner).replace(/[\\\]^[]/g, "\\$&");
        source += body === "" ? "" : `[${isNegated ? "^" : ""}${body}]`;
        at = close;
      }
    } else source += character.replace(/[\\^$.*+?()[\]{}|/]/g, "\\$&");
  }
  return source;
}

/** A user's regular expression. Uses RE2 syntax, like TiDB DM, and runs in linear time. */
export interface SafeRegExp {
  readonly groupCount: number;
  test(text: string): boolean;
  /** The match and its groups; null when there is none. */
  exec(text: string): readonly (string | null)[] | null;
}

const sourceLengthMax = 1_024;

/** `flags`: `i` ignores case, `s` lets `.` match line breaks. Throws a PatternError. */
export function safeRegExp(source: string, flags = ""): SafeRegExp {
  if (source.length > sourceLengthMax)
    throw new PatternError(`a regular expression of ${source.length} characters is over the limit of ${sourceLengthMax}`);
  // RE2 writes characters by number as \x{…} only.
  const escaped = source.replace(/\\(?:u\{([\da-f]+)\}|u([\da-f]{4})|[\s\S])/gi, (whole: string, braced?: string, four?: string) => {
    const digits = braced ?? four;
    return digits === undefined ? whole : `\\x{${digits}}`;
  });
  let regexp: RE2JS;
  try {
    regexp = RE2JS.compile(escaped, (flags.includes("i") ? RE2JS.CASE_INSENSITIVE : 0) | (flags.includes("s") ? RE2JS.DOTALL : 0));
  } catch (error) {
    const problem = (error as Error).message.replace("error parsing regexp: ", "");
    const isPerls = /Perl syntax|named capture: `\(\?<[=!]|escape sequence: `\\[1-9k]/.test(problem);
    throw new PatternError(`${source}: ${isPerls ? "look-around and back references are not supported" : problem}`);
  }
  const groupCount = regexp.groupCount();
  return {
    groupCount,
    test: (text) => regexp.test(text),
    exec: (text) => {
      const matcher = regexp.matcher(text);
      return matcher.find() ? Array.from({ length: groupCount + 1 }, (_, group) => matcher.group(group)) : null;
    },
  };
}
