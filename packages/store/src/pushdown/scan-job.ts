import type { KeyRange } from "../engine/engine.ts";
import type { ReadOptions } from "../txn/core/read.ts";

/** A SQL server's scan task, for a range that the store has checked it may read. */
export interface ScanJob {
  readonly task: Uint8Array;
  /** Encoded keys. */
  readonly range: KeyRange;
  readonly read: ReadOptions;
}

export type ScanOutcome =
  /** `done` is the part that was read, in encoded keys; null if that is the whole range. */
  | { readonly output: Uint8Array; readonly done: KeyRange | null }
  /** The SQL server then reads the pairs and runs the program itself. */
  | { readonly declined: string };

export type ScanRunner = (job: ScanJob) => Promise<ScanOutcome>;

export type ToThread = { readonly id: number; readonly job: ScanJob } | "close";

export interface FromThread {
  readonly id: number;
  readonly outcome: ScanOutcome;
}
