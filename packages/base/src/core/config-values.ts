/**
 * Coerces individual configuration values. The key decides the type. Each function accepts unambiguous spellings and rejects the rest with
 * a suggested correction; the caller adds the position.
 */
import { parseDuration } from "./duration.ts";
import { parseSize } from "./size.ts";

export interface Given {
  readonly value: unknown;
  /** The unquoted source text, if known: `012345` for the value 12345. */
  readonly typed?: string | undefined;
}

/** Why a value was rejected: `"3" is text; write 3`. */
export class ValueRefusal extends Error {
  override readonly name = "ValueRefusal";
}

export interface Range {
  readonly min?: number | undefined;
  readonly max?: number | undefined;
}

export function takeText({ value, typed }: Given): string {
  if (typeof value === "string") return value;
  if (typed !== undefined && value !== null) return typed;
  return refuse(
    value,
    isScalar(value) ? `is ${kindOf(value)}; write ${JSON.stringify(String(value))}` : `is ${kindOf(value)}, not a string`,
  );
}

const booleans: Readonly<Record<string, boolean>> = { true: true, yes: true, on: true, false: false, no: false, off: false };

export function takeBoolean({ value }: Given): boolean {
  if (typeof value === "boolean") return value;
  const meant = typeof value === "string" ? booleans[value.trim().toLowerCase()] : undefined;
  if (meant !== undefined) return meant;
  return refuse(value, `is neither true nor false${value === 0 || value === 1 ? `; write ${value === 1}` : ""}`);
}

/** Integers too large for a counter mean "unlimited". */
export function takeInteger({ value, typed }: Given, range: Range = {}): number {
  if (typeof value === "bigint") {
    const nearest = value > 0n ? Number.MAX_SAFE_INTEGER : Number.MIN_SAFE_INTEGER;
    return inRange(value, nearest, range);
  }
  const octal = typed !== undefined && /^[-+]?0[0-7]+$/.test(typed) ? Number.parseInt(typed, 8) : value;
  if (octal !== value) return refuse(typed, `begins with 0: write ${String(value)}, or ${String(octal)} if it was meant to be octal`);
  if (typeof value === "number" && Number.isSafeInteger(value)) return inRange(value, value, range);
  return refuse(value, numberHint(value) ?? "is not a whole number");
}

export function takeNumber({ value }: Given, range: Range = {}): number {
  const number = typeof value === "bigint" ? Number(value) : value;
  if (typeof number === "number" && !Number.isNaN(number)) return inRange(number, number, range);
  return refuse(value, numberHint(value) ?? "is not a number");
}

/** Bytes. */
export function takeSize({ value, typed }: Given, range: Range = {}): number {
  const size = typeof value === "string" ? parseSize(value) : takeInteger({ value, typed });
  if (size === null || size < 0) return refuse(value, "is not a size such as 256MB or 1GiB");
  return inRange(value, Math.min(size, Number.MAX_SAFE_INTEGER), range, (limit) => `${limit}B`);
}

/** Milliseconds; numbers without a unit only where the upstream tools accept them. */
export function takeDuration({ value }: Given, { isBareMs = false, ...range }: Range & { readonly isBareMs?: boolean } = {}): number {
  const bare = typeof value === "number" ? value : typeof value === "string" && /^\s*\d+\s*$/.test(value) ? Number(value) : null;
  if (bare !== null && bare !== 0 && !isBareMs) return refuse(value, `has no unit; write "${bare}ms" or "${bare}s"`);
  const ms = bare ?? (typeof value === "string" ? parseDuration(value.trim()) : null);
  if (ms === null) return refuse(value, `is not a duration such as 10s or 1m30s${durationHint(value)}`);
  if (ms < 0) return refuse(value, "is negative; write a duration such as 10s or 1m30s");
  return inRange(value, ms, range, (limit) => `${limit}ms`);
}

