/** Parts of a statement whose meaning depends on the source's session, and would change if the statement were rewritten. */
import { createLexer, type QueryEvent, type ServerFlavor, type SqlToken } from "@skein/mysql";

interface Dialect {
  readonly flavor: ServerFlavor;
  readonly sqlMode: string;
}

/** Functions that treat NULL, empty strings or lengths differently in MariaDB's ORACLE mode. */
const oracleFunctions = /^(?:CONCAT|DECODE|LENGTH|[LR]PAD|[LR]?TRIM|(?:REGEXP_)?REPLACE|SUBSTR(?:ING)?)$/;

/** Describes what the statement needs its SQL mode for; null if translating it is safe. */
export function modeDifference(sql: string, dialect: Dialect): string | null {
  const modes = dialect.sqlMode.split(",");
  const doublesBackslashes = dialect.flavor === "mysql" && modes.includes("NO_BACKSLASH_ESCAPES");
  let expressionDepth = 0;
  for (const [previous, token] of tokenPairs(sql, dialect)) {
    if (token.keyword === "(" && (expressionDepth > 0 || /^(?:DEFAULT|AS|CHECK)$/.test(previous.keyword))) expressionDepth++;
    else if (token.keyword === ")" && expressionDepth > 0) expressionDepth--;
    if (doublesBackslashes && expressionDepth > 0 && token.kind === "string" && token.text.includes("\\"))
      return "MySQL doubles the backslashes of an expression in the source's NO_BACKSLASH_ESCAPES mode";
    if (modes.includes("ORACLE") && token.keyword === "(" && oracleFunctions.test(previous.keyword))
      return `${previous.keyword}() gives other results in the source's ORACLE mode`;
    if (modes.includes("EMPTY_STRING_IS_NULL") && previous.keyword === "DEFAULT" && token.kind === "string" && token.text === "")
      return "DEFAULT '' means NULL in the source's EMPTY_STRING_IS_NULL mode";
  }
  return null;
}

/** Describes a string that the server takes as raw bytes, if sending the statement as UTF-8 would change them. */
export function encodingDifference({ sql, sqlBytes }: Pick<QueryEvent, "sql" | "sqlBytes">, dialect: Dialect): string | null {
  if (Buffer.from(sql).equals(sqlBytes)) return null;
  let isBinaryColumn = false;
  for (const [previous, token] of tokenPairs(sql, dialect)) {
    if (token.keyword === ",") isBinaryColumn = false;
    else if (/^(?:(?:VAR)?BINARY|(?:TINY|MEDIUM|LONG)?BLOB)$/.test(token.keyword)) isBinaryColumn = true;
    if (token.kind !== "string" || previous.keyword === "COMMENT" || !/\P{ASCII}/u.test(token.text)) continue;
    if (isBinaryColumn || previous.keyword.startsWith("_")) return `the string '${token.text}' would get other bytes in the target`;
  }
  return null;
}

function* tokenPairs(sql: string, dialect: Dialect): Generator<readonly [SqlToken, SqlToken]> {
  const lexer = createLexer(sql, dialect);
  let previous = lexer.next();
  for (let token = lexer.next(); token.kind !== "end"; token = lexer.next()) {
    yield [previous, token];
    previous = token;
  }
}
