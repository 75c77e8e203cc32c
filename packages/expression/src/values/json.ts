import { assert } from "@skein/base";
import type { ByteString } from "@skein/mysql";
import { compareNatively } from "../collations/text-order.ts";
import { valueErrors } from "../errors.ts";
import { formatDouble } from "./number-text.ts";
import { decodeUtf8, encodeUtf8, resultBytesMax } from "./value.ts";

/** Keeps its text, so that 64-bit integers and decimals lose no digits. */
export class JsonNumber {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }

  get isInteger(): boolean {
    return !/[.eE]/.test(this.text);
  }
}

/** Strings and keys are ordinary text. */
export type Json = null | boolean | string | JsonNumber | Json[] | JsonObject;
export type JsonObject = Map<string, Json>;

export const jsonDepthMax = 100;
/** A parsed value takes far more memory than its text. */
const jsonValuesMax = 1_000_000;

export function jsonDouble(value: number): JsonNumber {
  const text = formatDouble(value);
  return new JsonNumber(/[.e]/.test(text) ? text : `${text}.0`);
}

/** Reads a value of the JSON type. */
export function readJson(value: ByteString): Json {
  const text = decodeUtf8(value);
  checkSize(text);
  return readValid(text, (source) => new JsonNumber(source));
}

/** Reads a user's text, or returns what is wrong with it. */
export function parseJson(bytes: ByteString): Json | SyntaxError {
  const text = decodeUtf8(bytes);
  if (encodeUtf8(text) !== bytes) return new SyntaxError("it is not valid UTF-8");
  checkSize(text);
  try {
    JSON.parse(text);
    return readValid(text, normalNumber);
  } catch (error) {
    if (error instanceof SyntaxError) return error;
    throw error;
  }
}

/** The value of the JSON type for a document; with `indent`, the form of JSON_PRETTY. */
export function writeJson(json: Json, indent = ""): ByteString {
  const text = print(json, 1, indent);
  // Whatever is stored must be readable again.
  if (text.length > jsonValuesMax) checkSize(text);
  return encodeUtf8(text);
}

/** MySQL lists shorter keys first. */
export function sortedEntries(object: JsonObject): [string, Json][] {
  return [...object].sort(([a], [b]) => Buffer.byteLength(a) - Buffer.byteLength(b) || compareNatively(encodeUtf8(a), encodeUtf8(b)));
}

export function unquoteJson(value: ByteString): ByteString {
  return value.startsWith('"') ? encodeUtf8(readJson(value) as string) : value;
}

/** Keeps the digits of numbers. JSON.parse can do that only with a reviver, which is several times slower. */
function readValid(text: string, readNumber: (source: string) => JsonNumber): Json {
  let at = 0;
  const peek = () => {
    while (text.charCodeAt(at) <= 32 || text[at] === "," || text[at] === ":") at++;
    assert(at < text.length, "a JSON value is complete");
    return text[at];
  };
  const readString = () => {
    const start = ++at;
    while (at < text.length && text[at] !== '"') at += text[at] === "\\" ? 2 : 1;
    return unescaped(text.slice(start, at++));
  };
  const readWord = () => {
    const start = at++;
    while (text.charCodeAt(at) > 32 && text[at] !== "," && text[at] !== "]" && text[at] !== "}") at++;
    const word = text.slice(start, at);
    return word >= "a" ? (JSON.parse(word) as boolean | null) : readNumber(word);
  };
  const read = (): Json => {
    const first = peek();
    if (first === '"') return readString();
    if (first !== "[" && first !== "{") return readWord();
    at++;
    const container: Json[] | JsonObject = first === "[" ? [] : new Map();
    if (Array.isArray(container)) while (peek() !== "]") container.push(read());
    else while (peek() !== "}") container.set(readString(), read());
    at++;
    return container;
  };
  return read();
}

function unescaped(written: string): string {
  if (!written.includes("\\")) return written;
  const text = JSON.parse(`"${written}"`) as string;
  if (!text.isWellFormed()) throw new SyntaxError("a surrogate pair is incomplete");
  return text;
}

function normalNumber(source: string): JsonNumber {
  if (/^-?\d{1,20}$/.test(source)) {
    const integer = BigInt(source);
    if (integer >= -(2n ** 63n) && integer < 2n ** 64n) return new JsonNumber(`${integer}`);
  }
  if (!Number.isFinite(Number(source))) throw new SyntaxError("a number is too large for a double");
  return jsonDouble(Number(source));
}

/** Runs before parsing, which would otherwise exhaust the stack or the memory. */
function checkSize(text: string): void {
  let depth = 0;
  let count = 0;
  let isInString = false;
  for (let at = 0; at < text.length; at++) {
    const character = text[at];
    if (character === "\\") at++;
    else if (character === '"') isInString = !isInString;
    else if (isInString) continue;
    else if (character === "]" || character === "}") depth--;
    else if (character === "," || character === "[" || character === "{") {
      if (character !== "," && ++depth > jsonDepthMax) throw valueErrors.jsonTooDeep(jsonDepthMax);
      if (++count > jsonValuesMax) throw valueErrors.jsonTooLarge(jsonValuesMax);
    }
  }
}

function print(json: Json, depth: number, indent: string): string {
  if (json instanceof JsonNumber) return json.text;
  if (json === null || typeof json !== "object") return JSON.stringify(json);
  if (depth > jsonDepthMax) throw valueErrors.jsonTooDeep(jsonDepthMax);
  const lineStart = indent === "" ? "" : `\n${indent.repeat(depth)}`;
  let items = "";
  for (const [key, item] of Array.isArray(json) ? json.entries() : sortedEntries(json)) {
    items += items === "" ? lineStart : `,${lineStart || " "}`;
    items += (typeof key === "string" ? `${JSON.stringify(key)}: ` : "") + print(item, depth + 1, indent);
    if (items.length > resultBytesMax) throw valueErrors.resultTooLarge(resultBytesMax);
  }
  if (items !== "") items += lineStart.slice(0, -indent.length);
  return Array.isArray(json) ? `[${items}]` : `{${items}}`;
}
