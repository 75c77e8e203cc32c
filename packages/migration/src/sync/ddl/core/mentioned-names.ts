/** Names in statements that the parser does not read. */
import { createLexer } from "@skein/mysql";
import { keyOf } from "../../rows/core/table-key.ts";
import type { PlaceName } from "./written-statement.ts";

type Dialect = Parameters<typeof createLexer>[1];

export interface MentionedName {
  readonly schema: string;
  readonly name: string;
  /** It is the statement's first name: the table that it writes to, or the function that it calls. */
  readonly isSubject: boolean;
}

/** What may precede the first name of a statement that changes rows, besides the file name of LOAD DATA. */
const openingWords = new Set(
  "INSERT REPLACE UPDATE DELETE SELECT DO LOAD DATA XML LOCAL INFILE CONCURRENT LOW_PRIORITY HIGH_PRIORITY DELAYED QUICK IGNORE HISTORY INTO FROM TABLE".split(
    " ",
  ),
);

/** The subject, and every `a.b` wherever it stands. That may be a table with its schema, or a column with its table. */
export function mentionedNames(sql: string, defaultSchema: string, dialect: Dialect): MentionedName[] {
  const lexer = createLexer(sql, dialect);
  const found = new Map<string, MentionedName>();
  let isOpening = true;
  for (
    let [first, dot, last] = [lexer.next(), lexer.next(), lexer.next()];
    first.kind !== "end";
    [first, dot, last] = [dot, last, lexer.next()]
  ) {
    const isSubject: boolean = isOpening && (dot.keyword === "." || (first.kind !== "string" && !openingWords.has(first.keyword)));
    isOpening &&= !isSubject;
    if (!isSubject && dot.keyword !== ".") continue;
    const [schema, name] = dot.keyword === "." ? [first.text, last.text] : [defaultSchema, first.text];
    if (!found.has(keyOf(schema, name))) found.set(keyOf(schema, name), { schema, name, isSubject });
  }
  return [...found.values()];
}

/** The words between UPDATE or DELETE and its SET or WHERE, among which are all tables that it can change. None for other statements. */
export function joinedNames(sql: string, defaultSchema: string, dialect: Dialect): PlaceName[] {
  const lexer = createLexer(sql, dialect);
  const found = new Map<string, PlaceName>();
  let isInList = false;
  let depth = 0;
  for (let [token, next] = [lexer.next(), lexer.next()]; token.kind !== "end"; [token, next] = [next, lexer.next()]) {
    const { keyword } = token;
    if (depth === 0 && /^(?:SET|WHERE|INTO|SELECT|VALUES?)$/.test(keyword)) break;
    if (keyword === "(" || keyword === ")") depth += keyword === "(" ? 1 : -1;
    else if (!isInList) isInList = depth === 0 && /^(?:UPDATE|DELETE)$/.test(keyword);
    else if (token.kind === "word" || token.kind === "name") {
      let place = { schema: defaultSchema, name: token.text };
      if (next.keyword === ".") [place, next] = [{ schema: token.text, name: lexer.next().text }, lexer.next()];
      found.set(keyOf(place.schema, place.name), place);
    }
  }
  return [...found.values()];
}

/** Whatever precedes an opening parenthesis after the first `SELECT`. */
export function calledNames(sql: string, dialect: Dialect): string[] {
  const lexer = createLexer(sql, dialect);
  const found = new Set<string>();
  let isInQuery = false;
  for (let [token, next] = [lexer.next(), lexer.next()]; next.kind !== "end"; [token, next] = [next, lexer.next()]) {
    if (isInQuery && next.keyword === "(") found.add(token.text);
    isInQuery ||= token.keyword === "SELECT";
  }
  return [...found];
}
