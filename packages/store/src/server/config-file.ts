/** Reads a store's configuration file against the key table, recording each value and its position. */
import {
  type ConfigDocument,
  ConfigError,
  checkKeys,
  formatConfigProblem,
  type Given,
  isRecord,
  joinPath,
  lineOfPath,
  openToml,
  takeBoolean,
  takeDuration,
  takeInteger,
  takeList,
  takeNumber,
  takeSize,
  takeText,
  takeWord,
  ValueRefusal,
  type Words,
} from "@skein/base";
import { storeErrors } from "../errors.ts";
import { harmlessKeys, type Key, keys, mebibyte, oldNames, unsupportedKeys, type Value } from "./options.ts";

export interface ReadFile {
  readonly values: ReadonlyMap<string, Value>;
  /** `tikv.toml:3` of a key that the file has. */
  readonly places: ReadonlyMap<string, string>;
  readonly warnings: readonly string[];
}

/** Throws `storeErrors.badConfig`. */
export function readConfigFile(path: string, readFile: (path: string) => string): ReadFile {
  const { document, idleKeys } = open(path, readFile);
  const values = new Map<string, Value>();
  const places = new Map<string, string>();
  const renamed: (readonly [string, string, Value])[] = [];
  const placeOf = (key: string) => {
    const line = lineOfPath(document, key);
    return line === undefined ? path : `${path}:${line}`;
  };
  const take = (key: string, known: Key, value: unknown): Value => {
    const taken = valueOf(known, { value, typed: document.placeOf(key)?.typed }, key, placeOf(key));
    return known.isZeroDefault === true && taken === 0 ? known.value : taken;
  };
  const walk = (table: Readonly<Record<string, unknown>>, prefix: string) => {
    for (const [name, value] of Object.entries(table)) {
      const key = joinPath(prefix, name);
      const known = Object.hasOwn(keys, key) ? keys[key] : undefined;
      const now = Object.hasOwn(oldNames, key) ? oldNames[key] : undefined;
      if (now !== undefined) renamed.push([key, now, take(key, keys[now] as Key, value)]);
      else if (known !== undefined) {
        const taken = take(key, known, value);
        if (known.isIdle === true && taken !== known.value) idleKeys.push(key);
        values.set(key, taken);
        places.set(key, placeOf(key));
      } else if (isRecord(value)) walk(value, key);
    }
  };
  walk(document.value as Readonly<Record<string, unknown>>, "");
  for (const [old, now, value] of renamed) {
    const there = values.get(now);
    if (there !== undefined && there !== value && there !== "")
      throw storeErrors.badConfig([placeOf(old), old, `contradicts ${now}, its current name, at ${places.get(now)}: keep that one`]);
    if (value === "") continue;
    values.set(now, value);
    places.set(now, placeOf(old));
  }
  return { values, places, warnings: idleKeys.length === 0 ? [] : [storeErrors.idleOptions([path, idleKeys.join(", ")]).message] };
}

function open(path: string, readFile: (path: string) => string): { readonly document: ConfigDocument; readonly idleKeys: string[] } {
  try {
    const document = openToml(readFile(path), path);
    const known = [...Object.keys(keys), ...Object.keys(oldNames)];
    return { document, idleKeys: checkKeys(document, { known, harmless: harmlessKeys, unsupported: unsupportedKeys }) };
  } catch (error) {
    if (!(error instanceof ConfigError)) throw storeErrors.badConfig([path, "", "the file cannot be read"], error);
    const [problem, ...others] = error.problems;
    const place = problem?.line === undefined ? path : `${path}:${problem.line}`;
    throw storeErrors.badConfig([
      place,
      problem?.path ?? "",
      [problem?.message ?? error.message, ...others.map(formatConfigProblem)].join("; "),
    ]);
  }
}

const labelKey = /^[$]?[A-Za-z0-9]([-A-Za-z0-9_./]*[A-Za-z0-9])?$/;
const labelValue = /^[-A-Za-z0-9_./]*$/;

/** A value of the file, or of a flag, which is always a text. `place` is for the refusal. Throws `storeErrors.badConfig`. */
export function valueOf(known: Key, given: Given, key: string, place: string): Value {
  try {
    return take(known, given);
  } catch (error) {
    if (error instanceof ValueRefusal) throw storeErrors.badConfig([place, key, error.message]);
    throw error;
  }
}

function take(known: Key, given: Given): Value {
  const { min, max, isBareMs = false } = known;
  switch (known.kind) {
    case "text":
      return takeText(given);
    case "bool":
      return takeBoolean(given);
    case "integer":
      return takeInteger(given, { min, max });
    case "number":
      return takeNumber(given, { min, max });
    case "size":
      return takeSize(given, { min: known.isZeroDefault === true && isZero(given) ? 0 : min, max });
    case "megabytes":
      return typeof given.value === "string" && /[a-z]/i.test(given.value)
        ? takeInteger({ value: Math.ceil(takeSize(given) / mebibyte) }, { min, max })
        : takeInteger(given, { min, max });
    case "duration":
      return takeDuration(given, { min, max, isBareMs });
    case "word":
      return takeWord(given, known.words as Words);
    case "list":
      return takeList(given);
    case "labels":
      return labelsOf(given);
  }
}

function isZero({ value }: Given): boolean {
  return value === 0 || (typeof value === "string" && takeSize({ value }) === 0);
}

function labelsOf({ value }: Given): Readonly<Record<string, string>> {
  const labels = typeof value === "string" ? labelsOfText(value) : value;
  const refuse = (why: string): never => {
    throw new ValueRefusal(`${JSON.stringify(value)} ${why}`);
  };
  if (!isRecord(labels)) return refuse("is not a table of labels, or zone=east,host=h1");
  for (const [name, label] of Object.entries(labels)) {
    if (!labelKey.test(name)) refuse(`has the label key ${JSON.stringify(name)}, which is not allowed`);
    const hint = typeof label === "number" || typeof label === "boolean" ? "; put it in quotes" : "";
    if (typeof label !== "string" || !labelValue.test(label)) refuse(`has a value of ${name} that is not allowed${hint}`);
  }
  return labels as Readonly<Record<string, string>>;
}

function labelsOfText(source: string): Readonly<Record<string, string>> | null {
  const labels: Record<string, string> = {};
  for (const part of source.split(",").filter((each) => each.trim() !== "")) {
    const [name, value, ...rest] = part.split("=");
    if (name === undefined || value === undefined || rest.length > 0) return null;
    labels[name.trim()] = value.trim();
  }
  return labels;
}
