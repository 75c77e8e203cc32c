import type { Clock } from "./world/world.ts";

export interface TimeLimit extends Disposable {
  /** Aborts when the time is up, or with one of the outer signals. */
  readonly signal: AbortSignal;
  readonly isOver: boolean;
}

/** `AbortSignal.timeout` by a World's clock. Without a `reason`, it aborts with an AbortError. */
export function timeLimit(clock: Pick<Clock, "timer">, ms: number, outer: readonly AbortSignal[] = [], reason?: () => Error): TimeLimit {
  const own = new AbortController();
  const timer = clock.timer(ms, () => own.abort(reason?.()));
  return {
    signal: outer.length === 0 ? own.signal : AbortSignal.any([...outer, own.signal]),
    get isOver() {
      return own.signal.aborted;
    },
    [Symbol.dispose]: () => timer.cancel(),
  };
}
