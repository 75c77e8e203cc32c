/** MariaDB logs a sequence's new state when the statement that refilled its cache ends, so a slow one logs an old state after newer ones. */
import type { Row } from "@skein/mysql";
import type { TablePlan } from "./table-plan.ts";

interface State {
  readonly cycles: bigint;
  /** The next value, negated if the sequence counts down. */
  readonly progress: bigint;
  /** How far a refill moves it. */
  readonly step: bigint;
  /** Bounds, start, increment, cache and cycling, which no refill changes. */
  readonly settings: string;
  readonly isAtStart: boolean;
  /** When its statement began. */
  readonly seconds: number;
}

export class SequenceStates {
  /** A schema change, which may restart the sequence, brings another plan. */
  readonly #latest = new WeakMap<TablePlan, State>();

  isOvertaken(plan: TablePlan, row: Row, seconds: number): boolean {
    const state = stateOf(row, seconds);
    if (state === null) return false;
    const latest = this.#latest.get(plan);
    if (latest !== undefined && isLate(state, latest)) return true;
    this.#latest.set(plan, state);
    return false;
  }
}

/** In the order of a logged row. */
export const stateColumns =
  "next_not_cached_value, minimum_value, maximum_value, start_value, increment, cache_size, cycle_option, cycle_count";

/** Whether only taking numbers separates the two rows. */
export function lagsBehind(row: Row, other: Row): boolean {
  const [state, further] = [stateOf(row, 0), stateOf(other, 0)];
  return state !== null && further !== null && state.settings === further.settings && isBefore(state, further);
}

const isBefore = (state: State, other: State) =>
  state.cycles < other.cycles || (state.cycles === other.cycles && state.progress < other.progress);

function stateOf(row: Row, seconds: number): State | null {
  const [next, , , start, increment, cache, , cycles] = row;
  if (next == null || increment == null || cache == null || cycles == null) return null;
  const sign = BigInt(increment) < 0n ? -1n : 1n;
  return {
    cycles: BigInt(cycles),
    progress: sign * BigInt(next),
    step: sign * (BigInt(increment) || 1n) * (BigInt(cache) || 1n),
    settings: row.slice(1, 7).join(),
    isAtStart: next === start,
    seconds,
  };
}

/**
 * An INSERT may set a sequence back on purpose, but it begins after the states that it replaces. Within one second only the values tell
 * it from a refill. If they could be a refill's, the target stays ahead, which skips numbers but repeats none.
 */
function isLate(state: State, latest: State): boolean {
  const isBehind = isBefore(state, latest);
  if (!isBehind || state.seconds !== latest.seconds) return isBehind && state.seconds < latest.seconds;
  const isOnStep = state.cycles < latest.cycles || (latest.progress - state.progress) % state.step === 0n;
  return state.settings === latest.settings && !state.isAtStart && isOnStep;
}
