/** The parts from which a planner builds JSON_TABLE. */
import type { ByteString } from "@skein/mysql";
import { SqlError } from "../sql-error.ts";
import { assigner } from "../values/assign.ts";
import { jsonNumberText } from "../values/convert.ts";
import { readJson, unquoteJson, writeJson } from "../values/json.ts";
import { isNumeric, jsonType, type SqlType, stringType } from "../values/sql-type.ts";
import type { Evaluator, Expression } from "./expression.ts";
import { asArray, findMatches } from "./json-path.ts";
import { asDocument, asPath } from "./json-readers.ts";
import { stringLiteral } from "./literals.ts";
import { mapped } from "./readers.ts";
import { type Operand, scalar } from "./sql-function.ts";

/** An array of the values that a path finds, even if there is only one. */
export function jsonMatches(document: Expression, path: ByteString): Expression {
  return { kind: "call", name: "json_table", args: [document, stringLiteral(path)], type: jsonType };
}

export const jsonTable = scalar([asDocument, asPath], jsonType, ([{ root }, path]) =>
  writeJson(findMatches(root, path).map(({ value }) => value)),
);

export const jsonElements = (array: ByteString): ByteString[] => asArray(readJson(array)).map((element) => writeJson(element));

/** Converts a JSON value as if it were stored in a column. A value that does not fit becomes NULL. */
export const jsonCell = (value: Expression, type: SqlType): Expression => ({ kind: "call", name: "cell", args: [value], type });

export function compileCell(operand: Operand, type: SqlType): Evaluator {
  if (type.kind === "json") return mapped(operand, (value) => (value === "null" ? null : `${value}`));
  const assign = assigner(stringType(), type, "");
  const textOf = isNumeric(type) ? jsonNumberText : unquoteJson;
  return mapped(operand, (value, context) => {
    const json = `${value}`;
    if (/^(null|\[|\{)/.test(json)) return null;
    try {
      return assign(textOf(json), { ...context, strict: true }, 1);
    } catch (error) {
      if (error instanceof SqlError) return null;
      throw error;
    }
  });
}
