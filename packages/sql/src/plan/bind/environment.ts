/** What is passed down while a statement is bound. */
import { type ColumnExpression, column, type Expression, notSupported, type SqlType } from "@skein/expression";
import type { Ast } from "@skein/mysql";
import type { PlanningContext } from "../../context/context.ts";
import { planErrors } from "../errors.ts";
import type { ColumnId } from "../expressions.ts";
import type { Logical } from "../logical.ts";
import type { Field, Scope } from "./scope.ts";

/** A bound query. */
export interface Relation {
  readonly node: Logical;
  readonly fields: readonly Field<ColumnExpression>[];
}

export interface Environment {
  readonly planning: PlanningContext;
  readonly statement: StatementState;
  /** The names of the surrounding queries. */
  readonly outer: Scope;
  /** Within a subquery: binds an expression where the subquery stands. */
  readonly bindInOuter?: ((ast: Ast.Expression) => Expression) | undefined;
  /** By lower-case name. Each use gets its own copy, with its own column ids. */
  readonly commonTables: ReadonlyMap<string, (user: Environment) => Relation>;
  /** The ids of the views that are being expanded. */
  readonly views: readonly number[];
  readonly depth: number;
  readonly readsLatest: boolean;
  /** Queries contain expressions and tables, which contain queries. Passing the entry point keeps the imports free of cycles. */
  readonly bindQuery: (query: Ast.Query, environment: Environment) => Relation;
}

/** Views and common tables multiply when they are expanded, so a short statement can reach these. */
const queryCountMax = 12_000;
const columnCountMax = 500_000;

export class StatementState {
  /** By column id. */
  readonly columnNames: string[] = [];
  readonly #variableUses = new Map<string, "read" | "assign">();
  #queryCount = 0;

  /** Ids only grow, so all columns of a query have higher ids than the outer values it uses. */
  get nextId(): ColumnId {
    return this.columnNames.length;
  }

  newColumn(type: SqlType, name = `#${this.nextId}`): ColumnExpression {
    if (this.nextId >= columnCountMax) throw planErrors.tooComplex(`its tables and queries have more than ${columnCountMax} columns`);
    return column(this.columnNames.push(name) - 1, type);
  }

  countQuery(): void {
    if (++this.#queryCount > queryCountMax) throw planErrors.tooComplex(`it expands to more than ${queryCountMax} queries`);
  }

  /** Variables are read when the statement starts, so `@n := @n + 1` would silently fail to count. */
  useVariable(name: string, use: "read" | "assign"): void {
    if ((this.#variableUses.get(name) ?? use) !== use)
      throw notSupported(`reading and assigning @${name} in one query; use SET or a window function`);
    this.#variableUses.set(name, use);
  }
}

export const valuesOf = ({ fields }: Relation): ColumnExpression[] => fields.map((field) => field.expression);
