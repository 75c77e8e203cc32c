/** Failures of a target transaction that the retry loop must distinguish. */

/** The outcome of a COMMIT is not known. */
export class UnknownOutcome extends Error {
  constructor(cause: unknown) {
    super("the connection was lost during COMMIT", { cause });
    this.name = "UnknownOutcome";
  }
}

/** Which statement the server refused. */
export class StatementFailure extends Error {
  readonly statement: string;

  constructor(statement: string, cause: unknown) {
    super("a statement failed", { cause });
    this.name = "StatementFailure";
    this.statement = statement;
  }
}
