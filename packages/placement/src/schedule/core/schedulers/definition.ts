/** The definition of a scheduler type. Each type has its own file and a line in `definitions.ts`. */
import type { ClusterView, StoreId } from "../../../core/model.ts";
import type { ScheduleContext } from "../context.ts";
import type { HotBuckets } from "../hot-buckets.ts";
import type { HotCache } from "../hot-cache.ts";
import type { ScheduleResult } from "./scheduler.ts";

export interface SchedulerDefinition {
  /** As in the `schedulers-v2` list of the configuration. */
  readonly type: string;
  /** As in requests and `pd-ctl`. */
  readonly name: string;
  /** Completes "add a scheduler to …". */
  readonly purpose: string;
  /** It waits while `<limit>-schedule-limit` operators are running. */
  readonly limit?: LimitedKind;
  readonly defaults: SchedulerConfig;
  /** Absent when a name is all that it takes to add one. */
  readonly args?: SchedulerArgs;
  /** For a type that may run several times: what distinguishes this one. It is appended to the name. */
  readonly instance?: (config: SchedulerConfig) => string;
  /** For a type that is given stores: the direction in which other schedulers may not move their leaders. */
  readonly pausesLeaders?: "in" | "out";
  /** For types that detect which stores to evict leaders from. */
  readonly evicts?: {
    /** The configuration item that stores them. */
    readonly item: string;
    /** Called once per scheduler, so the finder may keep state between turns. */
    readonly createFinder: (evicted: ReadonlySet<StoreId>, nowMs: number) => StoreFinder;
  };
  /** `scheduler config <name> set …`. Returns the same `config` object when nothing changes. */
  readonly change?: (request: ConfigRequest, config: SchedulerConfig) => ConfigChange;
  readonly run: (
    context: ScheduleContext,
    scheduler: Scheduler,
    load: { readonly hot: HotCache; readonly buckets: HotBuckets },
  ) => ScheduleResult;
}

export interface SchedulerArgs {
  readonly fromRequest: (request: ConfigRequest) => ConfigChange;
  /** From the `args` of a `schedulers-v2` entry; null when they are incomplete. */
  readonly parse: (args: readonly string[]) => SchedulerConfig | null;
  readonly format: (config: SchedulerConfig) => readonly string[];
}

export type LimitedKind = "leader" | "region" | "merge" | "hot-region";
type StoreFinder = (context: ScheduleContext, scheduler: Scheduler) => ReadonlySet<StoreId>;

export interface ConfigRequest {
  readonly body: Readonly<Record<string, unknown>>;
  readonly view: Pick<ClusterView, "store">;
  readonly maxReplicas: number;
}

/** The HTTP status of a refusal is 400 unless it names another. */
export type ConfigChange = { readonly config: SchedulerConfig } | { readonly refusal: string; readonly status?: number };

/** Stored under `scheduler_config/<name>` and shown by `scheduler config <name>`. */
export type SchedulerConfig = Readonly<Record<string, unknown>>;

export interface Scheduler {
  readonly name: string;
  readonly definition: SchedulerDefinition;
  config: SchedulerConfig;
  /** Wall times; 0 if it is not paused. */
  pausedAtMs: number;
  resumeAtMs: number;
  intervalMs: number;
  nextRunMs: number;
  summary: string;
  lastRunMs: number;
  /** Stores that the scheduler itself found and keeps free of leaders, of types that do so. */
  evicted: ReadonlySet<StoreId>;
  readonly findStores: StoreFinder | null;
}

/** The name is `<type>-scheduler` unless one is given. */
export function defineScheduler(definition: Omit<SchedulerDefinition, "name"> & { readonly name?: string }): SchedulerDefinition {
  return { name: `${definition.type}-scheduler`, ...definition };
}

export const wholeRange = { "start-key": "", "end-key": "" };
export const unknownItem: ConfigChange = { refusal: "Config item is not found." };

/** A `change` for items that are whole numbers, each with its minimum. */
export function wholeNumberItems(minimums: Readonly<Record<string, number>>) {
  return ({ body }: ConfigRequest, config: SchedulerConfig): ConfigChange => {
    const [key = ""] = Object.keys(body);
    const least = Object.hasOwn(minimums, key) ? minimums[key] : undefined;
    if (least === undefined) return unknownItem;
    const number = Number(body[key]);
    if (!Number.isSafeInteger(number) || number < least)
      return { refusal: `invalid value ${JSON.stringify(body[key])} for ${key}: expected an integer of at least ${least}` };
    return { config: { ...config, [key]: number } };
  };
}
