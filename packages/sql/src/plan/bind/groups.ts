import {
  aggregate,
  bigintType,
  type ColumnExpression,
  call,
  cast,
  column,
  type Expression,
  notSupported,
  preciseAggregate,
  withHiddenDigits,
} from "@skein/expression";
import type { Ast } from "@skein/mysql";
import { planErrors } from "../errors.ts";
import { areSame, type ColumnId, columnsIn, integer, isSame, sqlNull } from "../expressions.ts";
import { type Logical, ownExpressions } from "../logical.ts";
import { type AggregateCall, ascending, type Computed, idsOf, type OrderKey, plainCall } from "../nodes.ts";
import type { Block } from "./block.ts";
import { determinedBy } from "./dependencies.ts";
import { bindAll, bindScalar, type Site } from "./scalar.ts";
import { type Field, findField } from "./scope.ts";
import { positionIn } from "./select-list.ts";

interface GroupKey {
  /** Absent for a column that `*` selected. */
  readonly syntax: { readonly ast: Ast.Expression; readonly text: string } | undefined;
  readonly input: Expression;
  readonly output: ColumnExpression;
  readonly computed: Computed;
}

/** Collects the keys and aggregates of a query while the expressions that use them are bound. */
export class Groups {
  readonly #block: Block;
  readonly #fields: readonly Field[];
  readonly #keys: GroupKey[] = [];
  readonly #calls: AggregateCall[] = [];
  /** Columns that are used outside aggregates and are not keys. They take the value of any row of their group. */
  readonly #loose = new Map<ColumnId, ColumnExpression>();
  readonly #mustBeDetermined = new Set<ColumnId>();
  /** WITH ROLLUP groups every row once for each level. The level is the number of keys that are not rolled up. */
  readonly #level: ColumnExpression | undefined;
  #anyValueDepth = 0;

  constructor(block: Block, fields: readonly Field[], rollup: boolean) {
    this.#block = block;
    this.#fields = fields;
    this.#level = rollup ? block.environment.statement.newColumn(bigintType, "rollup_level") : undefined;
  }

  get isGrouped(): boolean {
    return this.#keys.length > 0 || this.#calls.length > 0;
  }

  get isOneGroup(): boolean {
    return this.#keys.length === 0 && this.#calls.length > 0;
  }

