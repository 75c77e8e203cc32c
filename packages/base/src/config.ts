/**
 * Config files: text → value with positions → validated shape. Products turn a `ConfigProblem` into their own coded error.
 *
 * A problem names the file, line, key path, value and correction. Input size and YAML alias expansion are limited.
 */
import { Kind, type Static, type TObject, type TProperties, type TSchema, Type } from "@sinclair/typebox";
import { Value, ValueErrorType } from "@sinclair/typebox/value";
import { stringify as stringifyToml } from "smol-toml";
import { type ConfigDocument, joinPath, lineOfPath, lowerFirst, withoutPlaces } from "./config-document.ts";
import { tomlDocument } from "./config-toml.ts";
import { wordsOf } from "./config-words.ts";
import { yamlDocument } from "./config-yaml.ts";
import { ConfigError, type ConfigProblem } from "./core/config-problem.ts";
import {
  type Given,
  isSecretKey,
  previewValue,
  takeBoolean,
  takeInteger,
  takeList,
  takeNumber,
  takeSize,
  takeText,
  takeWord,
  ValueRefusal,
} from "./core/config-values.ts";
import { nearestWord } from "./core/nearest.ts";

export type { Static, TObject, TProperties, TSchema };
export { stringifyToml, Type };

const textLimit = 4 * 1024 * 1024;

/** Parses YAML against a schema: each key's type decides how its value is read. Throws a `ConfigError` with every problem. */
export function readYaml<T extends TSchema>(schema: T, text: string, file: string): Static<T> {
  return readDocument(schema, openYaml(text, file));
}

/** The same for TOML. */
export function readToml<T extends TSchema>(schema: T, text: string, file: string): Static<T> {
  return readDocument(schema, openToml(text, file));
}

/** Parses YAML or JSON with positions, for programs that have their own key table. */
export function openYaml(text: string, file: string): ConfigDocument {
  refuseHuge(text, file);
  return yamlDocument(text, file);
}

export function openToml(text: string, file: string): ConfigDocument {
  refuseHuge(text, file);
  return tomlDocument(text, file);
}

/** The line of a key in a YAML text, by its path as in `ConfigProblem`; undefined when the text does not have it. */
export function lineOf(yaml: string, path: string): number | undefined {
  try {
    return lineOfPath(openYaml(yaml, ""), path);
  } catch (error) {
    if (error instanceof ConfigError) return undefined;
    throw error;
  }
}

/** Parses YAML, inferring scalar types. Rejects duplicate keys, unknown tags and excessive alias expansion. */
export function parseYaml(text: string, file: string): unknown {
  return openYaml(text, file).value;
}

/** The value of a TOML text; whole numbers over 2^53 are bigints. */
export function parseToml(text: string, file: string): Record<string, unknown> {
  return openToml(text, file).value as Record<string, unknown>;
}

function refuseHuge(text: string, file: string): void {
  if (text.length > textLimit)
    throw new ConfigError([{ file, path: "", kind: "syntax", message: `${text.length} characters are over the limit of ${textLimit}` }]);
}

/** The same for an already parsed value, such as a request or flags. Does not modify the input. */
export function checkShape<T extends TSchema>(schema: T, value: unknown, file: string): Static<T> {
  return readDocument(schema, withoutPlaces(value, file));
}

/**
 * Coerces values to their keys' types, fills in defaults and validates against `schema`. Throws a `ConfigError` that lists every problem.
 * Objects with `additionalProperties: false` reject unknown keys. A key without a value counts as unset.
 */
export function readDocument<T extends TSchema>(schema: T, document: ConfigDocument): Static<T> {
  const { file } = document;
  const problems: ConfigProblem[] = [];
  const report = (path: string, kind: ConfigProblem["kind"], message: string) => {
    const line = lineOfPath(document, path);
    const shown = isSecretKey(path) && message !== "is required" ? "is not a string; put it in quotes" : message;
    problems.push({ file, ...(line === undefined ? {} : { line }), path, kind, message: shown });
  };
  const top = document.value === null || document.value === undefined ? {} : document.value;
  const filled = Value.Default(schema, conform(schema, top, "", document, report));
  for (const error of Value.Errors(schema, filled)) {
    const path = dottedPath(error.path);
    if (error.type === ValueErrorType.ObjectAdditionalProperties) {
      const parent = parentOf(schema, error.path);
      const meant = nearestWord(error.path.split("/").at(-1) ?? "", Object.keys(parent));
      report(path, "unknown-key", meant === null ? "unknown key" : `unknown key; do you mean \`${meant}\`?`);
    } else if (error.type === ValueErrorType.ObjectRequiredProperty) report(path, "value", "is required");
    else if (error.type === ValueErrorType.Object) report(path, "type", `${previewValue(error.value)} is not a table of keys`);
    else {
      const kind =
        error.message.startsWith("Expected") && !/(greater|less|match|length|union value)/.test(error.message) ? "type" : "value";
      report(path, kind, `${previewValue(error.value)} is refused: ${lowerFirst(error.message)}`);
    }
  }
  if (problems.length > 0) throw new ConfigError(distinctPaths(problems));
  return filled;
}

