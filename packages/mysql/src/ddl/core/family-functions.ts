/** Functions that only one family has, as they appear in defaults, checks and generated columns. */
import type { DdlDialect } from "./collations.ts";

const onlyMysql = `bin_to_uuid is_uuid json_schema_validation_report json_storage_free json_storage_size regexp_like st_latitude
  st_longitude st_swapxy st_transform statement_digest statement_digest_text string_to_vector uuid_to_bin vector_dim vector_to_string`;
const onlyMariadb = `add_months chr column_create column_exists column_get column_json crc32c json_compact json_detailed json_equals
  json_exists json_loose json_normalize json_query natural_sort_key nvl nvl2 sformat sys_guid to_char uuid_v4 uuid_v7`;
const missing: Record<DdlDialect, readonly string[]> = {
  mariadb: onlyMysql.split(/\s+/),
  mysql: onlyMariadb.split(/\s+/),
  tidb: onlyMariadb.split(/\s+/),
};

/** The same length, with strings and quoted names blanked out. */
const codeOf = (sql: string): string => sql.replaceAll(/`[^`]*`|'(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*"/gs, (text) => " ".repeat(text.length));

export function missingFunction(sql: string, dialect: DdlDialect): string | undefined {
  const called = Array.from(codeOf(sql).matchAll(/(?<![\p{L}\d_$])(\w+) ?\(/gu), ([, name = ""]) => name.toLowerCase());
  return called.find((name) => missing[dialect].includes(name));
}

export function readsSequence(sql: string): boolean {
  return /\b(?:next|last|set)val\s*\(|\b(?:next|previous)\s+value\s+for\b|\.\s*(?:next|curr)val\b/i.test(codeOf(sql));
}

/** MySQL prints `a REGEXP b` as a function, and MariaDB has only the operator. A call with options stays. */
export function withRegexpOperator(sql: string): string {
  const edits: { readonly at: number; readonly length: number; readonly text: string }[] = [];
  const open: { readonly at: number; readonly token: string; readonly commas: number[] }[] = [];
  for (const { 0: token, index: at } of codeOf(sql).matchAll(/(?<![\p{L}\d_$])regexp_like ?\(|[(),]/giu)) {
    if (token === ",") open.at(-1)?.commas.push(at);
    else if (token !== ")") open.push({ at, token, commas: [] });
    const call = token === ")" ? open.pop() : undefined;
    const [comma, ...others] = call?.commas ?? [];
    if (call === undefined || call.token === "(" || comma === undefined || others.length > 0) continue;
    edits.push(
      { at: call.at, length: call.token.length, text: "((" },
      { at: comma, length: 1, text: ") REGEXP (" },
      { at, length: 1, text: "))" },
    );
  }
  return edits.sort((a, b) => b.at - a.at).reduce((all, { at, length, text }) => all.slice(0, at) + text + all.slice(at + length), sql);
}
