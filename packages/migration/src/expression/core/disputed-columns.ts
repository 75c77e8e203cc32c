/**
 * An ENUM, a SET and a YEAR are both text and a number, and each server has rules of its own for which one an expression sees. The source
 * cannot be asked about a logged value either, since no CAST makes these types. So only uses that all servers agree on count as safe.
 * A FLOAT(M,D) is compared by its printed digits with some values, and by its stored ones with others. A server converts a constant
 * to the type of a TIME column, but not to that of a CAST. MySQL orders JSON as text in BETWEEN, GREATEST and LEAST.
 */
import { type Ast, type ColumnDefinition, type ColumnType, findColumn, subexpressions } from "@skein/mysql";
import { textOf } from "../../target/core/meta-tables.ts";
import { ExpressionError, parseFilter } from "./parse.ts";

const twoSided = /^(?:=|<=>|<>|<|<=|>|>=)$/;
const lists = /^(?:in|between)$/;
const arithmetic = /^[-+*&|]$/;
const extremes = /^(?:greatest|least)$/;
const textCalls = /^(?:concat|lower|upper|length|char_length|left|right|substring|substr)$/;

/** The columns of those types that the expression uses in another way. */
export function disputedColumns(text: string, columns: readonly ColumnDefinition[]): ColumnDefinition[] {
  const found = new Set<ColumnDefinition>();
  const visit = (node: Ast.Expression, parent?: Ast.Expression) => {
    const column = node.kind === "column" ? findColumn(columns, node.name) : undefined;
    if (column !== undefined && !isPlain(column.type, node, parent)) found.add(column);
    for (const part of subexpressions(node)) visit(part, node);
  };
  try {
    visit(parseFilter(text));
  } catch (error) {
    // The check of the task file reports it.
    if (!(error instanceof ExpressionError)) throw error;
  }
  return [...found];
}

/** Advice for a disputed column. */
export function plainUseOf({ name, members = [] }: ColumnType): string {
  if (isFloating(name)) return "compare it with numbers that have no quotes";
  if (name === "time") return "compare it with times such as '08:30:00'";
  if (name === "json") return "compare it with =, < or >";
  if (name === "year") return "compare it directly with years of four digits";
  return members.includes("")
    ? "its member '' looks like no member at all, so filter by another column"
    : "compare it directly with names of its members";
}

function isPlain({ name: type, members = [], decimals }: ColumnType, node: Ast.Expression, parent: Ast.Expression | undefined): boolean {
  if (isFloating(type)) return decimals === undefined || parent === undefined || !subexpressions(parent).some(isQuoted);
  if (type === "time") return parent === undefined || isPlainTime(parent);
  if (type === "json")
    return parent === undefined || !(isExtreme(parent) || (parent.kind === "operation" && parent.operator === "between"));
  if (type !== "enum" && type !== "set" && type !== "year") return true;
  if (parent?.kind === "operation" && parent.operator === "isNull") return true;
  return parent !== undefined && (type === "year" ? isPlainYear(node, parent) : isPlainMember(members, node, parent));
}

const isExtreme = (node: Ast.Expression) => node.kind === "call" && extremes.test(node.name);

function isPlainTime(parent: Ast.Expression): boolean {
  const compares = isExtreme(parent) || (parent.kind === "operation" && (twoSided.test(parent.operator) || lists.test(parent.operator)));
  const isNoTime = (node: Ast.Expression) =>
    node.kind === "literal" && node.type !== "null" && !/^-?\d{1,2}:[0-5]\d(?::[0-5]\d(?:\.\d{1,6})?)?$/.test(node.value);
  return !compares || !subexpressions(parent).some(isNoTime);
}

function isPlainYear(node: Ast.Expression, parent: Ast.Expression): boolean {
  if (parent.kind !== "operation") return false;
  const others = parent.args.filter((arg) => arg !== node);
  if (twoSided.test(parent.operator) || arithmetic.test(parent.operator)) return others.every((arg) => isInteger(arg) || isFullYear(arg));
  return lists.test(parent.operator) && others.every(isFullYear);
}

function isPlainMember(members: readonly string[], node: Ast.Expression, parent: Ast.Expression): boolean {
  // A filter cannot tell such a member from the error value, or from the empty set.
  if (members.includes("")) return false;
  if (parent.kind === "case") return parent.operand === node && parent.branches.every(({ when }) => isString(when));
  if (parent.kind !== "call" && parent.kind !== "operation") return false;
  const others = parent.args.filter((arg) => arg !== node);
  const isFirst = parent.args[0] === node;
  if (parent.kind === "call")
    return parent.name === "find_in_set"
      ? !isFirst && others.every((arg) => isOneMember(members, arg))
      : isFirst && textCalls.test(parent.name);
  const { operator } = parent;
  if (operator === "like" || operator === "regexp") return isFirst;
  if (arithmetic.test(operator)) return others.every(isInteger);
  return (twoSided.test(operator) || (lists.test(operator) && isFirst)) && (others.every(isString) || others.every(isInteger));
}

/** Servers look a constant up in the definition, each with its own idea of letter case. */
function isOneMember(members: readonly string[], node: Ast.Expression): boolean {
  if (node.kind !== "literal" || node.type !== "string") return false;
  const wanted = textOf(node.value);
  const alike = members.filter((member) => member.localeCompare(wanted, "en", { sensitivity: "base" }) === 0);
  return alike.length === 1 && alike[0] === wanted;
}

const isFloating = (type: ColumnType["name"]) => type === "float" || type === "double";
const isQuoted = (node: Ast.Expression) => node.kind === "literal" && node.type === "string";
const isInteger = (node: Ast.Expression) => node.kind === "literal" && node.type === "integer";
/** One of digits may be taken for a member's number. */
const isString = (node: Ast.Expression) => node.kind === "literal" && node.type === "string" && !/^\s*[-+.]?\d/.test(node.value);
const isFullYear = (node: Ast.Expression) =>
  node.kind === "literal" && (node.type === "integer" || node.type === "string") && /^[12]\d{3}$/.test(node.value);
