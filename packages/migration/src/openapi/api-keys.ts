/**
 * Maps file keys to OpenAPI fields and back. Only differences from the returned value count as changes, so sending a response back
 * changes nothing, even where the OpenAPI omits part of the file.
 */
import { isDeepStrictEqual } from "node:util";
import { type ApiKey, isIdle, type Key, type Keys } from "../config/keys.ts";

/** Puts what the keys hold into `target`, at their paths. */
export function showKeys(keys: Keys, shape: object, target: Record<string, unknown>): void {
  for (const { key, api } of keysWithApi(keys)) {
    const value = shown(api, fieldOf(shape, key.name));
    const usual = shown(api, defaultOf(key));
    if (api.isAlwaysShown === true || !isDeepStrictEqual(value, usual)) put(target, api.path, value);
  }
  for (const { key, inner } of nestedKeys(keys, shape)) showKeys(inner, fieldOf(shape, key.name) as object, target);
}

/**
 * Applies the differences between `given` and `seen`, the value that was returned. Omitted fields revert to their defaults. If `seen` is
 * null, every given field applies.
 */
export function changeKeys<T extends object>(keys: Keys, shape: T, given: object, seen: object | null): T {
  const changes: Record<string, unknown> = {};
  for (const { key, api } of keysWithApi(keys)) {
    const exact = get(given, api.also);
    if (exact !== undefined) changes[key.name] = exact;
    const [before, after] = [get(seen, api.path), get(given, api.path)];
    if (exact !== undefined || isDeepStrictEqual(before, after)) continue;
    const value = after ?? shown(api, defaultOf(key));
    changes[key.name] = api.put === undefined ? value : api.put(value, fieldOf(shape, key.name));
  }
  for (const { key, inner } of nestedKeys(keys, shape))
    changes[key.name] = changeKeys(inner, fieldOf(shape, key.name) as object, given, seen);
  return { ...shape, ...changes };
}

function keysWithApi(keys: Keys): { readonly key: Key; readonly api: ApiKey }[] {
  return Object.values(keys).flatMap((key) => (isIdle(key) || key.api === undefined ? [] : [{ key, api: key.api }]));
}

/** Single blocks such as `purge`. Lists and named blocks have their own fields. */
function nestedKeys(keys: Keys, shape: object): { readonly key: Key; readonly inner: Keys }[] {
  return Object.values(keys).flatMap((key) =>
    isIdle(key) || key.inner === undefined || key.kind !== "nested" || fieldOf(shape, key.name) === undefined
      ? []
      : [{ key, inner: key.inner.keys }],
  );
}

const defaultOf = (key: Key): unknown => (key.schema as { readonly default?: unknown }).default;

const shown = (api: ApiKey, raw: unknown): unknown => (api.get === undefined ? raw : api.get(raw));

const fieldOf = (value: unknown, name: string): unknown => (value as Readonly<Record<string, unknown>> | null | undefined)?.[name];

/** Undefined for null, too: clients send it for "not set". */
function get(fields: object | null, path: string | undefined): unknown {
  return path?.split(".").reduce<unknown>(fieldOf, fields) ?? undefined;
}

function put(target: Record<string, unknown>, path: string, value: unknown): void {
  const names = path.split(".");
  const last = names.pop() as string;
  const holder = names.reduce((object, name) => (object[name] ??= {}) as Record<string, unknown>, target);
  holder[last] = value;
}
