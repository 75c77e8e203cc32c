import type { SqlError } from "../sql-error.ts";
import type { Integer, Value } from "./value.ts";

/** The session settings that affect results. Plain data, so that it can be sent to a store. */
export interface EvalSettings {
  /** `SYSTEM` (which is UTC), `+05:30` or `Europe/Berlin`. */
  readonly timeZone: string;
  /** When the statement started, in microseconds since 1970. */
  readonly nowMicros: number;
  /** Lost or invalid data is an error instead of a warning: set for writes in strict mode without IGNORE. */
  readonly strict: boolean;
  /** These four are flags of `sql_mode`. */
  readonly noZeroDate: boolean;
  readonly noZeroInDate: boolean;
  readonly allowInvalidDates: boolean;
  readonly errorForDivisionByZero: boolean;
}

/** Results that do not depend on the row are cached by context: other parameters or settings need a new object. */
export interface EvalContext extends EvalSettings {
  readonly parameters: readonly Value[];
  warn(warning: SqlError, level?: "Warning" | "Note"): void;
  /** Absent on a store, which only receives expressions that pass `canPushDown`. */
  readonly session?: SessionFunctions;
}

/** What DATABASE(), RAND() and similar functions read. Strings are ordinary text. */
export interface SessionFunctions {
  database(): string | null;
  user(): string;
  currentUser(): string;
  version(): string;
  connectionId(): number;
  lastInsertId(): Integer;
  setLastInsertId(id: Integer): void;
  rowCount(): number;
  foundRows(): number;
  /** The time of the call, in microseconds since 1970. */
  clockMicros(): number;
  /** At least 0 and less than 1. */
  random(): number;
}

export const defaultEvalSettings: EvalSettings = {
  timeZone: "SYSTEM",
  nowMicros: 0,
  strict: false,
  noZeroDate: true,
  noZeroInDate: true,
  allowInvalidDates: false,
  errorForDivisionByZero: true,
};

/** Reports lost or invalid data: an error in strict mode, otherwise a warning. */
export function complain(context: EvalContext, problem: SqlError): null {
  if (context.strict) throw problem;
  context.warn(problem);
  return null;
}
