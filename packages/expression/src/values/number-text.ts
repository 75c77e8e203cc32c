/** Numbers in strings. MySQL reads as much of a string as is a number and ignores the rest. */
import type { ByteString } from "@skein/mysql";
import { formatExact, integerOfDouble, negate, parseInteger, rescale, toInteger } from "./exact.ts";
import { floatingScale, type SqlType } from "./sql-type.ts";
import type { Integer } from "./value.ts";

export interface NumberPrefix {
  /** Empty if the string does not start with a number. */
  readonly text: string;
  readonly hasRest: boolean;
}

const numberStart = /^[ \t-\r]*([-+]?(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][-+]?\d+)?)?[ \t-\r]*/;
const integerStart = /^[ \t-\r]*([-+]?\d+)?[ \t-\r]*/;
const smallInteger = /^-?\d{1,15}$/;

function prefixMatching(pattern: RegExp, text: ByteString): NumberPrefix {
  const match = pattern.exec(text) as RegExpExecArray;
  return { text: match[1] ?? "", hasRest: match[0].length < text.length };
}

export const numberPrefix = (text: ByteString): NumberPrefix => prefixMatching(numberStart, text);
export const integerPrefix = (text: ByteString): NumberPrefix => prefixMatching(integerStart, text);

/** More than any type holds. It bounds the work for input such as `1e999999999`. */
const digitsMax = 400;

/** A well-formed or empty number, rounded to `scale` digits and scaled. */
export function parseExact(number: string, scale: number): Integer {
  if (smallInteger.test(number)) return rescale(parseInteger(number), 0, scale);
  const [, sign, whole = "", fraction = "", exponent = "0"] = /^([-+]?)(\d*)\.?(\d*)(?:[eE](.*))?/.exec(number) as RegExpExecArray;
  const digits = (whole + fraction).replace(/^0+/, "");
  const kept = Math.min(digits.length - fraction.length + Number(exponent) + scale, digitsMax);
  if (kept < 0) return 0;
  const magnitude = rescale(parseInteger(digits.slice(0, kept + 1).padEnd(kept + 1, "0")), 1, 0);
  return sign === "-" ? negate(magnitude) : magnitude;
}

export function roundHalfEven(value: number): number {
  const rounded = Math.round(value);
  return rounded - value === 0.5 && rounded % 2 !== 0 ? rounded - 1 : rounded;
}

export function doubleToExact(value: number, type: SqlType): Integer {
  return type.kind === "integer" ? integerOfDouble(roundHalfEven(value)) : parseExact(`${value}`, type.scale);
}

/** The shortest digits that read back as the same double, with an exponent where MySQL uses one. */
export function formatDouble(value: number): string {
  const size = Math.abs(value);
  if (size === 0) return Object.is(value, -0) ? "-0" : "0";
  if (size >= 1e-6 && (size < 1e15 || !Number.isInteger(value))) return `${value}`;
  const [digits = "", exponent] = size.toExponential().split("e");
  const sign = value < 0 ? "-" : "";
  if (size >= 1 || size < 1e-15) return `${sign}${digits}e${Number(exponent)}`;
  return `${sign}0.${"0".repeat(-Number(exponent) - 1)}${digits.replace(".", "")}`;
}

export function formatFloating(value: number, { name, scale }: SqlType): string {
  if (scale !== floatingScale) return formatExact(parseExact(`${value}`, scale), scale);
  return formatDouble(name === "float" && value !== 0 ? Number(value.toPrecision(6)) : value);
}

export const toHex = (bytes: ByteString): string => Buffer.from(bytes, "latin1").toString("hex").toUpperCase();
export const fromHex = (hex: string): ByteString => Buffer.from(hex.length % 2 === 0 ? hex : `0${hex}`, "hex").toString("latin1");

/** Big endian; only the last eight bytes count. */
export const integerOfBytes = (bytes: ByteString): Integer => toInteger(BigInt(`0x0${toHex(bytes.slice(-8))}`));
export const bytesOfInteger = (value: Integer, width: number): ByteString => fromHex(value.toString(16).padStart(2 * width, "0"));
