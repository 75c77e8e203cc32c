/** Functions that read JSON documents. */
import type { ByteString } from "@skein/mysql";
import { valueErrors } from "../errors.ts";
import { characterPrefix } from "../values/assign.ts";
import { largest } from "../values/common-type.ts";
import { type Json, JsonNumber, parseJson, readJson, sortedEntries, unquoteJson, writeJson } from "../values/json.ts";
import { jsonKey } from "../values/order.ts";
import { bigintType, booleanType, coercibility, isString, jsonType, longTextLength, stringType } from "../values/sql-type.ts";
import { encodeUtf8 } from "../values/value.ts";
import type { Evaluator } from "./expression.ts";
import { asArray, distinct, findMatches, isExactPath, type JsonPath, valueAt } from "./json-path.ts";
import { asDocument, asExactPath, asPath } from "./json-readers.ts";
import { jsonTable } from "./json-table.ts";
import { asText, converted, mapped } from "./readers.ts";
import { limited } from "./result-size.ts";
import { likeMatcher } from "./search.ts";
import { argument, type FunctionTable, type Operand, optional, scalar, specialized, withRest } from "./sql-function.ts";

const jsonText = stringType(longTextLength, jsonType.collation, coercibility.literal);
const valueText = stringType(512, "utf8mb4_0900_bin", coercibility.literal);

function typeName(json: Json): string {
  if (json instanceof JsonNumber) return !json.isInteger ? "DOUBLE" : BigInt(json.text) < 2n ** 63n ? "INTEGER" : "UNSIGNED INTEGER";
  return json === null ? "NULL" : Array.isArray(json) ? "ARRAY" : (typeof json).toUpperCase();
}

const isContainer = (json: Json) => Array.isArray(json) || json instanceof Map;
const depthOf = (json: Json): number => 1 + (isContainer(json) ? largest([...json.values()], depthOf) : 0);

function contains(target: Json | undefined, wanted: Json): boolean {
  if (target === undefined) return false;
  if (target instanceof Map) return wanted instanceof Map && wanted.entries().every(([key, item]) => contains(target.get(key), item));
  if (!Array.isArray(target)) return jsonKey(target) === jsonKey(wanted);
  const keys = new Set(target.map(jsonKey));
  const containers = target.filter(isContainer);
  return asArray(wanted).every((item) => keys.has(jsonKey(item)) || containers.some((each) => contains(each, item)));
}

function overlaps(a: Json, b: Json): boolean {
  const [left, right] = a instanceof Map && b instanceof Map ? [[...a], [...b]] : [asArray(a), asArray(b)];
  const keys = new Set(left.map(jsonKey));
  return right.some((item) => keys.has(jsonKey(item)));
}

function extract(root: Json, paths: readonly JsonPath[]): Json | undefined {
  const first = argument(paths, 0);
  if (paths.length === 1 && isExactPath(first)) return valueAt(root, first);
  const values = paths.flatMap((path) => findMatches(root, path)).map((match) => match.value);
  return values.length === 0 ? undefined : values;
}

function asQuantifier(operand: Operand): Evaluator<"one" | "all" | null> {
  return mapped(operand, (value) => {
    const word = `${value}`.toLowerCase();
    if (word === "one" || word === "all") return word;
    throw valueErrors.jsonOneOrAll();
  });
}

function asEscape(operand: Operand): Evaluator<ByteString> {
  const input = asText(operand);
  return (row, context) => input(row, context) ?? "\\";
}

const search = specialized([3, Infinity], jsonType, (types) =>
  withRest(
    [asDocument, asQuantifier, asText, optional(asEscape)],
    asPath,
    jsonType,
    ([{ root }, quantifier, pattern, escapeCharacter = "\\", ...paths], context) => {
      const isLike = likeMatcher(pattern, escapeCharacter, argument(types, 0));
      const candidates = (paths.length === 0 ? [[]] : paths).flatMap((path) => findMatches(root, [...path, { kind: "descendants" }]));
      const places = distinct(candidates.filter(({ value }) => typeof value === "string" && isLike(encodeUtf8(value)))).map(
        ({ place }) => place,
      );
      return places.length === 0
        ? null
        : limited(writeJson(quantifier === "one" || places.length === 1 ? argument(places, 0) : places), context);
    },
  ),
);

export const jsonQueryFunctions: FunctionTable = {
  json_extract: withRest([asDocument], asPath, jsonType, ([{ root }, ...paths]) => {
    const found = extract(root, paths);
    return found === undefined ? null : writeJson(found);
  }),
  json_table: jsonTable,
  json_value: scalar([asDocument, asPath], valueText, ([{ root }, path]) => {
    const [found, another] = findMatches(root, path);
    if (found === undefined || found.value === null || another !== undefined) return null;
    const text = unquoteJson(writeJson(found.value));
    return characterPrefix(text, valueText, valueText.length) === text ? text : null;
  }),
  json_unquote: scalar([asText], jsonText, ([text]) => {
    if (text.length < 2 || !text.startsWith('"') || !text.endsWith('"')) return text;
    const parsed = parseJson(text);
    if (parsed instanceof SyntaxError) throw valueErrors.invalidJson(parsed.message);
    return encodeUtf8(parsed as string);
  }),
  json_quote: scalar([asText], jsonText, ([text], context) => limited(JSON.stringify(text), context)),
  json_pretty: scalar([asDocument], jsonText, ([{ root }]) => writeJson(root, "  ")),
  json_valid: specialized([1, 1], booleanType, (types) => {
    const isText = types.every((type) => type.kind === "json" || (isString(type) && type.collation !== "binary"));
    return scalar([asText], booleanType, ([text]) => Number(isText && !(parseJson(text) instanceof SyntaxError)));
  }),
  json_type: scalar([asDocument], stringType(16, jsonType.collation, coercibility.literal), ([{ root }]) => typeName(root)),
  json_depth: scalar([asDocument], bigintType, ([{ root }]) => depthOf(root)),
  json_length: scalar([asDocument, optional(asPath)], bigintType, ([{ root }, path = []]) => {
    const found = extract(root, [path]);
    return found === undefined ? null : found instanceof Map ? found.size : asArray(found).length;
  }),
  json_keys: scalar([asDocument, optional(asExactPath)], jsonType, ([{ root }, path = []]) => {
    const found = valueAt(root, path);
    return found instanceof Map ? writeJson(sortedEntries(found).map(([key]) => key)) : null;
  }),
  json_contains: scalar([asDocument, asDocument, optional(asExactPath)], booleanType, ([{ root }, wanted, path = []]) => {
    const found = valueAt(root, path);
    return found === undefined ? null : Number(contains(found, wanted.root));
  }),
  json_contains_path: withRest([asDocument, asQuantifier], asPath, booleanType, ([{ root }, quantifier, ...paths]) => {
    const exists = (path: JsonPath) => extract(root, [path]) !== undefined;
    return Number(quantifier === "one" ? paths.some(exists) : paths.every(exists));
  }),
  json_overlaps: scalar([asDocument, asDocument], booleanType, ([a, b]) => Number(overlaps(a.root, b.root))),
  json_search: search,
  json_memberof: scalar([(operand: Operand) => converted<ByteString>(operand, jsonType), asDocument], booleanType, ([item, { root }]) =>
    Number(overlaps([readJson(item)], root)),
  ),
};
