/** A guard tries again when a server refuses it. If that goes on, the absence of its warnings would be taken for good news. */
import { dmErrors } from "../../errors.ts";
import { refusalIn } from "../../target/target-errors.ts";
import type { RowWarnings } from "./row-warnings.ts";

/** About a minute of tries. */
const refusalsMax = 12;

export class StallAlarm {
  readonly #what: string;
  readonly #warnings: Pick<RowWarnings, "raise" | "withdraw">;
  #refusals = 0;

  constructor(what: "rows" | "definitions", warnings: Pick<RowWarnings, "raise" | "withdraw">) {
    this.#what = what;
    this.#warnings = warnings;
  }

  /** A server that cannot be reached does not count, since replication reports that. */
  failed(error: unknown): void {
    const refusal = refusalIn(error);
    if (refusal !== null && ++this.#refusals >= refusalsMax)
      this.#warnings.raise(this.#key, () => dmErrors.notCompared([this.#what], refusal));
  }

  passed(): void {
    this.#refusals = 0;
    this.#warnings.withdraw(this.#key);
  }

  get #key(): string {
    return `${this.#what} stalled`;
  }
}
