/** Binds one SELECT: FROM, WHERE, GROUP BY, HAVING, windows, DISTINCT, ORDER BY, LIMIT, in the order in which they act. */
import { type Expression, isAggregateName } from "@skein/expression";
import type { Ast } from "@skein/mysql";
import { sameName } from "../../catalog/table.ts";
import { planErrors } from "../errors.ts";
import { isSame, substitute, usesAny } from "../expressions.ts";
import { type Logical, limited, outputsOf, sorted, type TableNode } from "../logical.ts";
import { type AggregateCall, expressionsOf, type OrderKey } from "../nodes.ts";
import { Block } from "./block.ts";
import type { Environment, Relation } from "./environment.ts";
import { bindFrom } from "./from.ts";
import { anyValueOf, Groups } from "./groups.ts";
import { bindAll, bindScalar, type Site, single } from "./scalar.ts";
import { emptyScope, type Field, findField, matchesQualifier, type Scope } from "./scope.ts";
import { bindOrder, expandItems, type Item, positionIn } from "./select-list.ts";
import { isLocked, lockOf } from "./table.ts";
import { Windows } from "./windows.ts";

export type Tail = Pick<Ast.Query, "orderBy" | "limit" | "locking">;

interface Selection {
  readonly node: Logical;
  readonly selected: readonly Field[];
  readonly order: readonly OrderKey[];
}

export function bindSelect(ast: Ast.Select, { orderBy, limit, locking }: Tail, environment: Environment): Relation {
  const block = new Block(environment);
  const source = bindFrom(ast.from, block, { locking, isStraight: ast.straightJoin });
  const rows = block.where(source, ast.where, block.site(source.fields, "where clause"));
  const clauses = new Clauses(ast, block, source.fields);
  const having = clauses.bindHaving(ast.having);
  const order = clauses.bindOrder(orderBy);
  const { groups, windows, selected } = clauses;

  // Rows are locked as late as they still exist as rows. SKIP LOCKED must come before LIMIT, which counts only what it got.
  const combinesRows = groups.isGrouped || ast.distinct || windows.results.length > 0;
  const lockedAfter = combinesRows ? "where" : locking?.wait === "skipLocked" ? "sort" : "limit";
  const after = (stage: typeof lockedAfter, input: Logical) => (stage === lockedAfter ? locked(input, source.tables, locking) : input);

  const all = { node: windows.attach(block.filter(groups.attach(after("where", rows)), having)), selected, order };
  const result = ast.distinct ? withoutDuplicates(all, block, orderBy.length > 0) : all;
  const inOrder = after("sort", sorted(block.steps.provide(result.node, expressionsOf(result.order)), result.order));
  return block.finish(after("limit", limited(inOrder, block.limit(limit))), result.selected);
}

function locked(input: Logical, tables: readonly TableNode[], locking: Ast.Locking | undefined): Logical {
  const targets = tables.filter((table) => isLocked(table.alias, locking));
  return locking === undefined || targets.length === 0 ? input : { kind: "lock", input, targets, ...lockOf(locking) };
}

/** The clauses that follow WHERE. They differ in what a name means and in which functions they allow. */
class Clauses {
  readonly groups: Groups;
  readonly windows: Windows;
  readonly selected: Field[] = [];
  readonly #block: Block;
  readonly #fields: readonly Field[];
  readonly #items: readonly Item[];

  constructor(ast: Ast.Select, block: Block, fields: readonly Field[]) {
    this.#block = block;
    this.#fields = fields;
    this.#items = expandItems(ast.items, fields);
    this.groups = new Groups(block, fields, ast.rollup);
    this.windows = new Windows(block, ast.windows);
    for (const key of ast.groupBy) this.#bindGroupKey(key);
    const subqueryScope = this.#afterGrouping("field list", this.#aliasAsFallback).scope;
    const site = { ...this.#withWindows(this.#afterGrouping("field list", emptyScope)), subqueryScope };
    for (const { name, field, ast: value } of this.#items) {
      const expression = field === undefined ? block.evaluateOnce(bindScalar(value, site)) : this.groups.column(field.expression);
      this.selected.push({ name, expression, origin: ast.rollup ? undefined : field?.origin });
    }
  }

  /** A name means a grouped column first, then a selected one. */
  bindHaving(ast: Ast.Expression | undefined): Expression[] {
    if (ast === undefined) return [];
    const site = this.#afterGrouping("having clause", (reference, clause) => {
      const keys = this.#candidates(reference).filter((field) => this.groups.isKey(field.expression));
      const key = findField(keys, reference, clause);
      return key === undefined ? findField(this.selected, reference, clause)?.expression : this.groups.column(key.expression);
    });
    const condition = bindScalar(ast, site);
    const results = new Set(this.windows.results);
    if (usesAny(condition, results) || this.#block.steps.readAny(condition, results))
      throw planErrors.misplacedWindow(this.selected.find((field) => usesAny(field.expression, results))?.name ?? "");
    return [condition];
  }

