import type { Page } from "../engine/cached/page.ts";
import type { KeyRange } from "../engine/engine.ts";
import type { ReadOptions } from "../txn/core/read.ts";

/** A SQL server's scan task, for a range that the store has checked it may read. */
export interface ScanJob {
  readonly task: Uint8Array;
  /** Encoded keys. */
  readonly range: KeyRange;
  readonly read: ReadOptions;
  /** No lock was in the way after the read was admitted. A transaction that locks later also commits later. */
  readonly isUnlocked?: boolean;
  /** The first cached pages that overlap the range, in order. */
  readonly cached?: { readonly pages: readonly Page[]; readonly hasMore: boolean };
}

export type ScanOutcome =
  /** `done` is the part that was read, in encoded keys; null if that is the whole range. */
  | { readonly output: Uint8Array; readonly done: KeyRange | null; readonly loaded: readonly Page[] }
  /** The SQL server then reads the pairs and runs the program itself. */
  | { readonly declined: string };

export type ScanRunner = (job: ScanJob) => Promise<ScanOutcome>;

export type ToThread = { readonly id: number; readonly job: ScanJob } | "close";

export interface FromThread {
  readonly id: number;
  readonly outcome: ScanOutcome;
}
