import { bigintType, call, constant, type Expression, isAggregateName, isVolatile, withFullPrecision } from "@skein/expression";
import { type Ast, subexpressions } from "@skein/mysql";
import { sameName } from "../../catalog/table.ts";
import { planErrors } from "../errors.ts";
import { anyOf, type ColumnId, columnsIn, conjunctsWithImplied, not } from "../expressions.ts";
import { filtered, heightOf, type Logical, outputsOf, type TableNode } from "../logical.ts";
import type { Computed, EffectNode, RowLimit } from "../nodes.ts";
import type { Environment, Relation } from "./environment.ts";
import { bindScalar, type Host, type Site, type Subquery, single } from "./scalar.ts";
import { type Field, scopeOf } from "./scope.ts";
import { Steps } from "./steps.ts";
import { asSemiJoin, bindSubquery, type Parent, subqueryValues } from "./subquery.ts";

/** Planning and running recurse through the plan. */
const planHeightMax = 500;

/** One SELECT, UPDATE or DELETE while it is bound. */
export class Block implements Host, Parent {
  readonly environment: Environment;
  readonly firstId: ColumnId;
  readonly steps = new Steps();

  constructor(environment: Environment) {
    environment.statement.countQuery();
    this.environment = environment;
    this.firstId = environment.statement.nextId;
  }

  site(fields: readonly Field[], clause: string): Site {
    const { planning, outer } = this.environment;
    return { planning, scope: scopeOf(fields, outer), clause, host: this, resolve: (ast) => this.outerAggregate(ast, fields) };
  }

  /** An aggregate that names only columns of a surrounding query belongs to that query. */
  outerAggregate(ast: Ast.Expression, own: readonly Pick<Field, "name" | "table">[]): Expression | undefined {
    const { bindInOuter } = this.environment;
    if (bindInOuter === undefined || ast.kind !== "call" || ast.over || !isAggregateName(ast.name) || ast.name === "any_value")
      return undefined;
    const parts: Ast.Expression[] = [ast];
    for (const part of parts) for (const child of subexpressions(part)) parts.push(child);
    const references = parts.filter((part) => part.kind === "column");
    const isOwn = ({ name, table }: Ast.ColumnReference) =>
      own.some((field) => sameName(field.name, name) && (table === undefined || sameName(field.table ?? "", table)));
    return references.length === 0 || references.some(isOwn) || parts.some((part) => "query" in part) ? undefined : bindInOuter(ast);
  }

  subquery(ast: Subquery, site: Site): readonly Expression[] {
    return subqueryValues(bindSubquery(ast, site, this), this);
  }

  effect(effect: EffectNode<unknown>["effect"], expression: Expression, site: Site): Expression {
    const { statement } = this.environment;
    if (effect.kind === "assign") statement.useVariable(effect.variable, "assign");
    const result = statement.newColumn(effect.kind === "assign" ? expression.type : bigintType);
    const node = { kind: "effect", id: result.index, effect, expression, guards: site.guards?.() ?? [] } as const;
    this.steps.add({ gives: [result], needs: columnsIn([expression, ...node.guards]), attach: (input) => ({ ...node, input }) });
    return result;
  }

  evaluateOnce(expression: Expression): Expression {
    if (!isVolatile(expression)) return expression;
    const result = this.environment.statement.newColumn(expression.type);
    const values = [{ id: result.index, expression }];
    this.steps.add({ gives: [result], needs: columnsIn([expression]), attach: (input) => ({ kind: "compute", input, values }) });
    return result;
  }

  readsVariable(name: string): void {
    this.environment.statement.useVariable(name, "read");
  }

  where(
    { node: input, tables }: { readonly node: Logical; readonly tables: readonly TableNode[] },
    ast: Ast.Expression | undefined,
    site: Site,
  ): Logical {
    let node = input;
    const conditions: Expression[] = [];
    for (const term of conjunctsOf(ast)) {
      const isNegated = term.kind === "operation" && term.operator === "not";
      const test = isNegated ? term.args[0] : term;
      if (test?.kind !== "exists" && test?.kind !== "quantified") {
        conditions.push(withZeroDate(bindScalar(term, site), tables));
        continue;
      }
      const subquery = bindSubquery(test, site, this);
      const join = asSemiJoin(subquery, isNegated);
      if (join === undefined) {
        const value = single(subqueryValues(subquery, this));
        conditions.push(isNegated ? not(value) : value);
      } else {
        this.steps.count();
        node = { ...join, left: this.steps.provide(node, join.conditions) };
      }
    }
    return this.filter(node, conditions);
  }

  filter(input: Logical, conditions: readonly Expression[]): Logical {
    const terms = conditions.flatMap(conjunctsWithImplied);
    return filtered(this.steps.provide(input, terms), terms);
  }

  limit(ast: Ast.Limit | undefined): RowLimit | undefined {
    const site = this.site([], "LIMIT");
    return ast && { ...ast, count: bindScalar(ast.count, site), offset: ast.offset && bindScalar(ast.offset, site) };
  }

  /** A selected column keeps its id, so conditions on a simple view or derived table reach the table under it unchanged. */
  finish(rows: Logical, selected: readonly Field[]): Relation {
    const input = this.steps.provide(
      rows,
      selected.map((field) => field.expression),
    );
    if (heightOf(input) > planHeightMax) throw planErrors.tooComplex(`its plan is more than ${planHeightMax} steps deep`);
    const available = new Set(outputsOf(input));
    const values: Computed[] = [];
    const columnFor = (expression: Expression) => {
      if (expression.kind === "column" && available.has(expression.index)) return expression;
      const result = this.environment.statement.newColumn(expression.type);
      values.push({ id: result.index, expression });
      return result;
    };
    const fields = selected.map(({ name, origin, expression }) => {
      const precise = withFullPrecision(expression);
      return { name, origin, expression: columnFor(expression), precise: precise === expression ? undefined : columnFor(precise) };
    });
    return { node: this.steps.finish(values.length === 0 ? input : { kind: "compute", input, values }), fields };
  }
}

/** As a term of WHERE, and nowhere else, MySQL's IS NULL also finds the zero date of a NOT NULL column. */
function withZeroDate(term: Expression, tables: readonly TableNode[]): Expression {
  const operand = term.kind === "call" && term.name === "isnull" ? term.args[0] : undefined;
  if (operand?.kind !== "column" || !["date", "datetime"].includes(operand.type.kind)) return term;
  const isNotNull = tables.some(
    ({ table, columns }) => table.columns[columns.findIndex(({ index }) => index === operand.index)]?.nullable === false,
  );
  // An outer join can still make it NULL.
  return isNotNull ? anyOf([term, call("=", [operand, constant(0, bigintType)])]) : term;
}

export function conjunctsOf(ast: Ast.Expression | undefined): Ast.Expression[] {
  if (ast === undefined) return [];
  return ast.kind === "operation" && ast.operator === "and" ? ast.args.flatMap(conjunctsOf) : [ast];
}
