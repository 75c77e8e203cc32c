/** The leaves of expressions: literals, columns and variables. */
import { isCharset } from "../../core/charset.ts";
import type { ByteString } from "../../core/value.ts";
import { createLexer, type Token } from "../../ddl/core/lexer.ts";
import type { ColumnReference, Literal, SystemVariable, UserVariable } from "./ast.ts";
import { decodeBytes } from "./decode-bytes.ts";
import type { SqlCursor } from "./sql-cursor.ts";

export const stringLiteral = (value: ByteString): Literal => ({ kind: "literal", type: "string", value });

export function numberLiteral(value: string): Literal {
  if (!/[.eE]/.test(value)) return { kind: "literal", type: "integer", value };
  return { kind: "literal", type: /[eE]/.test(value) ? "double" : "decimal", value };
}

function bitsLiteral({ text }: Token): Literal {
  if (text.startsWith("b")) return { kind: "literal", type: "bit", value: bytesOfBits(text.slice(2, -1)) };
  const digits = text.startsWith("0x") ? text.slice(2) : "";
  return { kind: "literal", type: "hex", value: Buffer.from(digits.length % 2 === 0 ? digits : `0${digits}`, "hex").toString("latin1") };
}

function bytesOfBits(digits: string): ByteString {
  const bytes = Buffer.alloc(Math.ceil(digits.length / 8));
  const padded = digits.padStart(bytes.length * 8, "0");
  for (let index = 0; index < bytes.length; index += 1) bytes[index] = Number.parseInt(padded.slice(index * 8, index * 8 + 8), 2);
  return bytes.toString("latin1");
}

/** A string in quotes or in hexadecimal. */
export function parseBytes(cursor: SqlCursor, what: string): ByteString {
  return cursor.peek().kind === "bits" ? bitsLiteral(cursor.take()).value : cursor.string(what);
}

const constants = new Map<string, Literal>([
  ["NULL", { kind: "literal", type: "null", value: "" }],
  ["TRUE", { kind: "literal", type: "boolean", value: "1" }],
  ["FALSE", { kind: "literal", type: "boolean", value: "0" }],
]);

const temporalTypes = new Map<string, Literal["type"]>([
  ["DATE", "date"],
  ["TIME", "time"],
  ["TIMESTAMP", "timestamp"],
]);

/** Takes a literal if one is there. */
export function parseLiteral(cursor: SqlCursor): Literal | undefined {
  const token = cursor.peek();
  if (token.kind === "number") return numberLiteral(cursor.take().text);
  if (token.kind === "bits") return bitsLiteral(cursor.take());
  if (token.kind === "word") return parseWordLiteral(cursor, token);
  if (token.kind !== "string") return undefined;
  const literal = stringLiteral(cursor.string("a string"));
  return token.keyword === "N" ? { ...literal, charset: "utf8mb3" } : literal;
}

function parseWordLiteral(cursor: SqlCursor, { keyword }: Token): Literal | undefined {
  const constant = constants.get(keyword);
  if (constant !== undefined) {
    cursor.take();
    return constant;
  }
  const type = temporalTypes.get(keyword);
  if (type !== undefined && cursor.peek(1).kind === "string") {
    cursor.take();
    return { kind: "literal", type, value: cursor.take().text };
  }
  if (!keyword.startsWith("_")) return undefined;
  const charset = keyword === "_UTF8" ? "utf8mb3" : keyword.slice(1).toLowerCase();
  if (!isCharset(charset)) return undefined;
  cursor.take();
  return { ...stringLiteral(parseBytes(cursor, "a string")), charset };
}

export function parseColumnReference(cursor: SqlCursor): ColumnReference {
  const first = cursor.identifier("a column name");
  if (!cursor.eat(".")) return { kind: "column", name: first };
  const second = cursor.anyName("a column name");
  if (!cursor.eat(".")) return { kind: "column", table: first, name: second };
  return { kind: "column", schema: first, table: second, name: cursor.anyName("a column name") };
}

export function parseVariable(cursor: SqlCursor): UserVariable | SystemVariable {
  if (!cursor.peek().text.startsWith("@@")) return parseUserVariable(cursor);
  const written = variableName(cursor, cursor.take().text.slice(2));
  const [prefix = "", scope] = /^(global|session|local|persist|persist_only)\./.exec(written) ?? [];
  if (scope?.startsWith("persist")) cursor.unsupported("SET PERSIST; use SET GLOBAL");
  const name = written.slice(prefix.length) || cursor.identifier("a variable name").toLowerCase();
  if (scope === undefined) return { kind: "systemVariable", scope, name };
  return { kind: "systemVariable", scope: scope === "global" ? "global" : "session", name };
}

export function parseUserVariable(cursor: SqlCursor): UserVariable {
  const { kind, text } = cursor.peek();
  if (kind !== "variable" || text === "@" || text.startsWith("@@")) cursor.fail("expected a name after a single @");
  return { kind: "userVariable", name: variableName(cursor, cursor.take().text.slice(1)) };
}

function variableName(cursor: SqlCursor, written: ByteString): string {
  return decodeBytes(/^['"`]/.test(written) ? createLexer(written, cursor.options).next().text : written).toLowerCase();
}
