/** Expressions and defaults in the spelling of a family of servers. */
import { type TypeName, typeFacts } from "../../core/type-facts.ts";
import type { TypeSpec } from "./ast.ts";
import type { DdlDialect } from "./collations.ts";
import { unquote } from "./default-value.ts";
import { ddlErrors } from "./errors.ts";
import { missingFunction, withMariadbCalls, withoutSynonyms } from "./family-functions.ts";
import { withPortableNames } from "./portable-names.ts";

/** Literals that need no brackets in MySQL's DEFAULT. */
export const plainDefault =
  /^(?:NULL|TRUE|FALSE|[-+]?[0-9.]+(?:e[-+]?[0-9]+)?|N?'.*|_[a-z0-9]+\s*'.*|b'.*|0x.*|x''|CURRENT_TIMESTAMP(?:\([0-6]\))?|\(.*)$/is;

/** A string with the charset and the `column ->` before it, or a quoted name. */
const stringOrName =
  /(?:((?:`[^`]*`)+|(?<![\p{L}\d_$])[\p{L}\d_$]+)\s*(->>?)\s*)?(?:\b_(?:utf8\w*|latin1|ascii) ?|\b(_binary ?))?('(?:[^'\\]|''|\\.)*')|`[^`]*`/gisu;

/** Strings and quoted names match too, so that nothing in them does. */
const hexWithCharset = /'(?:[^'\\]|''|\\.)*'|`[^`]*`|\b_(?!binary)(\w+) (0x\w+)/gs;

const asConversion = (whole: string, charset?: string, hex?: string): string =>
  hex === undefined ? whole : `convert(${hex} using ${charset})`;

function hexSql(text: string): string {
  return `x'${Array.from(new TextEncoder().encode(text), (byte) => byte.toString(16).padStart(2, "0")).join("")}'`;
}

/** MariaDB fits the current time to the column. The others take it only with the column's precision, or as an expression. */
export function fittedNow(sql: string, { name, decimals = 0 }: TypeSpec): string {
  const now = /^CURRENT_TIMESTAMP(?:\((\d)\))?$/i.exec(sql);
  if (now === null) return sql;
  const digits = Number(now[1] ?? 0);
  if ((name !== "datetime" && name !== "timestamp") || (digits > 0 && digits < decimals)) return `(${sql})`;
  return decimals === 0 ? "CURRENT_TIMESTAMP" : `CURRENT_TIMESTAMP(${decimals})`;
}

/**
 * MySQL prints a charset before every string. MariaDB corrupts the escapes and non-ASCII characters of such a string when it stores it,
 * and refuses to mix two charsets. It also lacks the operators `->` and `->>`.
 */
export function expressionSql(written: string, dialect: DdlDialect): string {
  const sql = withoutSynonyms(withPortableNames(written));
  if (dialect !== "mariadb") return withKnownFunctions(sql, dialect);
  return withKnownFunctions(withMariadbCalls(sql), dialect)
    .replaceAll(hexWithCharset, asConversion)
    .replaceAll(stringOrName, (whole, column?: string, arrow?: string, binary?: string, literal?: string) => {
      if (literal === undefined) return whole;
      if (arrow === undefined && binary !== undefined) return /[^ -~]|\\/.test(literal) ? hexSql(unquote(literal)) : whole;
      if (arrow === undefined) return literal;
      const extracted = `json_extract(${column},${literal})`;
      return arrow === "->>" ? `json_unquote(${extracted})` : extracted;
    });
}

function withKnownFunctions(sql: string, dialect: DdlDialect): string {
  const name = missingFunction(sql, dialect);
  if (name !== undefined) throw ddlErrors.noEqual([dialect, `the function ${name.toUpperCase()}() in ${sql}`]);
  return sql;
}

export function defaultSql(given: string, type: TypeSpec, dialect: DdlDialect): string {
  if (dialect === "mariadb") return given.startsWith("(") ? expressionSql(given, dialect) : given;
  const sql = expressionSql(given, dialect);
  if (!plainDefault.test(sql)) return `(${sql})`;
  // MySQL 8.0 stores an empty hex string in an expression as `0x`, and then takes that for a column.
  if (/^\(?x''\)?$/i.test(sql)) return defaultSql("_binary''", type, dialect);
  // MySQL: a literal default of a BLOB, TEXT, JSON or GEOMETRY column has to be an expression.
  if (needsExpression(type.name) && sql !== "NULL" && !sql.startsWith("(")) return `(${sql})`;
  return fittedNow(sql, type);
}

/** MySQL takes no literal default of a type whose values are kept outside of the row. */
export function needsExpression(name: TypeName): boolean {
  const { family, bytesMax } = typeFacts[name];
  return bytesMax !== undefined || family === "json" || family === "geometry" || family === "xml";
}
