/**
 * Many tasks have a filter against DROP and TRUNCATE that never meets such a statement. As long as it has not, it explains no row that
 * only the target has, and a comparison may report those.
 */
import type { SubtaskConfig } from "../../../config/subtask-config.ts";
import { concernsRows, type EventFilter } from "../../../filter/core/event-filter.ts";

export class FilterEffects {
  readonly #keep: (areIdle: boolean) => void;
  #areIdle: boolean;

  /** `wereIdle`: in all earlier runs. `keep` is given what the next checkpoint has to hold. */
  constructor(
    { filters, expressionFilters }: Pick<SubtaskConfig, "filters" | "expressionFilters">,
    wereIdle: boolean,
    keep: (areIdle: boolean) => void,
  ) {
    this.#areIdle = wereIdle && filters.length > 0 && expressionFilters.length === 0 && !filters.some(concernsRows);
    this.#keep = keep;
    keep(this.#areIdle);
  }

  get areIdle(): boolean {
    return this.#areIdle;
  }

  /** The same filter, with each statement that it holds back noted here. One that stops the task may be skipped. */
  watch(filter: EventFilter): EventFilter {
    const noting = <T>(answer: T, isHeldBack: boolean): T => {
      if (isHeldBack && this.#areIdle) this.#keep((this.#areIdle = false));
      return answer;
    };
    return {
      ...filter,
      decideStatement: (statement) => {
        const answer = filter.decideStatement(statement);
        return noting(answer, answer.decision !== "do");
      },
      ignoresText: (schema, table, sql) => {
        const isIgnored = filter.ignoresText(schema, table, sql);
        return noting(isIgnored, isIgnored);
      },
    };
  }
}
