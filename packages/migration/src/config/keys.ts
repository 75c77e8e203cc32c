/**
 * Tables of keys: each key of task.yaml and source.yaml is declared once, with its name, type, default and meaning, and with its
 * place in the OpenAPI. Reading, printing, what is stored, the OpenAPI both ways and the reference page come from the tables.
 */
import type { TUnsafe } from "@sinclair/typebox";
import { formatDuration, type TSchema, Type, takeDuration, takeWord } from "@skein/base";
import { at } from "./place.ts";

/** `Raw` is the value as written in the file, `Value` the parsed one. */
export interface Key<Name extends string = string, Raw = unknown, Value = unknown> {
  readonly name: Name;
  readonly schema: TSchema;
  readonly about: string;
  /** The allowed values of an enumeration. */
  readonly words?: readonly string[];
  /** A former name, which counts when this one is not set. */
  readonly old?: string;
  readonly api?: ApiKey;
  /** The keys of a block, or of each block in a collection. */
  readonly inner?: Block<Keys>;
  readonly kind?: "nested";
  /** Throws a coded error, or a RangeError that describes the valid values. `where` is the key's path in the file. */
  read(raw: Raw, where?: string): Value;
  write(value: Value): Raw;
}

export interface ApiKey {
  /** `source_config.full_migrate_conf.export_threads` */
  readonly path: string;
  /** Others are shown only where they are not what they are by default. */
  readonly isAlwaysShown?: boolean;
  /** A second place that is read as the file would be, and never shown. */
  readonly also?: string;
  /** Converts between the OpenAPI form and the file form. `put` also receives the file's value. */
  readonly get?: (raw: unknown) => unknown;
  readonly put?: (given: unknown, raw: unknown) => unknown;
}

/** A key that files may have and that has no effect. */
export interface IdleKey<Name extends string = string> {
  readonly name: Name;
  readonly schema: TSchema;
  readonly about: string;
  /** Still included in printed files, because standard tools read it. */
  readonly printed: unknown;
}

export type Keys = Readonly<Record<string, Key | IdleKey>>;

export type ShapeOf<T extends Keys> = {
  [Field in keyof T as T[Field] extends Key ? T[Field]["name"] : never]: T[Field] extends Key<string, infer Raw> ? Raw : never;
} & { [Field in keyof T as T[Field] extends Key ? never : T[Field]["name"]]?: unknown };

export type ValuesOf<T extends Keys> = {
  readonly [Field in keyof T as T[Field] extends Key ? Field : never]: T[Field] extends Key<string, infer _Raw, infer Value>
    ? Value
    : never;
};

export interface Block<T extends Keys> {
  readonly keys: T;
  /** Strict: other keys are refused. */
  readonly schema: TUnsafe<ShapeOf<T>>;
  /** `where` is the path of the block in the file. */
  read(shape: ShapeOf<T>, where: string): ValuesOf<T>;
  write(values: ValuesOf<T>): ShapeOf<T>;
}

export const isIdle = (key: Key | IdleKey): key is IdleKey => "printed" in key;

export function block<const T extends Keys>(keys: T): Block<T> {
  const entries = Object.entries(keys);
  const properties = Object.fromEntries(entries.map(([, key]) => [key.name, key.schema]));
  return {
    keys,
    schema: Type.Unsafe<ShapeOf<T>>(Type.Object(properties, { additionalProperties: false, default: {} })),
    read: (shape, where) => {
      const raws = shape as Readonly<Record<string, unknown>>;
      const values = entries.flatMap(([field, key]) => {
        if (isIdle(key)) return [];
        const isFormer = key.old !== undefined && raws[key.name] === "" && typeof raws[key.old] === "string" && raws[key.old] !== "";
        const name = isFormer ? key.old : key.name;
        const path = where === "" ? name : `${where}.${name}`;
        return [[field, at(path, () => key.read(raws[name], path))]];
      });
      return Object.fromEntries(values) as ValuesOf<T>;
    },
    write: (values) =>
      Object.fromEntries(
        entries.map(([field, key]) => [
          key.name,
          isIdle(key) ? key.printed : key.write((values as Readonly<Record<string, unknown>>)[field]),
        ]),
      ) as ShapeOf<T>,
  };
}

// ── kinds of keys ──

interface More {
  readonly old?: string;
  readonly api?: ApiKey;
}

const same = { read: <T>(raw: T): T => raw, write: <T>(value: T): T => value };

export function text<const Name extends string>(name: Name, fallback: string, about: string, more: More = {}): Key<Name, string, string> {
  return { name, schema: Type.String({ default: fallback }), about, ...more, ...same };
}

/** Empty in the file stands for the default. */
export function textOr<const Name extends string>(name: Name, fallback: string, about: string, more: More = {}): Key<Name, string, string> {
  return {
    name,
    schema: Type.String({ default: fallback }),
    about,
    ...more,
    read: (raw) => (raw === "" ? fallback : raw),
    write: same.write,
  };
}

export function texts<const Name extends string>(name: Name, about: string, more: More = {}): Key<Name, string[], readonly string[]> {
  return { name, schema: Type.Array(Type.String(), { default: [] }), about, ...more, read: (raw) => raw, write: (value) => [...value] };
}

export function flag<const Name extends string>(
  name: Name,
  fallback: boolean,
  about: string,
  more: More = {},
): Key<Name, boolean, boolean> {
  return { name, schema: Type.Boolean({ default: fallback }), about, ...more, ...same };
}