  bindOrder(items: readonly Ast.OrderItem[]): OrderKey[] {
    if (items.length === 0) return this.groups.defaultOrder();
    const site = this.#withWindows(this.#afterGrouping("order clause", this.#aliasAsFallback));
    if (!this.groups.isOneGroup) return bindOrder(items, this.selected, site);
    // Programs count rows by replacing the select list of an ordered query. One row needs no order, but the names are still checked.
    this.groups.withAnyValues(() => bindOrder(items, this.selected, site));
    return [];
  }

  readonly #aliasAsFallback: Scope = (reference, clause) =>
    this.#candidates(reference).length === 1 ? undefined : findField(this.selected, reference, clause)?.expression;

  #bindGroupKey(ast: Ast.Expression): void {
    const clause = "group statement";
    const item = positionIn(this.#items, ast, clause) ?? this.#aliasedItem(ast);
    if (item === undefined) return this.groups.addKey(bindScalar(ast, this.#beforeGrouping(clause)), ast);
    try {
      this.groups.addKey(this.#bindItem(item, clause), item.ast);
    } catch (error) {
      throw planErrors.misplacedAggregate.is(error) ? planErrors.cannotGroup(item.name) : error;
    }
  }

  #candidates(reference: Ast.ColumnReference): Field[] {
    return this.#fields.filter((field) => sameName(field.name, reference.name) && matchesQualifier(field, reference));
  }

  /** The select list is consulted when FROM has no column of this name, or several. */
  #aliasedItem(ast: Ast.Expression): Item | undefined {
    if (ast.kind !== "column" || ast.table !== undefined || this.#candidates(ast).length === 1) return undefined;
    const [item, ...others] = this.#items.filter(({ name }) => sameName(name, ast.name));
    if (others.some((other) => other.field !== item?.field)) throw planErrors.ambiguousColumn(ast.name, "group statement");
    return item;
  }

  #bindItem({ field, ast }: Item, clause: string): Expression {
    return field === undefined ? bindScalar(ast, this.#block.site(this.#fields, clause)) : field.expression;
  }

  #beforeGrouping(clause: string): Site {
    const resolve = (ast: Ast.Expression) => {
      const item = clause === "field list" ? undefined : this.#aliasedItem(ast);
      return item && this.#bindItem(item, clause);
    };
    return { ...this.#block.site(this.#fields, clause), resolve };
  }

  #afterGrouping(clause: string, preferred: Scope): Site {
    const { groups } = this;
    const ungrouped = this.#beforeGrouping(clause);
    const ofSource: Scope = (reference, usedIn) => {
      const field = findField(this.#fields, reference, usedIn);
      return field === undefined ? this.#block.environment.outer(reference, usedIn) : groups.column(field.expression);
    };
    const resolve = (ast: Ast.Expression, site: Site) => {
      if (ast.kind !== "call" || ast.over !== undefined) return groups.keyLike(ast);
      if (ast.name === "grouping") return groups.rolledUpBits(bindAll(ast.args, site));
      if (ast.name === "any_value") return groups.withAnyValues(() => single(bindAll(ast.args, site)));
      if (!isAggregateName(ast.name)) return groups.keyLike(ast);
      const own = clause === "field list" ? this.#fields : [...this.#fields, ...this.#items];
      return this.#block.outerAggregate(ast, own) ?? groups.aggregate(ast, ungrouped);
    };
    return { ...ungrouped, scope: (reference, usedIn) => preferred(reference, usedIn) ?? ofSource(reference, usedIn), resolve };
  }

  #withWindows(plain: Site): Site {
    const inWindow = this.#afterGrouping("window", emptyScope);
    const resolve = (ast: Ast.Expression, site: Site) =>
      ast.kind === "call" && ast.over !== undefined ? this.windows.bind(ast, ast.over, inWindow) : plain.resolve?.(ast, site);
    return { ...plain, resolve };
  }
}

/** DISTINCT groups by the selected values. Whatever else ORDER BY uses comes from any row of the group. */
function withoutDuplicates({ node, selected, order }: Selection, block: Block, isOrderWritten: boolean): Selection {
  const { statement, planning } = block.environment;
  const input = block.steps.provide(node, expressionsOf([...selected, ...order]));
  const [before, available] = [new Set(outputsOf(node)), new Set(outputsOf(input))];
  const keys = selected.map(({ expression }) => {
    const output = expression.kind === "column" && available.has(expression.index) ? expression : statement.newColumn(expression.type);
    return { id: output.index, expression, output };
  });
  const calls: AggregateCall[] = [];
  const afterGrouping = (part: Expression) => {
    const key = part.kind === "constant" ? undefined : keys.find(({ expression }) => isSame(expression, part));
    if (key === undefined && part.kind === "column" && available.has(part.index)) calls.push(anyValueOf(part));
    return key?.output;
  };
  const groupedOrder = order.map((key) => ({ ...key, expression: substitute(key.expression, afterGrouping) }));
  if (isOrderWritten && calls.some(({ id }) => before.has(id)) && planning.settings.sqlMode.has("ONLY_FULL_GROUP_BY"))
    throw planErrors.orderNotSelected();
  return {
    node: { kind: "aggregate", input, keys, calls },
    selected: selected.map((field, at) => ({ ...field, expression: keys[at]?.output as Expression })),
    order: groupedOrder,
  };
}