  addKey(input: Expression, ast: Ast.Expression | undefined): void {
    const expression = this.#level === undefined ? input : nullIf(this.#isRolledUp(this.#keys.length), input);
    const keepsId = expression.kind === "column" && this.#fields.some((field) => isSame(expression, field.expression));
    const output = keepsId ? expression : this.#block.environment.statement.newColumn(expression.type);
    const syntax = ast === undefined || ast.kind === "column" ? undefined : { ast, text: this.#canonical(ast) };
    this.#keys.push({ syntax, input, output, computed: { id: output.index, expression } });
  }

  isKey(input: Expression): boolean {
    return this.#keys.some((key) => isSame(key.input, input));
  }

  /** The key that is written like this expression. */
  keyLike(ast: Ast.Expression): Expression | undefined {
    if (ast.kind === "literal") return this.#keys.find((key) => key.syntax?.ast === ast)?.output;
    if (!this.#keys.some((key) => key.syntax?.ast.kind === ast.kind)) return undefined;
    const text = this.#canonical(ast);
    return this.#keys.find((key) => key.syntax?.text === text)?.output;
  }

  /** What a column of FROM means after grouping. */
  column(input: Expression): Expression {
    const key = this.#keys.find((each) => isSame(each.input, input));
    if (key === undefined && input.kind === "call") return { ...input, args: input.args.map((arg) => this.column(arg)) };
    if (key !== undefined || input.kind !== "column") return key?.output ?? input;
    this.#loose.set(input.index, input);
    if (this.#anyValueDepth === 0) this.#mustBeDetermined.add(input.index);
    return input;
  }

  /** Exempts the columns that `bind` uses from ONLY_FULL_GROUP_BY. */
  withAnyValues<Result>(bind: () => Result): Result {
    this.#anyValueDepth++;
    const result = bind();
    this.#anyValueDepth--;
    return result;
  }

  /** `site` sees the rows before grouping. */
  aggregate(ast: Ast.Call, site: Site): Expression {
    const args = bindAll(ast.args, site);
    const used = [...columnsIn(args)];
    if (used.length > 0 && used.every((id) => id < this.#block.firstId))
      throw notSupported("an aggregate in a subquery that uses only columns of the outer query");
    const order = (ast.orderBy ?? []).map(({ expression, descending }) => ({
      expression: positionIn(args, expression, "order clause") ?? bindScalar(expression, site),
      descending,
    }));
    const distinct = ast.distinct === true && ast.name !== "min" && ast.name !== "max";
    const shown = aggregate(ast.name, args, { separator: ast.separator ?? ",", lengthMax: site.planning.settings.groupConcatBytesMax });
    const bound = preciseAggregate(shown);
    const isRepeat = (other: AggregateCall) =>
      other.aggregate.name === ast.name && other.distinct === distinct && areSame(other.aggregate.args, bound.args);
    const earlier = ast.name === "group_concat" ? undefined : this.#calls.find(isRepeat);
    const id = earlier?.id ?? this.#block.environment.statement.newColumn(bound.type).index;
    if (earlier === undefined) this.#calls.push({ id, aggregate: bound, distinct, order });
    return withHiddenDigits(column(id, bound.type), shown.type);
  }

  /** GROUPING(): one bit for each argument, set if it is rolled up. */
  rolledUpBits(args: readonly Expression[]): Expression {
    const bits = args.map((arg) => this.#isRolledUp(this.#keys.findIndex((key) => isSame(key.output, arg))));
    return bits.reduce((higher, bit) => call("+", [call("*", [higher, integer(2)]), bit]), integer(0));
  }

  /** Without ORDER BY, a subtotal follows the rows that it sums. */
  defaultOrder(): OrderKey[] {
    return this.#level === undefined ? [] : this.#keys.flatMap((key, at) => [this.#isRolledUp(at), key.output]).map(ascending);
  }

  attach(rows: Logical): Logical {
    if (!this.isGrouped) return rows;
    this.#checkLooseColumns(rows);
    const keys = this.#keys.map((key) => key.computed);
    const calls = [...this.#calls, ...[...this.#loose.values()].map(anyValueOf)];
    const node = { kind: "aggregate", input: rows, keys, calls } as const;
    const left = this.#block.steps.provide(rows, ownExpressions(node));
    if (this.#level === undefined) return { ...node, input: left };
    const level = { id: this.#level.index, expression: this.#level };
    const right: Logical = { kind: "values", columns: [level.id], rows: Array.from({ length: keys.length + 1 }, (_, count) => [count]) };
    return { ...node, keys: [...keys, level], input: { kind: "join", type: "inner", left, right, conditions: [] } };
  }

  #isRolledUp(position: number): Expression {
    if (this.#level === undefined || position < 0) throw planErrors.groupingArgument();
    return call("<=", [this.#level, integer(position)]);
  }

  #checkLooseColumns(rows: Logical): void {
    const { planning, statement } = this.#block.environment;
    if (this.#mustBeDetermined.size === 0 || !planning.settings.sqlMode.has("ONLY_FULL_GROUP_BY")) return;
    const determined = determinedBy(idsOf(this.#keys.map((key) => key.computed)), rows);
    const wrong = [...this.#mustBeDetermined].find((id) => !determined.has(id));
    if (wrong === undefined) return;
    const field = this.#fields.find((each) => each.table !== undefined && isSame(each.expression, this.#loose.get(wrong)));
    const name = field === undefined ? `${statement.columnNames[wrong]}` : `${field.table}.${field.name}`;
    throw this.#keys.length === 0 ? planErrors.notAggregated(name) : planErrors.notGrouped(name);
  }

  /** Equal for expressions that differ only in how they name their columns. Names inside subqueries are compared as written. */
  #canonical(ast: Ast.Expression): string {
    return JSON.stringify(ast, (_name, node?: Ast.Expression | Ast.Query) => {
      if (node?.kind === "query") return JSON.stringify(node);
      const found = node?.kind === "column" ? findField(this.#fields, node, "field list")?.expression : undefined;
      return found === undefined ? node : [...columnsIn([found])];
    });
  }
}

/** CASE alone would turn an ENUM into text, which sorts differently. */
const nullIf = (condition: Expression, value: Expression): Expression => cast(call("case", [condition, sqlNull, value]), value.type);

/** Carries a column through an aggregate under the same id. */
export const anyValueOf = (input: ColumnExpression): AggregateCall => plainCall(input.index, aggregate("any_value", [input]));

/** The distinct combinations of these columns. */
export const distinctRows = (input: Logical, columns: readonly ColumnExpression[], calls: readonly AggregateCall[] = []): Logical => ({
  kind: "aggregate",
  input,
  keys: columns.map((expression) => ({ id: expression.index, expression })),
  calls,
});
