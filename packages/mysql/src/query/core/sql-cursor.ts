/** The token cursor of the SQL server: it decodes names, knows the reserved words and enforces the limits of a statement. */
import { parametersMax } from "../../core/prepared-rows.ts";
import type { ByteString } from "../../core/value.ts";
import type { TableName } from "../../ddl/core/ast.ts";
import { type SqlDialectOptions, sqlModes, type Token } from "../../ddl/core/lexer.ts";
import { TokenCursor } from "../../ddl/core/token-cursor.ts";
import type { Expression, Parameter, Query } from "./ast.ts";
import { decodeBytes } from "./decode-bytes.ts";
import { parseErrors } from "./errors.ts";
import { reservedWords } from "./reserved-words.ts";

/** Bounds the parser's recursion. */
const nestingMax = 200;
/** Bounds the memory of a tree. */
const tokensMax = 4_000_000;

/** Every versioned comment for MySQL 8.0 is run. */
export const serverDialect = (sqlMode: string): SqlDialectOptions => ({ flavor: "mysql", version: 80_099, sqlMode });

/** The rules that refer to each other. They are reached through the cursor, so that their files need no import cycle. */
export interface Grammar {
  expression(cursor: SqlCursor): Expression;
  /** An expression without comparisons and logic. */
  arithmetic(cursor: SqlCursor): Expression;
  /** `first`: a query in parentheses that was already read and turned out to be the first operand. */
  query(cursor: SqlCursor, first?: Query): Query;
}

export class SqlCursor extends TokenCursor {
  readonly grammar: Grammar;
  readonly modes: ReturnType<typeof sqlModes>;
  /** Where the last token that was taken ends. */
  takenEnd = 0;
  parameterCount = 0;
  /** Nodes that were stacked by a loop, as in `a + b + c`. They make a tree deep without any nesting. */
  chainedCount = 0;
  /** The variables of `SELECT … INTO`, which may stand in the middle of the query. */
  into: readonly string[] | undefined;
  /** If set, receives the position of each table name that has no database. */
  unqualifiedStarts: Map<TableName, number> | undefined;
  #tokenCount = 0;
  #nesting = 0;
  #recorded: Token[] | undefined;

  constructor(text: ByteString, options: SqlDialectOptions, grammar: Grammar) {
    super(text, options);
    this.grammar = grammar;
    this.modes = sqlModes(options.sqlMode ?? "");
  }

  startStatement(): void {
    this.parameterCount = 0;
    this.chainedCount = 0;
    this.into = undefined;
    this.#tokenCount = 0;
  }

  override take(): Token {
    const token = super.take();
    this.takenEnd = token.end;
    this.#recorded?.push(token);
    this.#tokenCount += 1;
    if (this.#tokenCount > tokensMax) throw parseErrors.tooManyTokens(tokensMax);
    return token;
  }

  get isNested(): boolean {
    return this.#nesting > 0;
  }

  /** Every recursive rule goes through here. */
  nested<T>(rule: (cursor: SqlCursor) => T): T {
    this.#nesting += 1;
    if (this.#nesting > nestingMax) throw parseErrors.tooDeep(nestingMax);
    const result = rule(this);
    this.#nesting -= 1;
    return result;
  }

  chained<T>(node: T): T {
    this.chainedCount += 1;
    return node;
  }

  /** The result of a rule, and the tokens that it took. */
  recording<T>(rule: () => T): { result: T; tokens: Token[] } {
    const tokens: Token[] = [];
    this.#recorded = tokens;
    const result = rule();
    this.#recorded = undefined;
    return { result, tokens };
  }

  expression(): Expression {
    return this.grammar.expression(this);
  }

  subquery(first?: Query): Query {
    return this.nested(() => this.grammar.query(this, first));
  }

  atQuery(distance = 0): boolean {
    const { keyword } = this.peek(distance);
    return (
      keyword === "SELECT" ||
      keyword === "WITH" ||
      keyword === "TABLE" ||
      (keyword === "VALUES" && this.peek(distance + 1).keyword === "ROW")
    );
  }

  atOneOf(...keywords: readonly string[]): boolean {
    return keywords.includes(this.peek().keyword);
  }

  /** Whether the query in parentheses that just ended is only the start of a larger one. */
  atRestOfQuery(): boolean {
    return this.atOneOf("UNION", "INTERSECT", "EXCEPT", "ORDER", "LIMIT");
  }

  expectOneOf(...keywords: readonly string[]): string {
    return this.eatOneOf(...keywords) ?? this.fail(`expected ${keywords.join(" or ")}`);
  }

  unsupported(feature: string): never {
    throw parseErrors.unsupported(feature);
  }

  /** Refuses a form of SHOW or ADMIN, and names it by its next words. */
  unsupportedVariant(verb: string): never {
    const words = [verb, this.anyName(`a keyword after ${verb}`)];
    if (this.peek().kind === "word") words.push(this.anyName("a keyword"));
    return this.unsupported(words.join(" ").toUpperCase());
  }

  /** Refuses a clause of MySQL that starts with these keywords. */
  refuse(...keywords: readonly string[]): void {
    if (this.at(...keywords)) this.unsupported(keywords.join(" "));
  }

  parameter(): Parameter {
    this.expect("?");
    if (this.parameterCount === parametersMax) throw parseErrors.tooManyParameters(parametersMax);
    this.parameterCount += 1;
    return { kind: "parameter", index: this.parameterCount - 1 };
  }

  atIdentifier(): boolean {
    const token = this.peek();
    if (token.kind !== "word") return token.kind === "name";
    return !reservedWords.has(token.keyword) || (this.text[token.end] === "." && this.peek(1).keyword === ".");
  }

  identifier(what: string): string {
    if (!this.atIdentifier()) this.fail(`expected ${what}`);
    return this.anyName(what);
  }

  /** A name where reserved words are allowed too. */
  anyName(what: string): string {
    return decodeBytes(this.name(what));
  }

  /** The name of a character set, collation or plugin. */
  lowerCaseName(what: string): string {
    return decodeBytes(this.peek().kind === "string" ? this.take().text : this.name(what)).toLowerCase();
  }

  table(): TableName {
    const { start } = this.peek();
    const first = this.identifier("a table name");
    if (!this.at(".") || !this.atName(1)) {
      const table = { name: first };
      this.unqualifiedStarts?.set(table, start);
      return table;
    }
    this.take();
    return { schema: first, name: this.anyName("a table name") };
  }

  /** `(a, b)`, if it is there. */
  columnNames(): string[] | undefined {
    return this.at("(") ? this.inParentheses(() => this.list(() => this.identifier("a column name"))) : undefined;
  }

  eatCharacterSet(): boolean {
    return this.eat("CHARACTER", "SET") || this.eat("CHAR", "SET") || this.eat("CHARSET");
  }

  /** One or more items with commas between them. */
  list<T>(rule: (cursor: SqlCursor) => T): T[] {
    const items = [rule(this)];
    while (this.peek().keyword === ",") {
      this.take();
      items.push(rule(this));
    }
    return items;
  }

  /** `(a, b)` or `()`. */
  tuple<T>(rule: (cursor: SqlCursor) => T): T[] {
    return this.inParentheses(() => (this.at(")") ? [] : this.list(rule)));
  }

  inParentheses<T>(rule: (cursor: SqlCursor) => T): T {
    this.expect("(");
    const result = rule(this);
    this.expect(")");
    return result;
  }
}
