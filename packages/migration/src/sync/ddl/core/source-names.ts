/** Servers name foreign keys and checks after their table, so a table that a route renames has other names in the target. */

import { isSameExpression, type TableDefinition } from "@skein/mysql";

/** The target's definition, with the names by which the source's later statements drop its constraints. */
export function withSourceNames(target: TableDefinition, source: TableDefinition): TableDefinition {
  const keyOf = ({ columns, referencedColumns }: TableDefinition["foreignKeys"][number]) =>
    JSON.stringify([columns, referencedColumns]).toLowerCase();
  return {
    ...target,
    foreignKeys: renamed(target.foreignKeys, source.foreignKeys, (one, other) => keyOf(one) === keyOf(other)),
    checks: renamed(target.checks, source.checks, (one, other) => isSameExpression(one.expression, other.expression)),
  };
}

function renamed<T extends { readonly name: string }>(
  target: readonly T[],
  source: readonly T[],
  isTwin: (one: T, other: T) => boolean,
): T[] {
  const isIn = (items: readonly T[], one: T) => items.some((other) => other.name === one.name && isTwin(one, other));
  const unmatched = source.filter((one) => !isIn(target, one));
  return target.map((one) => {
    const at = isIn(source, one) ? -1 : unmatched.findIndex((other) => isTwin(one, other));
    const [twin] = at < 0 ? [] : unmatched.splice(at, 1);
    return twin === undefined ? one : { ...one, name: twin.name };
  });
}
