/** Indexes and checks whose expressions depend on the session. */
import type { CodedError } from "@skein/base";
import { type ColumnDefinition, quoteTable, type TableDefinition } from "@skein/mysql";
import { dmErrors } from "../../errors.ts";
import { computed, dateLiteral, dependsOnZone, mentions, settingsOf } from "./dependencies.ts";

/** An index on an expression stores what the writing session computes, so a reader with other settings misses rows. */
export function sessionRisks(source: TableDefinition, { columns, indexes, checks }: TableDefinition): CodedError[] {
  const table = quoteTable(source.schema, source.name);
  const conditions = [
    ...checks.filter(({ enforced }) => enforced).map(({ name, expression }) => ({ part: `check ${name}`, expression })),
    ...columns.flatMap(({ name, check }) => (check === undefined ? [] : { part: `the check of ${name}`, expression: check })),
  ];
  const keys = indexes.flatMap(({ name, parts }) =>
    parts.flatMap(({ expression }) => (expression === undefined ? [] : { part: `index ${name}`, expression })),
  );
  return [...keys, ...conditions].flatMap(({ part, expression }, at) => {
    const column = computed(expression);
    const isKey = at < keys.length;
    const usesZone = dependsOnZone(column, columns) && (isKey || readsLocalTime(expression, columns));
    const settings = [...(usesZone ? ["the time zone"] : []), ...(isKey ? settingsOf(column, columns) : [])];
    return settings.length === 0 ? [] : dmErrors.sessionDependentPart([`${part} of ${table}`, settings.join(", ")]);
  });
}

/** Comparing TIMESTAMPs with each other, or with NULL, gives the same in any zone. */
function readsLocalTime(expression: string, columns: readonly ColumnDefinition[]): boolean {
  const isLocal = ({ name, type }: ColumnDefinition) => /^(?:date|time|datetime)$/.test(type.name) && mentions(expression, name);
  return dateLiteral.test(expression) || /\w\(/.test(expression) || columns.some(isLocal);
}
