/** Servers round the default of a FLOAT to six digits at every ALTER. One that only the target runs must set it again. */
import { quoteIdentifier, quoteTable } from "@skein/mysql";
import type { PlaceName } from "../../sync/ddl/core/written-statement.ts";
import type { ExactDefaults } from "./create-text.ts";

/** Clauses for the end of an ALTER, each after a comma. */
export function keptDefaults(defaults: ExactDefaults | null): string {
  return [...(defaults ?? [])]
    .map(([column, value]) => (typeof value === "number" ? `, ALTER COLUMN ${quoteIdentifier(column)} SET DEFAULT ${value}` : ""))
    .join("");
}

export function counterAlter({ schema, name }: PlaceName, next: bigint, defaults: ExactDefaults | null = null): string {
  return `ALTER TABLE ${quoteTable(schema, name)} AUTO_INCREMENT = ${next}${keptDefaults(defaults)}`;
}

/** Whether `counterAlter` could have written it. Such a statement changes no row. */
export function isCounterAlter(sql: string): boolean {
  return /^ALTER TABLE `(?:[^`]|``)+`\.`(?:[^`]|``)+` AUTO_INCREMENT = \d+(?:, ALTER COLUMN `(?:[^`]|``)+` SET DEFAULT [-+.\de]+)*$/.test(
    sql,
  );
}
