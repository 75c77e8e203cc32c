import { anyAlternative } from "./alternatives.ts";
import { functionNamed, variationOf } from "./call.ts";
import { casts } from "./casts.ts";
import { listedItemsMax } from "./comparison.ts";
import type { CallExpression, Evaluator, Expression } from "./expression.ts";
import { isTrue } from "./logic.ts";
import { asTruth, converted } from "./readers.ts";
import { argument, type Operand, oncePerContext } from "./sql-function.ts";

/** The result can be shared by statements and sessions. */
export const compile = (expression: Expression): Evaluator => compileOperand(expression).evaluate;

/** For WHERE and the like: NULL counts as false. */
export function compilePredicate(expression: Expression): Evaluator<boolean> {
  const truth = asTruth(compileOperand(expression));
  return (row, context) => isTrue(truth(row, context));
}

export function compileOperand(expression: Expression): Operand {
  const { type } = expression;
  switch (expression.kind) {
    case "column": {
      const { index } = expression;
      return { type, isFixed: false, evaluate: (row) => row[index] ?? null };
    }
    case "constant": {
      const { value } = expression;
      return { type, isFixed: true, literal: value, evaluate: () => value };
    }
    case "parameter": {
      const { slot } = expression;
      return { type, isFixed: true, evaluate: (_row, context) => context.parameters[slot] ?? null };
    }
    case "call":
      return compileCall(expression);
  }
}

function compileCall(expression: CallExpression): Operand {
  const { name, type } = expression;
  const operands = expression.args.map(compileOperand);
  const varies = variationOf(expression);
  const isFixed = varies !== "call" && varies !== "session" && operands.every((operand) => operand.isFixed);
  const args = operands.map((operand, at) =>
    !isFixed && operand.isFixed && expression.args[at]?.kind === "call"
      ? { ...operand, evaluate: oncePerContext(operand.evaluate) }
      : operand,
  );
  if (name === "or" && args.length > listedItemsMax)
    return { type, isFixed, evaluate: anyAlternative(expression.args, args, compileOperand) };
  const compiled = casts.get(name)?.(argument(args, 0), type) ?? functionNamed(name).compile(args, type);
  if (typeof compiled === "function") return { type, isFixed, evaluate: compiled };
  const unrounded = { ...compiled, isFixed };
  return { type, isFixed, evaluate: converted(unrounded, type), unrounded };
}
