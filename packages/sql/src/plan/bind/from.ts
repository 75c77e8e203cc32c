import { call, type Expression } from "@skein/expression";
import type { Ast } from "@skein/mysql";
import { sameName } from "../../catalog/table.ts";
import { planErrors } from "../errors.ts";
import { type ColumnId, conjunctsWithImplied, operandOf } from "../expressions.ts";
import { columnsUsedBy, filtered, isPure, type Logical, oneRow, outputsOf } from "../logical.ts";
import { expressionsOf } from "../nodes.ts";
import { type Block, conjunctsOf } from "./block.ts";
import { bindJsonTable } from "./json-table.ts";
import { bindScalar } from "./scalar.ts";
import { type Field, findField, scopeOf } from "./scope.ts";
import { bindNamedTable, renamed, type Source, type SourceOptions, sourceOf } from "./table.ts";

const joinedTablesMax = 61;

export function bindFrom(ast: Ast.TableReference | undefined, block: Block, options: SourceOptions): Source {
  if (ast === undefined) return { node: oneRow, fields: [], tables: [] };
  checkAliases(ast, block.environment.planning.database, options.locking);
  return bindReference(ast, block, options);
}

function checkAliases(from: Ast.TableReference, currentDatabase: string | null, locking: Ast.Locking | undefined): void {
  const seen: { alias: string; database: string }[] = [];
  const references = [from];
  for (const reference of references) {
    if (reference.kind === "join") {
      references.push(reference.left, reference.right);
      continue;
    }
    const { schema, name } = reference.kind === "table" ? reference.table : { schema: undefined, name: reference.alias };
    const [alias, database] = [reference.alias ?? name, schema ?? currentDatabase ?? ""];
    if (seen.some((other) => sameName(other.alias, alias) && sameName(other.database, database))) throw planErrors.duplicateAlias(alias);
    if (seen.push({ alias, database }) > joinedTablesMax) throw planErrors.tooManyTables(joinedTablesMax);
  }
  const unknown = locking?.tables.find(({ name }) => !seen.some(({ alias }) => sameName(alias, name)));
  if (unknown !== undefined) throw planErrors.unknownLockedTable(unknown.name);
}

function bindReference(ast: Ast.TableReference, block: Block, options: SourceOptions): Source {
  const isLateral = ast.kind === "jsonTable" || (ast.kind === "derived" && ast.lateral);
  const environment = isLateral
    ? { ...block.environment, bindInOuter: undefined, outer: scopeOf(options.preceding ?? [], block.environment.outer) }
    : block.environment;
  switch (ast.kind) {
    case "table":
      return bindNamedTable(ast, environment, options);
    case "derived": {
      // Whoever locks a view cannot know that its rows come from a derived table.
      const locking = ast.query.locking ?? (environment.views.length > 0 ? options.locking : undefined);
      return sourceOf(renamed(environment.bindQuery({ ...ast.query, locking }, environment), ast.columns, ast.alias), ast.alias);
    }
    case "jsonTable":
      return sourceOf(bindJsonTable(ast, environment), ast.alias);
    case "join":
      return bindJoin(ast, block, options);
  }
}

function bindJoin(ast: Ast.Join, block: Block, options: SourceOptions): Source {
  const left = bindSide(ast.left, ast.type === "right", block, options);
  const preceding = [...(options.preceding ?? []), ...(ast.type === "right" ? [] : left.fields)];
  const right = bindSide(ast.right, ast.type === "left", block, { ...options, preceding });
  const [kept, other] = ast.type === "right" ? [right, left] : [left, right];
  const sharedNames = ast.natural ? commonNames(kept.fields, other.fields) : ast.using;
  const { fields, conditions } =
    sharedNames === undefined ? bindOn(ast, [...left.fields, ...right.fields], block) : bindUsing(sharedNames, kept.fields, other.fields);
  const tables = [...left.tables, ...right.tables];
  if (ast.type !== "inner") return { node: outerJoin(kept.node, other, conditions, block), fields, tables };
  if (outerValues(right.node, left.node).length > 0)
    return { node: block.filter(lateralJoin("inner", left.node, right), conditions), fields, tables };
  const isStraight = ast.straight ?? options.isStraight ?? false;
  const product: Logical = { kind: "join", type: "inner", left: left.node, right: right.node, conditions: [], isStraight };
  return { node: block.filter(product, conditions), fields, tables };
}

function bindSide(ast: Ast.TableReference, isOptional: boolean, block: Block, options: SourceOptions): Source {
  const source = bindReference(ast, block, options);
  if (!isOptional) return source;
  return { ...source, fields: source.fields.map((field) => ({ ...field, origin: field.origin && { ...field.origin, isNotNull: false } })) };
}

interface JoinCondition {
  readonly fields: readonly Field[];
  readonly conditions: readonly Expression[];
}

function bindOn({ on, type }: Ast.Join, fields: readonly Field[], block: Block): JoinCondition {
  // A guard could tie a subquery to both sides of an outer join.
  const site = { ...block.site(fields, "on clause"), isEager: type !== "inner" };
  return { fields, conditions: conjunctsOf(on).flatMap((term) => conjunctsWithImplied(bindScalar(term, site))) };
}

function commonNames(left: readonly Field[], right: readonly Field[]): string[] {
  const namesOf = (fields: readonly Field[]) =>
    fields.filter((field) => !field.isMerged && !field.isInvisible).map((field) => field.name.toLowerCase());
  const rightNames = new Set(namesOf(right));
  return namesOf(left).filter((name) => rightNames.has(name));
}

/** The shared columns come first in `*`, once, with the values of the side whose rows are all kept. */
function bindUsing(names: readonly string[], kept: readonly Field[], other: readonly Field[]): JoinCondition {
  const merged = new Set<Field>();
  const merge = (fields: readonly Field[], name: string) => {
    const field = findField(fields, { kind: "column", name }, "from clause");
    if (field === undefined) throw planErrors.unknownColumn(name, "from clause");
    merged.add(field);
    return field.expression;
  };
  const conditions = names.map((name) => call("=", [merge(kept, name), merge(other, name)]));
  const shared = kept.filter((field) => merged.has(field)).map(({ name, expression, origin }) => ({ name, expression, origin }));
  const own = [...kept, ...other].map((field) => (merged.has(field) ? { ...field, isMerged: true } : field));
  return { fields: [...shared, ...own], conditions };
}

/** A subquery in ON is evaluated before the join, on the side whose columns it uses. If it uses both, the join is lateral. */
function outerJoin(kept: Logical, optional: Source, conditions: readonly Expression[], block: Block): Logical {
  let [left, right] = [kept, optional.node];
  for (const step of block.steps.take(conditions)) {
    if (outputsOf(right).some((id) => step.needs.has(id))) right = step.attach(right);
    else left = step.attach(left);
  }
  if (outerValues(right, left).length === 0) return { kind: "join", type: "left", left, right, conditions };
  return lateralJoin("left", left, { ...optional, node: filtered(right, conditions) });
}

function outerValues(user: Logical, supplier: Logical): ColumnId[] {
  const used = new Set(columnsUsedBy(user));
  return outputsOf(supplier).filter((id) => used.has(id));
}

function lateralJoin(join: "inner" | "left", input: Logical, { node, fields, tables }: Source): Logical {
  const all = new Set([...expressionsOf(fields), ...tables.flatMap((table) => [...table.columns, table.handle])]);
  const columns = [...all].map((value) => operandOf("rounded", value) ?? value).filter((value) => value.kind === "column");
  return { kind: "apply", join, input, subquery: node, columns, outer: outerValues(node, input), guards: [], isPure: isPure(node) };
}