/** A number that may be 0, and below it where `minimum` says so. */
export function whole<const Name extends string>(
  name: Name,
  fallback: number,
  about: string,
  { minimum = 0, maximum, ...more }: More & { readonly minimum?: number; readonly maximum?: number } = {},
): Key<Name, number, number> {
  const schema = Type.Integer({ default: fallback, minimum, ...(maximum === undefined ? {} : { maximum }) });
  return { name, schema, about, ...more, ...same };
}

/** 0 selects the default. */
export function count<const Name extends string>(
  name: Name,
  fallback: number,
  about: string,
  { maximum, ...more }: More & { readonly maximum?: number } = {},
): Key<Name, number, number> {
  const schema = Type.Integer({ default: fallback, minimum: 0, ...(maximum === undefined ? {} : { maximum }) });
  return { name, schema, about, ...more, read: (raw) => (raw === 0 ? fallback : raw), write: same.write };
}

/** `30s`, `5m`; in milliseconds, and 0 stands for the default. */
export function duration<const Name extends string>(name: Name, fallback: string, about: string): Key<Name, string, number> {
  const fallbackMs = takeDuration({ value: fallback });
  return {
    name,
    schema: Type.String({ default: fallback }),
    about,
    read: (raw) => (raw === "" ? 0 : takeDuration({ value: raw })) || fallbackMs,
    write: formatDuration,
  };
}

/** A case-insensitive enumeration. An empty string selects the first value. */
export function choice<const Name extends string, const Word extends string>(
  name: Name,
  words: readonly [Word, ...Word[]],
  about: string,
  {
    refuse,
    also = {},
    fallback = words[0],
    ...more
  }: More & {
    /** The error that is known for this key. */
    readonly refuse?: (text: string) => Error;
    /** Aliases. */
    readonly also?: Readonly<Record<string, Word>>;
    /** How an unset key reads; `null` when it has to be set. */
    readonly fallback?: Word | "" | null;
  } = {},
): Key<Name, string, Word> {
  return {
    name,
    schema: Type.String({ default: fallback ?? "" }),
    about,
    words,
    ...more,
    read: (raw) => {
      if (raw.trim() === "" && fallback !== null) return words[0];
      if (raw.trim() === "" && refuse === undefined) throw new RangeError(`is missing; write one of ${words.join(", ")}`);
      try {
        return takeWord({ value: raw }, { words, also });
      } catch (error) {
        throw refuse?.(raw) ?? error;
      }
    },
    write: same.write,
  };
}

/** A value with a custom shape, accepted unchanged. */
export function part<const Name extends string, Schema extends TSchema>(
  name: Name,
  schema: Schema,
  about: string,
  more: More = {},
): Key<Name, Schema["static"], Schema["static"]> {
  return { name, schema, about, ...more, ...same };
}

/** The optional variant. */
export function maybe<const Name extends string, Schema extends TSchema>(
  name: Name,
  schema: Schema,
  about: string,
): Key<Name, Schema["static"] | undefined, Schema["static"] | undefined> {
  return { name, schema: Type.Optional(schema), about, ...same };
}

export function nested<const Name extends string, T extends Keys>(
  name: Name,
  inner: Block<T>,
  about: string,
): Key<Name, ShapeOf<T>, ValuesOf<T>> {
  return {
    name,
    schema: inner.schema,
    about,
    inner,
    kind: "nested",
    read: (raw, where = name) => inner.read(raw, where),
    write: (values) => inner.write(values),
  };
}

/** A block that may be left out: null then. */
export function optional<const Name extends string, T extends Keys>(
  name: Name,
  inner: Block<T>,
  about: string,
): Key<Name, ShapeOf<T> | undefined, ValuesOf<T> | null> {
  return {
    name,
    schema: Type.Optional(withoutDefault(inner)),
    about,
    inner,
    read: (raw, where = name) => (raw === undefined ? null : inner.read(raw, where)),
    write: (value) => (value === null ? undefined : inner.write(value)),
  };
}

export function listOf<const Name extends string, T extends Keys>(
  name: Name,
  inner: Block<T>,
  about: string,
): Key<Name, ShapeOf<T>[], readonly ValuesOf<T>[]> {
  return {
    name,
    schema: Type.Array(inner.schema, { default: [] }),
    about,
    inner,
    read: (raw, where = name) => raw.map((each, index) => inner.read(each, `${where}[${index}]`)),
    write: (values) => values.map((each) => inner.write(each)),
  };
}

/** Named blocks, taken as they are: other keys refer to them. */
export function byName<const Name extends string, T extends Keys>(
  name: Name,
  inner: Block<T>,
  about: string,
): Key<Name, Record<string, ShapeOf<T>>, Record<string, ShapeOf<T>>> {
  return { name, schema: Type.Record(Type.String(), inner.schema, { default: {} }), about, inner, ...same };
}

/** Keys from other versions are tolerated. */
export function lenient<T extends Keys>({ schema }: Block<T>): TUnsafe<ShapeOf<T>> {
  const { additionalProperties: _, ...rest } = schema;
  return rest;
}

/** A block that is left out stays out, instead of being filled with defaults. */
export function withoutDefault<T extends Keys>({ schema }: Block<T>): TUnsafe<ShapeOf<T>> {
  const { default: _, ...rest } = schema;
  return rest;
}

export function idle<const Name extends string>(name: Name, printed: unknown = "", about = "has no effect"): IdleKey<Name> {
  return { name, schema: Type.Optional(Type.Unknown()), about, printed };
}

/** An idle key that printed files do not have. */
export function unprinted<const Name extends string>(name: Name): IdleKey<Name> {
  return { ...idle(name), printed: undefined };
}
