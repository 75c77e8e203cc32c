/**
 * A unit is one processing stage of a subtask: Dump → Load → Sync. The worker's subtask runner owns units: it opens one,
 * runs it, shows its status and stops it; the unit knows nothing of stages, metastore or auto-resume.
 */

import type { CodedError } from "@skein/base";
import type { DurationSample } from "@skein/dashboard/page";

export type UnitKind = "Check" | "Dump" | "Load" | "Sync" | "Relay";

export interface Unit extends AsyncDisposable {
  /** A copy that reads and writes in one pipeline shows `Dump` while it plans and `Load` while it moves rows. */
  readonly kind: UnitKind;
  /** The epoch of its fence in the target; 0 before the take-over. */
  readonly epoch?: number;
  /**
   * Works until done (resolves), until asked to stop (resolves after `stop`), or until it fails (rejects with a CodedError).
   * Aborting `signal` is the ungraceful way: running transactions are rolled back, nothing more is written.
   */
  run(signal: AbortSignal): Promise<void>;
  /** Graceful: finishes the current transaction, flushes the checkpoint, then `run` resolves. After `graceMs` it is cut short. */
  stop(graceMs: number): Promise<void>;
  /** Never throws and never waits: facts that the unit already has. */
  status(): UnitStatus;
}

/** Resolves when a throttled unit may continue. `holdsLocks` says that it has a snapshot open in the source. */
export type Pace = (signal: AbortSignal, holdsLocks?: boolean) => Promise<void>;

/** 64-bit counters are bigint or number here; the wire layer prints them as the protocol says. */
export type UnitStatus =
  | { readonly kind: "Dump"; readonly dump: DumpStatus }
  | { readonly kind: "Load"; readonly load: LoadStatus }
  | { readonly kind: "Sync"; readonly sync: SyncStatus };

/** Status fields that Skein adds to TiDB DM's. */
export interface ProgressStatus {
  readonly rowsPerSecond: number;
  readonly bytesPerSecond: number;
  /** Null until there is enough data for an estimate. */
  readonly etaSeconds: number | null;
  /** The blocker and suggested command shown by `query-status --why`. */
  readonly blocker: Blocker | null;
}

export interface Blocker {
  /** `lock wait of table shop.ord in the target`, … */
  readonly what: string;
  /** A command line, or a sentence when no command helps. */
  readonly nextStep: string;
}

export interface DumpStatus extends ProgressStatus {
  readonly totalTables: number;
  readonly completedTables: number;
  readonly finishedBytes: number;
  readonly finishedRows: number;
  readonly estimateTotalRows: number;
}

export interface LoadStatus extends ProgressStatus {
  /** `finishedBytes` and those of open transactions, where the unit knows them. */
  readonly sentBytes?: number;
  readonly finishedBytes: number;
  readonly totalBytes: number;
  readonly finishedRows: number;
  readonly totalRows: number;
  /** `(mysql-bin.000001, 1234)` */
  readonly metaBinlog: string;
  readonly metaBinlogGtid: string;
  /** The classic consistent snapshot cannot continue at another worker; the chunked copy can. */
  readonly movable: boolean;
  readonly tables: readonly TableProgress[];
  /** That rows may differ; known at the end. */
  readonly warnings?: readonly CodedError[];
}

export interface TableProgress {
  readonly source: string;
  readonly target: string;
  readonly finishedRows: number;
  readonly totalRows: number;
  readonly state: "waiting" | "copying" | "finished";
}

export interface SyncStatus extends ProgressStatus {
  readonly totalEvents: number;
  readonly totalTps: number;
  readonly recentTps: number;
  readonly totalRows: number;
  readonly totalRps: number;
  readonly recentRps: number;
  readonly masterBinlog: string;
  readonly masterBinlogGtid: string;
  /** The applied position, which may be ahead of the flushed one. */
  readonly syncerBinlog: string;
  readonly syncerBinlogGtid: string;
  /** Where this run began. */
  readonly firstBinlog?: string;
  readonly flushedBinlog: string;
  readonly flushedBinlogGtid: string;
  /** Nothing is left to apply. What users see as `synced` also needs that no finding blocks. */
  readonly synced: boolean;
  readonly binlogType: "remote" | "local";
  readonly secondsBehindMaster: number;
  /** Source commit time of the newest event not yet applied, against the source's clock; 0 only when nothing is left to apply. */
  readonly lagMs: number;
  readonly lagHistory?: readonly DurationSample[];
  /** Binlog that is still to be applied; measured only while replication is behind. */
  readonly backlogBytes?: number;
  /** Set until the tables that an update added have caught up; lists them while they are copied. */
  readonly addedTables?: readonly TableProgress[];
  /** Tables that differ in the target, or whose values may, without any statement failing. */
  readonly warnings?: readonly CodedError[];
  /** The findings that the task has asked for, by name. They count as accepted. */
  readonly excused?: readonly string[];
  /** Tables that may still add to `warnings`. */
  readonly uncomparedTables?: number;
  /** The shard DDL lock that holds it up. */
  readonly lockId?: string;
  readonly blockingDdls: readonly string[];
  readonly unresolvedGroups: readonly UnresolvedGroup[];
  readonly blockDdlOwner: string;
  readonly conflictMessage: string;
  readonly ioTotalBytes: number;
}

export interface UnresolvedGroup {
  readonly target: string;
  readonly ddls: readonly string[];
  readonly firstLocation: string;
  readonly synced: readonly string[];
  readonly unsynced: readonly string[];
}

/** A subtask's failure as reported in ProcessError. */
export interface ProcessResult {
  readonly isCanceled: boolean;
  readonly errors: readonly CodedError[];
}
