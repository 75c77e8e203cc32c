/** Functions that only one family has, as they appear in defaults, checks and generated columns. */
import type { DdlDialect } from "./collations.ts";

const onlyMysql = `bin_to_uuid is_uuid json_schema_validation_report json_storage_free json_storage_size regexp_like st_latitude
  st_longitude st_swapxy st_transform statement_digest statement_digest_text string_to_vector uuid_to_bin vector_dim vector_to_string`;
const onlyMariadb = `add_months chr column_create column_exists column_get column_json crc32c json_compact json_detailed json_equals
  json_exists json_loose json_normalize json_query natural_sort_key nvl2 sformat sys_guid to_char uuid_v4 uuid_v7`;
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

/** Whether the charset of a string in the expression may change its result. */
export function readsBytes(sql: string): boolean {
  return /\b(?:hex|(?:octet_|bit_)?length|md5|sha[12]?|crc32|ord|ascii|to_base64|compress|aes_encrypt)\(|\bbinary\b/i.test(codeOf(sql));
}

/** MariaDB takes any number as a check. MySQL needs a comparison, or a function that it knows to be boolean. */
export function asCondition(sql: string): string {
  const outermost = outermostLevel(codeOf(sql).trim()).replaceAll(/\bcase\b.*\bend\b|<<|>>/gis, "");
  const condition =
    /[<=>!]|&&|\|\||\b(?:and|x?or|not|in|is\w*|between|r?like|regexp(?:_like)?|member|true|false|(?:st_|mbr)\w+|json_\w*(?:valid|contains|overlaps)\w*)\b/i;
  return condition.test(outermost) ? sql : `(${sql}) <> 0`;
}

/** Without what stands in parentheses, unless they enclose all of it. */
function outermostLevel(code: string): string {
  const level = withCalls(code, (name) => ` ${name} `);
  return level.trim() === "" && code.startsWith("(") ? outermostLevel(code.slice(1, -1).trim()) : level;
}

const commonCalls = new Map(Object.entries({ nvl: "ifnull", lengthb: "octet_length" }));

/** The type at the end of a CAST, or in the second argument of CONVERT. */
const castType =
  /(?<=^|\bas)(\s+|^)(int|integer|varchar|real|double\s+precision|national\s+char|float\s*\(\s*\d+\s*\))(?=\s*(?:\(\s*\d+\s*\)[\w\s]*)?$)/i;

function commonType(written: string): string {
  const [word = "", digits] = written.toLowerCase().split(/\W+/);
  if (word === "float") return Number(digits) > 24 ? "double" : "float";
  return { int: "signed", integer: "signed", varchar: "char", national: "nchar" }[word] ?? "double";
}

/** Replaces the synonyms that only one family takes by what that family prints for them, which both take. */
export function withoutSynonyms(sql: string): string {
  return withCalls(sql, (name, args) => {
    if (name !== "cast" && name !== "convert") return commonCalls.has(name) ? `${commonCalls.get(name)}(${args.join()})` : undefined;
    const last = args.at(-1) ?? "";
    if (args.length !== (name === "cast" ? 1 : 2) || !castType.test(last)) return undefined;
    const typed = last.replace(castType, (_, gap: string, type: string) => gap + commonType(type));
    return `${name}(${[...args.slice(0, -1), typed].join()})`;
  });
}

/** Calls of MySQL that MariaDB spells in another way. */
export function withMariadbCalls(sql: string): string {
  return withCalls(withJsonBooleans(sql, { true: "(1 = 1)", false: "(1 = 0)" }), (name, [first = "", ...others]) => {
    // MySQL prints `a REGEXP b` as a function, and MariaDB has only the operator. A call with options stays.
    if (name === "regexp_like" && others.length === 1) return `((${first}) REGEXP (${others[0]}))`;
    if (name === "json_value") return `json_value(${[first, ...others].join().replace(/ returning char\(512\)$/, "")})`;
    const document = name === "cast" ? /^(.*') ?as json ?$/is.exec(first)?.[1] : undefined;
    return document && `json_extract(${document},'$')`;
  });
}

/** MariaDB stores TRUE and FALSE as numbers, so a JSON function in a definition gets a boolean only from a comparison. */
export function withJsonBooleans(sql: string, spellings: Readonly<Record<"true" | "false", string>>): string {
  const spelled = (argument: string) => argument.replace(/^ ?true ?$/i, spellings.true).replace(/^ ?false ?$/i, spellings.false);
  return withCalls(sql, (name, args) =>
    name.startsWith("json_") && args.some((one) => spelled(one) !== one) ? `${name}(${args.map(spelled).join()})` : undefined,
  );
}

/** Replaces the calls for which `rewrite` has a text, inner ones first. It gets the name in lower case. */
function withCalls(sql: string, rewrite: (name: string, args: readonly string[]) => string | undefined): string {
  const open: { readonly before: string; readonly head: string; readonly name: string; readonly args: string[] }[] = [];
  let [text, copied] = ["", 0];
  for (const { 0: token, 1: name = "", index } of codeOf(sql).matchAll(/(?<![\p{L}\d_$])(\w+) ?\(|[(),]/gu)) {
    const piece = text + sql.slice(copied, index);
    [text, copied] = ["", index + token.length];
    const call = open.at(-1);
    if (token.endsWith("(")) open.push({ before: piece, head: token, name: name.toLowerCase(), args: [] });
    else if (call === undefined) text = piece + token;
    else call.args.push(piece);
    if (token !== ")" || call === undefined) continue;
    open.pop();
    text = call.before + (rewrite(call.name, call.args) ?? `${call.head}${call.args.join()})`);
  }
  return open.length === 0 ? text + sql.slice(copied) : sql;
}
