/** A long OR of `a = 1 AND b = 2`, which is also what a list of rows becomes, looks up the alternatives that a row can satisfy. */
import { typeKey } from "../values/column-type.ts";
import { comparisonType } from "../values/common-type.ts";
import type { Value } from "../values/value.ts";
import { equalityKey, listedItemsMax } from "./comparison.ts";
import type { Evaluator, Expression } from "./expression.ts";
import { anyOf } from "./logic.ts";
import { asTruth } from "./readers.ts";
import { argument, type Operand, oncePerContext } from "./sql-function.ts";

interface Equality {
  /** Names the column and the type in which it is compared. */
  readonly shape: string;
  readonly column: Evaluator;
  readonly value: Evaluator;
}

interface Alternative {
  readonly equalities: readonly Equality[];
  readonly truth: Evaluator;
}

/** One level for each equality. */
interface Branch {
  readonly below: Map<Value, Branch>;
  readonly truths: Evaluator[];
}

type CompileOperand = (expression: Expression) => Operand;

export function anyAlternative(terms: readonly Expression[], operands: readonly Operand[], compile: CompileOperand): Evaluator {
  const alternatives = terms.map((term, at) => ({ equalities: equalitiesIn(term, compile), truth: asTruth(argument(operands, at)) }));
  const groups = Map.groupBy(alternatives, ({ equalities }) => equalities.map(({ shape }) => shape).join());
  groups.delete("");
  const large = [...groups.values()].filter(({ length }) => length > listedItemsMax);
  const indexed = new Set(large.flat());
  return anyOf([...large.map(lookUp), ...alternatives.filter((each) => !indexed.has(each)).map(({ truth }) => truth)]);
}

function equalitiesIn(term: Expression, compile: CompileOperand): Equality[] {
  if (term.kind !== "call") return [];
  if (term.name === "and") return term.args.flatMap((part) => equalitiesIn(part, compile));
  const column = term.args.find((arg) => arg.kind === "column");
  const value = term.args.find(({ kind }) => kind === "constant" || kind === "parameter");
  if (term.name !== "=" || column === undefined || value === undefined) return [];
  const type = comparisonType(argument(term.args, 0).type, argument(term.args, 1).type);
  return [
    { shape: `${column.index} ${typeKey(type)}`, column: equalityKey(compile(column), type), value: equalityKey(compile(value), type) },
  ];
}

/** The alternatives have the same shapes. A NULL on either side can make one unknown rather than false, so then it is evaluated. */
function lookUp(group: readonly Alternative[]): Evaluator {
  const columns = argument(group, 0).equalities.map(({ column }) => column);
  const all = anyOf(group.map(({ truth }) => truth));
  const index = oncePerContext((row, context) => {
    const root = newBranch();
    for (const { equalities, truth } of group) {
      const keys = equalities.map(({ value }) => value(row, context));
      (keys.includes(null) ? root : keys.reduce(descend, root)).truths.push(truth);
    }
    return root;
  });
  return (row, context) => {
    const keys = columns.map((column) => column(row, context));
    if (keys.includes(null)) return all(row, context);
    const root = index(row, context);
    const found = keys.reduce<Branch | undefined>((branch, key) => branch?.below.get(key), root);
    return anyOf([...(found?.truths ?? []), ...root.truths])(row, context);
  };
}

const newBranch = (): Branch => ({ below: new Map(), truths: [] });

function descend({ below }: Branch, key: Value): Branch {
  const branch = below.get(key) ?? newBranch();
  below.set(key, branch);
  return branch;
}
