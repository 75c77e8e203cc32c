/** What a sync unit is given, and what it keeps from one run to the next. */

import type { Logger, World } from "@skein/base";
import type { BinlogEvent, Position } from "@skein/mysql";
import type { StartOptions, SubtaskConfig } from "../../config/subtask-config.ts";
import type { TableSelection } from "../../filter/core/table-selection.ts";
import type { Relay } from "../../relay/relay.ts";
import type { TaskSubtasks } from "../../shard/key-collisions.ts";
import type { SourceShards } from "../../shard/source-shards.ts";
import type { Target } from "../../target/target.ts";
import type { OperatorStore, Operators } from "../core/operators.ts";
import type { Guards } from "../guards/guards.ts";
import type { LogOrder } from "../log/core/log-order.ts";
import type { LogReader } from "../log/log-reader.ts";
import type { Progress } from "../progress.ts";
import type { Applier } from "../rows/applier.ts";
import type { SourceLink } from "../source-link.ts";
import type { Statements } from "../statements.ts";
import type { CopyWatermarks } from "../tables/tables.ts";

export type Stream = AsyncIterable<readonly BinlogEvent[]>;

/** May hold the stream back, or end it between two transactions. */
export type StreamGate = (stream: Stream, start: Position, signal: AbortSignal) => Stream;

export interface SyncUnitOptions {
  readonly world: World;
  readonly config: SubtaskConfig;
  readonly start: StartOptions;
  /** Units share what `handleError` was told only if they have the same. */
  readonly startId?: number | undefined;
  readonly instructions?: OperatorStore | undefined;
  /** Replaces the task's tables and routes. */
  readonly selection?: TableSelection;
  readonly gate?: StreamGate;
  /** Holds back the comparison of rows. */
  readonly pace?: ((signal: AbortSignal) => Promise<void>) | undefined;
  readonly relay?: (() => Relay | null) | undefined;
  readonly subtasks?: TaskSubtasks | undefined;
  readonly worker: string;
  readonly signal: AbortSignal;
  /** Watermarks of the preceding full copy; null in incremental mode. */
  readonly copy: CopyWatermarks | null;
  /** Called once the start time is checkpointed and safe mode has begun, so that later runs do not repeat either. */
  readonly flagsUsed?: () => Promise<void>;
  /** Called once the position at which it starts is checkpointed. */
  readonly onStarted?: (position: string) => void;
}

/** Each is set as soon as a run has it, and stays until the next run replaces it, since a status can be asked for at any time. */
export interface Latest {
  flavor: "mysql" | "mariadb";
  /** The fence's epoch; 0 before the take-over. */
  epoch: number;
  copy: CopyWatermarks | null;
  target: Target | null;
  applier: Applier | null;
  statements: Statements | null;
  reader: LogReader | null;
  shards: SourceShards | null;
}

export interface UnitParts extends SyncUnitOptions {
  readonly log: Logger;
  readonly operators: Operators;
  readonly link: SourceLink;
  readonly order: LogOrder;
  readonly progress: Progress;
  readonly guards: Guards;
  readonly latest: Latest;
  readonly isStopAsked: () => boolean;
}

/** Up to where every shard's changes are in the target. */
export function appliedOf({ applier, shards }: Latest): Position | null {
  return applier === null ? null : (shards?.holds.wholly(applier.applied) ?? applier.applied);
}
