/** Names that one server takes as they are written, and another does not. */
import { quoteIdentifier } from "../../core/quote.ts";
import { readsSequence } from "./family-functions.ts";
import { type ServerFlavor, type Token, tokenize } from "./lexer.ts";

/** Words that a family began to reserve, each with a version that is known to refuse it as a name. */
const reservedBy: Record<ServerFlavor, Readonly<Record<string, number>>> = {
  mariadb: { SQL_AFTER_GTIDS: 110_800, SQL_BEFORE_GTIDS: 110_800, VECTOR: 110_700 },
  mysql: { INTERSECT: 80_031, MANUAL: 80_400, PARALLEL: 80_400, QUALIFY: 80_400, TABLESAMPLE: 80_400, EXTERNAL: 90_700, LIBRARY: 90_700 },
};

/** Reserved by some servers only. In an expression, each is a column unless a bracket follows. */
const sometimesReserved: ReadonlySet<string> = new Set([
  ...Object.values(reservedBy).flatMap(Object.keys),
  ...`CUBE DATABASE FUNCTION GENERATED GET GROUPING GROUPS LAST_VALUE LATERAL OFFSET OPTION PAGE_CHECKSUM PORTION REF_SYSTEM_ID ROW SCHEMA
    STORED SYSTEM VIRTUAL WINDOW`.split(/\s+/),
]);

/** Whether this version may take the keyword as a name, while a later one does not. */
export function isReservedLater(keyword: string, flavor: ServerFlavor, version: number): boolean {
  return version < (reservedBy[flavor][keyword] ?? 0);
}

/** The expression with its columns named so that any server finds them: without their table, which may be routed, and quoted if need be. */
export function withPortableNames(expression: string): string {
  // A sequence needs its schema.
  if (readsSequence(expression)) return expression;
  const tokens = tokenize(expression, { flavor: "mariadb" });
  let [text, copied] = ["", 0];
  for (let at = 0; at < tokens.length; at++) {
    const first = tokens[at] as Token;
    if (first.kind !== "word" && first.kind !== "name") continue;
    while (tokens[at + 1]?.keyword === "." && at + 2 < tokens.length) at += 2;
    const last = tokens[at] as Token;
    if (tokens[at + 1]?.keyword === "(" || (last === first && !sometimesReserved.has(first.keyword))) continue;
    text += expression.slice(copied, first.start) + quoteIdentifier(last.text);
    copied = last.end;
  }
  return text + expression.slice(copied);
}
