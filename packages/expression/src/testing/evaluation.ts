import { call } from "../functions/call.ts";
import { compile } from "../functions/compile.ts";
import type { Expression } from "../functions/expression.ts";
import { numberLiteral, stringLiteral } from "../functions/literals.ts";
import { SqlError } from "../sql-error.ts";
import { defaultEvalSettings, type EvalContext } from "../values/eval-context.ts";
import { formatter } from "../values/format.ts";
import { decodeUtf8, encodeUtf8 } from "../values/value.ts";

export const testContext = (changes: Partial<EvalContext> = {}): EvalContext => ({
  ...defaultEvalSettings,
  parameters: [],
  warn: () => {},
  ...changes,
});

/** A call whose arguments may be plain strings and numbers. */
export function callOf(name: string, ...args: (Expression | string | number)[]): Expression {
  return call(
    name,
    args.map((arg) => (typeof arg === "object" ? arg : typeof arg === "number" ? numberLiteral(`${arg}`) : stringLiteral(encodeUtf8(arg)))),
  );
}

/** The printed value followed by its warnings, or the error. */
export function outcomeOf(expression: Expression, changes: Partial<EvalContext> = {}): string {
  let warnings = "";
  const context = testContext({
    ...changes,
    warn: ({ errno }) => {
      warnings += `, warning ${errno}`;
    },
  });
  try {
    return decodeUtf8(formatter(expression.type)(compile(expression)([], context), context) ?? "NULL") + warnings;
  } catch (error) {
    if (error instanceof SqlError) return `error ${error.errno}`;
    throw error;
  }
}
