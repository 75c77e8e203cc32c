/** Rules for the types of string results, and access to arguments that are known when a call is built. */
import { derivationOf, mergedStringType } from "../values/common-type.ts";
import { defaultEvalSettings } from "../values/eval-context.ts";
import { formatter, printedLength } from "../values/format.ts";
import { coercibility, defaultCollationName, longTextLength, type SqlType, stringType } from "../values/sql-type.ts";
import type { Expression } from "./expression.ts";
import { type TypeRule, typeAt, typesOf } from "./sql-function.ts";

/** Text that a function generates. It takes the collation of any column that it meets. */
export const generatedText = (length = longTextLength): SqlType => stringType(length, defaultCollationName, coercibility.literal);
export const generatedBytes = (length = longTextLength): SqlType => stringType(length, "binary", coercibility.literal);

/** The collation of the first argument, and a length that follows from its length. */
export function likeFirst(lengthFor: (length: number, args: readonly Expression[]) => number = (length) => length): TypeRule {
  return (args) => {
    const { collation, coercibility: strength } = derivationOf(typeAt(args, 0));
    return stringType(lengthFor(printedLength(typeAt(args, 0)), args), collation, strength);
  };
}

export const totalLength = (args: readonly Expression[]): number => args.reduce((sum, arg) => sum + printedLength(arg.type), 0);

export function concatenatedType(args: readonly Expression[], name: string, extraLength = 0): SqlType {
  return mergedStringType(typesOf(args), name, totalLength(args) + extraLength);
}

/** The text of a literal, or null for any other expression. */
export function literalText(arg: Expression | undefined): string | null {
  if (arg?.kind === "constant") return formatter(arg.type)(arg.value, defaultEvalSettings);
  const negated = arg?.kind === "call" && arg.name === "neg" ? literalText(arg.args[0]) : null;
  return negated === null ? null : `-${negated}`;
}

/** A literal count, at least 0, or null for any other expression. */
export function literalCount(arg: Expression | undefined): number | null {
  const count = Math.round(Number(literalText(arg) ?? Number.NaN));
  return Number.isNaN(count) ? null : Math.max(count, 0);
}
