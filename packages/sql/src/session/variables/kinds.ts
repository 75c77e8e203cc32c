/** The kinds of system variable, and the values that each accepts. */
import { notSupported, type SqlError } from "@skein/expression";
import { sessionErrors } from "../errors.ts";

export type Warn = (warning: SqlError) => void;

/** Values are kept as SHOW VARIABLES prints them. */
export interface Variable {
  readonly type: "boolean" | "integer" | "text";
  readonly initial: string;
  /** Without a scope, a session starts with a copy of the global value. */
  readonly scope?: "global" | "session";
  /** NULL is kept as the empty string. */
  readonly isNullable?: boolean;
  /** Validates and normalizes a new value. Read-only variables lack it. */
  readonly accept?: Accept;
  /** How it differs from MySQL, for docs/sql/keys.md. */
  readonly about?: string;
}

type Accept = (value: string, name: string, warn: Warn) => string;
type Settable = Variable & { readonly accept: Accept };

export const unsignedMax = 2n ** 64n - 1n;

export const text = (initial: string, accept: Accept): Settable => ({ type: "text", initial, accept });
export const about = (meaning: string, variable: Variable): Variable => ({ ...variable, about: meaning });
export const global = (variable: Variable): Variable => ({ ...variable, scope: "global" });
export const session = (variable: Variable): Variable => ({ ...variable, scope: "session" });

export function flag(initial: boolean): Settable {
  const accept: Accept = (value, name) => {
    if (/^(1|on|true)$/i.test(value)) return "ON";
    if (/^(0|off|false)$/i.test(value)) return "OFF";
    throw sessionErrors.wrongValue(name, value);
  };
  return { type: "boolean", initial: initial ? "ON" : "OFF", accept };
}

/** A value out of range is moved to the nearest bound, with a warning. */
export function integer(initial: number | bigint, min: number, max: number | bigint): Settable {
  const accept: Accept = (value, name, warn) => {
    if (!/^-?\d{1,65}$/.test(value)) throw sessionErrors.wrongType(name);
    const wanted = BigInt(value);
    if (wanted >= min && wanted <= max) return String(wanted);
    warn(sessionErrors.truncatedValue(name, value));
    return String(wanted < min ? min : max);
  };
  return { type: "integer", initial: String(initial), accept };
}

/** The first word is the default. */
export function choice(words: readonly [string, ...string[]], unsupported: readonly string[] = []): Settable {
  return text(words[0], (value, name) => {
    const matches = (word: string) => word.toLowerCase() === value.toLowerCase();
    if (unsupported.some(matches)) throw notSupported(`${name} = ${value}; use ${words.join(" or ")}`);
    const word = words.find(matches);
    if (word === undefined) throw sessionErrors.wrongValue(name, value);
    return word;
  });
}

export function readOnly(value: boolean | number | string): Variable {
  if (typeof value === "boolean") return { type: "boolean", initial: value ? "ON" : "OFF" };
  return { type: typeof value === "number" ? "integer" : "text", initial: String(value) };
}

/** Can only be set to its default, because any other value would ask for different results. */
export function fixed(variable: Settable): Variable {
  const accept: Accept = (value, name, warn) => {
    if (variable.accept(value, name, warn) !== variable.initial) throw notSupported(`${name} = ${value}`);
    return variable.initial;
  };
  return { ...variable, accept, about: "any other value fails with error 1235" };
}

/** A hint that tools send and that cannot change a result. Changing it gives a warning. */
export function hint(variable: Settable): Variable {
  const accept: Accept = (value, name, warn) => {
    const accepted = variable.accept(value, name, warn);
    if (accepted !== variable.initial) warn(sessionErrors.noEffect(name));
    return accepted;
  };
  return { ...variable, accept, about: "has no effect; changing it gives a warning" };
}
