/** The interface of functions in filter expressions. */
import type { Scalar } from "./values.ts";

/** Context for the time functions. */
export interface TimeContext {
  readonly localTime: (utc: string) => string;
  readonly nowMs: () => number;
}

export interface SqlFunction {
  readonly argumentsMin: number;
  readonly argumentsMax: number;
  readonly run: (values: readonly Scalar[], time: TimeContext) => Scalar;
}

export type Plain = Exclude<Scalar, null>;

/** NULL in, NULL out. */
export function strict(argumentsMin: number, argumentsMax: number, run: (...values: Plain[]) => Scalar): SqlFunction {
  return timed(argumentsMin, argumentsMax, (values) => run(...values));
}

/** The same for one that depends on the time or its zone. */
export function timed(
  argumentsMin: number,
  argumentsMax: number,
  run: (values: readonly Plain[], time: TimeContext) => Scalar,
): SqlFunction {
  return {
    argumentsMin,
    argumentsMax,
    run: (values, time) => (values.includes(null) ? null : run(values as readonly Plain[], time)),
  };
}

export function lenient(argumentsMin: number, argumentsMax: number, run: (values: readonly Scalar[]) => Scalar): SqlFunction {
  return { argumentsMin, argumentsMax, run };
}
