import { compilePredicate } from "@skein/expression";
import type { Ast, ByteString } from "@skein/mysql";
import type { SessionContext } from "../context/context.ts";
import { bindExpression } from "../plan/bind-expression.ts";
import type { Listing } from "./fields.ts";

interface Filter {
  /** Applies to the first column. */
  readonly like?: ByteString | undefined;
  readonly where: Ast.Expression | undefined;
}

/** Applies the LIKE or WHERE of a SHOW statement. */
export function filterListing(all: Listing, { like, where }: Filter, context: SessionContext): Listing {
  const condition = like === undefined ? where : likeCondition(all.columns[0]?.name ?? "", like);
  if (condition === undefined) return all;
  const matches = compilePredicate(bindExpression(condition, context, [{ name: "", columns: all.columns }]));
  return { ...all, batches: [all.batches[0].filter((row) => matches(row, context.evaluation))] };
}

function likeCondition(name: string, pattern: ByteString): Ast.Expression {
  return {
    kind: "operation",
    operator: "like",
    args: [
      { kind: "column", name },
      { kind: "literal", type: "string", value: pattern },
    ],
  };
}