type Report = (path: string, kind: ConfigProblem["kind"], message: string) => void;

/** A copy of `value` with its scalars coerced to the types in `schema`. */
function conform(schema: TSchema, value: unknown, path: string, document: ConfigDocument, report: Report): unknown {
  const take = takerOf(schema);
  const isInside = take === null || schema[Kind] === "Array" || schema[Kind] === "Union";
  if (isInside && Array.isArray(value)) {
    const items = schema[Kind] === "Array" ? (schema["items"] as TSchema) : Type.Unknown();
    return value.map((item, index) => conform(items, item, joinPath(path, index), document, report));
  }
  if (isInside && schema[Kind] !== "Array" && typeof value === "object" && value !== null && !(value instanceof Date)) {
    const copy: Record<string, unknown> = {};
    for (const [key, each] of Object.entries(value)) {
      const below = memberOf(schema, key) ?? Type.Unknown();
      if (each === null || each === undefined || isUnset(below, each)) continue;
      Object.defineProperty(copy, key, {
        value: conform(below, each, joinPath(path, key), document, report),
        enumerable: true,
        configurable: true,
        writable: true,
      });
    }
    return copy;
  }
  if (schema[Kind] === "Array" && !(typeof value === "string" && document.hasLists !== true && take !== null)) {
    const right = typeof value === "object" ? "a table, not a list; write `- ` before it" : `not a list; write [${previewValue(value)}]`;
    report(path, "type", `${previewValue(value)} is ${right}`);
    return [];
  }
  if (take === null) return typeof value === "bigint" ? Number(value) : value;
  try {
    return take({ value, typed: document.placeOf(path)?.typed });
  } catch (error) {
    if (!(error instanceof ValueRefusal)) throw error;
    report(path, / (below the minimum|above the maximum)|none of/.test(error.message) ? "value" : "type", error.message);
    return value;
  }
}

/** An empty enumerated value, or 0 for a count that must be positive, selects the default. */
function isUnset(schema: TSchema, value: unknown): boolean {
  if (value === 0) return schema["isZeroDefault"] === true;
  return value === "" && wordsOf(schema)?.words.includes("") === false;
}

function takerOf(schema: TSchema): ((given: Given) => unknown) | null {
  const words = wordsOf(schema);
  if (words !== null) return (given) => takeWord(given, words);
  const range = { min: schema["minimum"] as number | undefined, max: schema["maximum"] as number | undefined };
  switch (schema[Kind]) {
    case "String":
      return takeText;
    case "Boolean":
      return takeBoolean;
    case "Integer":
      if (schema["isSize"] === true) return (given) => takeSize(given, range);
      return (given) => takeInteger(given, range);
    case "Number":
      return (given) => takeNumber(given, range);
    case "Array":
      return (schema["items"] as TSchema)[Kind] === "String" ? takeList : null;
    case "Union":
      // If a string is allowed, keep the value exactly as written.
      return (schema["anyOf"] as readonly TSchema[]).some((member) => member[Kind] === "String")
        ? ({ value, typed }) => typed ?? value
        : null;
    default:
      return null;
  }
}

/** The schema of a key of a table or record. */
function memberOf(schema: TSchema, key: string): TSchema | undefined {
  const properties = schema["properties"] as TProperties | undefined;
  if (properties !== undefined && Object.hasOwn(properties, key)) return properties[key];
  return Object.values((schema["patternProperties"] as TProperties | undefined) ?? {})[0];
}

/** The siblings of the key at `pointer`. */
function parentOf(schema: TSchema, pointer: string): TProperties {
  let at: TSchema | undefined = schema;
  for (const part of partsOf(pointer).slice(0, -1))
    at = at?.[Kind] === "Array" ? (at["items"] as TSchema) : at === undefined ? undefined : memberOf(at, part);
  return (at?.["properties"] as TProperties | undefined) ?? {};
}

/** One problem per path: the validator reports a missing key twice, as missing and as having the wrong type. */
function distinctPaths(problems: readonly ConfigProblem[]): readonly ConfigProblem[] {
  const seen = new Set<string>();
  return problems.filter((problem) => !seen.has(problem.path) && seen.add(problem.path));
}

function partsOf(pointer: string): readonly string[] {
  return pointer
    .split("/")
    .slice(1)
    .map((part) => part.replaceAll("~1", "/").replaceAll("~0", "~"));
}

/** `/mysql-instances/0/source-id` → `mysql-instances[0].source-id` */
function dottedPath(pointer: string): string {
  return partsOf(pointer).reduce((path, part) => joinPath(path, /^\d+$/.test(part) ? Number(part) : part), "");
}
