import { type Aggregate, constant, type Expression, printExpression, type Value } from "@skein/expression";
import { type ColumnId, substitute } from "./expressions.ts";
import { childrenOf } from "./logical.ts";
import type { AggregateCall, Computed, OrderKey, RowLimit } from "./nodes.ts";
import type { HashJoinNode, KeySearch, Plan, QueryPlan, ScanNode } from "./plan.ts";

export interface PlanLine {
  readonly node: Plan;
  /** With the branches of the tree before it. */
  readonly operator: string;
  readonly details: string;
}

type Description = [operator: string, ...details: (string | false | undefined)[]];

const listedMax = 10;
const expressionLengthMax = 500;

/** One line for each node, parents first. */
export function printPlan(plan: QueryPlan, parameters: readonly Value[]): PlanLine[] {
  const printer = new Printer(plan, parameters);
  const lines: PlanLine[] = [];
  const visit = (node: Plan, branch: string, indent: string) => {
    const [name, ...details] = printer.describe(node);
    lines.push({ node, operator: branch + name, details: details.filter(Boolean).join("; ") });
    const children = childrenOf(node);
    for (const [at, child] of children.entries()) {
      const isLast = at === children.length - 1;
      visit(child, indent + (isLast ? "└─" : "├─"), indent + (isLast ? "  " : "│ "));
    }
  };
  visit(plan.input, "", "");
  return lines;
}

function list<Item>(label: string, items: readonly Item[], print: (item: Item) => string, separator = ", "): string {
  const more = items.length > listedMax ? [`… ${items.length - listedMax} more`] : [];
  return items.length === 0 ? "" : label + [...items.slice(0, listedMax).map(print), ...more].join(separator);
}

class Printer {
  readonly #plan: QueryPlan;
  readonly #parameters: readonly Value[];

  constructor(plan: QueryPlan, parameters: readonly Value[]) {
    this.#plan = plan;
    this.#parameters = parameters;
  }

  describe(node: Plan): Description {
    switch (node.kind) {
      case "scan":
        return this.#scan(node);
      case "fetch":
        return ["Fetch", node.source.alias];
      case "values":
        return ["Values"];
      case "virtual":
        return ["VirtualTable", node.name];
      case "elements":
        return ["JsonTable", this.#text(node.array)];
      case "previousRound":
        return ["PreviousRound", node.name];
      case "recursive":
        return ["Recursive", node.name, node.distinct && "distinct"];
      case "filter":
        return ["Filter", this.#conditions("", node.conditions)];
      case "compute":
        return ["Compute", list("", node.values, this.#computed)];
      case "effect":
        return ["Effect", node.effect.kind, this.#computed(node)];
      case "sort":
        return [node.limit ? "TopN" : "Sort", this.#order("", node.order), this.#limit(node.limit)];
      case "limit":
        return ["Limit", this.#limit(node.limit)];
      case "firstGroups":
        return ["FirstGroups", list("", node.keys, this.#text), this.#limit(node.limit)];
      case "aggregate":
        return ["Aggregate", list("group by ", node.keys, this.#computed), list("", node.calls, this.#aggregate)];
      case "window": {
        const calls = list("", node.calls, (call) => this.#call(call.id, call.function));
        return ["Window", calls, list("partition by ", node.partition, this.#text), this.#order("order by ", node.order)];
      }
      case "hashJoin":
        return this.#join(node);
      case "union":
        return ["Union"];
      case "repeat":
        return ["Repeat", this.#text(node.count)];
      case "apply":
        return node.join ? ["LateralJoin", node.join] : ["SubqueryPerRow", list("", node.columns, this.#text)];
      case "let":
        return ["SubqueryOnce", list("", node.columns, this.#text)];
      case "lock":
        return [
          "Lock",
          list("", node.targets, ({ table }) => table.name),
          { wait: "", nowait: "nowait", skipLocked: "skip locked" }[node.wait],
        ];
    }
  }

  #scan(node: ScanNode): Description {
    const { source, key } = node;
    const searches = list("", node.searches, (search) => this.#search(search, node), " or ");
    const isIndex = key !== source.table.primaryKey;
    const extent = searches === "" ? "FullScan" : "RangeScan";
    return [
      (isIndex ? "Index" : "Table") + (node.isPoint ? "Get" : extent),
      isIndex ? `${source.alias} index ${key?.name}` : source.alias,
      searches,
      node.reverse && "reverse",
      this.#conditions("only if ", node.preconditions),
      this.#conditions("filter ", node.conditions),
      this.#limit(node.limit),
      node.grouping && "partial aggregate",
      node.lock && "lock",
    ];
  }

  #search({ equalities, bounds }: KeySearch, { key }: ScanNode): string {
    const name = (position: number) => key?.parts[position]?.column.name;
    const equal = equalities.map(({ values, matchesNull }, at) => {
      const text = list("", values, this.#text);
      return values.length > 1 ? `${name(at)} in (${text})` : `${name(at)} ${matchesNull ? "<=>" : "="} ${text}`;
    });
    return [...equal, ...bounds.map(({ operator, value }) => `${name(equalities.length)} ${operator} ${this.#text(value)}`)].join(" and ");
  }

  #join({ lookup, type, keys, conditions, mark }: HashJoinNode): Description {
    const withoutIndex = keys.length > 0 ? "HashJoin" : "NestedLoopJoin";
    return [
      lookup === undefined ? withoutIndex : "IndexJoin",
      mark === undefined ? type : `${this.#name(mark)} = ${type}`,
      list(
        "",
        keys,
        ({ left, right, nullMatches }) => `${this.#text(left)} ${nullMatches === "null" ? "<=>" : "="} ${this.#text(right)}`,
        " and ",
      ),
      this.#conditions("filter ", conditions),
    ];
  }

  #conditions(label: string, conditions: readonly Expression[]): string {
    return list(label, conditions, this.#text, " and ");
  }

  #order(label: string, order: readonly OrderKey[]): string {
    return list(label, order, ({ expression, descending }) => this.#text(expression) + (descending ? " desc" : ""));
  }

  #limit(limit: RowLimit | undefined): string | undefined {
    return limit && `limit ${this.#text(limit.count)}${limit.offset ? ` offset ${this.#text(limit.offset)}` : ""}`;
  }

  #call(id: ColumnId, { name, args }: Aggregate, before = "", after = ""): string {
    return `${this.#name(id)} = ${name}(${list(before, args, this.#text)}${after})`;
  }

  readonly #aggregate = ({ id, aggregate, distinct, order }: AggregateCall): string =>
    this.#call(id, aggregate, distinct ? "distinct " : "", this.#order(" order by ", order));

  readonly #computed = ({ id, expression }: Computed): string =>
    expression.kind === "column" && expression.index === id ? this.#name(id) : `${this.#name(id)} = ${this.#text(expression)}`;

  readonly #name = (id: ColumnId): string => this.#plan.columnNames[id] as string;

  readonly #text = (expression: Expression): string => {
    const withValue = (node: Expression) =>
      node.kind === "parameter" ? constant(this.#parameters[node.slot] ?? null, node.type) : undefined;
    const text = printExpression(substitute(expression, withValue), this.#name);
    return text.length > expressionLengthMax ? `${text.slice(0, expressionLengthMax)}…` : text;
  };
}
