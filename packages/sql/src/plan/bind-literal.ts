import {
  bitsLiteral,
  type ConstantExpression,
  collationOfCharset,
  fromCharset,
  numberLiteral,
  stringLiteral,
  temporalLiteral,
} from "@skein/expression";
import type { Ast } from "@skein/mysql";
import type { Settings } from "../context/settings.ts";
import { sqlFalse, sqlNull, sqlTrue } from "./expressions.ts";

export function bindLiteral({ type, value, charset }: Ast.Literal, settings: Settings): ConstantExpression {
  switch (type) {
    case "null":
      return sqlNull;
    case "boolean":
      return value === "1" ? sqlTrue : sqlFalse;
    case "integer":
    case "decimal":
    case "double":
      return numberLiteral(value);
    case "string":
      if (charset === undefined) return stringLiteral(value, settings.connectionCollation);
      return stringLiteral(fromCharset(value, charset), collationOfCharset(charset).name);
    case "hex":
    case "bit":
      return bitsLiteral(value);
    case "date":
    case "time":
      return temporalLiteral(type, value);
    case "timestamp":
      return temporalLiteral("datetime", value);
  }
}
