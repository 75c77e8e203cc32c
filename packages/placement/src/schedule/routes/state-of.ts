import { refusal } from "../../server/http-routes.ts";
import type { SchedulingState } from "../state.ts";

/** Scheduling runs only on the leader. A request that arrives just as leadership is lost gets an error. */
export type StateOf = () => SchedulingState;

export function stateSource(get: () => SchedulingState | null): StateOf {
  return () => {
    const state = get();
    if (state === null) throw refusal(500, "redirect to not leader");
    return state;
  };
}
