import type { ByteString } from "@skein/mysql";
import { valueErrors } from "../errors.ts";
import { presentFormatter } from "../values/format.ts";
import { type Json, parseJson, readJson } from "../values/json.ts";
import { isString, jsonType } from "../values/sql-type.ts";
import { decodeUtf8 } from "../values/value.ts";
import type { Evaluator } from "./expression.ts";
import { type ExactStep, isExactPath, type JsonPath, parseJsonPath } from "./json-path.ts";
import { asText, converted, mapped } from "./readers.ts";
import type { Operand } from "./sql-function.ts";

/** The wrapper distinguishes JSON null from SQL NULL. Documents may be shared between rows: never change one in place. */
export interface Document {
  readonly root: Json;
}

/** JSON, or a string that contains JSON text. */
export function asDocument(operand: Operand): Evaluator<Document | null> {
  const { type } = operand;
  return mapped(operand, (value) => {
    if (type.kind === "json") return { root: readJson(value as ByteString) };
    if (!isString(type)) throw valueErrors.notJson();
    if (type.collation === "binary") throw valueErrors.binaryJson();
    const root = parseJson(value as ByteString);
    if (root instanceof SyntaxError) throw valueErrors.invalidJson(root.message);
    return { root };
  });
}

/** The JSON text of a value that goes into a document. NULL becomes `null`, and a string stays a string. */
export function asJsonText(operand: Operand): Evaluator<ByteString> {
  const input = converted<ByteString>(operand, jsonType);
  return (row, context) => input(row, context) ?? "null";
}

/** The text of one member of an object. */
export function asJsonMember(key: Operand, value: Operand): Evaluator<ByteString> {
  const [readKey, readValue] = [asText(key), asJsonText(value)];
  return (row, context) => {
    const name = readKey(row, context);
    if (name === null) throw valueErrors.jsonNullKey();
    return `${JSON.stringify(name)}: ${readValue(row, context)}`;
  };
}

export function asPath(operand: Operand): Evaluator<JsonPath | null> {
  const format = presentFormatter(operand.type);
  return mapped(operand, (value, context) => parseJsonPath(decodeUtf8(format(value, context))));
}

export function asExactPath(operand: Operand): Evaluator<readonly ExactStep[] | null> {
  const input = asPath(operand);
  return (row, context) => {
    const path = input(row, context);
    if (path === null || isExactPath(path)) return path;
    throw valueErrors.jsonWildcard();
  };
}
