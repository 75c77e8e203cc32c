/** The interface between the worker and its units. */

import type { World } from "@skein/base";
import type { StartOptions, SubtaskConfig } from "../config/subtask-config.ts";
import type { Relay } from "../relay/relay.ts";
import type { TaskSubtasks } from "../shard/key-collisions.ts";
import type { OperatorStore } from "../sync/core/operators.ts";
import type { Unit } from "../unit.ts";
import type { StepKind } from "./core/subtask.ts";

export interface UnitContext {
  readonly world: World;
  readonly config: SubtaskConfig;
  readonly start: StartOptions;
  /** Tells this start of the task from earlier and later ones with the same name. */
  readonly startId?: number | undefined;
  readonly instructions?: OperatorStore | undefined;
  /** A checkpoint that replication has had since `start-task`; "" if none. */
  readonly formerCheckpoint?: string;
  /** Call once the position at which replication starts is checkpointed. */
  readonly onStarted?: (position: string) => void;
  /** The source's relay log on this worker, if one is running. */
  readonly relay?: (() => Relay | null) | undefined;
  /** The task's other sources are asked about duplicate keys in merged tables. */
  readonly subtasks?: TaskSubtasks | undefined;
  /** Name of the worker that runs the unit. */
  readonly worker: string;
  /** Aborts when the subtask is killed, also while the unit is being opened. */
  readonly signal: AbortSignal;
  /** Call once the start time is checkpointed and safe mode has begun, so that later runs do not repeat either. */
  readonly flagsUsed: () => Promise<void>;
  /** The server id of this task's stream from the source, no other's. Throws when the source does not answer. */
  readonly streamId: () => Promise<number>;
}

/** Hooks of a unit that takes operators' commands at run time. */
export interface SyncControl {
  confirmSynced(): Promise<void>;
  handleError(request: {
    readonly op: "Skip" | "Replace" | "Revert" | "Inject" | "List";
    readonly binlogPos: string;
    readonly sqls: readonly string[];
  }): Promise<string>;
  operateSchema(request: SchemaRequest): Promise<string>;
}

export interface SchemaRequest {
  readonly op: "GetSchema" | "SetSchema" | "RemoveSchema" | "ListSchema" | "ListTable" | "ListMigrateTargets";
  readonly database: string;
  readonly table: string;
  readonly schema: string;
  readonly flush: boolean;
  readonly sync: boolean;
  readonly fromSource: boolean;
  readonly fromTarget: boolean;
}

/** Creates the unit for a step. An exception pauses the subtask. */
export type OpenUnit = (step: StepKind, context: UnitContext) => Promise<Unit>;

/** The index of the step to start with: the last one that saved progress. */
export type FirstStep = (steps: readonly StepKind[], context: UnitContext) => Promise<number>;

export interface Units {
  readonly openUnit: OpenUnit;
  readonly firstStep: FirstStep;
}
