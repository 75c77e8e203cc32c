/** The names that an expression can see. */
import type { ColumnExpression, Expression } from "@skein/expression";
import type { Ast } from "@skein/mysql";
import { sameName } from "../../catalog/table.ts";
import type { ColumnOrigin } from "../../context/result.ts";
import { planErrors } from "../errors.ts";
import { isSame } from "../expressions.ts";

export interface Field<Value extends Expression = Expression> {
  readonly name: string;
  readonly expression: Value;
  /** For a selected quotient: the same value with its hidden digits. */
  readonly precise?: ColumnExpression | undefined;
  readonly table?: string;
  readonly database?: string | undefined;
  readonly origin?: ColumnOrigin | undefined;
  /** Left out of `*`. */
  readonly isInvisible?: boolean;
  /** USING merged it with another column, so only a qualified name finds it. */
  readonly isMerged?: boolean;
}

/** `clause` is for error messages. */
export type Scope = (reference: Ast.ColumnReference, clause: string) => Expression | undefined;

export const emptyScope: Scope = () => undefined;

export const scopeOf =
  (fields: readonly Field[], outer: Scope): Scope =>
  (reference, clause) =>
    findField(fields, reference, clause)?.expression ?? outer(reference, clause);

export const referenceText = ({ schema, table, name }: Ast.ColumnReference): string =>
  [schema, table, name].filter((part) => part !== undefined).join(".");

export function matchesQualifier(field: Field, { schema, table }: Pick<Ast.ColumnReference, "schema" | "table">): boolean {
  if (table === undefined) return field.isMerged !== true;
  if (field.table === undefined || !sameName(field.table, table)) return false;
  return schema === undefined || field.database === undefined || sameName(field.database, schema);
}

export function findField(fields: readonly Field[], reference: Ast.ColumnReference, clause: string): Field | undefined {
  const [found, ...others] = fields.filter((field) => sameName(field.name, reference.name) && matchesQualifier(field, reference));
  if (others.some((other) => !isSame(other.expression, found?.expression)))
    throw planErrors.ambiguousColumn(referenceText(reference), clause);
  return found;
}

/** The first name that occurs twice. */
export function repeatedName(names: readonly string[]): string | undefined {
  const seen = new Set<string>();
  for (const name of names) {
    if (seen.has(name.toLowerCase())) return name;
    seen.add(name.toLowerCase());
  }
  return undefined;
}
