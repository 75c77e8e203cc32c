import { bigintType, type Expression, isVolatile } from "@skein/expression";
import type { Ast } from "@skein/mysql";
import { planErrors } from "../errors.ts";
import { type ColumnId, columnsIn, not, termsOf } from "../expressions.ts";
import { filtered, heightOf, type Logical, outputsOf } from "../logical.ts";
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
    return { planning, scope: scopeOf(fields, outer), clause, host: this };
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

  where(input: Logical, ast: Ast.Expression | undefined, site: Site): Logical {
    let node = input;
    const conditions: Expression[] = [];
    for (const term of conjunctsOf(ast)) {
      const isNegated = term.kind === "operation" && term.operator === "not";
      const test = isNegated ? term.args[0] : term;
      if (test?.kind !== "exists" && test?.kind !== "quantified") {
        conditions.push(bindScalar(term, site));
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
    const terms = conditions.flatMap((condition) => termsOf(condition, "and"));
    return filtered(this.steps.provide(input, terms), terms);
  }

  limit(ast: Ast.Limit | undefined): RowLimit | undefined {
    const site = this.site([], "LIMIT");
    return ast && { count: bindScalar(ast.count, site), offset: ast.offset && bindScalar(ast.offset, site) };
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
    const fields = selected.map(({ name, origin, expression }) => {
      if (expression.kind === "column" && available.has(expression.index)) return { name, origin, expression };
      const result = this.environment.statement.newColumn(expression.type);
      values.push({ id: result.index, expression });
      return { name, origin, expression: result };
    });
    return { node: this.steps.finish(values.length === 0 ? input : { kind: "compute", input, values }), fields };
  }
}

export function conjunctsOf(ast: Ast.Expression | undefined): Ast.Expression[] {
  if (ast === undefined) return [];
  return ast.kind === "operation" && ast.operator === "and" ? ast.args.flatMap(conjunctsOf) : [ast];
}
