/** The words of an expression, one after the other. */
import { createLexer, type SqlToken } from "@skein/mysql";

/** An unknown column or function, or a syntax error. */
export class ExpressionError extends Error {
  override readonly name = "ExpressionError";
}

export class TokenReader {
  readonly #tokens: SqlToken[] = [];
  #at = 0;

  constructor(text: string) {
    try {
      const lexer = createLexer(text, { flavor: "mysql" });
      for (let token = lexer.next(); ; token = lexer.next()) {
        this.#tokens.push(token);
        if (token.kind === "end") break;
      }
    } catch (error) {
      throw new ExpressionError((error as Error).message);
    }
  }

  protected get token(): SqlToken {
    return this.#tokens[this.#at] as SqlToken;
  }
  protected get next(): SqlToken | undefined {
    return this.#tokens[this.#at + 1];
  }

  protected skip(count: number): void {
    this.#at += count;
  }

  protected unexpected(): ExpressionError {
    const { kind, text } = this.token;
    return new ExpressionError(kind === "end" ? "it ends too early" : `\`${text}\` is not expected here`);
  }

  /** Consumes the token if it is one of these words or operators. */
  protected take(...keywords: string[]): string | null {
    const { keyword } = this.token;
    if (keyword === "" || !keywords.includes(keyword)) return null;
    this.#at += 1;
    return keyword;
  }

  protected expect(keyword: string): void {
    if (this.take(keyword) === null) throw this.unexpected();
  }
}
