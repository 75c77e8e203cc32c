/** Functions that follow the rules of `values.ts` for numbers, collations and JSON in text. All others come from the library. */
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

function extreme(sign: 1 | -1): (...values: Plain[]) => Scalar {
  return (...values) => values.reduce((best, value) => ((compareScalars(value, best) as number) * sign > 0 ? value : best));
}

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

export const functions: Readonly<Record<string, SqlFunction>> = {
  ...dateFunctions,
  ABS: strict(1, 1, (value) => ((compareScalars(value, 0n) as number) < 0 ? negate(value) : arithmetic("+", value, 0n))),
  CEIL: ceiling,
  CEILING: ceiling,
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
  FIELD: lenient(2, many, ([wanted = null, ...values]) => BigInt(values.findIndex((value) => compareScalars(wanted, value) === 0) + 1)),
  FIND_IN_SET: strict(2, 2, (wanted, list) => {
    const members = toText(list) === "" ? [] : toText(list).split(",");
    return BigInt(members.findIndex((member) => compareScalars(wanted, derived(list, member)) === 0) + 1);
  }),
  FLOOR: strict(1, 1, (value) => roundWhole(value, "floor")),
  GREATEST: strict(2, many, extreme(1)),
  IF: lenient(3, 3, ([condition, then, otherwise]) => (truth(condition ?? null) === true ? then : otherwise) ?? null),
  IFNULL: lenient(2, 2, ([first, second]) => first ?? second ?? null),
  ISNULL: lenient(1, 1, ([value]) => bit(value === null)),
  JSON_EXTRACT: strict(2, many, jsonExtract),
  JSON_UNQUOTE: strict(1, 1, jsonUnquote),
  JSON_VALID: strict(1, 1, (value) => bit(isJsonText(toText(value)))),
  JSON_VALUE: strict(2, 2, (document, path) => {
    const found = jsonExtract(document, path);
    return found === null || /^[[{]/.test(found.text) ? null : jsonUnquote(found);
  }),
  LEAST: strict(2, many, extreme(-1)),
  MOD: strict(2, 2, (a, b) => arithmetic("%", a, b)),
  NULLIF: lenient(2, 2, ([first = null, second = null]) => (compareScalars(first, second) === 0 ? null : first)),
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
  ROUND: strict(1, 2, (value, digits) => roundTo(value, digits === undefined ? 0 : whole(digits))),
  SIGN: strict(1, 1, (value) => BigInt(compareScalars(value, 0n) as number)),
  TRUNCATE: strict(2, 2, (value, digits) => roundTo(value, whole(digits), true)),
};
