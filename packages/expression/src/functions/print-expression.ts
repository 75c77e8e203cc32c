import { defaultEvalSettings } from "../values/eval-context.ts";
import { presentFormatter } from "../values/format.ts";
import { toHex } from "../values/number-text.ts";
import { isNumeric, isString, type SqlType } from "../values/sql-type.ts";
import { decodeUtf8 } from "../values/value.ts";
import { casts } from "./casts.ts";
import type { ConstantExpression, Expression } from "./expression.ts";

const infix = /^(\W+|and|or|xor|div|like)$/;

/** For EXPLAIN. The result is meant to be read, not parsed. */
export function printExpression(expression: Expression, columnName: (index: number) => string = (index) => `#${index}`): string {
  if (expression.kind === "column") return columnName(expression.index);
  if (expression.kind === "parameter") return `?${expression.slot}`;
  if (expression.kind === "constant") return printConstant(expression);
  const { name, type } = expression;
  const args = expression.args.map((arg) => printExpression(arg, columnName));
  if (name === "unrounded" || name === "rounded") return args.join();
  if (casts.has(name)) return `cast(${args[0]} as ${printType(type)})`;
  const isInfix = infix.test(name) && (name === "like" ? args.length === 2 : args.length >= 2);
  return isInfix ? `(${args.join(` ${name} `)})` : `${name}(${args.join(", ")})`;
}

function printConstant({ value, type }: ConstantExpression): string {
  if (value === null) return "NULL";
  const text = presentFormatter(type)(value, defaultEvalSettings);
  if (type.name === "bit" || (isString(type) && type.collation === "binary")) return `x'${toHex(text)}'`;
  return isNumeric(type) ? text : `'${decodeUtf8(text).replaceAll("'", "''")}'`;
}

function printType(type: SqlType): string {
  if (isString(type)) return `${type.name}(${type.length}) collate ${type.collation}`;
  if (type.kind === "decimal") return `decimal(${type.length},${type.scale})`;
  if (isNumeric(type)) return type.unsigned ? `${type.name} unsigned` : type.name;
  return type.scale === 0 ? type.name : `${type.name}(${type.scale})`;
}
