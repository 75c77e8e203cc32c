/** Enumerated configuration values that all programs share. They are case-insensitive. */
import { type TInteger, type TLiteral, type TSchema, type TUnion, Type } from "@sinclair/typebox";
import type { Words } from "./core/config-values.ts";

export const enumerations = {
  logLevel: {
    words: ["debug", "info", "warn", "error", "fatal"],
    also: { trace: "debug", warning: "warn", critical: "fatal", dpanic: "fatal", panic: "fatal" },
  },
  /** `console` is the upstream name for human-readable lines. */
  logFormat: { words: ["text", "json"], also: { console: "text" } },
  tlsTransition: { words: ["off", "allow", "prefer"] },
  clusterState: { words: ["new", "existing"] },
  compactionMode: { words: ["periodic", "revision"] },
} as const satisfies Readonly<Record<string, Words>>;

/** A key that holds one of these words: `words(enumerations.logLevel, { default: "info" })`, `words(["fast", "full"])`. */
export function words<const W extends string>(
  known: Words<W> | readonly W[],
  options: { readonly default?: NoInfer<W>; readonly also?: Readonly<Record<string, NoInfer<W>>> } = {},
): TUnion<TLiteral<W>[]> {
  const table: Words<W> = "words" in known ? known : { words: known };
  const members = table.words.map((word) => Type.Literal(word));
  return Type.Union(members, { ...options, also: { ...table.also, ...options.also } });
}

/** The values that an enumerated key (or a union of literals) allows; null for other keys. */
export function wordsOf(schema: TSchema): Words | null {
  const members = (schema["anyOf"] as readonly TSchema[] | undefined) ?? (typeof schema["const"] === "string" ? [schema] : []);
  if (members.length === 0 || !members.every((member) => typeof member["const"] === "string")) return null;
  return { words: members.map((member) => member["const"] as string), also: (schema["also"] as Words["also"]) ?? {} };
}

/** Bytes: a number, or a text with a unit. */
export function size(options: { readonly default: number; readonly minimum?: number }): TInteger {
  return Type.Integer({ ...options, isSize: true });
}

/** A whole number of at least 1, for which 0 stands for the default. */
export function countOrDefault(value: number, options: { readonly maximum?: number } = {}): TInteger {
  return Type.Integer({ default: value, minimum: 1, ...options, isZeroDefault: true });
}
