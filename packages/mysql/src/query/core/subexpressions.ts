import type { Call, Expression } from "./ast.ts";

/** The direct operands of an expression. Subqueries are not entered. */
export function subexpressions(expression: Expression): readonly Expression[] {
  switch (expression.kind) {
    case "operation":
      return expression.args;
    case "call":
      return operandsOfCall(expression);
    case "case": {
      const branches = expression.branches.flatMap(({ when, result }) => [when, result]);
      return [expression.operand, ...branches, expression.otherwise].filter((operand) => operand !== undefined);
    }
    case "cast":
    case "collate":
    case "quantified":
      return [expression.operand];
    case "row":
      return expression.items;
    case "assignVariable":
      return [expression.value];
    case "literal":
    case "parameter":
    case "column":
    case "userVariable":
    case "systemVariable":
    case "default":
    case "insertedValue":
    case "subquery":
    case "exists":
      return [];
  }
}

function operandsOfCall({ args, orderBy = [], over }: Call): Expression[] {
  const ordering = [...orderBy, ...(over?.orderBy ?? [])];
  return [...args, ...(over?.partitionBy ?? []), ...ordering.map((item) => item.expression)];
}
