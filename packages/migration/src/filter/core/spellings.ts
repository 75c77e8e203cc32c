/**
 * The texts on which an `sql-pattern` is tried. Its author has one spelling in mind, but frameworks quote names and put comments first,
 * and servers log `DROP TABLE` and `CREATE TABLE … SELECT` in their own words.
 */
import { quoteIdentifier, quoteTable } from "@skein/mysql";

/** `table` is empty for a statement about a schema. */
export function spellingsFor(pattern: string, sql: string, schema: string, table: string): ReadonlySet<string> {
  const statement = withoutLead(sql);
  // Otherwise `^DROP TABLE audit` would match every table of a schema named `audit`.
  const expectsSchema = pattern.includes("\\.") || unquoted(pattern).toLowerCase().includes(`${schema.toLowerCase()}.`);
  const named = table === "" ? [statement] : withName(statement, table, expectsSchema ? quoteTable(schema, table) : quoteIdentifier(table));
  const respelled = named.flatMap((text) => [
    text,
    text.replaceAll(`${quoteIdentifier(schema)}.`, ""),
    unquoted(text),
    unquoted(text).replaceAll(` ${schema}.`, " "),
  ]);
  return new Set([sql, statement, ...respelled]);
}

const unquoted = (text: string) => text.replaceAll(/[`"]/g, "");

function withoutLead(sql: string): string {
  const lead = /\s+|\/\*M?!\d*|\/\*.*?\*\/|(?:--(?=\s)|#)[^\n]*|SET\s+STATEMENT\b.*?\bFOR\b/isy;
  let start = 0;
  while (lead.test(sql)) start = lead.lastIndex;
  return sql.slice(start);
}

/** Servers leave out the session's schema. Each table of a DROP gets a statement of its own, since any of them may come first. */
function withName(statement: string, table: string, name: string): string[] {
  const [, drop, ifExists] = /^(DROP (?:TABLE|SEQUENCE) )(IF EXISTS )?/i.exec(statement) ?? [];
  if (drop !== undefined) return [drop + name, ...(ifExists === undefined ? [] : [drop + ifExists + name])];
  const [create] = /^CREATE (?:OR REPLACE )?TABLE (?:IF NOT EXISTS )?/.exec(statement) ?? [];
  const head = `${create}${quoteIdentifier(table)} `;
  return [create !== undefined && statement.startsWith(head) ? `${create}${name} ${statement.slice(head.length)}` : statement];
}
