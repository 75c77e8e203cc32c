/** JSON documents and the paths into them, as text on both sides. */

type Json = null | boolean | string | JsonNumber | readonly Json[] | { readonly [key: string]: Json };

/** Kept as text, because a JavaScript number cannot hold 64 bits. */
class JsonNumber {
  readonly source: string;
  constructor(source: string) {
    this.source = source;
  }
}

/** Undefined when the text is not JSON. */
function parse(text: string): Json | undefined {
  try {
    return JSON.parse(text, (_key: string, value: unknown, context?: { readonly source?: string }) =>
      typeof value === "number" ? new JsonNumber(context?.source ?? String(value)) : value,
    ) as Json;
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}

/** In the form of the servers: `{"a": 1, "b": [true]}`. */
function print(value: Json): string {
  if (value instanceof JsonNumber) return value.source;
  if (Array.isArray(value)) return `[${value.map(print).join(", ")}]`;
  if (typeof value !== "object" || value === null) return JSON.stringify(value);
  return `{${Object.entries(value)
    .map(([key, each]) => `${JSON.stringify(key)}: ${print(each)}`)
    .join(", ")}}`;
}

export type JsonStep = { readonly key: string | null } | { readonly index: number | null; readonly isFromEnd: boolean };

/** `$.key`, `$."a key"`, `$[0]`, `$[last-1]`, and `*` in either place. Throws a RangeError. */
export function parseJsonPath(path: string): readonly JsonStep[] {
  const text = path.trim();
  const step = /\s*(?:\.\s*(?:(\*)|([\p{L}_$][\p{L}\p{N}_$]*)|("(?:[^"\\]|\\.)*"))|\[\s*(?:(\*)|(last)(?:\s*-\s*(\d+))?|(\d+))\s*\])/uy;
  const steps: JsonStep[] = [];
  let at = text.startsWith("$") ? 1 : -1;
  while (at !== -1 && at < text.length) {
    step.lastIndex = at;
    const found = step.exec(text);
    if (found !== null) {
      const [, anyKey, word, quoted, anyIndex, last, fromEnd, index] = found;
      if (anyKey !== undefined || word !== undefined || quoted !== undefined)
        steps.push({ key: quoted === undefined ? (word ?? null) : (JSON.parse(quoted) as string) });
      else steps.push({ index: anyIndex === undefined ? Number(index ?? fromEnd ?? 0) : null, isFromEnd: last !== undefined });
    }
    at = found === null ? -1 : step.lastIndex;
  }
  if (at === -1) throw new RangeError(`'${path}' is not a JSON path such as '$.name' or '$.list[0]'`);
  return steps;
}

function follow(value: Json, steps: readonly JsonStep[]): readonly Json[] {
  return steps.reduce<readonly Json[]>((values, step) => values.flatMap((each) => members(each, step)), [value]);
}

function members(value: Json, step: JsonStep): readonly Json[] {
  if ("key" in step) {
    if (value === null || typeof value !== "object" || Array.isArray(value) || value instanceof JsonNumber) return [];
    const fields = value as Readonly<Record<string, Json>>;
    if (step.key === null) return Object.values(fields);
    return Object.hasOwn(fields, step.key) ? [fields[step.key] as Json] : [];
  }
  const list = Array.isArray(value) ? (value as readonly Json[]) : [value]; // a single value is a list of one
  if (step.index === null) return Array.isArray(value) ? list : [];
  const found = list[step.isFromEnd ? list.length - 1 - step.index : step.index];
  return found === undefined ? [] : [found];
}

/** The JSON at these paths, or null. Several paths or a wildcard yield an array. */
export function extractJson(document: string, paths: readonly (readonly JsonStep[])[]): string | null {
  const value = parse(document);
  if (value === undefined) return null;
  const found = paths.flatMap((steps) => follow(value, steps));
  const isList = paths.length > 1 || paths.some((steps) => steps.some((step) => ("key" in step ? step.key : step.index) === null));
  const [first] = found;
  return first === undefined ? null : print(isList ? found : first);
}

export type JsonLeaf =
  | { readonly kind: "number" | "string"; readonly text: string }
  | { readonly kind: "boolean"; readonly value: boolean }
  | { readonly kind: "other" };

/** The scalar value of a JSON text. */
export function jsonLeaf(text: string): JsonLeaf {
  const value = parse(text);
  if (value instanceof JsonNumber) return { kind: "number", text: value.source };
  if (typeof value === "string") return { kind: "string", text: value };
  return typeof value === "boolean" ? { kind: "boolean", value } : { kind: "other" };
}

export const isJsonText = (text: string): boolean => parse(text) !== undefined;
