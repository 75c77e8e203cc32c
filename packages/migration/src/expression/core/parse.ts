/** The syntax of a filter, with errors that fit an expression in a task file. */
import { type Ast, parseSqlExpression, SqlParseError } from "@skein/mysql";

/** An unknown column or function, a syntax error, or a row that a function refuses. */
export class ExpressionError extends Error {
  override readonly name = "ExpressionError";
}

const textLengthMax = 16_384;
const tooDeep = 1436;
/** Names in MariaDB and MySQL 5.7, which MySQL 8 has reserved. */
const laterReserved =
  /'(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*"|`[^`]*`|\b(cube|empty|function|grouping|groups|lag|lateral|lead|rank|system)\b(?!\s*\()/gis;

export function parseFilter(text: string): Ast.Expression {
  if (text.length > textLengthMax) throw new ExpressionError(`${text.length} characters are over the limit of ${textLengthMax}`);
  try {
    return parseSqlExpression(text.replace(laterReserved, (all, name?: string) => (name === undefined ? all : `\`${name}\``)));
  } catch (error) {
    throw error instanceof SqlParseError ? new ExpressionError(explained(error)) : error;
  }
}

function explained({ errno, message }: SqlParseError): string {
  if (errno === tooDeep) return "it is nested deeper than the parser allows";
  const [, why = "", word] = /syntax: (.*?) near '(\w+|[^]|)[^]*' at line \d+$/.exec(message) ?? [];
  if (word === undefined) return message;
  if (/ near '' at line/.test(message)) return "it ends too early";
  return why.includes("unit of time") ? `\`${word}\` is not an interval unit` : `\`${word}\` is not expected here`;
}