/** For `30 min` or `2 Hours`, the form with units of one letter. */
function durationHint(value: unknown): string {
  const plain = typeof value === "string" ? value.toLowerCase().replace(/\s+/g, "") : "";
  const short = plain.replace(/(?<=\d)(?:(d)ays?|(h)(?:ou)?rs?|(m)in(?:ute)?s?|(s)ec(?:ond)?s?)/g, "$1$2$3$4");
  return parseDuration(short) === null ? "" : `; write "${short}"`;
}

/** The allowed values, compared case-insensitively. */
export interface Words<W extends string = string> {
  readonly words: readonly W[];
  /** Aliases. */
  readonly also?: Readonly<Record<string, W>>;
}

export function takeWord<W extends string>({ value, typed }: Given, { words, also = {} }: Words<W>): W {
  const given = (typeof value === "string" ? value : (typed ?? "")).trim().toLowerCase();
  const found = words.find((word) => word.toLowerCase() === given) ?? (Object.hasOwn(also, given) ? also[given] : undefined);
  return found ?? refuse(value, `is not one of ${words.map((word) => (word === "" ? '""' : word)).join(", ")}`);
}

/** A list, or a comma-separated string. Items are trimmed. */
export function takeList({ value }: Given): readonly string[] {
  const list = typeof value === "string" ? value.split(",") : value;
  if (!Array.isArray(list)) return refuse(value, "is not a list of strings");
  return list.map((item: unknown) => takeText({ value: item }).trim()).filter((item) => item !== "");
}

/** A `host:port` to connect to. The scheme is dropped, the host defaults to this machine and the port to `port`. "" means unset. */
export function takeAddress(given: Given, { port }: { readonly port?: number } = {}): string {
  const text = takeText(given)
    .trim()
    .replace(/^[a-z][a-z0-9+]*:\/\//i, "")
    .replace(/\/+$/, "");
  if (text === "") return "";
  const match = /^(\[[0-9A-Fa-f:.%\w]+\]|[^:\s/[\]]*)(?::(\d{1,5}))?$/.exec(text);
  if (match === null || Number(match[2] ?? 0) > 65_535) return refuse(given.value, "is not host:port");
  const host = match[1] === "" ? "127.0.0.1" : (match[1] as string);
  if (match[2] === undefined && port === undefined) return refuse(given.value, `is not host:port; write "${host}:" and the port`);
  return `${host}:${match[2] ?? port}`;
}

function inRange(value: unknown, number: number, { min, max }: Range, shown: (limit: number) => string = String): number {
  if (min !== undefined && number < min) refuse(value, `is below the minimum, ${shown(min)}`);
  if (max !== undefined && number > max) refuse(value, `is above the maximum, ${shown(max)}`);
  return number;
}

/** A quoted number, or one with digit separators. */
function numberHint(value: unknown): string | null {
  const digits = typeof value === "string" ? value.trim().replace(/(?<=\d)[_,'](?=\d{3}\b)/g, "") : "";
  return /^[-+]?\d+(\.\d+)?$/.test(digits) ? `is text; write ${Number(digits)}` : null;
}

function isScalar(value: unknown): boolean {
  return typeof value === "number" || typeof value === "bigint" || typeof value === "boolean";
}

function kindOf(value: unknown): string {
  if (value === null) return "nothing";
  if (typeof value === "number" || typeof value === "bigint") return "a number";
  if (typeof value === "boolean") return "true or false";
  return Array.isArray(value) ? "a list" : typeof value === "object" ? "a table" : "a string";
}

function refuse(value: unknown, why: string): never {
  throw new ValueRefusal(`${previewValue(value)} ${why}`);
}

/** Its value is not shown, whatever is wrong with it. */
export function isSecretKey(key: string): boolean {
  return /(^|\.)(password|ssl-key-(bytes|base64))$/.test(key);
}

export function previewValue(value: unknown): string {
  const whole = (key: string, each: unknown) => (isSecretKey(key) ? "******" : typeof each === "bigint" ? Number(each) : each);
  const text = (typeof value === "bigint" ? undefined : JSON.stringify(value, whole)) ?? String(value);
  return text.length > 80 ? `${text.slice(0, 77)}…` : text;
}
