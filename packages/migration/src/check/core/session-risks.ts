/** Indexes, checks and defaults whose expressions depend on the session. */
import type { CodedError } from "@skein/base";
import { type ColumnDefinition, findColumn, quoteTable, type TableDefinition } from "@skein/mysql";
import { dmErrors } from "../../errors.ts";
import { computed, dateLiteral, dependsOnCharset, dependsOnZone, isExpression, mentions, quotedText, settingsOf } from "./dependencies.ts";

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

const changesByItself = /\b(?:current_\w+|now|cur(?:date|time)|sysdate|utc_\w+|rand|uuid\w*|sys_guid|nextval)\(|\bunix_timestamp\(\)/i;
/** MariaDB prints a byte of a literal in another charset as `xE9`, without a backslash. */
const hasEscapedByte = (sql: string) => (sql.match(quotedText) ?? []).some((text) => /^'.*x[89A-F][\dA-F]/s.test(text));

/** MariaDB computes a constant default once, in the session that makes the table, and prints only the expression. */
export function constantDefaultRisks({ schema, name, columns }: TableDefinition, existing: TableDefinition | null): CodedError[] {
  const parts = columns.flatMap(({ name: column, type, defaultSql }) => {
    if (!isExpression(defaultSql) || findColumn(existing?.columns ?? columns, column) === undefined) return [];
    if (changesByItself.test(defaultSql.replaceAll(quotedText, "''")) || columns.some((other) => mentions(defaultSql, other.name)))
      return [];
    const value = computed(defaultSql, type);
    const settings = [
      ...(dependsOnZone(value, []) ? ["the time zone"] : []),
      ...(dependsOnCharset(value) || hasEscapedByte(defaultSql) ? ["the charset"] : []),
      ...settingsOf(value, []),
    ];
    return settings.length === 0 ? [] : `the default of ${column} depends on ${settings.join(" and ")} of the session that made the table`;
  });
  return parts.length === 0 ? [] : [dmErrors.writesMayDiffer([quoteTable(schema, name), parts.join("; ")])];
}
