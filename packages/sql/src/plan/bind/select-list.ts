/** The select list, and the ways in which other clauses refer to it. */
import type { Ast } from "@skein/mysql";
import { planErrors } from "../errors.ts";
import { expressionsOf, type OrderKey } from "../nodes.ts";
import { bindScalar, type Site } from "./scalar.ts";
import { type Field, findField, matchesQualifier } from "./scope.ts";

/** A column of FROM, or an expression that is not bound yet. */
export type Item =
  | { readonly name: string; readonly field: Field; readonly ast?: undefined }
  | { readonly name: string; readonly field?: undefined; readonly ast: Ast.Expression };

const itemCountMax = 4096;

export function expandItems(asts: readonly Ast.SelectItem[], fields: readonly Field[]): Item[] {
  const items: Item[] = [];
  for (const ast of asts) if (items.push(...expandItem(ast, fields)) > itemCountMax) throw planErrors.tooManyColumns(itemCountMax);
  return items;
}

function expandItem(item: Ast.SelectItem, fields: readonly Field[]): Item[] {
  if (item.kind === "star") {
    const matching = fields.filter((field) => !field.isInvisible && matchesQualifier(field, item));
    if (matching.length === 0) throw item.table === undefined ? planErrors.noTables() : planErrors.unknownTable(item.table);
    return matching.map((field) => ({ name: field.name, field }));
  }
  const name = item.alias ?? item.label;
  const field = item.expression.kind === "column" ? findField(fields, item.expression, "field list") : undefined;
  return [field === undefined ? { name, ast: item.expression } : { name, field }];
}

/** The item that a number in ORDER BY or GROUP BY stands for. */
export function positionIn<Entry>(items: readonly Entry[], ast: Ast.Expression, clause: string): Entry | undefined {
  if (ast.kind !== "literal" || ast.type !== "integer" || ast.value.startsWith("-")) return undefined;
  const item = items[Number(ast.value) - 1];
  if (item === undefined) throw planErrors.unknownColumn(ast.value, clause);
  return item;
}

/** A name that stands alone means a selected column first. Constants order nothing and are left out. */
export function bindOrder(items: readonly Ast.OrderItem[], selected: readonly Field[], site: Site): OrderKey[] {
  const values = expressionsOf(selected);
  return items
    .map(({ expression: ast, descending }) => {
      const chosen = ast.kind === "column" ? findField(selected, ast, site.clause)?.expression : positionIn(values, ast, site.clause);
      return { expression: chosen ?? bindScalar(ast, site), descending };
    })
    .filter(({ expression }) => expression.kind !== "constant");
}
