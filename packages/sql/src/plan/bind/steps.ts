import type { ColumnExpression, Expression } from "@skein/expression";
import { planErrors } from "../errors.ts";
import { type ColumnId, columnsIn } from "../expressions.ts";
import { indexesOf, type Logical } from "../logical.ts";

/** A node that adds columns, such as a subquery, and has no place in the plan yet. */
export interface Step {
  readonly gives: readonly ColumnExpression[];
  readonly needs: ReadonlySet<ColumnId>;
  attach(input: Logical): Logical;
}

/** Each step makes the plan one level deeper. */
const stepCountMax = 250;

/** The steps of one query. Each is attached as late as possible, so that it sees as few rows as possible. */
export class Steps {
  readonly #waiting = new Set<Step>();
  readonly #first: { subquery: Logical; columns: readonly ColumnExpression[] }[] = [];
  #count = 0;

  get isEmpty(): boolean {
    return this.#count === 0;
  }

  add(step: Step): void {
    this.count();
    this.#waiting.add(step);
  }

  /** For a subquery that is the same for all rows. */
  runFirst(subquery: Logical, columns: readonly ColumnExpression[]): void {
    this.count();
    this.#first.push({ subquery, columns });
  }

  count(): void {
    if (++this.#count > stepCountMax) throw planErrors.tooComplex(`a query has more than ${stepCountMax} subqueries and windows`);
  }

  /** Removes and returns the steps that these expressions depend on, in the order in which they must run. */
  take(expressions: readonly Expression[]): Step[] {
    const needed = this.#neededBy(expressions);
    const taken = [...this.#waiting].filter((step) => givesAny(step, needed));
    for (const step of taken) this.#waiting.delete(step);
    return taken;
  }

  /** Whether the waiting steps that an expression depends on use one of these columns. */
  readAny(expression: Expression, columns: ReadonlySet<ColumnId>): boolean {
    const needed = this.#neededBy([expression]);
    return [...this.#waiting].some((step) => givesAny(step, needed) && [...step.needs].some((id) => columns.has(id)));
  }

  /** Makes the columns of `expressions` available on top of `input`. */
  provide(input: Logical, expressions: readonly Expression[]): Logical {
    return this.take(expressions).reduce((node, step) => step.attach(node), input);
  }

  finish(query: Logical): Logical {
    return this.#first.reduceRight((input, first): Logical => ({ kind: "let", input, ...first }), query);
  }

  #neededBy(expressions: readonly Expression[]): Set<ColumnId> {
    const needed = columnsIn(expressions);
    for (const step of [...this.#waiting].reverse()) if (givesAny(step, needed)) for (const id of step.needs) needed.add(id);
    return needed;
  }
}

const givesAny = (step: Step, columns: ReadonlySet<ColumnId>): boolean => indexesOf(step.gives).some((id) => columns.has(id));
