import type { SqlError } from "@skein/expression";
import type { SessionVariables } from "./variables/session-variables.ts";

export interface Condition {
  readonly level: "Note" | "Warning" | "Error";
  readonly errno: number;
  readonly message: string;
}

const messageLengthMax = 512;

/** The notes, warnings and error of one statement. All are counted; the first max_error_count are kept. */
export class Diagnostics {
  readonly conditions: Condition[] = [];
  count = 0;
  errorCount = 0;
  readonly #variables: SessionVariables;

  constructor(variables: SessionVariables) {
    this.#variables = variables;
  }

  add({ errno, message }: SqlError, level: Condition["level"]): void {
    if (level === "Note" && !this.#variables.isOn("sql_notes")) return;
    this.count++;
    if (level === "Error") this.errorCount++;
    if (this.conditions.length < this.#variables.number("max_error_count"))
      this.conditions.push({ level, errno, message: message.slice(0, messageLengthMax) });
  }

  /** Forgets the warnings of an attempt that is repeated. */
  truncate(count: number): void {
    this.count = count;
    this.conditions.splice(count);
  }
}
