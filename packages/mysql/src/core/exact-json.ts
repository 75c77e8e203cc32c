/**
 * MySQL's JSON does not survive being printed and parsed: decimals become doubles, dates and binary values become strings, and the
 * parser misreads the last digit of some long doubles. Such values are marked in the printed text with whitespace that the server
 * never prints, so a marked document is still valid JSON. `exactJsonSql` rebuilds the document from it.
 */
import { quoteByteString } from "./quote.ts";
import type { ByteString } from "./value.ts";

/** Precedes a value of an SQL type. Its printed form shows which type. */
export const typeMark = "\t";
const doubleMark = "\r";

/** Up to 15 digits without an exponent parse exactly. */
const longDouble = /(?:^|[ [])-?(?=\d+[.e])(?:[\d.]{17}|[\d.]+e)/;

export function markDouble(number: string): string {
  return longDouble.test(number) ? doubleMark + number : number;
}

export function hasJsonMarks(text: ByteString): boolean {
  return text.includes(typeMark) || text.includes(doubleMark);
}

export function withoutJsonMarks(text: ByteString): ByteString {
  return text.replaceAll(/[\t\r]/g, "");
}

const sqlTypes = "('DECIMAL','DATE','TIME','DATETIME','TIMESTAMP','BLOB','BIT','OPAQUE')";

/**
 * An expression for MySQL 8 that lists which values of the column's document have SQL types; empty if none has. The root is 0,
 * object members count up from 1 and array items down from -1. Two direct scans cost less than half as much as one over
 * JSON_EXTRACT, which copies every subtree.
 */
export function jsonTypesSql(column: ByteString): ByteString {
  const scan = (path: string, ordinal: string) =>
    `(SELECT JSON_ARRAYAGG(${ordinal}) FROM JSON_TABLE(${column}, _utf8mb4'${path}' ` +
    `COLUMNS (skein_n FOR ORDINALITY, skein_v JSON PATH _utf8mb4'$')) skein_values WHERE JSON_TYPE(skein_v) IN ${sqlTypes})`;
  const root = `IF(JSON_TYPE(${column}) IN ${sqlTypes}, 0, NULL)`;
  return `CONCAT_WS(',', ${root}, ${scan("$**.*", "skein_n")}, ${scan("$**[*]", "-skein_n")})`;
}

/** Marks a document as the server printed it. `types` is its result of `jsonTypesSql`. */
export function markJson(text: ByteString, types: string | null): ByteString {
  const list = types ?? "";
  if (list === "" && !longDouble.test(text)) return text;
  const tokens = tokenize(text);
  const { members, items } = scanOrder(tokens);
  const ordinals = (JSON.parse(`[${list}]`) as (number | number[])[]).flat();
  const typed = new Set(ordinals.map((ordinal) => (ordinal === 0 ? 0 : (ordinal > 0 ? members : items)[Math.abs(ordinal) - 1])));
  return tokens.map((token, at) => (typed.has(at) ? typeMark + token : token.startsWith('"') ? token : markDouble(token))).join("");
}

/** Token indexes in the order of the two scans of `jsonTypesSql`. */
function scanOrder(tokens: readonly string[]): { readonly members: number[]; readonly items: number[] } {
  const objects: number[][] = [];
  const arrays: number[][] = [];
  const open: number[][] = [];
  for (const [at, token] of tokens.entries()) {
    if (token === "}" || token === "]") open.pop();
    else if (token !== ", " && token !== ": " && tokens[at + 1] !== ": ") open.at(-1)?.push(at);
    if (token !== "{" && token !== "[") continue;
    const children: number[] = [];
    open.push(children);
    (token === "{" ? objects : arrays).push(children);
  }
  return { members: objects.flat(), items: arrays.flat() };
}

/** Strings are scanned by hand: a regular expression overflows its stack on millions of escapes. */
function tokenize(text: ByteString): string[] {
  const tokens: string[] = [];
  const next = /[,:] |[\w.+-]+|./gs;
  for (let match = next.exec(text); match !== null; match = next.exec(text)) {
    if (match[0] === '"') {
      let end = next.lastIndex;
      while (end < text.length && text[end] !== '"') end += text[end] === "\\" ? 2 : 1;
      next.lastIndex = end + 1;
    }
    tokens.push(text.slice(match.index, next.lastIndex));
  }
  return tokens;
}

const punctuation: Readonly<Record<string, string>> = {
  "{": "JSON_OBJECT(",
  "[": "JSON_ARRAY(",
  "}": ")",
  "]": ")",
  ", ": ",",
  ": ": ",",
  [typeMark]: "",
  [doubleMark]: "",
};

/** An expression for MySQL 8 that builds a marked document. */
export function exactJsonSql(marked: ByteString): ByteString {
  const tokens = tokenize(marked);
  const sql = tokens.map((token, at) => punctuation[token] ?? (tokens[at - 1] === typeMark ? typedSql(token) : plainSql(token))).join("");
  return /^[{[]/.test(marked) ? sql : `CAST(${sql} AS JSON)`;
}

function plainSql(token: string): ByteString {
  if (token.startsWith('"')) return `_utf8mb4${quoteByteString(JSON.parse(token) as string)}`;
  return token.includes(".") && !token.includes("e") ? `${token}e0` : token;
}

function typedSql(token: string): ByteString {
  if (!token.startsWith('"')) return token.includes(".") ? token : `CAST(${token} AS DECIMAL(65))`;
  const text = JSON.parse(token) as string;
  const binary = /^base64:type(\d+):/.exec(text);
  if (binary !== null) return binarySql(Number(binary[1]), Buffer.from(text.slice(binary[0].length), "base64"));
  return (text.includes(" ") ? "TIMESTAMP" : text.includes(":") ? "TIME" : "DATE") + quoteByteString(text);
}

/** A binary value remembers the type of the column it came from. JSON_TABLE provides such a column. */
function binarySql(typeCode: number, bytes: Buffer): ByteString {
  const literal = `x'${bytes.toString("hex")}'`;
  const types: Readonly<Record<number, string>> = {
    16: `BIT(${8 * bytes.length})`,
    249: "TINYBLOB",
    250: "MEDIUMBLOB",
    251: "LONGBLOB",
    252: "BLOB",
    254: `BINARY(${bytes.length})`,
  };
  const type = types[typeCode];
  if (type === undefined) return literal;
  const value = type.startsWith("BIT") ? `CAST(${literal} AS UNSIGNED)` : literal;
  return `(SELECT CAST(v AS JSON) FROM JSON_TABLE(CAST(${value} AS JSON), _utf8mb4'$' COLUMNS (v ${type} PATH _utf8mb4'$' ERROR ON ERROR)) t)`;
}
