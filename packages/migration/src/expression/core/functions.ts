/** Functions of expressions: those whose result depends on their arguments alone. */
import { dateFunctions } from "./date-functions.ts";
import { extractJson, isJsonText, jsonLeaf, parseJsonPath } from "./json.ts";
import { arithmetic, negate, roundTo, roundWhole } from "./operators.ts";
import { lenient, type Plain, type SqlFunction, strict } from "./sql-function.ts";
import { compareScalars, type Scalar, Text, toNumber, toText, truth } from "./values.ts";

const many = 64;

/** Text of the same collation as where it came from. */
const derived = (from: Plain, text: string): Text => new Text(text, from instanceof Text ? from.collation : null);
const bit = (value: boolean): bigint => (value ? 1n : 0n);
const whole = (value: Plain): number => Math.trunc(toNumber(value));
const characters = (value: Plain): string[] => Array.from(toText(value));
const byteLength = (value: Plain): number =>
  value instanceof Text && value.collation === "binary" ? value.text.length : Buffer.byteLength(toText(value));

/** Maps character by character, like the servers: `ß` has no upper case. */
function mapped(value: Plain, change: (character: string) => string): string {
  return characters(value)
    .map((character) => (Array.from(change(character)).length === 1 ? change(character) : character))
    .join("");
}

/** Positions count from 1, from the end when negative. */
function substring(value: Plain, start: Plain, length?: Plain): Scalar {
  const all = characters(value);
  const from = whole(start);
  const begin = from > 0 ? from - 1 : from < 0 ? all.length + from : -1;
  if (begin < 0 || (length !== undefined && whole(length) <= 0)) return derived(value, "");
  return derived(value, all.slice(begin, length === undefined ? undefined : begin + whole(length)).join(""));
}

function extreme(sign: 1 | -1): (...values: Plain[]) => Scalar {
  return (...values) => values.reduce((best, value) => ((compareScalars(value, best) as number) * sign > 0 ? value : best));
}

const characterLength = strict(1, 1, (value) => BigInt(characters(value).length));
const octetLength = strict(1, 1, (value) => BigInt(byteLength(value)));
const lower = strict(1, 1, (value) =>
  derived(
    value,
    mapped(value, (character) => character.toLowerCase()),
  ),
);
const upper = strict(1, 1, (value) =>
  derived(
    value,
    mapped(value, (character) => character.toUpperCase()),
  ),
);
const part = strict(2, 3, substring);
const power = strict(2, 2, (base, exponent) => toNumber(base) ** toNumber(exponent));
const ceiling = strict(1, 1, (value) => roundWhole(value, "ceiling"));

/** Paths are nearly always the same few. */
const paths = new Map<string, ReturnType<typeof parseJsonPath>>();

function pathOf(value: Plain): ReturnType<typeof parseJsonPath> {
  const text = toText(value);
  const known = paths.get(text) ?? parseJsonPath(text);
  if (paths.size < 1_000) paths.set(text, known);
  return known;
}

function jsonExtract(document: Plain, ...wanted: Plain[]): Text | null {
  const found = extractJson(toText(document), wanted.map(pathOf));
  return found === null ? null : new Text(found, "utf8mb4_bin", document instanceof Text && document.kind === "json" ? "json" : "jsonText");
}

function jsonUnquote(value: Plain): Text {
  const leaf = toText(value).startsWith('"') ? jsonLeaf(toText(value)) : null;
  return new Text(leaf?.kind === "string" ? leaf.text : toText(value), "utf8mb4_bin");
}

/** The part of a text before the nth delimiter, or after the nth from the end. */
function substringIndex(value: Plain, mark: Plain, count: Plain): Scalar {
  const [text, by, times] = [toText(value), toText(mark), whole(count)];
  if (by === "" || times === 0) return derived(value, "");
  const parts = text.split(by);
  return derived(value, (times > 0 ? parts.slice(0, times) : parts.slice(times)).join(by));
}

/** Pads or truncates to a length in characters. */
function padded(isLeft: boolean): (value: Plain, length: Plain, by: Plain) => Scalar {
  return (value, length, by) => {
    const [all, fill, wanted] = [characters(value), characters(by), whole(length)];
    if (wanted < 0 || wanted > 1_000_000 || (fill.length === 0 && all.length < wanted)) return null;
    const missing = Array.from({ length: Math.max(0, wanted - all.length) }, (_, index) => fill[index % fill.length]).join("");
    const kept = all.slice(0, wanted).join("");
    return derived(value, isLeft ? missing + kept : kept + missing);
  };
}

/** The checksum of ZIP and Ethernet. */
function crc32(value: Plain): Scalar {
  const bytes = value instanceof Text && value.collation === "binary" ? Buffer.from(value.text, "latin1") : Buffer.from(toText(value));
  let rest = 0xff_ff_ff_ff;
  for (const byte of bytes) {
    rest ^= byte;
    for (let bit = 0; bit < 8; bit++) rest = (rest >>> 1) ^ (rest & 1 ? 0xed_b8_83_20 : 0);
  }
  return BigInt((rest ^ 0xff_ff_ff_ff) >>> 0);
}

