/** MySQL's character classes cover Unicode, and RE2's only ASCII. Patterns are rewritten to name Unicode properties. */
import { notSupported } from "../sql-error.ts";

export interface UnicodePattern {
  readonly source: string;
  /** `\b` and `\B` cannot be rewritten: RE2 knows only the edges of ASCII words. */
  readonly hasWordBoundary: boolean;
}

/** The inside of a bracket expression that both RE2 and JavaScript understand, and whether the class is its complement. */
type CharacterClass = readonly [members: string, isNegated?: boolean];

/** Members begin and end with a property, so that a hyphen next to them forms no range. */
const word = "\\p{Alphabetic}\\p{M}\\p{Nd}\u200c\u200d\\p{Pc}";
const classes: ReadonlyMap<string, CharacterClass> = new Map(
  Object.entries<CharacterClass>({
    alnum: ["\\p{Alphabetic}\\p{Nd}"],
    alpha: ["\\p{Alphabetic}"],
    blank: ["\\p{Zs}\\t\\p{Zs}"],
    cntrl: ["\\p{Cc}"],
    digit: ["\\p{Nd}"],
    graph: ["\\p{White_Space}\\p{Cc}\\p{Cs}\\p{Cn}", true],
    lower: ["\\p{Lowercase}"],
    print: ["\\p{Zl}\\p{Zp}\\p{Cc}\\p{Cs}\\p{Cn}", true],
    punct: ["\\p{P}"],
    space: ["\\p{White_Space}"],
    upper: ["\\p{Uppercase}"],
    word: [word],
    xdigit: ["\\p{Nd}\\p{Hex_Digit}"],
  }),
);
const escapes: Readonly<Record<string, string>> = { d: "digit", s: "space", w: "word" };

/** Quoted text, a class by name, an escape, the start of a bracket expression, `&&`, or one character. */
const token = /\\Q.*?(?:\\E|$)|\[:\^?[a-z]+:\]|\\.|\[\^?\]?|&&|./gs;
const wordBeyondAscii = new RegExp(`[[${word}]--\\p{ASCII}]`, "v");
const complements = new Map<string, string>();

export function withUnicodeClasses(pattern: string): UnicodePattern {
  let source = "";
  let isInBrackets = false;
  let hasWordBoundary = false;
  for (const [text] of pattern.matchAll(token)) {
    const [members, isNegated] = classOf(text) ?? [];
    if (members !== undefined) {
      if (isInBrackets) source += isNegated ? complements.getOrInsertComputed(members, complementOf) : members;
      else source += `[${isNegated ? "^" : ""}${members}]`;
      continue;
    }
    if (isInBrackets && (text === "&&" || text.startsWith("["))) throw notSupported("nested sets in a regular expression; escape [ and &&");
    if (text.startsWith("[") || text === "]") isInBrackets = text !== "]";
    hasWordBoundary ||= text === "\\b" || text === "\\B";
    source += text;
  }
  return { source, hasWordBoundary };
}

export function checkWordBoundaries(text: string): void {
  if (wordBeyondAscii.test(text))
    throw notSupported("\\b and \\B in a regular expression for text with letters beyond ASCII; use (^|\\W) and (\\W|$)");
}

function classOf(text: string): CharacterClass | undefined {
  const [, letter, caret, name] = /^(?:\\([dsw])|\[:(\^?)(\w+):\])$/i.exec(text) ?? [];
  const found = classes.get(name ?? escapes[letter?.toLowerCase() ?? ""] ?? "");
  const isInverted = caret === "^" || /[DSW]/.test(letter ?? "");
  return found && [found[0], (found[1] ?? false) !== isInverted];
}

/** RE2 cannot nest brackets, so the complement of several properties is spelled out as ranges. */
function complementOf(members: string): string {
  if (/^\\p\{\w+\}$/.test(members)) return members.replace("p", "P");
  const member = new RegExp(`[${members}]`, "u");
  const hex = (point: number) => `\\x{${point.toString(16)}}`;
  let ranges = "";
  let start = 0;
  for (let point = 0; point <= 0x11_0000; point++) {
    if (point < 0x11_0000 && !member.test(String.fromCodePoint(point))) continue;
    if (start < point) ranges += `${hex(start)}-${hex(point - 1)}`;
    start = point + 1;
  }
  return ranges;
}
