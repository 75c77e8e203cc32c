/** The times that a statement writes in its session's zone, and that the server stores as moments. */
import { type ServerFlavor, type SqlToken, tokenize } from "@skein/mysql";

export interface LocalLiteral {
  /** With the quotes. */
  readonly start: number;
  readonly end: number;
  /** Up to the seconds. */
  readonly time: string;
  /** With its point; may be empty. */
  readonly fraction: string;
}

/** The parts of a table whose times are all among the literals. */
export interface LiteralParts {
  /** Those with such a default, in lower case. */
  readonly columns: readonly string[];
  readonly hasAllBounds: boolean;
}

const timeForm = /^(\d{4}-\d\d?-\d\d?(?: \d\d?(?::\d\d?){1,2})?)((?<=:\d+:\d+)\.\d+)?$/;
/** Reserved, so what precedes them is a type and not a column of that name. */
const afterType = /^(?:\(|NULL|NOT|DEFAULT)$/;
const afterDefault = /^(?:[,);]|[A-Z_]+|)$/;

/** Defaults of TIMESTAMP columns, and partitions' bounds of the form UNIX_TIMESTAMP('…'). */
export function localLiterals(
  sql: string,
  dialect: { readonly flavor: ServerFlavor; readonly version: number; readonly sqlMode: string },
): LiteralParts & { readonly literals: readonly LocalLiteral[] } {
  const tokens = tokenize(sql, dialect);
  const keywords = (from: number, to: number) => tokens.slice(Math.max(0, from), to).map(({ keyword }) => keyword);
  const [literals, columns]: [LocalLiteral[], string[]] = [[], []];
  let otherBounds = 0;
  let isAmongBounds = false;
  let depth = 0;
  let column: { readonly name: string; readonly depth: number } | null = null;
  for (const [at, { keyword }] of tokens.entries()) {
    if (keyword === "(") depth++;
    else if (keyword === ")") depth--;
    if (column !== null && (depth < column.depth || (keyword === "," && depth === column.depth))) column = null;
    isAmongBounds ||= keyword === "VALUES";
    if (keyword === "TIMESTAMP" && isName(tokens[at - 1]) && afterType.test(tokens[at + 1]?.keyword ?? ""))
      column ??= { name: tokens[at - 1]?.text.toLowerCase() ?? "", depth };
    else if (keyword === "DEFAULT" && column?.depth === depth) {
      const next = tokens[at + 2];
      const literal = next?.kind !== "string" && afterDefault.test(next?.keyword ?? "") ? literalOf(tokens[at + 1]) : null;
      if (literal === null) continue;
      literals.push(literal);
      columns.push(column.name);
    } else if (keyword === "UNIX_TIMESTAMP" && isAmongBounds) {
      const isBound = keywords(at - 2, at + 4).join(" ") === "THAN ( UNIX_TIMESTAMP (  )";
      const literal = isBound ? literalOf(tokens[at + 2]) : null;
      if (literal === null) otherBounds++;
      else literals.push(literal);
    }
  }
  return { literals, columns, hasAllBounds: otherBounds === 0 };
}

/** `times` has the new text of each literal, or null to keep it. */
export function withTimes(sql: string, literals: readonly LocalLiteral[], times: readonly (string | null)[]): string {
  let [text, from] = ["", 0];
  for (const [at, { start, end, fraction }] of literals.entries()) {
    if (times[at] == null) continue;
    text += `${sql.slice(from, start)}'${times[at]}${fraction}'`;
    from = end;
  }
  return text + sql.slice(from);
}

const isName = (token: SqlToken | undefined) => token?.kind === "name" || token?.kind === "word";

function literalOf(token: SqlToken | undefined): LocalLiteral | null {
  const [, time, fraction = ""] = (token?.kind === "string" && timeForm.exec(token.text)) || [];
  return token === undefined || time === undefined ? null : { start: token.start, end: token.end, time, fraction };
}
