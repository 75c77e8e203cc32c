/** OpenAPI 3 request schemas. Those of sources and tasks are derived from the key tables. */
import { isIdle, type Key, type Keys } from "../config/keys.ts";

export interface Shape {
  readonly type: "object" | "array" | "string" | "integer" | "boolean" | "number";
  readonly properties?: Readonly<Record<string, Shape>>;
  readonly required?: readonly string[];
  /** The shape of a map's values. */
  readonly additionalProperties?: Shape;
  readonly items?: Shape;
  readonly enum?: readonly string[];
  readonly nullable?: boolean;
  readonly description?: string;
}

export const text: Shape = { type: "string" };
export const whole: Shape = { type: "integer" };
export const flag: Shape = { type: "boolean" };
export const texts: Shape = { type: "array", items: text };
export const object = (properties: Readonly<Record<string, Shape>>, required: readonly string[] = []): Shape => ({
  type: "object",
  properties,
  ...(required.length === 0 ? {} : { required }),
});
export const nullable = (shape: Shape): Shape => ({ ...shape, nullable: true });
export const choice = (...values: readonly string[]): Shape => ({ type: "string", enum: values });

/** An object with a field for each exposed key, plus `more`. Optional fields are nullable. */
export function objectOfKeys(tables: readonly Keys[], more: Readonly<Record<string, Shape>>, required: readonly string[] = []): Shape {
  const fields = tables.flatMap(fieldsOf);
  return nest(fields, more, required);
}

function fieldsOf(keys: Keys): { readonly path: readonly string[]; readonly shape: Shape }[] {
  return Object.values(keys).flatMap((key) => {
    if (isIdle(key)) return [];
    if (key.kind === "nested" && key.inner !== undefined) return fieldsOf(key.inner.keys);
    const { path, also } = key.api ?? {};
    return [path, also].flatMap((each) => (each === undefined ? [] : [{ path: each.split("."), shape: shapeOf(key) }]));
  });
}

function nest(fields: ReturnType<typeof fieldsOf>, more: Readonly<Record<string, Shape>>, required: readonly string[]): Shape {
  const names = [...new Set(fields.map(({ path }) => path[0] as string))];
  const properties = names.map((name) => {
    const own = fields.filter(({ path }) => path[0] === name);
    const [first] = own;
    if (first?.path.length === 1) return [name, required.includes(name) ? first.shape : nullable(first.shape)];
    const inner = own.map(({ path, shape }) => ({ path: path.slice(1), shape }));
    return [name, nest(inner, more[name]?.properties ?? {}, more[name]?.required ?? [])];
  });
  return object({ ...more, ...(Object.fromEntries(properties) as Record<string, Shape>) }, required);
}

function shapeOf({ schema, words, about }: Key): Shape {
  const description = { description: about };
  if (words !== undefined) return { ...choice(...words), ...description };
  const { type } = schema as { readonly type?: string };
  if (type === "array") return { ...texts, ...description };
  if (type === "object") return { type, additionalProperties: text, ...description };
  return { type: type === "boolean" || type === "integer" ? type : "string", ...description };
}
