/** Reads a YAML value by a table of fields. */
import { type ConfigDocument, type Given, isRecord, joinPath, nearestWord, previewValue, ValueRefusal } from "@skein/base";
import { type Fields, type Shape, takeLine } from "./field.ts";
import type { Problems } from "./problems.ts";
import type { Table } from "./types.ts";

export interface Reading {
  readonly problems: Problems;
  /** For stored metadata, which another version may have written: unknown keys are kept and formats are not checked. */
  readonly isLenient?: boolean;
  /** For an edit of stored metadata: the unknown keys that it already has are kept. */
  readonly stored?: ConfigDocument | undefined;
}

export function readFields(reading: Reading, fields: Fields, value: unknown, path: string): Table {
  const { problems } = reading;
  const given = value ?? {};
  if (!isRecord(given)) {
    problems.add(path, `${previewValue(given)} is not a mapping; expected keys such as \`${Object.keys(fields)[0]}:\``);
    return {};
  }
  const entries: [string, unknown][] = [];
  for (const [key, field] of Object.entries(fields)) {
    const isUnset = (given[key] ?? "") === "";
    if (isUnset && field.isRequired) problems.add(joinPath(path, key), "is required");
    const read = (isUnset ? undefined : readShape(reading, field.shape, given[key], joinPath(path, key))) ?? field.default;
    if (read !== undefined) entries.push([key, read]);
  }
  for (const key of Object.keys(given).filter((key) => !Object.hasOwn(fields, key))) {
    if (reading.isLenient || reading.stored?.placeOf(joinPath(path, key))) entries.push([key, given[key]]);
    else problems.add(joinPath(path, key), `unknown key; ${suggestion(key, fields)}`);
  }
  return Object.fromEntries(entries);
}

function suggestion(key: string, fields: Fields): string {
  const known = Object.keys(fields).filter((each) => !fields[each]?.isHidden);
  const nearest = nearestWord(key, known) ?? known.find((each) => key.endsWith(each));
  return nearest === undefined ? `expected one of ${known.join(", ")}` : `did you mean ${nearest}?`;
}

function readShape(reading: Reading, shape: Shape, value: unknown, path: string): unknown {
  const { problems } = reading;
  switch (shape.kind) {
    case "any":
      return value;
    case "record":
      return readFields(reading, shape.fields, value, path);
    case "list":
      if (!Array.isArray(value)) return problems.add(path, `${previewValue(value)} is not a list; begin each entry with "- "`);
      return value.map((item, index) => readShape(reading, shape.item, item, joinPath(path, index)));
    case "table":
      if (!isRecord(value)) return problems.add(path, `${previewValue(value)} is not a mapping; write \`key: value\``);
      return readSetting(problems, value, path, shape.holdsTexts === true);
    case "scalar": {
      const read = readScalar(problems, shape.take, value, path);
      if (typeof read !== "string" || reading.isLenient || shape.format === undefined || shape.format.pattern.test(read)) return read;
      return problems.add(path, `${previewValue(read)} is not ${shape.format.expected}`);
    }
  }
}

function readScalar(problems: Problems, take: (given: Given) => unknown, value: unknown, path: string): unknown {
  try {
    return take({ value, typed: problems.document.placeOf(path)?.typed });
  } catch (error) {
    if (!(error instanceof ValueRefusal)) throw error;
    return problems.add(path, path.endsWith("password") ? "must be one line of text; put it in quotes" : error.message);
  }
}

/** Keys without a value are dropped, because TOML has no null. Labels stay as typed: `rack: 01` is the text "01". */
function readSetting(problems: Problems, value: unknown, path: string, isText: boolean): unknown {
  if (isRecord(value)) {
    const entries = Object.entries(value).filter(([, each]) => each !== null);
    for (const [key] of entries) readScalar(problems, takeLine, key, path);
    return Object.fromEntries(entries.map(([key, each]) => [key, readSetting(problems, each, joinPath(path, key), isText)]));
  }
  if (isText || path.includes(".labels.")) return readScalar(problems, takeLine, value, path);
  if (Array.isArray(value)) return value.map((item, index) => readSetting(problems, item, joinPath(path, index), false));
  return value ?? problems.add(path, "is an empty list entry");
}
