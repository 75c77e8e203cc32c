/** ALGORITHM, LOCK and ONLINE protect the source's application. A server refuses the statement if it cannot work that way. */
import { type ServerFlavor, tokenize } from "@skein/mysql";

/** Without and with a reason, and no room for another instant change. */
export const unmetDemandErrors: readonly number[] = [1845, 1846, 4092];

/** COPY is missing because every server can do it, and because it can change the rows that result. */
const algorithms = ["INSTANT", "NOCOPY", "INPLACE"];
const demands: Readonly<Record<string, readonly string[]>> = { ALGORITHM: algorithms, LOCK: ["NONE", "SHARED"] };

/** The same ALTER TABLE, CREATE INDEX or DROP INDEX, which the server may run as it likes. */
export function withoutDemands(sql: string, dialect: { readonly flavor: ServerFlavor; readonly sqlMode?: string }): string {
  const tokens = tokenize(sql, dialect);
  const keywordAt = (at: number) => tokens[at]?.keyword ?? "";
  let result = "";
  let from = 0;
  let depth = 0;
  let isInPrefix = keywordAt(0) === "SET";
  for (const [at, { kind, keyword, text, start, end }] of tokens.entries()) {
    if (keyword === "(") depth++;
    else if (keyword === ")") depth--;
    else if (keyword === "FOR" && depth === 0) isInPrefix = keywordAt(at + 1) === "SET";
    const before = keywordAt(at - (keywordAt(at - 1) === "=" ? 2 : 1));
    // `CHANGE algorithm instant INT` renames a column.
    const endsClause = /^(?:|,|;|LOCK|ALGORITHM|PARTITION|REMOVE)$/.test(keywordAt(at + 1));
    const isClause = depth === 0 && endsClause && kind !== "string" && demands[before]?.includes(text.toUpperCase()) === true;
    const isSetting = isInPrefix && before === "ALTER_ALGORITHM" && algorithms.includes(text.toUpperCase());
    const isValue = isClause || isSetting;
    const isOnline = keyword === "ONLINE" && before === "ALTER" && /^(?:IGNORE|TABLE)$/.test(keywordAt(at + 1));
    if (!isValue && !isOnline) continue;
    result += sql.slice(from, start) + (isValue ? "DEFAULT" : "");
    from = end;
  }
  return result + sql.slice(from);
}