function locate(part: Plain, value: Plain, from?: Plain): Scalar {
  const begin = from === undefined ? 1 : whole(from);
  const all = Array.from(toText(value).toLowerCase());
  const at =
    begin < 1
      ? -1
      : all
          .slice(begin - 1)
          .join("")
          .indexOf(toText(part).toLowerCase());
  return at === -1
    ? 0n
    : BigInt(
        Array.from(
          all
            .slice(begin - 1)
            .join("")
            .slice(0, at),
        ).length + begin,
      );
}

export const functions: Readonly<Record<string, SqlFunction>> = {
  ...dateFunctions,
  ABS: strict(1, 1, (value) => ((compareScalars(value, 0n) as number) < 0 ? negate(value) : arithmetic("+", value, 0n))),
  CEIL: ceiling,
  CEILING: ceiling,
  CHARACTER_LENGTH: characterLength,
  CHAR_LENGTH: characterLength,
  COALESCE: lenient(1, many, (values) => values.find((value) => value !== null) ?? null),
  CONCAT: strict(1, many, (...values) => derived(values.find((value) => value instanceof Text) ?? 0n, values.map(toText).join(""))),
  CONCAT_WS: lenient(2, many, ([separator, ...values]) => {
    if (separator === null || separator === undefined) return null;
    return new Text(
      values
        .filter((value) => value !== null)
        .map(toText)
        .join(toText(separator)),
    );
  }),
  CRC32: strict(1, 1, crc32),
  FIELD: lenient(2, many, ([wanted = null, ...values]) => BigInt(values.findIndex((value) => compareScalars(wanted, value) === 0) + 1)),
  FIND_IN_SET: strict(2, 2, (wanted, list) => {
    const members = toText(list) === "" ? [] : toText(list).split(",");
    return BigInt(members.findIndex((member) => compareScalars(wanted, derived(list, member)) === 0) + 1);
  }),
  FLOOR: strict(1, 1, (value) => roundWhole(value, "floor")),
  GREATEST: strict(2, many, extreme(1)),
  IF: lenient(3, 3, ([condition, then, otherwise]) => (truth(condition ?? null) === true ? then : otherwise) ?? null),
  IFNULL: lenient(2, 2, ([first, second]) => first ?? second ?? null),
  INSTR: strict(2, 2, (value, part) => {
    const text = toText(value).toLowerCase();
    const at = text.indexOf(toText(part).toLowerCase());
    return at === -1 ? 0n : BigInt(Array.from(text.slice(0, at)).length + 1);
  }),
  ISNULL: lenient(1, 1, ([value]) => bit(value === null)),
  JSON_EXTRACT: strict(2, many, jsonExtract),
  JSON_UNQUOTE: strict(1, 1, jsonUnquote),
  JSON_VALID: strict(1, 1, (value) => bit(isJsonText(toText(value)))),
  JSON_VALUE: strict(2, 2, (document, path) => {
    const found = jsonExtract(document, path);
    return found === null || /^[[{]/.test(found.text) ? null : jsonUnquote(found);
  }),
  LCASE: lower,
  LEAST: strict(2, many, extreme(-1)),
  LEFT: strict(2, 2, (value, count) =>
    derived(
      value,
      characters(value)
        .slice(0, Math.max(0, whole(count)))
        .join(""),
    ),
  ),
  LENGTH: octetLength,
  LOCATE: strict(2, 3, locate),
  LOWER: lower,
  LPAD: strict(3, 3, padded(true)),
  LTRIM: strict(1, 1, (value) => derived(value, toText(value).replace(/^ +/, ""))),
  MID: part,
  MOD: strict(2, 2, (a, b) => arithmetic("%", a, b)),
  NULLIF: lenient(2, 2, ([first = null, second = null]) => (compareScalars(first, second) === 0 ? null : first)),
  OCTET_LENGTH: octetLength,
  POW: power,
  POWER: power,
  REPLACE: strict(3, 3, (value, from, to) =>
    toText(from) === ""
      ? value
      : derived(
          value,
          toText(value).replaceAll(toText(from), () => toText(to)),
        ),
  ),
  REVERSE: strict(1, 1, (value) => derived(value, characters(value).reverse().join(""))),
  RIGHT: strict(2, 2, (value, count) => derived(value, whole(count) <= 0 ? "" : characters(value).slice(-whole(count)).join(""))),
  ROUND: strict(1, 2, (value, digits) => roundTo(value, digits === undefined ? 0 : whole(digits))),
  RPAD: strict(3, 3, padded(false)),
  RTRIM: strict(1, 1, (value) => derived(value, toText(value).replace(/ +$/, ""))),
  SIGN: strict(1, 1, (value) => BigInt(compareScalars(value, 0n) as number)),
  SUBSTR: part,
  SUBSTRING: part,
  SUBSTRING_INDEX: strict(3, 3, substringIndex),
  TRIM: strict(1, 1, (value) => derived(value, toText(value).replace(/^ +| +$/g, ""))),
  TRUNCATE: strict(2, 2, (value, digits) => roundTo(value, whole(digits), true)),
  UCASE: upper,
  UPPER: upper,
};
