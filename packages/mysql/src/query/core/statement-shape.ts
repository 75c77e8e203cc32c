/**
 * Replaces the literals of a statement with `?`, so that statements which differ only in their values share a plan.
 *
 * Only operands in WHERE, ON, SET and VALUES are replaced. Elsewhere a literal can be more than a value: it names a result
 * column, is a position in ORDER BY, or decides the type of a function's result.
 */
import type { ByteString } from "../../core/value.ts";
import { syntaxErrorOf } from "../../ddl/core/errors.ts";
import { createLexer, type Token } from "../../ddl/core/lexer.ts";
import type { Literal } from "./ast.ts";
import { numberLiteral, stringLiteral } from "./parse-atoms.ts";
import { reservedWords } from "./reserved-words.ts";
import { serverDialect } from "./sql-cursor.ts";

export interface StatementShape {
  /** A statement that means the same when `literals` are its parameters. */
  readonly shape: ByteString;
  readonly literals: readonly Literal[];
}

/** Longer statements rarely repeat. */
const textBytesMax = 8192;

const words = (text: string) => new Set(text.split(" "));
const verbs = words("SELECT INSERT REPLACE UPDATE DELETE WITH");
const valueClauses = words("WHERE ON SET");
const otherClauses = words("SELECT GROUP HAVING WINDOW ORDER LIMIT");
const beforeOperand = words("= <=> <> != < <= > >= + - * ( , BETWEEN AND");
/** After any other token, a parenthesis may hold the arguments of a function. */
const beforeGroup = new Set([...beforeOperand, ...words("IN VALUES WHERE ON OR NOT EXISTS")]);

/** Undefined unless the text is a single short query or DML statement without placeholders. */
export function statementShape(text: ByteString, sqlMode = ""): StatementShape | undefined {
  const tokens = text.length > textBytesMax ? undefined : tokensOf(text, sqlMode);
  if (tokens === undefined) return undefined;
  const literals: Literal[] = [];
  const pieces: ByteString[] = [];
  let copiedEnd = 0;
  for (const index of replaceablePositions(tokens)) {
    const token = tokens[index] as Token;
    const before = tokens[index - 1] as Token;
    const isNegative = token.kind === "number" && before.keyword === "-" && !endsOperand(tokens[index - 2] as Token);
    if (isNegative && (token.spaced || !beforeOperand.has((tokens[index - 2] as Token).keyword))) continue;
    literals.push(token.kind === "string" ? stringLiteral(token.text) : numberLiteral(isNegative ? `-${token.text}` : token.text));
    pieces.push(text.slice(copiedEnd, isNegative ? before.start : token.start));
    copiedEnd = token.end;
  }
  pieces.push(text.slice(copiedEnd));
  return { shape: pieces.join("?"), literals };
}

/** Whether a minus after this token subtracts. */
function endsOperand({ kind, keyword }: Token): boolean {
  return kind === "operator" ? keyword === ")" : !reservedWords.has(keyword);
}

function tokensOf(text: ByteString, sqlMode: string): Token[] | undefined {
  const lexer = createLexer(text, serverDialect(sqlMode));
  const tokens: Token[] = [];
  try {
    let token = lexer.next();
    if (!verbs.has(token.keyword)) return undefined;
    for (; token.kind !== "end" && token.keyword !== ";"; token = lexer.next()) {
      if (token.keyword === "?") return undefined;
      // A word next to a dot is a name, whatever it spells.
      const isName = token.kind === "word" && (tokens.at(-1)?.keyword === "." || text[token.end] === ".");
      tokens.push(isName ? { ...token, keyword: "" } : token);
    }
    return lexer.next().kind === "end" ? tokens : undefined;
  } catch (error) {
    // The parser reports it.
    if (syntaxErrorOf(error) !== undefined) return undefined;
    throw error;
  }
}

/** `head`: before the first clause. `frozen`: inside parentheses where no clause makes literals replaceable. */
type Zone = "head" | "values" | "other" | "frozen";

function replaceablePositions(tokens: readonly Token[]): number[] {
  const positions: number[] = [];
  const outer: Zone[] = [];
  let zone: Zone = "head";
  let before = "";
  for (let index = 0; index < tokens.length; index += 1) {
    const { kind, keyword } = tokens[index] as Token;
    if (keyword === "(") {
      outer.push(zone);
      if (zone !== "values" || !beforeGroup.has(before)) zone = "frozen";
    } else if (keyword === ")") zone = outer.pop() ?? "frozen";
    else if (kind === "word") zone = zoneAfter(zone, keyword);
    else if (zone === "values" && beforeOperand.has(before) && isPlainLiteral(tokens, index)) positions.push(index);
    before = keyword;
  }
  return positions;
}

function zoneAfter(zone: Zone, keyword: string): Zone {
  if (zone === "frozen") return zone;
  if (valueClauses.has(keyword) || (zone === "head" && keyword === "VALUES")) return "values";
  return otherClauses.has(keyword) ? "other" : zone;
}

function isPlainLiteral(tokens: readonly Token[], index: number): boolean {
  const { kind, keyword } = tokens[index] as Token;
  const next = tokens[index + 1];
  return (kind === "number" || kind === "string") && keyword === "" && next?.kind !== "string" && next?.keyword !== "COLLATE";
}
