/**
 * MariaDB has checks of a column, which end when it is redefined, and unnamed ones of the table, which it calls `CONSTRAINT_n`. A MySQL
 * target keeps both kinds with the table and numbers them, the columns' first. These functions tell them apart again.
 */
import { type ColumnDefinition, isSameCondition, quoteIdentifier, type TableDefinition } from "@skein/mysql";
import { jsonCheckedColumn } from "../../../target/core/shown-table.ts";
import type { ColumnHistory } from "./past-layout.ts";

type Check = TableDefinition["checks"][number];

const numberedChecks = ({ checks }: TableDefinition): Check[] => checks.filter(({ name }) => /_chk_\d+$/.test(name));
const byNumber = (a: string, b: string): number => a.localeCompare(b, "en", { numeric: true });

/** Those that stand for the type JSON. */
export function withJsonChecks(target: TableDefinition): TableDefinition {
  return withColumnChecks(
    target,
    numberedChecks(target),
    ({ name }, check) => jsonCheckedColumn(check)?.toLowerCase() === name.toLowerCase(),
  );
}

/** `present` is the source's table, with the names that its columns had before the history. */
export function withMariadbChecks(target: TableDefinition, present: TableDefinition, { changes, touched }: ColumnHistory): TableDefinition {
  const isRedefinedIn = ({ name }: ColumnDefinition, check: string) =>
    touched.has(name.toLowerCase()) && check.includes(quoteIdentifier(name));
  const kept = new Map(present.columns.flatMap(({ name, check }) => (check === undefined ? [] : [[name, check] as const])));
  const table = withColumnChecks(target, numberedChecks(target), ({ name }, check) => {
    const own = kept.get(name);
    return own !== undefined && isSameCondition(own, check);
  });
  const dropped = new Set(changes.flatMap((change) => (change.kind === "dropConstraint" ? change.name.toUpperCase() : [])));
  const names = new Map<Check, string>();
  const gone: Check[] = [];
  for (const check of numberedChecks(table).filter(({ name }) => !dropped.has(name.toUpperCase()))) {
    const twin = present.checks.find(({ expression }) => isSameCondition(expression, check.expression));
    if (twin === undefined) gone.push(check);
    else names.set(check, twin.name);
  }
  const free = [...dropped].filter((name) => /^CONSTRAINT_\d+$/.test(name)).sort(byNumber);
  gone.sort((a, b) => byNumber(a.name, b.name));
  const ofColumns = gone.splice(0, gone.length - free.length);
  for (const [at, check] of gone.entries()) names.set(check, free[at] ?? check.name);
  const past = withColumnChecks(table, ofColumns, isRedefinedIn);
  return { ...past, checks: past.checks.map((check) => ({ ...check, name: names.get(check) ?? check.name })) };
}

function withColumnChecks(
  table: TableDefinition,
  candidates: readonly Check[],
  isOwn: (column: ColumnDefinition, check: string) => boolean,
): TableDefinition {
  const moved = new Set<Check>();
  const columns = table.columns.map((column) => {
    const check = column.check === undefined ? candidates.find((one) => !moved.has(one) && isOwn(column, one.expression)) : undefined;
    if (check === undefined) return column;
    moved.add(check);
    return { ...column, check: check.expression };
  });
  return { ...table, columns, checks: table.checks.filter((check) => !moved.has(check)) };
}
