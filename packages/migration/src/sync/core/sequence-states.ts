/** MariaDB logs a sequence's new state when the statement that refilled its cache ends, so a slow one logs an old state after newer ones. */
import type { Row } from "@skein/mysql";
import type { TablePlan } from "./table-plan.ts";

interface State {
  readonly cycles: bigint;
  /** The next value, negated if the sequence counts down. */
  readonly progress: bigint;
  readonly seconds: number;
}

const nextColumn = 0;
const incrementColumn = 4;
const cyclesColumn = 7;

export class SequenceStates {
  /** A schema change, which may restart the sequence, brings another plan. */
  readonly #latest = new WeakMap<TablePlan, State>();

  /** `seconds`: when its statement began. An INSERT may set a sequence back on purpose, but it begins after the states that it replaces. */
  isOvertaken(plan: TablePlan, row: Row, seconds: number): boolean {
    const [next, increment, cycles] = [row[nextColumn], row[incrementColumn], row[cyclesColumn]];
    if (next == null || increment == null || cycles == null) return false;
    const state = { cycles: BigInt(cycles), progress: BigInt(increment) < 0n ? -BigInt(next) : BigInt(next), seconds };
    const latest = this.#latest.get(plan) ?? state;
    const isBehind = state.cycles < latest.cycles || (state.cycles === latest.cycles && state.progress < latest.progress);
    if (isBehind && seconds < latest.seconds) return true;
    this.#latest.set(plan, state);
    return false;
  }
}
