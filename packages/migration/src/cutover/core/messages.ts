/** What dmctl and the master say to each other about a cutover. */

export interface CutoverRequest {
  readonly task: string;
  /** `finish` follows `switch` once the hook has succeeded. */
  readonly op: "status" | "dry-run" | "switch" | "finish" | "abort";
  /** Chosen by the client, which repeats the request until the run has ended. */
  readonly run: string;
  /** Set on a client's first request. It replaces the run of a client that may have died. */
  readonly takesOver: boolean;
  readonly back: boolean;
  /** Overrides the task file unless empty. */
  readonly reverse: "" | "true" | "false";
  /** What is compared while the source is read-only. If empty, the changes, provided that every server logs them. */
  readonly compare: "" | "changes" | "all";
  readonly waitReadOnly: boolean;
  readonly allowSkipped: boolean;
  readonly allowExtra: boolean;
  /** Blocking findings that are intended, besides those of the task file. */
  readonly accept: readonly string[];
  readonly hasHook: boolean;
  readonly timeoutMs: number;
}

export const requestDefaults: CutoverRequest = {
  task: "",
  op: "status",
  run: "",
  takesOver: false,
  back: false,
  reverse: "",
  compare: "",
  waitReadOnly: false,
  allowSkipped: false,
  allowExtra: false,
  accept: [],
  hasHook: false,
  timeoutMs: 0,
};

/** The phases that have changed something, and are therefore stored. */
export type StoredPhase = "freezing" | "undoing" | "hook" | "finishing" | "done";

export interface CutoverProgress {
  phase: "none" | "checking" | "comparing" | StoredPhase;
  running: boolean;
  back: boolean;
  verdict: "" | "ready" | "equal" | "different" | "failed" | "aborted";
  lines: string[];
  error: string;
  rowsCompared: number;
  /** How long nobody could write; an estimate in a dry run. */
  readOnlyMs: number;
  /** The server that the application moves to. */
  host: string;
  port: number;
}

export function noProgress(back: boolean): CutoverProgress {
  return { phase: "none", running: false, back, verdict: "", lines: [], error: "", rowsCompared: 0, readOnlyMs: 0, host: "", port: 0 };
}

export const secondsText = (ms: number): string => `${(ms / 1000).toFixed(1)} s`;
